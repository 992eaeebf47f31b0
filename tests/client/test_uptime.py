"""A client that has been connected for months."""

import asyncio
import contextlib
import sqlite3

import pytest

from tests.client.reading import next_events, texts
from tests.support.accounts import PASSWORD
from tests.support.client import DESK, until
from tests.support.clocks import step_clock
from tests.support.processes import PATIENCE_S
from tests.web.one_node import one_node
from tests.web.world import signed, vouched, world
from zmqchat.client import (
    Account,
    Client,
    ErrorCode,
    Name,
    Refused,
    SiteUser,
    Token,
    Visitor,
    Welcome,
    backfill,
    reconnecting,
)
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.db.records import Draft
from zmqchat.store.models import MessageTable

DAY_MS = 24 * 3600 * 1000


@pytest.fixture(autouse=True)
def _reconnect_at_once(monkeypatch):
    monkeypatch.setattr(reconnecting, "retry_delay_s", lambda _: 0.01)


def let_days_pass(monkeypatch, days):
    """Advance the clock by which tokens and cookies expire."""
    step_clock(monkeypatch, days * DAY_MS)


async def keep_messages_editable(store):
    update = MessageTable.update(create_time=await store.time_ms())
    await store.write(lambda transactions: update.execute(transactions.database))


def site_token(here):
    return vouched(exp=here.node.services.clock.now_ms() // 1000 + 300)["token"]


def bot_token(here, days):
    exp = (here.node.services.clock.now_ms() + days * DAY_MS) // 1000
    return signed(here.tokens, Purpose.BEARER, sub="faq", role="bot", pv=1, exp=exp)


async def reconnect(client):
    """Requires that the first WELCOME is still unread."""
    await client.reconnect()
    async with asyncio.timeout(PATIENCE_S):
        return (await next_events(client, Welcome, 2))[-1]


LASTING = {
    "agent": lambda _: Account("anna", PASSWORD),
    "customer": lambda _: Account("carl", PASSWORD),
    "site user": lambda here: SiteUser(lambda: site_token(here)),
    "visitor": lambda _: Visitor("Zoé"),
    "bot": lambda here: Token(bot_token(here, 1000)),
}
EXPIRING = {
    "site user": lambda here: SiteUser(site_token(here)),
    "visitor": lambda _: Visitor("Zoé"),
    "bot": lambda here: Token(bot_token(here, 90)),
}


@pytest.mark.parametrize("kind", LASTING)
async def test_login_works_after_months(tmp_path, monkeypatch, kind):
    async with (
        world(tmp_path) as here,
        Client.connect(here.url, LASTING[kind](here), timeout=PATIENCE_S) as client,
    ):
        user = client.welcome.user
        to = None if client.welcome.role == "customer" else "carl"
        message = await client.send("first", to=to)
        for text in ("second", "third"):
            let_days_pass(monkeypatch, 90)
            await keep_messages_editable(here.node.services.store)
            assert (await client.edit(message, text)).msg == text
            assert [one.msg for one in await client.history(to or user)] == [text]
        let_days_pass(monkeypatch, 90)
        assert (await reconnect(client)).user == user
        assert (await client.send("fourth", to=to)).seq == 2


@pytest.mark.parametrize("kind", EXPIRING)
async def test_login_that_cannot_be_renewed_reports_its_expiry(tmp_path, monkeypatch, kind):
    async with world(tmp_path) as here, Client.connect(here.url, EXPIRING[kind](here)) as client:
        let_days_pass(monkeypatch, 366)
        to = "carl" if kind == "bot" else None
        for call in (client.scheduled, lambda: reconnect(client), lambda: client.send("x", to=to)):
            with pytest.raises(Refused, match=r"expired|`exp` has passed") as refused:
                await call()
            assert refused.value.code is ErrorCode.UNAUTHENTICATED


async def test_concurrent_requests_share_a_new_login(tmp_path, monkeypatch):
    tokens = []

    def make_token():
        tokens.append(site_token(here))
        return tokens[-1]

    async with world(tmp_path) as here, Client.connect(here.url, SiteUser(make_token)) as client:
        let_days_pass(monkeypatch, 1)
        assert await asyncio.gather(*(client.scheduled() for _ in range(5))) == [[]] * 5
        assert len(tokens) == 2


async def test_reconnect_after_months_reads_only_recent_and_missed_conversations(
    tmp_path, monkeypatch
):
    monkeypatch.setattr(backfill, "CHECK_INTERVAL_S", 0.01)
    async with (
        asyncio.timeout(PATIENCE_S),
        one_node(tmp_path) as node,
        Client.connect(node.record.url, Name(DESK), timeout=PATIENCE_S) as desk,
    ):
        for user in ("done", "known"):
            await desk.send("old", to=user)
        assert await texts(desk, 2) == ["old", "old"]
        for user in ("known", "unknown"):  # stored, but never published
            stored = asyncio.get_running_loop().create_future()
            draft = Draft(user, user, False, user, DESK, None, f"from {user}", client_id=None)
            assert node.services.store.append(draft, stored.set_result)
            await stored
        with contextlib.closing(sqlite3.connect(tmp_path / "chat.db")) as database, database:
            database.execute("UPDATE message SET create_time = create_time - ?", [30 * DAY_MS])
            database.execute("UPDATE conversation SET updated_at = updated_at - ?", [30 * DAY_MS])
        known = desk._reconnector._backfill
        known._since_ms -= 90 * DAY_MS
        monkeypatch.setattr(backfill, "CHECK_AFTER_MESSAGES", 2)
        await until("the client has checked", lambda: known._checked_ms, lambda: known._behind)
        recovered, recover = [], known._recover

        async def record(session, conversation, seq):
            recovered.append(conversation)
            await recover(session, conversation, seq)

        monkeypatch.setattr(known, "_recover", record)
        await desk.reconnect()
        assert sorted(await texts(desk, 2)) == ["from known", "from unknown"]
        await desk.send("new", to="recent")
        assert await texts(desk, 1) == ["new"]
        assert set(recovered) == {"known", "unknown"}
