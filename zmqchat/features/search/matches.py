"""Turns the rows that a search has found into the matches of its response."""

import bisect
from collections.abc import Collection, Sequence

import msgspec
from msgspec.structs import replace

from zmqchat.features.search.customer_scopes import find_verified
from zmqchat.features.search.records import ConversationMatch
from zmqchat.features.search.sources import SourceRow
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.customer_profile import Details
from zmqchat.protocol.formatted_text import plain_text
from zmqchat.protocol.ngrams import SearchQuery
from zmqchat.protocol.search_text import fold
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.models import ConversationTable, CustomerDetailsTable, fetch_rows
from zmqchat.store.queue.rows import EXCERPT_CHARS

LEAD_CHARS = 20  # an excerpt starts at most this far before the word


def describe_matches(
    database: Database, rows: Sequence[SourceRow], viewer: Viewer, terms: SearchQuery, address: str
) -> list[ConversationMatch]:
    """Conversations that were erased or hidden during the search are left out."""
    table, names = ConversationTable, {row.position.conversation for row in rows}
    query = table.select(table.customer, table.case_version)
    query = query.where(table.customer.in_(sorted(names)), visible(viewer))
    versions = dict(fetch_rows(database, query))
    verified = find_verified(database, names, address) if address else names
    matches = []
    for row in rows:
        name = row.position.conversation
        if name in versions:
            time = iso_time(row.time_ms or 0)
            match = ConversationMatch(name, time, versions[name], unverified=name not in verified)
            matches.append(_add_text(match, row, terms))
    return matches


def mark_named(
    database: Database, matches: list[ConversationMatch], names: Collection[object]
) -> list[ConversationMatch]:
    """Mark the customers who are found by name. Their addresses distinguish namesakes."""
    if not names:
        return matches
    table, emails = CustomerDetailsTable, dict.fromkeys(names, "")
    query = table.select(table.customer, table.details_json).where(table.customer.in_(list(names)))
    for name, details in fetch_rows(database, query):
        emails[name] = msgspec.json.decode(details or "{}", type=Details).preferred_email
    return [
        replace(one, by_name=True, email=emails[one.conversation])
        if one.conversation in names
        else one
        for one in matches
    ]


def _add_text(match: ConversationMatch, row: SourceRow, terms: SearchQuery) -> ConversationMatch:
    if row.message is not None:
        message = row.message.to_message()
        excerpt = cut_excerpt(plain_text(message), terms)
        return replace(
            match,
            kind="message",
            excerpt=excerpt,
            message_id=message.id,
            seq=message.seq,
            author=message.agent,
            is_file=message.file is not None,
        )
    if row.note:
        excerpt = cut_excerpt(row.note, terms)
        return replace(match, kind="note", excerpt=excerpt, note_id=row.position.note)
    return match


def cut_excerpt(text: str, terms: SearchQuery) -> str:
    """Return one line that starts shortly before the first search word.

    >>> cut_excerpt("Grüße! " * 50 + "Where is my refund?", SearchQuery.parse("REFUND"))
    '…Grüße! Where is my refund?'
    """
    line = " ".join(text.split())
    index = _find_first_word(line, terms)
    if index <= LEAD_CHARS:
        return line[:EXCERPT_CHARS]
    start = index - LEAD_CHARS
    start = max(start, line.find(" ", start, index) + 1)
    return "…" + line[start : start + EXCERPT_CHARS - 1]


def _find_first_word(line: str, terms: SearchQuery) -> int:
    folded = fold(line)
    starts = [folded.index(run) for run in terms.selective_runs if run in folded]
    starts += [found.start() for term in terms.literal if (found := term.search(folded))]
    index = min(starts, default=0)
    shift = abs(len(line) - len(folded))  # folding changes the length of "ß" and of phone numbers
    low, high = max(0, index - shift), min(len(line), index + shift)
    return bisect.bisect_left(range(high), index, low, key=lambda end: len(fold(line[:end])))
