"""Helpers for the tests of order lookups."""

import time

from tests.support.accounts import ask, bearer, data_of
from tests.web.world import vouched


def path(customer):
    return f"/api/conversations/{customer}/orders"


async def sign_in_zoe(shop, **claims):
    token = vouched(exp=int(time.time()) + 300, **claims)
    zoe = bearer("shop:42", data_of(await ask(f"{shop.url}/api/identity", body=token))["token"])
    data_of(await ask(f"{shop.url}/api/customers/{zoe.user}", zoe, token))
    return zoe.user
