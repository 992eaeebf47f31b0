"""What strangers and people do, as the audit log tells it, which nobody fills."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.support.accounts import ask, bearer, data_of, error_of
from tests.web.auth.test_rights import close_code, noted, signed, vouched, world
from tests.web.one_node import GENEROUS
from zmqchat.protocol.tokens import Purpose, Ticket
from zmqchat.store import accounts
from zmqchat.store.transactions import open_database
from zmqchat.web.auth.audit_trail import NOTES_AT_ONCE


async def test_strangers_who_vary_what_they_send_fill_nothing(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """Other names, sites, tokens and lengths each time are one entry and one line a kind."""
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


async def test_people_who_go_on_and_on_fill_nothing(tmp_path: Path) -> None:
    """Visitors have not signed in and cannot sign out; who has is noted a number of times."""
    async with world(tmp_path) as here:
        here.node.services.access.audit_trail._now = lambda: 0.0  # however long this takes
        sign_out = f"{here.url}/api/sign-out"
        for _ in range(5):
            assert data_of(await ask(sign_out, here["ann"], {})) is None
        carl = {"sub": "carl", "role": "customer", "pv": 1}
        for number in range(NOTES_AT_ONCE + 5):  # each time by another sign-in
            token = signed(here.tokens, Purpose.RENEWAL, **carl, jti=f"{number}")
            assert data_of(await ask(sign_out, bearer("carl", token), {})) is None
        out = await noted(here)
        assert [one.actor for one in out["sign_out"]] == ["carl"] * NOTES_AT_ONCE


async def test_names_stand_where_an_erasure_finds_them(tmp_path: Path) -> None:
    """Who was refused is the entry's actor; the words beside it name nobody."""
    async with world(tmp_path) as here:
        ann = here["ann"]

        def change(work: Callable[..., object]) -> None:
            with open_database(here.database) as transactions:
                work(transactions, ann.user)

        await asyncio.to_thread(change, accounts.disable_user)
        assert error_of(await ask(f"{here.url}/api/me", ann)) == (403, "disabled")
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
