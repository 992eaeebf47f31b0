"""The search indexes' positions, and their rows, which are erased with those that they index."""

from collections.abc import Iterator

from zmqchat.features.search.notes import extract_words
from zmqchat.store.db import key_values
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects import sqlite_index_merge
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.declarations import FeatureData, PersonalData, TimeKey
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    CustomerDetailsTable,
    DetailsWordTable,
    IndexProgressTable,
    MessageTable,
    NoteWordTable,
    SearchTextTable,
    UserTable,
    UserWordTable,
)
from zmqchat.store.models.customer_records import CustomerRecordTable
from zmqchat.store.models.search import DetailsFieldTable, RecordFieldTable
from zmqchat.store.person import Person, contains_any, scan_since


def _mention_words(database: Database, person: Person) -> Iterator[RowChange]:
    """Delete the words of the @mentions that the erasure has just replaced in notes."""
    if not person.identifiers.is_staff:
        return
    entry, words = CaseEntryTable, NoteWordTable
    is_changed = contains_any(entry.msg, [person.pseudonym])
    for row_id, note in scan_since(database, person, entry.create_time, [entry.msg], is_changed):
        is_outdated = (words.owner == row_id) & words.word.not_in(extract_words(note))
        yield RowChange(words, is_outdated, is_counted=False)


def _request_merge(database: Database, _: Person) -> int:
    """Remove the words of the messages that the erasure has deleted from SQLite's index."""
    sqlite_index_merge.request(database)
    return 0


_WORD_INDEX_KEYS = (
    key_values.USER_WORDS_SINCE,
    key_values.DETAILS_WORDS_SINCE,
    key_values.NOTE_WORDS_SINCE,
    key_values.DETAILS_FIELDS_SINCE,
    key_values.RECORD_FIELDS_SINCE,
)

DATA = FeatureData(
    # The present alone would claim that all earlier rows are indexed.
    stored_times=[
        TimeKey(key_values.SEARCH_SINCE, restart="0"),
        *(TimeKey(key, voids=key_values.WORDS_CHECKED) for key in _WORD_INDEX_KEYS),
    ],
    personal_data=[
        PersonalData("note word", export=lambda *_: (), rows=_mention_words, after="case entry"),
        PersonalData("index word", export=lambda *_: (), erase=_request_merge, after="message"),
    ],
    references=[
        (SearchTextTable.message, MessageTable.id),
        (IndexProgressTable.conversation, ConversationTable.id),
        (UserWordTable.owner, UserTable.id),
        (DetailsWordTable.owner, CustomerDetailsTable.id),
        (DetailsFieldTable.owner, CustomerDetailsTable.id),
        (RecordFieldTable.owner, CustomerRecordTable.id),
        (NoteWordTable.owner, CaseEntryTable.id),
    ],
)
