"""Counts the set-aside mails that are new to each agent, and sends the count to open desks."""

from collections.abc import Collection, Sequence
from typing import Any

import msgspec
from peewee import fn

from zmqchat.chat.sessions.hub import Session
from zmqchat.config.sections.mailboxes import MailboxConfig
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.intake import set_aside
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.client_frames import set_aside_frame
from zmqchat.store.accounts.missed_mail import IS_JUNK
from zmqchat.store.db.clock import Pause
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable, SetAsideMarkTable
from zmqchat.web.rest.services import Services

MAX_REST_MS = 60_000  # finds a mark that was lowered

_Tally = tuple[int, int | None]  # the number of mails, and when the newest expires
_Reader = tuple[Viewer, int]  # an agent's access and mark


class SetAsideCounts(msgspec.Struct):
    """The numbers of set-aside mails that the caller may see."""

    new: int
    total: int
    mailboxes: dict[str, int]  # the total, by mailbox id
    missed: int  # the new mails of senders whose block was taken back


def read_counts(database: Database, where: Any, agent: str) -> SetAsideCounts:
    table = IncomingMailTable
    query = table.select(table.mailbox, fn.COUNT(table.id)).where(where).group_by(table.mailbox)
    totals = dict(fetch_rows(database, query))
    is_new = where & set_aside.is_new(set_aside.read_mark(database, agent))
    new, _ = _tally(database, is_new)
    missed, _ = _tally(database, is_new & IS_JUNK)
    return SetAsideCounts(new, sum(totals.values()), totals, missed)


def mark_seen(transactions: Transactions, agent: str, mark: int) -> None:
    """Move an agent's mark forward, but not into the future."""
    database, table = transactions.database, SetAsideMarkTable
    with transactions.write() as now_ms:
        mark = min(mark, now_ms)
        update = table.update(seen_until=mark).where(table.agent == agent, table.seen_until < mark)
        if not update.execute(database):
            table.insert(agent=agent, seen_until=mark).on_conflict_ignore().execute(database)


class SetAsideCounter:
    """Sends SET_ASIDE events. While nothing changes, one poll serves all agents."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._list_mailboxes = services.component(MailAccounts).list_all
        self._sent: dict[Session, _Tally] = {}
        self._tallies: dict[_Reader, _Tally] = {}
        self._version: object = None
        self._rest = Pause()  # while no mail is new to anyone
        self._oldest_mark = 0
        self.task = services.chat.polls.add("count set-aside e-mails", self._send_changes)
        self.task.is_needed = lambda: bool(self._list_mailboxes())

    def announce(self) -> None:
        """Call this after committing a change of the list or of a mark."""
        self._services.chat.polls.run_on_all_nodes(self.task)

    async def _send_changes(self) -> None:
        store, hub = self._services.store, self._services.chat.hub
        sessions = [one for one in hub.agents if one.v1 and one.identity.role is not Role.BOT]
        are_known = self._sent.keys() >= set(sessions)
        self._sent = {one: self._sent.get(one, (0, None)) for one in sessions}
        if not sessions:
            return
        is_resting = are_known and self._rest.is_active(store.time.now_ms())
        if is_resting and not await store.poll(_select_any_new, self._oldest_mark):
            return
        self._rest.end()
        mailboxes = self._list_mailboxes()
        total, marks = await store.read(_read_version, {one.user for one in sessions})
        readers = {
            one: (one.viewer if one.viewer.restricted else UNRESTRICTED, marks[one.user])
            for one in sessions
        }
        # Only the oldest mark affects the total, so a desk that connects needs just its own tally.
        version = (total, min(marks.values()), mailboxes)
        needed = set(readers.values())
        kept = needed & self._tallies.keys() if version == self._version else set()
        self._version = version
        self._tallies = {reader: self._tallies[reader] for reader in kept}
        if missing := needed - kept:
            self._tallies |= await store.read(_tally_new, missing, mailboxes)
        for session in list(hub.agents):
            if session in readers and self._sent[session] != self._tallies[readers[session]]:
                self._sent[session] = self._tallies[readers[session]]
                session.push(set_aside_frame(self._sent[session][0]))
        if not total[0]:
            self._oldest_mark = min(marks.values())
            self._rest.start(store.time.now_ms(), MAX_REST_MS)


@PreparedQuery
def _select_any_new(mark: int) -> Any:
    return IncomingMailTable.select(IncomingMailTable.id).where(set_aside.is_new(mark)).limit(1)


def _read_version(database: Database, agents: Collection[str]) -> tuple[_Tally, dict[str, int]]:
    """Return the tally of the mails that are new to any of these agents, and their marks."""
    table, marks = SetAsideMarkTable, dict.fromkeys(agents, 0)
    for names in batched(agents):
        query = table.select(table.agent, table.seen_until).where(table.agent.in_(names))
        marks.update(fetch_rows(database, query))
    return _tally(database, set_aside.is_new(min(marks.values()))), marks


def _tally_new(
    database: Database, readers: Collection[_Reader], mailboxes: Sequence[MailboxConfig]
) -> dict[_Reader, _Tally]:
    return {
        (viewer, mark): _tally(
            database, set_aside.is_new(mark) & set_aside.visible_to(viewer, mailboxes)
        )
        for viewer, mark in readers
    }


def _tally(database: Database, where: Any) -> _Tally:
    table = IncomingMailTable
    query = table.select(fn.COUNT(table.id), fn.MAX(table.expires_at)).where(where)
    ((count, newest),) = fetch_rows(database, query)
    return count, newest
