"""Decides which customer here gets a history, and reads what they already have."""

import itertools
import re
from typing import Any, NamedTuple

from zmqchat.features.importing.format.records import Message, to_ms
from zmqchat.features.importing.format.report import Caution
from zmqchat.features.importing.loading import keys
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.importing.loading.profiles import Profile
from zmqchat.features.importing.loading.rows import CaseRow
from zmqchat.features.importing.loading.staging import StagedHistory
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import VISITOR_PREFIX, get_customer_site, name_problem
from zmqchat.store.channels import addresses
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import ConversationTable, MessageTable, UserTable
from zmqchat.store.models.imports import ImportOriginTable

_MESSAGE_ID = re.compile("[0-7][0-9a-f]{15}")
_PAGE_ROWS = 500


class Origin(NamedTuple):
    """A person who was imported before."""

    id: int
    name: str
    is_erased: bool
    case_version: int


class Target(NamedTuple):
    """The customer who gets a history."""

    name: str
    origin_hash: str
    origin: Origin | None
    conversation_id: int = 0
    case: CaseRow | None = None
    own_seq: int = 0  # up to this seq, the history is an export of this very conversation
    is_renamed: bool = False
    user: str = ""  # the site user who is this customer, or is linked to it
    new_links: tuple[str, ...] = ()  # the conversations that must be linked to a site user
    caution: Caution | None = None
    is_left_alone: bool = False  # nothing must be stored

    @property
    def is_untouched(self) -> bool:
        """Whether only imports from this source have changed the case."""
        if self.case is None:
            return True
        is_same = self.origin is not None and self.origin.case_version == self.case.case_version
        return is_same and self.case.last_seq == self.case.imported_seq


def find_origin(database: Database, origin_hash: str) -> Origin | None:
    return next(map(Origin._make, _select_origin(database, origin_hash)), None)


def find_customer(context: Context, outside_name: str) -> str | None:
    origin = find_origin(context.database, _hash_origin(context, outside_name))
    return None if origin is None or origin.is_erased else origin.name


def find_target(context: Context, staged: StagedHistory, profile: Profile) -> Target | None:
    """Return None if the customer was erased."""
    if _has_erased_mark(context, staged):
        return None
    origin_hash = _hash_origin(context, staged.name)
    if origin := find_origin(context.database, origin_hash):
        return _read_target(context, staged, origin_hash, origin)
    if context.source.keeps_names and context.is_erased(staged.name):
        return None
    target = _choose(context, staged, profile, origin_hash)
    if target.name != staged.name and context.is_erased(target.name):
        return None
    return None if not target.own_seq and _has_erased_address(context, staged, profile) else target


def find_further(context: Context, staged: StagedHistory, number: int) -> Target | None:
    """Like `find_target`, for a contact's further conversations, which are numbered from 1."""
    origin_hash = context.keys.hex(f"further {number} {staged.name}")
    if origin := find_origin(context.database, origin_hash):
        return _read_target(context, staged, origin_hash, origin)
    name = _generate_name(context, staged, f"further name {number} {staged.name}")
    return None if context.is_erased(name) else Target(name, origin_hash, None)


def has_origin(database: Database, name: str) -> bool:
    return bool(_select_any_origin(database, name))


def parse_message_id(message: Message) -> int:
    """Return the id of a message that a zmqchat has exported, or 0."""
    text = str(message.id)
    return int(text, 16) if _MESSAGE_ID.fullmatch(text) else 0


def _hash_origin(context: Context, outside_name: str) -> str:
    return context.keys.hex(f"customer {outside_name}")


def _read_target(
    context: Context, staged: StagedHistory, origin_hash: str, origin: Origin
) -> Target | None:
    if origin.is_erased or context.is_erased(origin.name):
        return None
    return with_case(context, staged, Target(origin.name, origin_hash, origin))


def _choose(context: Context, staged: StagedHistory, profile: Profile, origin_hash: str) -> Target:
    address, keeps_names = profile.address, context.source.keeps_names
    if address and (found := addresses.find(context.database, *address.key)):
        return with_case(context, staged, Target(found.customer, origin_hash, None))
    if keeps_names and name_problem(staged.name) is None and staged.name != context.desk:
        target = with_case(context, staged, Target(staged.name, origin_hash, None))
        if not is_stranger(context, staged, target.name):
            return target
    name = _generate_name(context, staged, f"name {staged.name}")
    return Target(name, origin_hash, None, is_renamed=keeps_names)


def _generate_name(context: Context, staged: StagedHistory, seed: str) -> str:
    history = staged.history
    kind = f"{history.channel_kind}-" if history.channel_kind else ""
    name = VISITOR_PREFIX + kind + context.keys.hex(seed)[:16]
    if history.site and name_problem(f"{name}@{history.site}") is None:
        name += f"@{history.site}"
    return name


def is_stranger(context: Context, staged: StagedHistory, name: str) -> bool:
    """Whether the name belongs to the team, or to a person who signs in and may be a namesake."""
    account = staged.history.account
    created_at = to_ms(account.create_time) if account and account.create_time else None
    is_issued = get_customer_site(name) or name.startswith(VISITOR_PREFIX)
    # An operator has chosen any other name, and a used sign-in link leaves no trace.
    is_chosen = not is_issued and context.config.auth.mode != "open"
    for role, password_version, link, created_here in _select_user(context.database, name):
        may_be_other = (is_chosen or password_version or link) and created_at != created_here
        return role != Role.CUSTOMER or bool(may_be_other)
    return False


def _has_erased_mark(context: Context, staged: StagedHistory) -> bool:
    """The source may have merged an erased customer into another one."""
    marks = map(context.keys.mark, staged.history.marks)
    owners = {keys.find_shared(context.database, key) for key in marks}
    return any(
        is_erased or context.is_erased(name)
        for owner in filter(None, owners)
        for name, is_erased in _select_owner(context.database, owner)
    )


def _has_erased_address(context: Context, staged: StagedHistory, profile: Profile) -> bool:
    """A history that begins after the erasure is that of a person who has come back."""
    for address, channel in profile.addresses:
        erased_at = keys.find_erasure(context.transactions, address, channel)
        if erased_at is not None and min(staged.times, default=0) <= erased_at:
            return True
    return False


def with_case(context: Context, staged: StagedHistory, target: Target) -> Target:
    for row_id, _, *columns in select_cases(context.database, [target.name]):
        case = CaseRow._make(columns)
        target = target._replace(conversation_id=row_id, case=case)
        if context.source.is_archive and not target.is_untouched and target.name == staged.name:
            return target._replace(own_seq=_find_own_seq(context, staged, row_id, case))
    return target


def _find_own_seq(context: Context, staged: StagedHistory, row_id: int, case: CaseRow) -> int:
    """Compare the messages by seq and id. One that retention has deleted is taken to be equal."""
    own_seq, messages = 0, iter(staged.messages)
    while page := {one.seq or 0: one for one in itertools.islice(messages, _PAGE_ROWS)}:
        stored = dict(_select_ids(context.database, row_id, list(page)))
        for seq, message in page.items():
            message_id = parse_message_id(message)
            if not message_id or seq > case.last_seq or stored.get(seq, message_id) != message_id:
                return own_seq
            own_seq = seq
    return own_seq or min(case.last_seq, staged.history.conversation.last_seq or 0)


@PreparedQuery
def _select_origin(origin_hash: str) -> Any:
    table = ImportOriginTable
    columns = (getattr(table, name) for name in Origin._fields)
    return table.select(*columns).where(table.origin_hash == origin_hash)


@PreparedQuery
def _select_any_origin(name: str) -> Any:
    table = ImportOriginTable
    return table.select(table.id).where(table.name == name).limit(1)


@PreparedQuery
def _select_owner(origin: int) -> Any:
    table = ImportOriginTable
    return table.select(table.name, table.is_erased).where(table.id == origin)


@PreparedQuery
def _select_user(name: str) -> Any:
    table = UserTable
    columns = (table.role, table.password_version, table.link_expires_at, table.created_at)
    return table.select(*columns).where(table.name == name)


@PreparedQuery
def select_cases(names: list[str]) -> Any:
    """Select the id, the customer and the columns of `CaseRow`."""
    table = ConversationTable
    columns = (getattr(table, name) for name in CaseRow._fields)
    return table.select(table.id, table.customer, *columns).where(table.customer.in_(names))


@PreparedQuery
def _select_ids(conversation: int, seqs: list[int]) -> Any:
    table = MessageTable
    query = table.select(table.seq, table.id)
    return query.where(table.conversation == conversation, table.seq.in_(seqs))
