# SPDX-License-Identifier: Apache-2.0
"""A journey for Locust: each user writes a note, and reads it back."""

import uuid

from locust import HttpUser, constant_pacing, task


class Writer(HttpUser):
    wait_time = constant_pacing(0.5)

    @task
    def write_and_read(self) -> None:
        path = f"/notes/{uuid.uuid4()}"
        self.client.put(path, json={"text": "hello"}, name="/notes/*", timeout=10)
        self.client.get(path, name="/notes/*", timeout=10)
