# SPDX-License-Identifier: Apache-2.0
"""Sessions. The bug: the first request after a login reads the session with an eventually consistent read."""

import secrets

from common import MENDED, shop


def log_in(user):
    token = secrets.token_hex(8)
    shop.put_item(Item={"pk": token, "sk": "session", "user": user})
    return token


def user_of(token):
    return shop.get_item(Key={"pk": token, "sk": "session"}, ConsistentRead=MENDED).get("Item", {}).get("user")


def test():
    assert user_of(log_in("ada")) == "ada", "the new session is unknown"


test()
