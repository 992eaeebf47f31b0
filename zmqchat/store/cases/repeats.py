"""Keeps a repeated or delayed action from acting twice, or over a later decision.

An action's entry stores the id of its request. A case's version is at least the time of its newest
entry, so an entry with a later time is one that the agent has not seen.
"""

from typing import Any

from zmqchat.errors import NotApplicable, ZmqchatError
from zmqchat.protocol.cases import Case, CaseAction, Entry, SnoozeReason
from zmqchat.store.cases.case_entries import EntryFinder, read_case, read_entries
from zmqchat.store.cases.case_events import Action
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import CaseEntryTable

_IS_ACTION = CaseEntryTable.kind.in_([str(kind) for kind in CaseAction]) | (
    CaseEntryTable.reason.in_([str(SnoozeReason.SNOOZED), str(SnoozeReason.UNSNOOZED)])
)


class AlreadyApplied(ZmqchatError):  # noqa: N818 - a result, not a bug
    """A request was repeated. This has the current case, and the first request's entry."""

    def __init__(self, case: Case, entry: Entry, *, is_newest: bool) -> None:
        super().__init__("the action was already applied")
        self.case = case
        self.entry = entry
        self.is_newest = is_newest  # no other entry has followed


class CaseChanged(NotApplicable):
    """A request is based on an outdated version. The response has the current case."""

    def __init__(self, case: Case) -> None:
        super().__init__("case_changed", "version: the case has changed since", field="version")
        self.data = case


def find_entry(database: Database, conversation: str, author: str, request_id: str) -> Entry | None:
    return _find_action(database, conversation, author, request_id)


@EntryFinder
def _find_action(author: str, request_id: str) -> Any:
    is_same = (CaseEntryTable.author == author) & (CaseEntryTable.client_id == request_id)
    return is_same & _IS_ACTION


def check_is_new(database: Database, conversation: str, action: Action) -> None:
    """Raise `AlreadyApplied` for a repeat. The conversation must be locked."""
    if action.request_id is None:
        return
    entry = find_entry(database, conversation, action.by.account, action.request_id)
    if entry is not None:
        later = read_entries(database, conversation, CaseEntryTable.id > entry.id, 1)
        raise AlreadyApplied(read_case(database, conversation), entry, is_newest=not later)


def check_version(database: Database, conversation: str, action: Action) -> None:
    """Refuse if the case was closed or acted on after the version that the agent saw.

    Messages, notes, labels and other automatic changes raise the version too, but are no conflict.
    Nor are the side effects of the agent's other requests, such as undoing an e-mail.
    """
    if action.seen_version is None:
        return
    if _find_decision(database, conversation, action.by.account, action.seen_version):
        raise CaseChanged(read_case(database, conversation))


@EntryFinder
def _find_decision(agent: str, seen_version: int) -> Any:
    entry = CaseEntryTable
    is_unseen = entry.create_time > seen_version
    is_decision = (
        entry.author.not_in(["", agent])
        | entry.client_id.is_null(False)
        | (entry.kind == str(CaseAction.DONE))
    )
    return is_unseen & _IS_ACTION & is_decision
