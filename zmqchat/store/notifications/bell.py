"""In-app notifications (the bell): assignments, mentions, notes, ratings, reminders.

A notification refers to a *case entry* (an action, a note or a rating), whose id is in the column
``about``. The entry's text is not copied, so deleting the entry also removes the notification.
Access is checked when reading. Clients identify a notification by its entry, because gaps in row
ids would reveal other teams' activity.

A handover of a colleague's work stores one notification per conversation, with that colleague in
the column ``author``. In a *grouped* list, the newest one stands for all of them.
"""

import collections
import functools
from collections.abc import Collection, Iterator, Mapping
from typing import Any

import msgspec
from peewee import JOIN, Case, fn

from zmqchat.protocol.cases import (
    ASSIGNMENT_ACTIONS,
    CLOSING_ACTIONS,
    NOTE,
    CaseAction,
    Entry,
    Rating,
)
from zmqchat.protocol.client_events import Role, iso_time
from zmqchat.store.accounts import accounts, devices
from zmqchat.store.db import believed_date
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import MAX_PARAMETERS, batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import PICTURE_PATH
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer, may_see, visible
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    MessageTable,
    NotificationTable,
    UserTable,
    fetch_rows,
)
from zmqchat.store.notifications import alert_preferences, looking, notifications
from zmqchat.store.notifications.notifications import (
    MAX_AGE_MS,
    Medium,
    Notice,
    Notification,
    NotificationKind,
)

KINDS = (
    NotificationKind.ASSIGNED,
    NotificationKind.MENTION,
    NotificationKind.NOTE,
    NotificationKind.RATING,
    NotificationKind.SNOOZE,
    NotificationKind.ABANDONED,
)
# The kinds of case entries that may add or remove notifications.
TRIGGER_KINDS = frozenset({*ASSIGNMENT_ACTIONS, *CLOSING_ACTIONS, *Rating, NOTE, CaseAction.WAIT})
MAX_UNREAD = 100  # listed at a time; older notifications appear once these are read
MAX_READ_ITEMS = 30
MAX_QUOTED_CHARS = 200

_RATINGS = frozenset(Rating)
_IS_UNREAD = NotificationTable.read_at.is_null()

UnreadState = frozenset[tuple[int, int]]  # the entry id and time of each unread notification


class BellItem(msgspec.Struct, rename="camel"):
    """A notification for an agent."""

    entry: int  # the id of its case entry
    # assigned, mention, note, rating (bad), comment (good rating), snooze, abandoned or service
    kind: str
    conversation: str
    customer_name: str
    author: str  # an account; "" for automatic changes
    author_name: str
    picture: str | None  # the URL of the author's picture
    team: str  # the name of the mentioned team, if any
    text: str  # the start of the note, comment, reminder or customer's message
    time: str
    read: bool
    reason: str | None = None  # that of the case entry; or mailbox, messenger, disk or backup
    # In a grouped list: the name of the colleague whose conversations were handed over.
    handover_of: str | msgspec.UnsetType = msgspec.UNSET


def on_entry(
    database: Database, now_ms: int, conversation_id: int, entry: Entry, notices: Collection[Notice]
) -> bool:
    """Store the notifications about a new case entry, and retire those that it supersedes.

    Return whether any agent's bell may have changed.
    """
    if not notices and not _may_affect_earlier(database, conversation_id, entry):
        return False
    # A task is a notification that asks the agent to act: an assignment or a snooze reminder.
    assignments = (NotificationKind.ASSIGNED, NotificationKind.ABANDONED)
    tasks = (*assignments, NotificationKind.SNOOZE)
    if entry.kind in CLOSING_ACTIONS:
        _set_read(database, now_ms, _matches_kinds(conversation_id, *tasks) & _IS_UNREAD)
    elif entry.kind in ASSIGNMENT_ACTIONS:
        superseded = tasks if entry.author else assignments  # a timer does not cancel a reminder
        _delete(database, _matches_kinds(conversation_id, *superseded) & _IS_UNREAD)
    elif entry.kind in _RATINGS and _mark_rating_unread(database, now_ms, conversation_id, entry):
        return True
    for agent, kind, team, is_quiet, handover_of in notices:
        if _receives_notifications(database, agent):
            targets = [] if is_quiet else _push_targets(database, now_ms, agent)
            # An imported assignee may have no account.
            author = handover_of if handover_of and accounts.find(database, handover_of) else None
            notification = Notification(agent, kind, conversation_id, entry.id, author, team)
            notifications.add(database, now_ms, notification, targets)
    return True


def _may_affect_earlier(database: Database, conversation_id: int, entry: Entry) -> bool:
    """Whether an entry may retire or revive a notification, or change who may see one."""
    is_plain_note = entry.kind == NOTE and entry.reason is None
    if is_plain_note or entry.kind not in TRIGGER_KINDS:
        return False
    return entry.kind in _RATINGS or bool(_select_any_unread(database, conversation_id))


@PreparedQuery
def _select_any_unread(conversation_id: int) -> Any:
    query = NotificationTable.select(NotificationTable.id)
    return query.where(_matches_kinds(conversation_id, *KINDS), _IS_UNREAD).limit(1)


def list_askers(database: Database, conversation_id: int, agent: str) -> Iterator[str]:
    """List the colleagues who have mentioned an agent here since the agent's last note.

    The query is deferred, so it shares a round trip with the next statement.
    """
    return (author for (author,) in _select_askers.defer(database, conversation_id, agent))


@PreparedQuery
def _select_askers(conversation_id: int, agent: str) -> Any:
    table, entry = NotificationTable, CaseEntryTable
    note = CaseEntryTable.alias()
    last_note = note.select(fn.MAX(note.id)).where(
        note.conversation == conversation_id,
        note.author == agent,
        note.kind == NOTE,
        note.by_program.is_null(),
        fn.COALESCE(note.reason, note.added_reason).is_null(),
    )
    mentions = _select(entry.author).where(
        _matches_kinds(conversation_id, NotificationKind.MENTION),
        table.agent == agent,
        entry.id > fn.COALESCE(last_note, 0),
    )
    return mentions.distinct()


def _receives_notifications(database: Database, agent: str) -> bool:
    account = accounts.find(database, agent)
    if account is None or account.disabled or account.auditor:
        return False
    return account.role in (Role.AGENT, Role.ADMIN)


def _push_targets(database: Database, now_ms: int, agent: str) -> list[tuple[Medium, str]]:
    agent_devices = devices.list_for_user(database, agent, now_ms)
    targets = [(Medium.PUSH, device.id) for device in agent_devices if device.subscription]
    if not targets or agent in looking.list_agents(database, now_ms):
        return []
    return [] if alert_preferences.get(database, agent).pause_end(now_ms) else targets


def _matches_kinds(conversation_id: int, *kinds: NotificationKind) -> Any:
    values = [kind.value for kind in kinds]
    return (NotificationTable.conversation == conversation_id) & NotificationTable.kind.in_(values)


def _mark_rating_unread(
    database: Database, now_ms: int, conversation_id: int, rating: Entry
) -> bool:
    """Mark a changed rating's notification as unread, without a push; return False if none."""
    table = NotificationTable
    ids = _find_ids(
        database,
        _matches_kinds(conversation_id, NotificationKind.RATING) & (table.about == rating.id),
    )
    if ids:
        table.update(at=now_ms, read_at=None).where(table.id.in_(ids)).execute(database)
    return bool(ids)


def _find_ids(database: Database, where: Any) -> list[int]:
    """Return row ids. Writing by id avoids range locks, which could deadlock with inserts."""
    query = NotificationTable.select(NotificationTable.id).where(where).limit(MAX_PARAMETERS)
    return [row for (row,) in fetch_rows(database, query)]


def _delete(database: Database, where: Any) -> None:
    if ids := _find_ids(database, where):
        NotificationTable.delete().where(NotificationTable.id.in_(ids)).execute(database)


def _set_read(database: Database, now_ms: int, where: Any) -> None:
    table = NotificationTable
    if ids := _find_ids(database, where):
        table.update(read_at=now_ms).where(table.id.in_(ids)).execute(database)


def mark_read(transactions: Transactions, agent: str, entries: Collection[int]) -> None:
    """Mark the notifications about these entries as read, and delete the agent's expired ones."""
    database, table = transactions.database, NotificationTable
    with transactions.write() as now_ms:
        unread = (table.agent == agent) & _IS_UNREAD
        _set_read(database, now_ms, unread & table.about.in_(list(entries)))
        cutoff_ms = believed_date.expiry_time_ms(database, now_ms) - MAX_AGE_MS
        _delete(database, (table.agent == agent) & (table.read_at < cutoff_ms))


def mark_handovers_read(transactions: Transactions, agent: str, entries: Collection[int]) -> None:
    """Mark all notifications of the handovers that these entries belong to as read."""
    table = NotificationTable
    own = (table.agent == agent) & (table.kind == NotificationKind.ASSIGNED.value)
    query = table.select(table.author).where(own, table.about.in_(list(entries))).distinct()
    colleagues = [name for (name,) in fetch_rows(transactions.reader, query) if name]
    unread = own & _IS_UNREAD & table.author.in_(colleagues)
    while _find_ids(transactions.reader, unread):
        with transactions.write() as now_ms:
            _set_read(transactions.database, now_ms, unread)


def _select(*columns: Any) -> Any:
    table, entry = NotificationTable, CaseEntryTable
    return (
        table.select(*columns)
        .join(ConversationTable)
        .join(entry, on=(entry.id == table.about) & (entry.conversation == table.conversation))
        .where(table.kind.in_([kind.value for kind in KINDS]))
        # Hides ratings that were changed to good, unless they have a comment.
        .where((entry.kind != str(Rating.GOOD)) | (entry.msg != ""))
    )


@PreparedQuery
def _select_unread(agents: list[str]) -> Any:
    table, case = NotificationTable, ConversationTable
    query = _select(table.agent, table.about, table.at, case.team, case.assignee)
    return query.where(_IS_UNREAD, table.agent.in_(agents))


def get_unread_states(database: Database, viewers: Mapping[str, Viewer]) -> dict[str, UnreadState]:
    """Return each agent's visible, unread notifications, to detect changes."""
    unread = collections.defaultdict(list)
    for agents in batched(viewers):
        for agent, entry, time_ms, team, assignee in _select_unread(database, list(agents)):
            if may_see(viewers[agent], team, assignee):
                unread[agent].append((entry, time_ms))
    return {agent: frozenset(unread[agent]) for agent in viewers}


def list_items(database: Database, viewer: Viewer, *, grouped: bool = False) -> list[BellItem]:
    """List an agent's notifications, newest first. Read and unread ones are capped separately."""
    select_unread = _prepare_items(viewer.visible_teams, is_read=False, grouped=grouped)
    select_read = _prepare_items(viewer.visible_teams, is_read=True, grouped=grouped)
    unread = select_unread(database, viewer.user, MAX_UNREAD)
    read = select_read(database, viewer.user, MAX_READ_ITEMS)
    items = _to_items(database, unread + read, grouped=grouped)
    unique = {item.entry: item for item in items}  # one may have been read between the queries
    return sorted(unique.values(), key=lambda item: (item.time, item.entry), reverse=True)


@functools.lru_cache(maxsize=512)
def _prepare_items(
    visible_teams: frozenset[str] | None, *, is_read: bool, grouped: bool
) -> PreparedQuery[str, int]:
    """Agents who see the same teams share a statement."""

    def build(agent: str, limit: int) -> Any:
        where = ~_IS_UNREAD if is_read else _IS_UNREAD
        return _select_items(Viewer(agent, visible_teams), where, limit, grouped=grouped)

    return PreparedQuery(build)


def find_unread(database: Database, viewer: Viewer, notification: int) -> BellItem | None:
    where = _IS_UNREAD & (NotificationTable.id == notification)
    rows = fetch_rows(database, _select_items(viewer, where, 1))
    return next(iter(_to_items(database, rows)), None)


def _quoted_text() -> Any:
    """Select the entry's text, or the customer's last message if an assignment has no note."""
    message, entry = MessageTable, CaseEntryTable
    customer_messages = message.select(message.msg).where(
        entry.kind == str(CaseAction.ASSIGN),
        message.conversation == entry.conversation,
        message.author == ConversationTable.customer,
        message.create_time <= entry.create_time,
        ~message.is_withdrawn,
    )
    text = fn.COALESCE(
        fn.NULLIF(entry.msg, ""), customer_messages.order_by(message.seq.desc()).limit(1), ""
    )
    return fn.SUBSTR(text, 1, MAX_QUOTED_CHARS)


def _select_items(viewer: Viewer, where: Any, limit: int, *, grouped: bool = False) -> Any:
    table, entry = NotificationTable, CaseEntryTable
    conditions = [table.agent == viewer.user, visible(viewer), where]
    if grouped:
        newest = _select(fn.MAX(table.id)).where(*conditions, table.author.is_null(False))
        conditions.append(table.author.is_null() | table.id.in_(newest.group_by(table.author)))
    listed_kind = Case(None, [(entry.kind == str(Rating.GOOD), "comment")], table.kind)
    columns = (ConversationTable.customer, entry.id, listed_kind, table.text, _quoted_text())
    authorship = (entry.author, entry.agent, UserTable.picture)
    entry_reason = fn.COALESCE(entry.reason, entry.added_reason)
    query = (
        _select(*columns, *authorship, table.at, table.read_at, entry_reason, table.author)
        .join(UserTable, JOIN.LEFT_OUTER, on=UserTable.name == entry.author)
        .where(*conditions)
    )
    return query.order_by(table.id.desc()).limit(limit)


def _to_items(
    database: Database, rows: list[tuple[Any, ...]], *, grouped: bool = False
) -> list[BellItem]:
    colleagues = {about: user for _, about, *_, user in rows if grouped and user}
    customers = {customer for customer, *_ in rows}
    names = accounts.display_names(database, customers.union(colleagues.values()))
    handovers = {entry_id: names.get(user, user) for entry_id, user in colleagues.items()}
    return [
        BellItem(
            entry=about,
            kind=kind,
            conversation=customer,
            customer_name=names.get(customer, customer),
            author=author,
            author_name=name,
            picture=picture and PICTURE_PATH + picture,
            team=team,
            text=text,
            time=iso_time(at),
            read=read_at is not None,
            reason=reason,
            handover_of=handovers.get(about, msgspec.UNSET),
        )
        for customer, about, kind, team, text, author, name, picture, at, read_at, reason, _ in rows
    ]
