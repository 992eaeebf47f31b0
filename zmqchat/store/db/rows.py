"""The columns that queries select, and the conversion of result rows to records."""

from typing import Any, NamedTuple

import msgspec
from peewee import fn

from zmqchat.protocol import client_events
from zmqchat.protocol.buttons import read_labels
from zmqchat.protocol.cases import Case, Status
from zmqchat.protocol.client_events import Role
from zmqchat.store.db.ids import format_id
from zmqchat.store.db.records import AccountRecord, EndedAccess
from zmqchat.store.models import ConversationTable, FileTable, MessageTable, UserTable

_encode_json = msgspec.json.Encoder().encode
decode_file = msgspec.json.Decoder(client_events.File).decode


def encode_file(file: client_events.File) -> str:
    return _encode_json(file).decode()


def make_case(
    is_done: int,
    waiting_since: int | None,
    assignee: str | None,
    version: int,
    entries: int,
    is_urgent: int,
    team: str | None,
    labels: str | None,
    is_topic_ended: int,
    snoozed_until: int | None,
    reminder: str | None,
    woken_at: int | None,
    promised_until: int | None,
    is_for_person: int,
    bot: str | None,
    bot_until: int | None,
    is_blocked: int | None = None,
) -> Case:
    if is_topic_ended and not is_done:  # the customer has started a new topic
        labels = None
    if is_done or woken_at not in (None, waiting_since):  # the reminder was handled
        reminder = None
    is_snoozed = reminder is not None and waiting_since is None
    if is_done or is_snoozed:
        promised_until = None
    if waiting_since is None:  # an old node may have ended the wait
        bot = bot_until = None
    return Case(
        Status.DONE if is_done else Status.OPEN,
        None if waiting_since is None else client_events.iso_time(waiting_since),
        assignee,
        version,
        entries,
        bool(is_urgent),
        team,
        tuple(map(int, labels.strip(",").split(","))) if labels else (),
        is_snoozed,
        client_events.iso_time(snoozed_until) if is_snoozed and snoozed_until else None,
        reminder,
        blocked=True if is_blocked else msgspec.UNSET,
        promised_until=client_events.iso_time(promised_until) if promised_until else msgspec.UNSET,
        for_person=True if is_for_person and not is_done else msgspec.UNSET,
        bot_until=client_events.iso_time(bot_until) if bot_until else msgspec.UNSET,
        bot=bot or msgspec.UNSET,
    )


class MessageRow(NamedTuple):
    """The columns of a message, in the order in which they are read."""

    id: int
    seq: int
    conversation: str  # the customer's name, from the conversation table
    author: str
    client_id: str | None
    kind: str
    sender: str
    receiver: str
    agent: str | None
    msg: str
    create_time: int
    file: str | None
    reply_to: int | None
    version: int
    edit_time: int | None
    is_withdrawn: int
    is_formatted: int | None
    button_count: int
    wants_person: int
    is_interim: int
    is_generated: int
    is_by_bot: int  # from the author's account

    def to_message(self) -> client_events.Message:
        """Convert the row to the message that clients receive, without its author."""
        # In an old row, an edited text may still have its count.
        has_buttons = self.button_count and not self.version
        return client_events.Message(
            id=format_id(self.id),
            seq=self.seq,
            conversation=self.conversation,
            sender=self.sender,
            receiver=self.receiver,
            agent=self.agent,
            msg=self.msg,
            create_time=client_events.iso_time(self.create_time),
            client_id=self.client_id,
            kind=self.kind,
            file=None if self.file is None else decode_file(self.file),
            reply_to=self.reply_to,
            version=self.version,
            edit_time=None if self.edit_time is None else client_events.iso_time(self.edit_time),
            withdrawn=bool(self.is_withdrawn),
            formatted=bool(self.is_formatted),
            buttons=read_labels(self.msg, self.button_count) if has_buttons else (),
            wants_person=bool(self.wants_person),
            interim=bool(self.is_interim),
            generated=bool(self.is_generated),
            automatic=bool(self.is_by_bot),
        )


class FileRow(NamedTuple):
    """The columns of a file without its content, in the order in which they are read."""

    id: int
    key: str
    conversation: str
    uploader: str
    name: str
    type: str
    bytes: int | None
    message: int | None
    created_at: int

    def to_file(self) -> client_events.File:
        return client_events.File(self.key, self.name, self.type, self.bytes or 0)


def _qualified_column(name: str) -> str:
    return {"conversation": "c.customer", "is_by_bot": _IS_BY_BOT_SQL}.get(name, f"m.{name}")


def is_bot_account(user: Any = UserTable) -> Any:
    """Match a bot's row among the accounts; ``user`` may be an alias of their table."""
    return user.is_bot | (user.role == Role.BOT.value)


def is_bot(name: Any) -> Any:
    """Match the name of a bot's account. With EXISTS, MariaDB could scan all accounts."""
    user = UserTable.alias("bot_user")
    found = user.select(is_bot_account(user)).where(user.name == name)
    return fn.COALESCE(found, 0) > 0


IS_BY_BOT = MessageTable.agent.is_null(False) & is_bot(MessageTable.author)
_IS_BY_BOT_SQL = "COALESCE((SELECT is_bot OR role = 'bot' FROM user WHERE name = m.author), 0)"


# A customer may have become an agent, who is then disabled and not blocked.
_ACCOUNT = UserTable.alias("blocked_user")
_BLOCKED = (_ACCOUNT.disabled_at > 0) & (_ACCOUNT.role == Role.CUSTOMER.value)
BLOCKED_NAMES = _ACCOUNT.select(_ACCOUNT.name).where(_BLOCKED)
# Not EXISTS: MariaDB could turn that into a scan of all accounts.
IS_BLOCKED = (
    fn.COALESCE(_ACCOUNT.select(_BLOCKED).where(_ACCOUNT.name == ConversationTable.customer), 0) > 0
)
IS_BLOCKED_SQL = (
    "(SELECT disabled_at > 0 AND role = 'customer' FROM user WHERE name = conversation.customer)"
)

# Select lists: *_ROW for peewee, *_COLUMNS for plain SQL (m is the message, c its conversation).
_JOINED = {"conversation": ConversationTable.customer, "is_by_bot": IS_BY_BOT}
MESSAGE_ROW = tuple(
    _JOINED[name] if name in _JOINED else getattr(MessageTable, name) for name in MessageRow._fields
)
CASE_ROW = (
    ConversationTable.is_done,
    ConversationTable.waiting_since,
    ConversationTable.assignee,
    ConversationTable.case_version,
    ConversationTable.entries,
    ConversationTable.is_urgent,
    ConversationTable.team,
    ConversationTable.labels,
    ConversationTable.is_topic_ended,
    ConversationTable.snoozed_until,
    ConversationTable.reminder,
    ConversationTable.woken_at,
    ConversationTable.promised_until,
    ConversationTable.is_for_person,
    ConversationTable.bot,
    ConversationTable.bot_until,
    IS_BLOCKED,
)
MESSAGE_COLUMNS = ", ".join(map(_qualified_column, MessageRow._fields))
FILE_ROW = tuple(getattr(FileTable, name) for name in FileRow._fields)
FILE_COLUMNS = ", ".join(f"`{name}`" for name in FileRow._fields)

ACCOUNT_ROW = (
    UserTable.name,
    UserTable.role,
    UserTable.display_name,
    UserTable.password_hash,
    UserTable.password_version,
    UserTable.disabled_at,
    UserTable.changed_at,
    UserTable.is_bot,
    UserTable.email,
    UserTable.picture,
    UserTable.is_auditor,
    UserTable.is_public,
    UserTable.sso_issuer,
    UserTable.link_access_ended_at,
    UserTable.link_access_kept,
    UserTable.forgotten_at,
    UserTable.confirmed_email,
)


def account_from_row(row: tuple[Any, ...]) -> AccountRecord:
    name, role, display_name, password_hash, version, disabled_at, changed_at, is_bot = row[:8]
    email, picture, is_auditor, is_public, sso_issuer, links_ended_at, kept_link = row[8:15]
    forgotten_at = None if password_hash else row[15]  # an operator may give a visitor a password
    is_disabled = bool(disabled_at)  # see `models.AUDITOR_DISABLED_AT`
    role = Role.BOT if is_bot else Role(role)
    return AccountRecord(
        name,
        role,
        display_name,
        password_hash,
        version,
        is_disabled,
        changed_at,
        email or "",
        picture,
        bool(is_auditor),
        bool(is_public),
        sso_issuer or "",
        EndedAccess(links_ended_at or 0, kept_link or "", forgotten_at or 0),
        email if email and email == row[16] else "",
    )


IS_SNOOZED = (
    ConversationTable.snoozed_at.is_null(False)
    & ConversationTable.woken_at.is_null()
    & ConversationTable.waiting_since.is_null()
    & (ConversationTable.is_done == 0)
)
