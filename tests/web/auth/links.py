"""A customer's address, the links in her e-mails, and the access that they give."""

import time

from tests.support.accounts import ask, bearer, data_of, error_of
from tests.web.api.posting import post
from tests.web.world import signed
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.messages import customer_profile

TYPO, RIGHT = "ann.le@home.example", "ann.lee@home.example"


def link_to(here, address, user=None):
    """Return the request of the page behind the link in an e-mail that leaves now."""
    key = customer_profile.address_key(here.node.services.store.name_hash, address)
    user, now_s = user or here["ann"].user, int(time.time())
    return {"mail": signed(here.tokens, Purpose.MAIL, sub=user, iat=now_s, jti=key)}


async def get_identity(here, body, *caller):
    granted = data_of(await ask(f"{here.url}/api/identity", *caller, body=body))
    return bearer(granted["user"], granted["token"])


async def set_address(here, caller, address, **fields):
    url = f"{here.url}/api/customers/{here['ann'].user}"
    data_of(await post(url, caller, {"email": address, **fields}))


async def has_access(here, person):
    response = await ask(f"{here.url}/api/customers/{person.user}/contact", person)
    assert response.code == 200 or error_of(response) == (401, "unauthenticated")
    return response.code == 200
