"""The Python client against a node: logging in, sending and receiving."""

import asyncio
import contextlib
import datetime
import sqlite3
import time
from pathlib import Path

import jwt
import pytest

from tests.client.reading import next_events, texts
from tests.support.accounts import PASSWORD
from tests.support.client import DESK
from tests.support.processes import PATIENCE_S
from tests.web.one_node import one_node
from tests.web.world import SITE_SECRET, world
from zmqchat.chat.messages import resume
from zmqchat.client import (
    Account,
    Client,
    Closed,
    ErrorCode,
    Failure,
    MarkRead,
    Message,
    Name,
    Read,
    Receipt,
    Refused,
    SiteUser,
    Token,
    Typing,
    Unanswered,
    Unreachable,
    Visitor,
    Welcome,
    backfill,
    reconnecting,
    rest,
)
from zmqchat.client.logins import Login
from zmqchat.config import AgentLimits, CustomerLimits, Limits, SessionRules
from zmqchat.errors import CloseCode
from zmqchat.protocol.client_events import Resume
from zmqchat.store.accounts import accounts
from zmqchat.store.db.records import Draft, Outcome
from zmqchat.store.db.transactions import open_database


async def test_all_login_methods(tmp_path: Path) -> None:
    claims = {"iss": "shop", "sub": "42", "name": "Max", "exp": int(time.time()) + 60}
    vouched = jwt.encode(claims, jwt.Key.load(SITE_SECRET, "HS256"))

    async def who(url: str, login: Login) -> tuple[Welcome, str | None]:
        async with Client.connect(url, login) as client:
            return client.welcome, client.token

    async with world(tmp_path) as here:
        zoe, token = await who(here.url, Visitor("Zoé"))
        assert (zoe.display_name, zoe.role, zoe.desk) == ("Zoé", "customer", DESK)
        assert token is not None
        assert (await who(here.url, Token(f"{token}\n")))[0].user == zoe.user
        assert (await who(here.url, SiteUser(lambda: vouched)))[0].user == "shop:42"
        anna, renewal = await who(here.url, Account("anna", PASSWORD))
        assert (anna.user, anna.role) == ("anna", "agent")
        assert renewal is not None
        assert (await who(here.url, Token(renewal)))[0].user == "anna"
        for wrong, code in (
            (Account("anna", "wrong"), ErrorCode.SIGN_IN_FAILED),
            (Token("wrong"), ErrorCode.UNAUTHENTICATED),
        ):
            with pytest.raises(Refused) as refused:
                await who(here.url, wrong)
            assert refused.value.code is code


async def test_all_send_methods_keep_order_and_report_rejections(tmp_path: Path) -> None:
    done: list[Message | Receipt | Exception] = []
    async with (
        one_node(tmp_path) as node,
        Client.connect(node.record.url, Name("u1")) as customer,
        Client.connect(node.record.url, Name(DESK)) as desk,
    ):
        customer.send_soon("1", on_done=done.append)
        customer.send_and_forget("2")
        customer.send_soon(" ", on_done=done.append)
        third = await customer.send("3", client_id="c3")
        assert await customer.send("3", client_id="c3") == third
        assert await texts(desk, 3) == ["1", "2", "3"]
        first, refused = done
        assert isinstance(first, Message)
        assert (first.seq, third.seq, third.client_id) == (1, 3, "c3")
        assert isinstance(refused, Refused)
        assert refused.code is ErrorCode.EMPTY_MESSAGE
        answer = await desk.send("4", to="u1")
        assert (await next_events(customer, Message, 4))[-1] == answer
        await customer.tell(MarkRead("u1", 4))
        assert await next_events(desk, Read, 1) == [Read("u1", 4, "u1")]
        with pytest.raises(ValueError, match="expected the name of a customer"):
            await desk.send("to whom?")
        with pytest.raises(ValueError, match="customers can only write to 'super_admin'"):
            await customer.send("no", to="u2")


async def test_send_failure_is_reported_and_blocks_nothing(tmp_path: Path) -> None:
    done: list[Message | Receipt | Exception] = []
    async with one_node(tmp_path) as node:
        nodes = [node.record.url, "http://127.0.0.1:1"]
        with pytest.raises(LookupError):  # noqa: PT012 - the block is what fails
            async with Client.connect(nodes, Name("u1")) as customer:
                async with asyncio.timeout(PATIENCE_S):
                    with pytest.raises(UnicodeEncodeError):
                        await customer.send("half an emoji: \ud83d")
                    assert (await customer.send("whole")).seq == 1
                customer.send_soon("later", delay=60, on_done=done.append)
                await asyncio.sleep(0)  # it is in flight
                raise LookupError
        assert [type(outcome) for outcome in done] == [Closed]


async def test_failed_site_token_callback_is_retried(tmp_path: Path) -> None:
    claims = {"iss": "shop", "sub": "42", "name": "Max", "exp": int(time.time()) + 60}
    answers = [claims, None, claims]

    def make_token() -> str:
        if (told := answers.pop(0)) is None:
            raise OSError("the site restarts")
        return jwt.encode(told, jwt.Key.load(SITE_SECRET, "HS256"))

    async with (
        world(tmp_path) as here,
        Client.connect(here.url, SiteUser(make_token), retries=100) as client,
    ):
        client._reconnector.rest.token = "has run out"
        await client.reconnect()
        assert (await client.send("still here")).seq == 1
        assert answers == []


async def test_site_user_logs_in_again_after_password_change(tmp_path: Path) -> None:
    claims = {"iss": "shop", "sub": "42", "name": "Max", "exp": int(time.time()) + 60}
    vouched = jwt.encode(claims, jwt.Key.load(SITE_SECRET, "HS256"))
    async with (
        world(tmp_path) as here,
        Client.connect(here.url, SiteUser(vouched), retries=100) as client,
    ):

        def change() -> None:
            with open_database(here.database) as transactions:
                accounts.set_password(transactions, "shop:42", PASSWORD)

        await asyncio.to_thread(change)
        await client.reconnect()
        assert (await client.send("still here")).seq == 1


async def test_retried_message_is_not_overtaken(tmp_path: Path) -> None:
    few = Limits(customer=CustomerLimits(messages_per_s=20, message_burst=4))
    async with (
        one_node(tmp_path, limits=few) as node,
        Client.connect(node.record.url, Name(DESK)) as desk,
        Client.connect(node.record.url, Name("u1"), retries=1000) as customer,
    ):
        sent = [f"{number}" for number in range(12)]
        rejections = node.services.limiter.rejection_counts
        for _ in range(50):  # a busy machine may stay below the limit for a while
            await asyncio.gather(*map(customer.send, sent))
            assert await texts(desk, len(sent)) == sent
            if rejections["messages_per_s"]:
                break
        assert rejections["messages_per_s"]


@pytest.mark.long
async def test_rate_limited_bulk_send_delivers_everything(tmp_path: Path) -> None:
    few = Limits(agent=AgentLimits(messages_per_s=100, message_burst=40))
    async with (
        one_node(tmp_path, limits=few) as node,
        Client.connect(node.record.url, Name(DESK)) as desk,
    ):
        customers = [f"u{number}" for number in range(120)]
        stored = await asyncio.gather(*(desk.send("sale!", to=one) for one in customers))
        assert [message.conversation for message in stored] == customers
        assert node.services.limiter.rejection_counts["messages_per_s"]


async def test_same_client_id_in_many_conversations(tmp_path: Path) -> None:
    async with (
        one_node(tmp_path) as node,
        Client.connect(node.record.url, Name(DESK)) as desk,
    ):
        customers = [f"u{number}" for number in range(8)]
        sending = (desk.send("sale!", to=one, client_id="sale") for one in customers)
        async with asyncio.timeout(PATIENCE_S):
            stored = await asyncio.gather(*sending)
        assert len({message.id for message in stored}) == len(customers)
        found = {
            message.id: message.conversation for message in await next_events(desk, Message, 8)
        }
        assert found == {message.id: message.conversation for message in stored}


async def test_missed_messages_are_delivered_once_and_in_order(tmp_path: Path) -> None:
    async with one_node(tmp_path) as node:
        url = node.record.url
        async with Client.connect(url, Name("u1")) as u1, Client.connect(url, Name("u2")) as u2:
            await u1.send("before")
            before = await u2.send("before")
            begun = datetime.datetime.fromisoformat(before.create_time)
            begun += datetime.timedelta(milliseconds=1)
            async with Client.connect(url, Name(DESK)) as desk:
                await u1.send("1")
                assert await texts(desk, 1) == ["1"]
                for client in (desk, u1):
                    await client.reconnect()
                for text in ("2", "3"):
                    await u2.send(text)
                    await u1.send(text)
                await u2.send("4")
                found = await next_events(desk, Message, 5)
                for user, expected in (("u1", ["2", "3"]), ("u2", ["2", "3", "4"])):
                    assert [m.msg for m in found if m.conversation == user] == expected
            assert await texts(u1, 4) == ["before", "1", "2", "3"]
            async with Client.connect(url, Name(DESK), since=begun) as later:
                found = await next_events(later, Message, 6)
                assert "before" not in [message.msg for message in found]


def let_hours_pass(folder: Path, desk: Client) -> None:
    """Backdate stored messages by one hour, and the client's connection by two."""
    with contextlib.closing(sqlite3.connect(folder / "chat.db")) as database, database:
        database.execute("UPDATE message SET create_time = create_time - 3600000")
        database.execute("UPDATE conversation SET updated_at = updated_at - 3600000")
    known = desk._reconnector._backfill
    assert known._since_ms is not None
    known._since_ms -= 2 * 3600 * 1000
    known._first_ms -= 2 * 3600 * 1000


async def test_messages_missed_by_partitioned_node_arrive_after_reconnect(tmp_path: Path) -> None:
    async with (
        one_node(tmp_path) as node,
        Client.connect(node.record.url, Name(DESK)) as desk,
    ):
        stored: asyncio.Future[Outcome] = asyncio.get_running_loop().create_future()
        draft = Draft("u1", "u1", False, "u1", DESK, None, "elsewhere", client_id=None)
        assert node.services.store.append(draft, stored.set_result)
        await stored
        let_hours_pass(tmp_path, desk)
        await desk.reconnect()
        assert await texts(desk, 1) == ["elsewhere"]


async def test_restore_does_not_redeliver_old_messages(tmp_path: Path) -> None:
    async with (
        one_node(tmp_path) as node,
        Client.connect(node.record.url, Name("u1")) as customer,
        Client.connect(node.record.url, Name(DESK)) as desk,
    ):
        await customer.send("old")
        assert await texts(desk, 1) == ["old"]
        let_hours_pass(tmp_path, desk)
        desk._reconnector._backfill._epoch = "before the restore"
        await desk.reconnect()
        await customer.send("new")
        assert await texts(desk, 1) == ["new"]


async def test_new_epoch_delivers_only_the_messages_that_were_discarded(tmp_path: Path) -> None:
    async with (
        one_node(tmp_path) as node,
        Client.connect(node.record.url, Name("u1")) as customer,
        Client.connect(node.record.url, Name("u2")) as other,
        Client.connect(node.record.url, Name(DESK)) as desk,
    ):
        await customer.send("old")
        assert await texts(desk, 1) == ["old"]
        known = desk._reconnector._backfill
        known._order.skip_to("u1", 2)  # as after a message that the database has lost
        await customer.send("reuses its seq")
        await other.send("later")
        assert await texts(desk, 1) == ["later"]
        (await desk._reconnector.session()).received_until_ms += 60_000
        known._epoch = "before the failover"
        await desk.reconnect()
        await customer.send("new")
        assert await texts(desk, 2) == ["reuses its seq", "new"]


async def test_resume_ignores_unrelated_answers_and_errors(tmp_path: Path) -> None:
    async with (
        one_node(tmp_path) as node,
        Client.connect(node.record.url, Name(DESK)) as desk,
    ):
        session = await desk._reconnector.session()
        for other in (Typing(typing=True), Resume("u2", 0)):
            await session.send_event(other)
            assert (await session.resume(Resume("u1", 0))).conversation == "u1"
        assert [one.code for one in await next_events(desk, Failure, 1)] == [ErrorCode.BAD_EVENT]


async def test_large_gap_is_read_from_history(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(resume, "MAX_MISSED", 3)
    monkeypatch.setattr(resume, "MAX_HEADS", 1)
    monkeypatch.setattr(rest, "PAGE_SIZE", 2)
    monkeypatch.setattr(backfill, "PAGE_SIZE", 2)
    async with one_node(tmp_path) as node:
        url = node.record.url
        async with Client.connect(url, Name(DESK)) as desk, contextlib.AsyncExitStack() as all_:
            await desk.send("0", to="u1")
            await desk.reconnect()
            for user in ("u1", "u2", "u3"):
                customer = await all_.enter_async_context(Client.connect(url, Name(user)))
                for number in range(1, 6):
                    await customer.send(f"{number}")
            found = [m for m in await next_events(desk, Message, 16) if m.msg != "0"]
            for user in ("u1", "u2", "u3"):
                told = [message.msg for message in found if message.conversation == user]
                assert told == ["1", "2", "3", "4", "5"]


async def test_login_elsewhere_closes_client_permanently(tmp_path: Path) -> None:
    sessions = SessionRules(customer="one")
    async with one_node(tmp_path, sessions=sessions) as node:
        url = node.record.url
        async with Client.connect(url, Name("u1")) as first:
            await first.reconnect()  # no new login
            assert (await first.send("still here")).seq == 1
            async with Client.connect(url, Name("u1")):
                with pytest.raises(Closed) as closed:
                    await next_events(first, Message, 2)
                assert closed.value.code == CloseCode.LOGGED_IN_ELSEWHERE
                with pytest.raises(Closed):
                    await first.send("too late")


async def test_unreachable_nodes_fail_connect_and_send(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(reconnecting, "START_TIMEOUT_S", 0.1)
        with pytest.raises(Unreachable):
            async with Client.connect("http://127.0.0.1:1", Name("u1")):
                pass
    async with contextlib.AsyncExitStack() as stack:
        async with one_node(tmp_path) as node:
            connecting = Client.connect(node.record.url, Name("u1"), timeout=0.05)
            client = await stack.enter_async_context(connecting)
        with pytest.raises(Unanswered) as unanswered:
            await client.send("hello?", client_id="c1")
        assert unanswered.value.client_id == "c1"
