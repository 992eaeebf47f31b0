"""The audit log records anonymous and signed-in activity, and cannot be flooded."""

import asyncio
import logging
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.support.accounts import ask, bearer, data_of, error_of
from tests.web.one_node import GENEROUS
from tests.web.world import close_code, noted, signed, vouched, world
from zmqchat.protocol.tokens import Purpose, Ticket
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database
from zmqchat.web.auth.audit_trail import ENTRIES_PER_MIN


@pytest.mark.long
async def test_varied_anonymous_requests_do_not_flood_the_log(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """Different names, sites, tokens and lengths yield one entry and one line per kind."""
    async with world(tmp_path, {"limits": GENEROUS}) as here:
        for number in range(30):
            tokens = bearer("x", "a." * number), bearer("x", "x" * (3000 + number))
            for stranger in tokens:
                assert (await ask(f"{here.url}/api/me", stranger)).code == 401
            other = vouched(iss=f"site {number}", exp=4_000_000_000)
            assert (await ask(f"{here.url}/api/identity", body=other)).code == 401
            guess = {"name": f"eve {number}", "password": "x"}
            assert (await ask(f"{here.url}/api/sign-in", body=guess)).code in {401, 429}
            address = f"{here.url}/websocket/chat/eve{number}?ticket={number}"
            assert await close_code("eve", address.replace("http", "ws", 1)) == 4500
        kinds = ("refused", "identity_refused", "sign_in_failed", "ticket_refused")
        found = await noted(here)
        assert [len(found[kind]) for kind in kinds] == [1, 1, 1, 1]
    lines = [one for one in caplog.records if one.levelno >= logging.WARNING]
    assert len([one for one in lines if one.name == "zmqchat.web.auth.audit_trail"]) == 4


async def test_repeated_user_actions_do_not_flood_the_log(tmp_path: Path) -> None:
    """Visitors cannot sign out; a signed-in user is recorded a limited number of times."""
    async with world(tmp_path) as here:
        here.node.services.access.audit_trail._now = lambda: 0.0  # however long this takes
        sign_out = f"{here.url}/api/sign-out"
        for _ in range(5):
            assert data_of(await ask(sign_out, here["ann"], {})) is None
        carl = {"sub": "carl", "role": "customer", "pv": 1}
        for number in range(ENTRIES_PER_MIN + 5):  # a new sign-in each time
            token = signed(here.tokens, Purpose.BEARER, **carl, jti=f"{number}")
            assert data_of(await ask(sign_out, bearer("carl", token), {})) is None
        out = await noted(here)
        assert [one.actor for one in out["sign_out"]] == ["carl"] * ENTRIES_PER_MIN


async def test_names_are_stored_where_erasure_finds_them(tmp_path: Path) -> None:
    """The rejected user is the entry's actor; the detail text contains no name."""
    async with world(tmp_path) as here:
        ann = here["ann"]

        def change(work: Callable[..., object]) -> None:
            with open_database(here.database) as transactions:
                work(transactions, ann.user)

        await asyncio.to_thread(change, accounts.disable_user)
        assert error_of(await ask(f"{here.url}/api/identity", ann, {})) == (403, "disabled")
        own = here.node.record
        ticket = Ticket(ann.user, "customer", "Ann", 4_000_000_000, "j", own.number, 1)
        token = here.tokens.make(Purpose.TICKET, ticket)
        address = f"{here.url}/websocket/chat/{ann.user}?ticket={token}"
        assert await close_code(ann.user, address.replace("http", "ws", 1)) == 4500
        found = await noted(here)
        both = found["refused"] + found["ticket_refused"]
        assert [one.actor for one in both] == [ann.user, ann.user]
        assert not any(ann.user in str(one.detail) for one in both)
        late = bearer("x", signed(here.tokens, sub=ann.user, exp=1_700_000_000))
        answer = await ask(f"{here.url}/api/me", late)
        assert ann.user.encode() not in answer.body
