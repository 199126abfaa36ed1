# SPDX-License-Identifier: Apache-2.0
"""An order service. It writes to its home Region, and to the next Region when that fails."""

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError


class OrderService:
    def __init__(self, regions: list[str], endpoint: str | None = None) -> None:
        """The home Region comes first."""
        # `place` can try the next Region only when boto3 has given up, so there is one attempt.
        config = Config(connect_timeout=1, read_timeout=5, retries={"total_max_attempts": 1})
        self.clients = [boto3.client("dynamodb", region, endpoint_url=endpoint, config=config) for region in regions]

    def place(self, order: str) -> str:
        """Gives the Region that took the order."""
        errors = []
        for client in self.clients:
            try:
                client.put_item(TableName="orders", Item={"id": {"S": order}})
                return str(client.meta.region_name)
            except (BotoCoreError, ClientError) as error:
                errors.append(error)
        raise RuntimeError(f"No Region took order {order}: {errors}")
