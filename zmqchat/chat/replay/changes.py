"""Reads what has changed since a time, once for all desks that reconnect together."""

from collections.abc import Collection
from typing import NamedTuple

from zmqchat.chat.messages.edits import split_for_reading
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.client_frames import delivery_frame, edit_frame
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import imported
from zmqchat.store.db import erased_names
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import EDIT_LOOK_BACK_MS, LOOK_BACK_MS
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.messages import delivery_states, earlier_texts, scheduled, versions
from zmqchat.store.messages.versions import RowVersion

MAX_CHANGED = 5000
MAX_EDITED = 100  # messages
EDIT_DELAY_MS = EDIT_LOOK_BACK_MS - LOOK_BACK_MS  # how much later than others an edit may commit


class Amendment(NamedTuple):
    """An EDIT or DELIVERY event. It changes a row, but none of its versions."""

    conversation: str
    event: bytes
    time: str  # ISO 8601; an edit's includes `EDIT_DELAY_MS`


class Changes(NamedTuple):
    """Not yet filtered by access."""

    rows: dict[str, RowVersion]  # those that changed, and those that were named
    amendments: list[Amendment]
    scheduled: set[tuple[str, str]]  # the conversation and author of each scheduled answer
    display_names: dict[str, str]
    reload_ms: int  # of the last erasure or import; neither says which rows it changed


def read_changes(database: Database, since_ms: int, named: Collection[str]) -> Changes | None:
    """Return None if there are too many."""
    changed = versions.changed_since(database, since_ms, MAX_CHANGED + 1)
    edits = earlier_texts.edited_since(database, since_ms - EDIT_DELAY_MS, MAX_EDITED + 1)
    if len(changed) > MAX_CHANGED or len(edits) > MAX_EDITED:
        return None
    edited_ms = {edit.message: edit.at_ms + EDIT_DELAY_MS for edit in edits}
    amendments = [
        Amendment(one.conversation, edit_frame(one), iso_time(edited_ms[int(one.id, 16)]))
        for ids in split_for_reading(edited_ms)
        for one in earlier_texts.read_messages(database, ids, UNRESTRICTED)
    ]
    amendments += [
        Amendment(report.conversation, delivery_frame(report), report.time)
        for report in delivery_states.changed_since(database, since_ms)
    ]
    names = {*named, *(one.conversation for one in changed), *(one[0] for one in amendments)}
    display_names = accounts.display_names(database, names)
    answers = scheduled.read_authors(database)
    rows = versions.read_listed(database, names)  # last, since its owners decide who gets the rest
    erased_ms = [one.erased_at_ms for one in erased_names.erased_since(database, since_ms)]
    reload_ms = max([imported.last_import_ms(database), *erased_ms])
    return Changes(rows, amendments, answers, display_names, reload_ms)
