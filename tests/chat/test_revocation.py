"""Revocation of sessions on two nodes: disabled, signed-out and erased users."""

import asyncio
import contextlib
import functools
import time
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from typing import Any

import pytest

import zmqchat.chat.revocation
from tests.chat.two_nodes import Client, Node, two_nodes
from tests.support.client import DESK, until
from zmqchat.errors import CloseCode, ErrorCode, Refused, StoreUnavailable
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import Message, Role, Send
from zmqchat.protocol.client_frames import encode_message
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, ChatKind
from zmqchat.store.accounts import accounts, devices
from zmqchat.store.db import audit_log
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import Transactions, open_database
from zmqchat.store.db.visibility import Viewer

PASSWORD = "correct horse"


class Site:
    """Two nodes and their database."""

    def __init__(self, folder: Path, here: Node, there: Node) -> None:
        self.here = here
        self.there = there
        self._url = f"sqlite:///{folder}/chat.db"

    async def run_command(self, work: Callable[[Transactions], Any]) -> Any:
        """Change the database as a command would, and trigger a recheck on both nodes."""

        def run() -> Any:
            with open_database(self._url) as transactions:
                return work(transactions)

        answer = await asyncio.to_thread(run)
        for node in (self.here, self.there):
            node.revocation.recheck.run_soon()
        return answer

    async def add(self, *names: str, role: Role = Role.AGENT) -> None:
        for name in names:
            await self.run_command(
                functools.partial(accounts.add_user, name=name, role=role, password=None)
            )

    async def disable(self, name: str) -> None:
        await self.run_command(lambda it: accounts.disable_user(it, name))

    async def erase(self, name: str) -> None:
        await self.run_command(lambda it: privacy.erase(it, DATA, name, desk=DESK))

    async def audit_entries(self, action: str) -> list[AuditEntry]:
        """Read the audit log, oldest entry first."""
        tasks = [node.revocation._tasks for node in (self.here, self.there)]
        await until("all is noted", lambda: not any(one._running for one in tasks), lambda: tasks)
        entries = await self.run_command(lambda it: audit_log.read(it.database))
        return [one for one in reversed(entries) if one.action == action]

    async def rechecked(self) -> None:
        """Wait for a new recheck on each node that has sessions."""
        for node in (self.here, self.there):
            for _ in range(2 if len(node.hub) else 0):  # one may be under way
                await _next_recheck(node)


async def _next_recheck(node: Node) -> None:
    revocation = node.revocation
    before = revocation.recheck_count
    revocation.recheck.run_soon()
    await until(
        "a recheck, or nobody to check any more",
        lambda: revocation.recheck_count > before or not len(node.hub),
        lambda: revocation.recheck_count,
    )


@contextlib.asynccontextmanager
async def running_site(folder: Path) -> AsyncIterator[Site]:
    """Run two nodes that check for revoked sessions."""
    async with two_nodes(folder) as (here, there, _):
        for node in (here, there):
            node.repeat(node.revocation.recheck)
        yield Site(folder, here, there)


def erased(client: Client) -> list[str | None]:
    """The conversations in a client's ERASED events."""
    return [event["data"]["conversation"] for event in client.events if event["key"] == 12]


# -- accounts -----------------------------------------------------------------------------------


async def test_disabling_an_account_closes_its_sessions_on_all_nodes(tmp_path: Path) -> None:
    """Each node writes an audit entry."""
    async with running_site(tmp_path) as site:
        await site.add("Ann")
        await site.add("u1", role=Role.CUSTOMER)
        anns = [await node.enter("Ann", agent=True) for node in (site.here, site.there)]
        customer, other = await site.here.enter("u1"), await site.here.enter("u2")
        await site.disable("Ann")
        await site.disable("u1")
        for client in (*anns, customer):
            await client.wait_closed(CloseCode.BANNED)
        audit_entries = await site.audit_entries("session_closed")
        await site.rechecked()
        assert other.ended_with is None
        assert sorted((one.actor, one.subject) for one in audit_entries) == [
            ("n1", "Ann"),
            ("n1", "u1"),
            ("n2", "Ann"),
        ]


async def test_account_change_triggers_a_recheck_on_other_nodes(tmp_path: Path) -> None:
    async with running_site(tmp_path) as site:
        await site.add("Ann")
        anns = [await node.enter("Ann", agent=True) for node in (site.here, site.there)]
        for node in (site.here, site.there):
            await node.finish_jobs()
        await site.here.store.write(accounts.disable_user, "Ann", by="root")
        site.here.notify_account_changed()
        for ann in anns:
            await ann.wait_closed(CloseCode.BANNED)


async def test_write_by_a_disabled_user_triggers_a_recheck(tmp_path: Path) -> None:
    async with running_site(tmp_path) as site:
        store = site.here.store  # not `site.add`, whose recheck could close the session first
        await store.write(accounts.add_user, "u1", role=Role.CUSTOMER, password=None)
        customer = await site.here.enter("u1")
        await store.write(accounts.disable_user, "u1")
        site.here.delivery.handle_send(customer.session, _send("hello", "u1"))
        await customer.wait_closed(CloseCode.BANNED)
        (error,) = [event for event in customer.events if event["key"] == 6]
        assert error["data"]["code"] == "disabled"


async def test_write_by_an_erased_user_triggers_a_recheck(tmp_path: Path) -> None:
    async with running_site(tmp_path) as site:
        customer = await site.here.enter("u1")
        await site.here.say(customer, "hello")
        await site.there.store.write(privacy.erase, DATA, "u1", desk=DESK)
        site.here.delivery.handle_send(customer.session, _send("again", "u1"))
        await customer.wait_closed(CloseCode.BANNED)
        assert erased(customer) == ["u1"]


async def test_new_password_closes_older_sessions(tmp_path: Path) -> None:
    """Except on a node that does not check passwords."""
    async with running_site(tmp_path) as site:
        await site.run_command(
            lambda it: accounts.add_user(it, "Ann", role=Role.AGENT, password=PASSWORD)
        )
        old = await site.here.enter("Ann", agent=True, password_version=1)
        site.there.revocation._should_check_passwords = False
        open_mode = await site.there.enter("Ann", agent=True)
        await site.here.store.write(accounts.set_password, "Ann", PASSWORD)
        new = await site.here.enter("Ann", agent=True, password_version=2)
        site.here.revocation.recheck.run_soon()
        await old.wait_closed(CloseCode.SIGN_IN_AGAIN)
        await site.rechecked()
        assert (new.ended_with, open_mode.ended_with) == (None, None)
        (note,) = await site.audit_entries("session_closed")
        assert (note.subject, note.detail) == ("Ann", "the password or token has changed")


async def test_sign_out_closes_only_sessions_of_that_sign_in(tmp_path: Path) -> None:
    async with running_site(tmp_path) as site:
        await site.add("Ann")
        halves = (site.here, site.there)
        copies = [await node.enter("Ann", agent=True, sign_in="first") for node in halves]
        elsewhere = await site.there.enter("Ann", agent=True, sign_in="second")
        visitor = await site.there.enter("u1")
        await site.here.store.write(devices.sign_out, "first")
        for node in halves:
            node.revocation.recheck.run_soon()
        for client in copies:
            await client.wait_closed(CloseCode.SIGN_IN_AGAIN)
        await site.rechecked()
        assert (elsewhere.ended_with, visitor.ended_with) == (None, None)
        audit_entries = await site.audit_entries("session_closed")
        assert {(one.actor, one.subject, one.detail) for one in audit_entries} == {
            ("n1", "Ann", "signed out"),
            ("n2", "Ann", "signed out"),
        }


async def test_changes_during_a_database_outage_are_found_later(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(zmqchat.chat.revocation, "ACCOUNT_LOOK_BACK_MS", 0)
    async with running_site(tmp_path) as site:
        await site.add("u1", role=Role.CUSTOMER)
        customer = await site.here.enter("u1")
        site.there.revocation.recheck.run_soon()
        revocation = site.here.revocation
        revocation.recheck.run_soon()
        await until(
            "a recheck", lambda: revocation._position.checked_ms is not None, lambda: revocation
        )
        read = site.here.store.read

        async def away(*_: object) -> Any:
            raise StoreUnavailable("gone")

        monkeypatch.setattr(site.here.store, "read", away)
        await site.disable("u1")
        await until(
            "a failure", lambda: revocation.recheck.is_failing, lambda: revocation.recheck_count
        )
        before = revocation.recheck_count
        revocation.recheck.run_soon()
        await until(
            "another", lambda: revocation.recheck_count > before, lambda: revocation.recheck_count
        )
        assert customer.ended_with is None
        monkeypatch.setattr(site.here.store, "read", read)
        revocation.recheck.run_soon()
        await customer.wait_closed(CloseCode.BANNED)
    assert caplog.text.count("cannot check for revoked sessions") == 1


# -- erased users -------------------------------------------------------------------------------


async def test_erasure_notifies_pages_and_closes_sessions_on_all_nodes(tmp_path: Path) -> None:
    async with running_site(tmp_path) as site:
        desk = await site.there.enter(DESK)
        customer, other = await site.here.enter("u1"), await site.here.enter("u2")
        await site.here.say(customer, "I am u1")
        await site.here.say(other, "I am u2")
        await desk.shows(["I am u1", "I am u2"])
        await site.erase("u1")
        await customer.wait_closed(CloseCode.BANNED)
        assert erased(customer) == ["u1"]
        await until("the ERASED event", lambda: erased(desk) != [], lambda: desk.events)
        await site.rechecked()
        assert erased(desk) == ["u1"]
        assert (other.ended_with, erased(other), desk.ended_with) == (None, [], None)
        for node in (site.here, site.there):
            assert "u1" not in node.feeds.conversations()
        await site.here.say(other, "I am still here")
        await desk.shows(["I am u1", "I am u2", "I am still here"])
        (note,) = await site.audit_entries("session_closed")
        assert note.subject == f"erased-{site.here.store.name_hash('u1')[:8]}"


async def test_erasure_of_an_unknown_name_makes_agents_reload(tmp_path: Path) -> None:
    """The customer wrote before any agent connected, and has no session here."""
    async with running_site(tmp_path) as site:
        customer = await site.here.enter("u1")
        await site.here.say(customer, "one")
        customer.leave()
        await asyncio.sleep(0.005)  # createTime has millisecond resolution
        desk = await site.there.enter(DESK)
        await site.erase("u1")
        await until("the ERASED event", lambda: erased(desk) != [], lambda: desk.events)
        assert erased(desk) == [None]


async def test_erasure_of_a_forgotten_conversation_reaches_every_desk(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("zmqchat.chat.messages.feeds.FORGET_AFTER_S", 0.0)
    async with running_site(tmp_path) as site:
        desks = [await node.enter(DESK) for node in (site.here, site.there)]
        customer = await site.here.enter("u1")
        await site.here.say(customer, "one")
        customer.leave()
        real_ns = time.time_ns
        monkeypatch.setattr(time, "time_ns", lambda: real_ns() + 11 * 10**9)
        for node in (site.here, site.there):
            await node.recovery.recheck.run_once()
            assert node.feeds.conversations() == []
        restricted = await site.there.enter("Ann", agent=True)
        restricted.session.viewer = Viewer("Ann", frozenset())
        desks.append(restricted)
        await site.erase("u1")
        await until("ERASED", lambda: all(erased(desk) for desk in desks), str)
        assert [erased(desk) for desk in desks] == [["u1"], ["u1"], [None]]
        assert list(site.there.feeds.forgotten_names) == []


async def test_customer_never_appears_disabled_during_erasure(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Their page would stay blocked."""
    async with running_site(tmp_path) as site:
        await site.add("u1", role=Role.CUSTOMER)
        customer = await site.here.enter("u1")
        await site.here.say(customer, "one")
        loop = asyncio.get_running_loop()

        def look(transactions: Transactions) -> object:
            asyncio.run_coroutine_threadsafe(site.rechecked(), loop).result()
            return exclusive(transactions)

        exclusive = Transactions.exclusive
        monkeypatch.setattr(Transactions, "exclusive", look)
        await site.erase("u1")
        await customer.wait_closed(CloseCode.BANNED)
        assert erased(customer) == ["u1"]


async def test_erased_agent_is_disconnected(tmp_path: Path) -> None:
    """Other agents reload their lists, and no conversation is dropped."""
    async with running_site(tmp_path) as site:
        await site.add("Ann")
        ann = await site.here.enter("Ann", agent=True)
        desk = await site.here.enter(DESK)
        await site.erase("Ann")
        await ann.wait_closed(CloseCode.BANNED)
        await until("the ERASED event", lambda: erased(desk) != [], lambda: desk.events)
        assert erased(desk) == [None]


async def test_erased_or_disabled_user_cannot_reconnect(tmp_path: Path) -> None:
    async with running_site(tmp_path) as site:
        desk, customer = await site.here.enter(DESK), await site.here.enter("u1")
        await site.here.say(customer, "one")
        await site.add("u2", role=Role.CUSTOMER)
        await site.disable("u2")
        await site.erase("u1")
        await customer.wait_closed(CloseCode.BANNED)
        for node in (site.here, site.there):
            for user, code in (("u1", ErrorCode.ERASED), ("u2", ErrorCode.DISABLED)):
                with pytest.raises(Refused) as refused:
                    await node.enter(user)
                assert refused.value.code is code
                assert not node.hub.sessions_by_user(user)
        site.here.revocation.recheck.run_soon()
        await site.rechecked()
        assert erased(desk) == ["u1"]


async def test_late_frame_about_an_erased_user_is_dropped(tmp_path: Path) -> None:
    async with running_site(tmp_path) as site:
        desk, customer = await site.there.enter(DESK), await site.here.enter("u1")
        await site.here.say(customer, "one")
        await desk.shows(["one"])
        await site.erase("u1")
        await until("the ERASED event", lambda: erased(desk) != [], lambda: desk.events)
        for seq in (1, 2):
            site.there.delivery.on_chat_frame(_chat("u1", seq))
        await site.rechecked()
        assert desk.texts() == ["one"]
        assert site.there.feeds.conversations() == []


async def test_erasure_makes_a_running_resume_read_again(
    tmp_path: Path,
) -> None:
    async with running_site(tmp_path) as site:
        desk, customer = await site.here.enter(DESK), await site.here.enter("u1")
        await site.here.say(customer, "one")
        behind = desk.session.resuming
        behind |= {"u1": False, "u2": False}  # the state of a resume that waits for the client
        await site.erase("u1")
        await customer.wait_closed(CloseCode.BANNED)
        assert behind == {"u1": True, "u2": False}


async def test_idle_node_does_not_recheck(tmp_path: Path) -> None:
    async with running_site(tmp_path) as site:
        customer = await site.here.enter("u1")
        await site.add("u1", role=Role.CUSTOMER)
        await site.disable("u1")
        await customer.wait_closed(CloseCode.BANNED)
        assert site.there.revocation.recheck_count == 0


def _chat(conversation: str, seq: int) -> ChatFrame:
    message = Message("0", seq, conversation, "u1", DESK, None, f"late {seq}", "", None, "text")
    body = encode_message(message)
    return ChatFrame(ChatKind.MESSAGE, Audience.ALL, conversation, seq, body, False)


def _send(text: str, sender: str) -> Any:
    return Send(text, sender, DESK, None)
