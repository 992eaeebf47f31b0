"""Export, erasure and retention of the letters' records."""

import re
from collections.abc import Callable, Collection, Iterator
from typing import Any

import msgspec
from msgspec.structs import replace

from zmqchat.features.email.answers.own_addresses import to_stored
from zmqchat.features.email.letters.content import LetterContent, decode_content
from zmqchat.features.email.letters.draft_access import keep_own_words
from zmqchat.features.email.letters.draft_expiry import EMPTIED, is_scheduled
from zmqchat.features.email.letters.versions import LetterState, after_hold
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.bulk import RowChange, paced, scan
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import ExpiredRows, PersonalData, PurgeRule, Record
from zmqchat.store.messages import files
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.letters import LetterTable
from zmqchat.store.person import Person

# The row remains, so that a late save is ignored and the browser deletes its copy.
_ERASED = {"state": str(LetterState.ERASED), **EMPTIED}
_HAS_CONTENT = LetterTable.content.is_null(False)
_SEPARATORS = re.compile(r"[\s<>,;]+")

_Cleaner = Callable[[LetterContent], LetterContent | None]  # None erases the letter


def erase_contact(transactions: Transactions, address: str, mails: Collection[int]) -> int:
    """Erase the letters to an address and the forwards of its mails; remove it from copies."""

    def is_named(typed: str) -> bool:
        return address in map(to_stored, _SEPARATORS.split(typed))

    def erase(content: LetterContent) -> LetterContent | None:
        return None if is_named(content.to) or content.forward in mails else content

    def remove_copies(content: LetterContent) -> LetterContent:
        cc = tuple(one for one in content.cc if not is_named(one))
        bcc = tuple(one for one in content.bcc if not is_named(one))
        return replace(content, cc=cc, bcc=bcc)

    # A scheduled answer is cancelled only with its conversation, so its record must stay too.
    is_held_answer = (LetterTable.state == str(LetterState.HELD)) & (LetterTable.kind == "answer")
    row_count = _clean_all(transactions, _HAS_CONTENT & ~is_held_answer, erase)
    return row_count + _clean_all(transactions, _HAS_CONTENT, remove_copies)


def erase_forwards(transactions: Transactions, customer: str, last_seq: int) -> None:
    """Erase the forwards of a conversation's first messages, and its subject in other letters."""

    def clean(content: LetterContent) -> LetterContent | None:
        if content.forward_seq is not None and content.forward_seq <= last_seq:
            return None
        return replace(content, subject="")

    _clean_all(transactions, _HAS_CONTENT & (LetterTable.conversation == customer), clean)


def _clean_all(transactions: Transactions, where: Any, clean: _Cleaner) -> int:
    row_count = 0
    for row_id, stored in scan(transactions.database, [LetterTable.content], where):
        content = decode_content(stored)
        if clean(content) != content:
            _clean_one(transactions, row_id, clean)
            row_count += 1
    return row_count


def _clean_one(transactions: Transactions, row_id: int, clean: _Cleaner) -> None:
    database = transactions.database
    is_row = LetterTable.id == row_id
    with paced(), transactions.write() as now_ms:
        query = LetterTable.select().where(is_row, _HAS_CONTENT)  # its author may be typing
        row = (query.for_update() if database.for_update else query).first(database)
        if row is None:
            return
        content = decode_content(row.content)
        cleaned = clean(content)
        if cleaned is None:
            update = LetterTable.update(**_ERASED, updated_at=now_ms)
        else:
            # Browsers load a new version. A held letter keeps its own, which Undo names.
            version = after_hold(row.version) if row.state == LetterState.DRAFT else row.version
            encoded = msgspec.json.encode(cleaned).decode()
            update = LetterTable.update(content=encoded, version=version)
        update.where(is_row).execute(database)
    files.delete_unused(transactions, row.author, [one.id for one in content.files])


def _export(database: Database, name: str) -> Iterator[Record]:
    """Only its author gets a draft's content. A customer learns that an answer has been begun."""
    table = LetterTable
    is_answer = (table.conversation == name) & (table.kind == "answer")
    query = table.select(table.author, table.started_at, table.content)
    query = query.where(table.state == str(LetterState.DRAFT), (table.author == name) | is_answer)
    for author, started_at, stored in fetch_rows(database, query.order_by(table.id)):
        record: Record = {"author": author, "createTime": iso_time(started_at)}
        if author == name:
            record["content"] = msgspec.to_builtins(keep_own_words(decode_content(stored)))
        yield record


def _list_changes(_: Database, person: Person) -> Iterator[RowChange]:
    """The core deletes the files, which belong to the same author or conversation."""
    yield RowChange(LetterTable, LetterTable.author == person.name)
    yield RowChange(LetterTable, LetterTable.conversation == person.name, _ERASED)


def _is_old(cutoff_ms: int) -> Any:
    return _HAS_CONTENT & (LetterTable.updated_at < cutoff_ms) & ~is_scheduled()


def _erase_old(expired: ExpiredRows) -> int:
    """Their files become unattached uploads, which expire."""
    change = expired.change._replace(values={**_ERASED, "updated_at": expired.now_ms})
    return change.apply(expired.transactions.database)


DRAFT = PersonalData("e-mail draft", _export, rows=_list_changes)
OLD_DRAFTS = PurgeRule(
    "e-mail drafts", LetterTable, _is_old, delete=_erase_old, after="scheduled messages"
)
