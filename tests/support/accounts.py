"""Users in accounts mode: sign-in and authenticated requests."""

import json
from contextlib import AbstractContextManager
from http.cookies import SimpleCookie
from typing import Any, NamedTuple
from unittest import mock

from argon2 import PasswordHasher
from tornado.httpclient import AsyncHTTPClient, HTTPRequest, HTTPResponse

from tests.support.client import V1, V1Client, ask_address
from tests.support.processes import PATIENCE_S
from tests.support.refusals import check_refusal
from zmqchat.store.accounts import accounts, passwords
from zmqchat.store.db.transactions import Transactions

PASSWORD = "correct horse battery"
# A hash contains its cost parameters, so these passwords are also cheap to verify.
_CHEAP_HASHER = PasswordHasher(time_cost=1, memory_cost=8, parallelism=1)


class Person(NamedTuple):
    """A user and their authentication headers."""

    user: str
    headers: dict[str, str]
    xsrf: str = ""


ANONYMOUS = Person("nobody", {})


def cheap_hashes() -> AbstractContextManager[object]:
    """Hash the passwords that are set in the block in microseconds."""
    return mock.patch.object(passwords, "_hasher", _CHEAP_HASHER)


async def ask(
    url: str, person: Person = ANONYMOUS, body: object = None, **headers: str
) -> HTTPResponse:
    """GET a URL, or POST to it if there is a body; error responses are returned, not raised."""
    request = HTTPRequest(
        url,
        method="GET" if body is None else "POST",
        body=None if body is None else json.dumps(body),
        headers={**person.headers, **headers},
        request_timeout=PATIENCE_S,
        follow_redirects=False,
    )
    response = await AsyncHTTPClient().fetch(request, raise_error=False)
    check_refusal(response)
    return response


def data_of(response: HTTPResponse) -> Any:
    """Assert that a response succeeded and return its data."""
    decoded = json.loads(response.body)
    assert response.code == 200, decoded
    return decoded["data"]


def error_of(response: HTTPResponse) -> tuple[int, str]:
    """Return the status and error code of an error response."""
    check_refusal(response)
    return response.code, json.loads(response.body)["error"]


def bearer(user: str, token: str) -> Person:
    return Person(user, {"Authorization": f"Bearer {token}"})


async def visitor(url: str, display_name: str = "Ann") -> Person:
    granted = data_of(await ask(f"{url}/api/identity", body={"displayName": display_name}))
    return bearer(granted["user"], granted["token"])


async def sign_in(url: str, name: str, password: str = PASSWORD) -> Person:
    body = {"name": name, "password": password}
    response = await ask(f"{url}/api/sign-in", body=body)
    me = data_of(response)
    return Person(me["user"], {"Cookie": cookie_of(response)}, me["xsrf"])


def set_confirmed_email(transactions: Transactions, name: str, email: str) -> None:
    """Give a team member an address that gets alerts and password links."""
    with transactions.serialized() as now_ms:
        accounts.change(transactions.database, now_ms, name, email=email, confirmed_email=email)


def cookie_of(response: HTTPResponse) -> str:
    """Return the cookies that a response sets, as a Cookie header value."""
    jar = SimpleCookie()
    for cookie in response.headers.get_list("Set-Cookie"):
        jar.load(cookie)
    return "; ".join(f"{name}={morsel.value}" for name, morsel in jar.items())


async def address_for(url: str, person: Person) -> str:
    return await ask_address(url, person.user, **person.headers)


async def connected(url: str, person: Person) -> V1Client:
    """Connect a user to any node and wait for WELCOME."""
    return await connected_at(await address_for(url, person), person)


async def connected_at(address: str, person: Person) -> V1Client:
    """Connect a user to the given address and wait for WELCOME."""
    client = V1Client(person.user)
    await client.open(address, V1)
    await client.wait_for(0)
    return client
