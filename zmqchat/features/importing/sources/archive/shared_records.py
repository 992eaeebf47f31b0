"""Stores what belongs to no single customer: links, and the pictures of replies."""

from __future__ import annotations

import itertools
from collections.abc import Callable

from zmqchat.errors import Refused
from zmqchat.features.importing.format.records import to_ms
from zmqchat.features.importing.format.report import ImportReport, Skip
from zmqchat.features.importing.sources.archive import datasets
from zmqchat.features.importing.sources.archive.index import RecordIndex
from zmqchat.features.persons import graph
from zmqchat.features.replies import queries, rules
from zmqchat.features.replies.article_text import picture_keys
from zmqchat.store.accounts import pictures
from zmqchat.store.db.transactions import OPERATOR, Transactions
from zmqchat.web.api.pictures import read_picture


def store_link(
    transactions: Transactions,
    link: datasets.Link,
    find_customer: Callable[[str], str | None],
    report: ImportReport,
) -> None:
    """Add a link, unless an agent has decided otherwise here."""
    database = transactions.database
    one, other = find_customer(link.conversation), find_customer(link.other)
    if one is None or other is None or one == other:
        return
    with transactions.serialized() as now_ms:
        if any(transactions.erased_names.is_erased(database, name) for name in (one, other)):
            return
        members = graph.find_members(database, one)
        if link.state is graph.PairState.LINKED and other not in members:
            if other in graph.find_separate(database, members):
                return
            if len(members | graph.find_members(database, other)) > graph.MAX_CONVERSATIONS:
                report.skip(Skip.LIMIT, datasets.LINKS.path)
                return
        graph.put(database, min(to_ms(link.time), now_ms), (one, other), link.state, by_agent=False)


def list_used_pictures(index: RecordIndex) -> set[str]:
    keys: set[str] = set()
    for reply in itertools.islice(index.read_all(datasets.REPLIES), queries.MAX_REPLIES):
        used = picture_keys(reply.texts.values())
        keys.update(key for key in used if index.count(datasets.PICTURES, key))
    return set(sorted(keys)[: queries.MAX_PICTURES])


def store_pictures(transactions: Transactions, index: RecordIndex, report: ImportReport) -> None:
    database, used = transactions.database, list_used_pictures(index)
    for record in (one for one in index.read_all(datasets.PICTURES) if one.id in used):
        try:
            picture = read_picture(record.base64, rules.MAX_PICTURE_BYTES)
        except Refused:
            report.skip(Skip.FILE_REFUSED, index.locate(datasets.PICTURES, record.id))
            continue
        with transactions.serialized() as now_ms:
            if pictures.find_missing(database, {record.id}):
                pictures.insert(database, record.id, picture, OPERATOR, now_ms)
