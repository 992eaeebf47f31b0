"""Prefix search over internal notes.

The word index returns candidates, which are then checked against the query. The newest notes are
always checked, because they may not be indexed yet. A query without a word, such as ``3.5``, is
checked against the newest `MAX_CANDIDATES` notes only.
"""

import itertools
import unicodedata
from typing import Any

from peewee import fn

from zmqchat.features.search.records import FoundNote
from zmqchat.features.search.scope import Scope, all_of, has_id, read_ids_if_few
from zmqchat.features.search.word_index import MAX_CHAR, WordSource, has_prefix
from zmqchat.protocol.cases import NOTE, ArticleReason, CaseAction
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.ngrams import SearchQuery, split_runs
from zmqchat.protocol.search_text import fold
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import first_page
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer, visible
from zmqchat.store.models import CaseEntryTable, ConversationTable, NoteWordTable, fetch_rows

WORD_CHARS = 12  # indexed characters per word
MAX_WORDS = 30_000  # distinct words per note; only a dump of digits has more
MAX_LOOKUPS = 4  # maximum query words to look up in the index
MAX_CANDIDATES = 200
NEWEST_ENTRIES = 100  # case entries that are checked without the index

_KINDS_WITH_NOTE = (NOTE, CaseAction.ASSIGN)  # an assignment may carry a note
_CASED_LETTER_CATEGORIES = ("Ll", "Lu")
_IS_BY_STAFF = fn.COALESCE(CaseEntryTable.added_reason, "").not_in(list(map(str, ArticleReason)))


def extract_words(text: str) -> set[str]:
    """Return the beginning of each word.

    Every digit begins a word, and so does every character of a script such as Chinese.

    >>> sorted(extract_words("@Zoë: A42, 上海"))
    ['2', '42', 'a42', 'zoe', '上海', '海']
    """
    runs = split_runs(fold(text))
    words = dict.fromkeys(
        run[start : start + WORD_CHARS]
        for run in runs
        for start in range(len(run))
        if start == 0
        or any(
            unicodedata.category(char) not in _CASED_LETTER_CATEGORIES
            for char in run[start - 1 : start + 1]
        )
    )
    return set(itertools.islice(words, MAX_WORDS))


NOTES = WordSource(
    changed_at=CaseEntryTable.create_time,
    columns=(CaseEntryTable.kind, CaseEntryTable.msg),
    extract_words=lambda kind, msg: extract_words(msg) if kind in _KINDS_WITH_NOTE else set(),
    word=NoteWordTable,
    since=key_values.NOTE_WORDS_SINCE,
)


def find(
    database: Database, q: str, limit: int, viewer: Viewer = UNRESTRICTED
) -> tuple[list[FoundNote], bool]:
    """Return the newest notes with all words of ``q``, and whether there may be more."""
    terms, entry = SearchQuery.parse(q), CaseEntryTable
    prefixes = _list_prefixes(terms)
    lookups = [entry.id.in_(_select_owners(prefix)) for prefix in prefixes]
    lookups = lookups or [entry.kind.in_(_KINDS_WITH_NOTE)]
    # Imported notes have high ids, whatever their age. "+ 0" keeps the lookups first in the plan.
    indexed = _read_notes(
        database, viewer, entry.create_time + 0 if prefixes else entry.id, *lookups
    )
    newest = _read_notes(database, viewer, entry.id, entry.id.in_(_list_newest(database)))
    found = {note for note in indexed if terms.matches(note.msg)}
    found |= {note for note in newest if note not in found and matches(note.msg, terms)}
    newest_first = sorted(found, key=lambda note: (note.create_time, note.id), reverse=True)
    page, has_more = first_page(newest_first, limit)
    return page, has_more or len(indexed) == MAX_CANDIDATES


def choose_candidates(database: Database, scope: Scope, terms: SearchQuery) -> tuple[Any, bool]:
    """Return a condition for the notes that can match, and whether few of them are in the scope."""
    entry, prefixes = CaseEntryTable, _list_prefixes(terms)
    # COALESCE keeps the database on the index of the order.
    is_note = fn.COALESCE(entry.kind, "").in_(list(map(str, _KINDS_WITH_NOTE)))
    is_note &= (entry.msg != "") & _IS_BY_STAFF
    newest = _list_newest(database)
    for prefix in prefixes:
        owners = read_ids_if_few(database, [_select_owners(prefix)])
        if owners is not None:
            return has_id(entry.id, [*owners, *newest]) & is_note, True
    has_words = all_of(NOTES.has_word(prefix, prefix + MAX_CHAR) for prefix in prefixes)
    return is_note & (has_id(entry.id, newest) | has_words), scope.is_small


def matches(text: str, terms: SearchQuery) -> bool:
    if not terms.matches(text):
        return False
    words = extract_words(text) if terms.runs else set()
    return all(any(word.startswith(prefix) for word in words) for prefix in _list_prefixes(terms))


def _list_prefixes(terms: SearchQuery) -> list[str]:
    longest = sorted(terms.selective_runs, key=len, reverse=True)[:MAX_LOOKUPS]
    return [run[:WORD_CHARS] for run in longest]


def _select_owners(prefix: str) -> Any:
    return NoteWordTable.select(NoteWordTable.owner).where(has_prefix(NoteWordTable, prefix))


def _list_newest(database: Database) -> list[int]:
    entry = CaseEntryTable
    query = entry.select(entry.id, entry.kind).order_by(entry.id.desc()).limit(NEWEST_ENTRIES)
    return [entry_id for entry_id, kind in fetch_rows(database, query) if kind in _KINDS_WITH_NOTE]


def _read_notes(
    database: Database, viewer: Viewer, order: Any, *conditions: Any
) -> list[FoundNote]:
    entry = CaseEntryTable
    query = (
        entry.select(
            entry.id, ConversationTable.customer, entry.agent, entry.msg, entry.create_time
        )
        .join(ConversationTable)
        .where(*conditions, visible(viewer), _IS_BY_STAFF)
        .order_by(order.desc(), entry.id.desc())
        .limit(MAX_CANDIDATES)
    )
    return [
        FoundNote(entry_id, customer, agent, msg, iso_time(created_ms))
        for entry_id, customer, agent, msg, created_ms in fetch_rows(database, query)
    ]
