"""Two nodes that share a database: who may not stay, and what is seen of the erased."""

from __future__ import annotations

import asyncio
import functools
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest

import zmqchat.chat.revocation
from tests.chat.two_nodes import Client, Node, two_nodes
from tests.support.client import DESK, until
from zmqchat.errors import CloseCode, ErrorCode, Refused, StoreUnavailable
from zmqchat.protocol.client_events import Message, Role, Send
from zmqchat.protocol.client_frames import encode_message
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, ChatKind
from zmqchat.store import accounts, audit_log, privacy
from zmqchat.store.dialects.base import Database
from zmqchat.store.records import AuditEntry
from zmqchat.store.transactions import Transactions, open_database

NEVER_S = 3600.0
PASSWORD = "correct horse"

Scenario = Callable[["Site"], Awaitable[None]]


class Site:
    """Two nodes that watch people, and the database an operator works on."""

    def __init__(self, folder: Path, here: Node, there: Node) -> None:
        self.here = here
        self.there = there
        self._url = f"sqlite:///{folder}/chat.db"

    async def run_command(self, work: Callable[[Transactions], Any]) -> Any:
        """Do what a command does, and have both nodes look at once."""

        def run() -> Any:
            with open_database(self._url) as transactions:
                return work(transactions)

        answer = await asyncio.to_thread(run)
        for node in (self.here, self.there):
            node.revocation.recheck.soon()
        return answer

    async def add(self, *names: str, role: Role = Role.AGENT) -> None:
        """Make accounts."""
        for name in names:
            await self.run_command(
                functools.partial(accounts.add_user, name=name, role=role, password=None)
            )

    async def disable(self, name: str) -> None:
        """Shut somebody out."""
        await self.run_command(lambda it: accounts.disable_user(it, name))

    async def erase(self, name: str) -> None:
        """Erase a person."""
        await self.run_command(lambda it: privacy.erase(it, name, desk=DESK))

    async def audit_entries(self, action: str) -> list[AuditEntry]:
        """Read entries of the audit, the oldest first."""
        tasks = [node.revocation._tasks for node in (self.here, self.there)]
        await until("all is noted", lambda: not any(one._running for one in tasks), lambda: tasks)
        entries = await self.run_command(lambda it: audit_log.read(it.database))
        return [one for one in reversed(entries) if one.action == action]

    async def rechecked(self) -> None:
        """Wait until the nodes that have sessions have asked the database, from now on."""
        for node in (self.here, self.there):
            for _ in range(2 if len(node.hub) else 0):  # one may be under way
                await _next_recheck(node)


async def _next_recheck(node: Node) -> None:
    revocation = node.revocation
    before = revocation.rechecks
    revocation.recheck.soon()
    await until(
        "a recheck, or nobody to check any more",
        lambda: revocation.rechecks > before or not len(node.hub),
        lambda: revocation.rechecks,
    )


@pytest.fixture(autouse=True)
def _no_periodic_recheck(monkeypatch: pytest.MonkeyPatch) -> None:
    """No recheck comes by itself, so that what asks for one must do its work."""
    monkeypatch.setattr(zmqchat.chat.revocation, "ACCOUNT_RECHECK_S", NEVER_S)


def run_scenario(folder: Path, scenario: Scenario) -> None:
    """Run a story of two nodes that watch people."""

    async def main() -> None:
        async with two_nodes(folder) as (here, there, _):
            for node in (here, there):
                node.repeat(node.revocation.recheck)
            await scenario(Site(folder, here, there))

    asyncio.run(main())


async def wait_closed(client: Client, code: CloseCode) -> None:
    """Wait until a client was closed with this code."""
    await until(f"{code!r}", lambda: client.ended_with is code, lambda: client.ended_with)


def erased(client: Client) -> list[str | None]:
    """The conversations it was told to drop."""
    return [event["data"]["conversation"] for event in client.events if event["key"] == 12]


# -- accounts -----------------------------------------------------------------------------------


def test_sessions_of_a_disabled_account_end_everywhere(tmp_path: Path) -> None:
    """Of an agent and of a customer, on both nodes, with a note of each node; others stay."""

    async def scenario(site: Site) -> None:
        await site.add("Ann")
        await site.add("u1", role=Role.CUSTOMER)
        anns = [await node.enter("Ann", agent=True) for node in (site.here, site.there)]
        customer, other = await site.here.enter("u1"), await site.here.enter("u2")
        await site.disable("Ann")
        await site.disable("u1")
        for client in (*anns, customer):
            await wait_closed(client, CloseCode.BANNED)
        audit_entries = await site.audit_entries("session_closed")
        await site.rechecked()
        assert other.ended_with is None
        assert sorted((one.actor, one.subject) for one in audit_entries) == [
            ("n1", "Ann"),
            ("n1", "u1"),
            ("n2", "Ann"),
        ]

    run_scenario(tmp_path, scenario)


def test_other_nodes_are_told_to_look_at_once(tmp_path: Path) -> None:
    """What an admin changes at one node ends sessions at all."""

    async def scenario(site: Site) -> None:
        await site.add("Ann")
        anns = [await node.enter("Ann", agent=True) for node in (site.here, site.there)]
        await site.rechecked()
        await site.here.store.write(accounts.disable_user, "Ann", by="root")
        site.here.account_changed()
        for ann in anns:
            await wait_closed(ann, CloseCode.BANNED)

    run_scenario(tmp_path, scenario)


def test_who_writes_though_disabled_is_seen_at_once(tmp_path: Path) -> None:
    """The store refuses the message, and the node need not wait until it looks again."""

    async def scenario(site: Site) -> None:
        await site.add("u1", role=Role.CUSTOMER)
        customer = await site.here.enter("u1")
        with open_database(site._url) as transactions:
            accounts.disable_user(transactions, "u1")
        site.here.delivery.send(customer.session, _send("hello", "u1"))
        await wait_closed(customer, CloseCode.BANNED)
        (error,) = [event for event in customer.events if event["key"] == 6]
        assert error["data"]["code"] == "disabled"

    run_scenario(tmp_path, scenario)


def test_a_new_password_ends_sessions_of_the_old_one(tmp_path: Path) -> None:
    """Who has signed in with the new one stays, and so does whose node does not check."""

    async def scenario(site: Site) -> None:
        await site.run_command(
            lambda it: accounts.add_user(it, "Ann", role=Role.AGENT, password=PASSWORD)
        )
        old = await site.here.enter("Ann", agent=True, password_version=1)
        open_mode = await site.there.enter("Ann", agent=True)
        site.there.revocation._check_passwords = False
        new = await site.here.enter("Ann", agent=True, password_version=2)
        await site.run_command(lambda it: accounts.set_password(it, "Ann", PASSWORD))
        await wait_closed(old, CloseCode.SIGN_IN_AGAIN)
        await site.rechecked()
        assert (new.ended_with, open_mode.ended_with) == (None, None)
        (note,) = await site.audit_entries("session_closed")
        assert (note.subject, note.detail) == ("Ann", "the password or token has changed")

    run_scenario(tmp_path, scenario)


def test_signing_out_ends_what_a_sign_in_has_opened(tmp_path: Path) -> None:
    """On both nodes, and nothing that the same person has opened by another sign-in."""

    async def scenario(site: Site) -> None:
        await site.add("Ann")
        halves = (site.here, site.there)
        copies = [await node.enter("Ann", agent=True, sign_in="first") for node in halves]
        elsewhere = await site.there.enter("Ann", agent=True, sign_in="second")
        visitor = await site.there.enter("u1")
        await site.here.store.write(accounts.sign_out, "first")
        for node in halves:
            node.revocation.recheck.soon()
        for client in copies:
            await wait_closed(client, CloseCode.SIGN_IN_AGAIN)
        await site.rechecked()
        assert (elsewhere.ended_with, visitor.ended_with) == (None, None)
        audit_entries = await site.audit_entries("session_closed")
        assert {(one.actor, one.subject, one.detail) for one in audit_entries} == {
            ("n1", "Ann", "signed out"),
            ("n2", "Ann", "signed out"),
        }

    run_scenario(tmp_path, scenario)


def test_what_changed_while_the_database_was_away_is_found_later(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    """A node that could not ask looks back to when it last could, however long ago."""
    monkeypatch.setattr(zmqchat.chat.revocation, "LOOK_BACK_MS", 0)

    async def scenario(site: Site) -> None:
        await site.add("u1", role=Role.CUSTOMER)
        customer = await site.here.enter("u1")
        site.there.revocation.recheck.soon()
        revocation = site.here.revocation
        revocation.recheck.soon()
        await until("a recheck", lambda: revocation._checked_ms is not None, lambda: revocation)
        read = site.here.store.read

        async def away(*_: object) -> Any:
            raise StoreUnavailable("gone")

        monkeypatch.setattr(site.here.store, "read", away)
        await site.disable("u1")
        await until("a failure", lambda: revocation.recheck.failing, lambda: revocation.rechecks)
        before = revocation.rechecks
        revocation.recheck.soon()
        await until("another", lambda: revocation.rechecks > before, lambda: revocation.rechecks)
        assert customer.ended_with is None
        monkeypatch.setattr(site.here.store, "read", read)
        revocation.recheck.soon()
        await wait_closed(customer, CloseCode.BANNED)

    run_scenario(tmp_path, scenario)
    assert caplog.text.count("cannot check for revoked sessions") == 1


# -- the erased ---------------------------------------------------------------------------------


def test_an_erased_person_is_dropped_everywhere(tmp_path: Path) -> None:
    """Own pages and those of agents are told, sessions end, and other conversations go on."""

    async def scenario(site: Site) -> None:
        desk = await site.there.enter(DESK)
        customer, other = await site.here.enter("u1"), await site.here.enter("u2")
        await site.here.say(customer, "I am u1")
        await site.here.say(other, "I am u2")
        await desk.shows(["I am u1", "I am u2"])
        await site.erase("u1")
        await wait_closed(customer, CloseCode.BANNED)
        assert erased(customer) == ["u1"]
        await until("the desk is told", lambda: erased(desk) != [], lambda: desk.events)
        await site.rechecked()
        assert erased(desk) == ["u1"]
        assert (other.ended_with, erased(other), desk.ended_with) == (None, [], None)
        for node in (site.here, site.there):
            assert "u1" not in node.feeds.conversations()
        await site.here.say(other, "I am still here")
        await desk.shows(["I am u1", "I am u2", "I am still here"])
        (note,) = await site.audit_entries("session_closed")
        assert note.subject == f"erased-{site.here.store.name_hash('u1')[:8]}"

    run_scenario(tmp_path, scenario)


def test_agents_read_their_lists_anew_where_nobody_knows_who_it_was(tmp_path: Path) -> None:
    """The customer wrote before any agent came, and has no session here."""

    async def scenario(site: Site) -> None:
        customer = await site.here.enter("u1")
        await site.here.say(customer, "one")
        customer.leave()
        await asyncio.sleep(0.005)  # the clock of createTime counts milliseconds
        desk = await site.there.enter(DESK)
        await site.erase("u1")
        await until("the desk is told", lambda: erased(desk) != [], lambda: desk.events)
        assert erased(desk) == [None]

    run_scenario(tmp_path, scenario)


def test_a_customer_is_erased_and_never_disabled(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Whatever a node finds while the messages are looked for: their page would stay shut."""

    async def scenario(site: Site) -> None:
        await site.add("u1", role=Role.CUSTOMER)
        customer = await site.here.enter("u1")
        await site.here.say(customer, "one")
        loop = asyncio.get_running_loop()

        def look(database: Database, name: str) -> list[int]:
            asyncio.run_coroutine_threadsafe(site.rechecked(), loop).result()
            return written_elsewhere(database, name)

        written_elsewhere = privacy.written_elsewhere
        monkeypatch.setattr(privacy, "written_elsewhere", look)
        await site.erase("u1")
        await wait_closed(customer, CloseCode.BANNED)
        assert erased(customer) == ["u1"]

    run_scenario(tmp_path, scenario)


def test_an_erased_agent_has_to_go(tmp_path: Path) -> None:
    """Their sessions end; other agents read their lists anew, and no conversation is dropped."""

    async def scenario(site: Site) -> None:
        await site.add("Ann")
        ann = await site.here.enter("Ann", agent=True)
        desk = await site.here.enter(DESK)
        await site.erase("Ann")
        await wait_closed(ann, CloseCode.BANNED)
        assert erased(desk) == [None]

    run_scenario(tmp_path, scenario)


def test_who_was_erased_does_not_get_in_again(tmp_path: Path) -> None:
    """Nor does who was disabled, on any node; agents are told once."""

    async def scenario(site: Site) -> None:
        desk, customer = await site.here.enter(DESK), await site.here.enter("u1")
        await site.here.say(customer, "one")
        await site.add("u2", role=Role.CUSTOMER)
        await site.disable("u2")
        await site.erase("u1")
        await wait_closed(customer, CloseCode.BANNED)
        for node in (site.here, site.there):
            for user, code in (("u1", ErrorCode.ERASED), ("u2", ErrorCode.DISABLED)):
                with pytest.raises(Refused) as refused:
                    await node.enter(user)
                assert refused.value.code is code
                assert not node.hub.of_user(user)
        site.here.revocation.recheck.soon()
        await site.rechecked()
        assert erased(desk) == ["u1"]

    run_scenario(tmp_path, scenario)


def test_a_frame_that_was_long_under_way_is_dropped(tmp_path: Path) -> None:
    """Its conversation is not followed any more, and is not followed anew because of it."""

    async def scenario(site: Site) -> None:
        desk, customer = await site.there.enter(DESK), await site.here.enter("u1")
        await site.here.say(customer, "one")
        await desk.shows(["one"])
        await site.erase("u1")
        await until("the desk is told", lambda: erased(desk) != [], lambda: desk.events)
        for seq in (1, 2):
            site.there.delivery.on_chat(_chat("u1", seq))
        await site.rechecked()
        assert desk.texts() == ["one"]
        assert site.there.feeds.conversations() == []

    run_scenario(tmp_path, scenario)


def test_an_agent_who_is_being_sent_the_conversation_is_told_it_is_not_whole(
    tmp_path: Path,
) -> None:
    """Pages of it that were read before the erasure are followed by a look that finds nothing."""

    async def scenario(site: Site) -> None:
        desk, customer = await site.here.enter(DESK), await site.here.enter("u1")
        await site.here.say(customer, "one")
        behind = desk.session.resuming
        behind |= {"u1": False, "u2": False}  # as a resume that waits for the client leaves it
        await site.erase("u1")
        await wait_closed(customer, CloseCode.BANNED)
        assert behind == {"u1": True, "u2": False}

    run_scenario(tmp_path, scenario)


def test_nobody_asks_where_nobody_is(tmp_path: Path) -> None:
    """A node without sessions leaves the database alone."""

    async def scenario(site: Site) -> None:
        customer = await site.here.enter("u1")
        await site.add("u1", role=Role.CUSTOMER)
        await site.disable("u1")
        await wait_closed(customer, CloseCode.BANNED)
        assert site.there.revocation.rechecks == 0

    run_scenario(tmp_path, scenario)


def _chat(conversation: str, seq: int) -> ChatFrame:
    message = Message("0", seq, conversation, "u1", DESK, None, f"late {seq}", "", None, "text")
    body = encode_message(message)
    return ChatFrame(ChatKind.MESSAGE, Audience.ALL, conversation, seq, body, False)


def _send(text: str, sender: str) -> Any:
    return Send(text, sender, DESK, None)
