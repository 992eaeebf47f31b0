"""Stores what belongs to no single customer: links, records, and the pictures of replies."""

import itertools
from collections.abc import Callable

from zmqchat.errors import Refused
from zmqchat.features.customer_records import queries as customer_records
from zmqchat.features.importing.format.records import to_ms
from zmqchat.features.importing.format.report import ImportReport, Skip
from zmqchat.features.importing.sources.archive import datasets
from zmqchat.features.importing.sources.archive.index import RecordIndex
from zmqchat.features.persons import graph, links
from zmqchat.features.replies import queries, rules
from zmqchat.features.replies.article_text import picture_keys
from zmqchat.protocol.customer_record import check_field_changes, check_note
from zmqchat.protocol.names import is_site_user, name_problem
from zmqchat.store.accounts import accounts, pictures
from zmqchat.store.db.erased_names import find_erasure_time
from zmqchat.store.db.transactions import OPERATOR, Transactions
from zmqchat.store.messages.masked_details import mask_details
from zmqchat.web.api.pictures import read_picture


def find_proof(link: datasets.Link) -> tuple[str, str] | None:
    """Return the history and the site user of a proven link."""
    history, user = sorted((link.conversation, link.other), key=is_site_user)
    is_valid = is_site_user(user) and not is_site_user(history) and name_problem(user) is None
    return (history, user) if link.state is graph.PairState.PROVEN and is_valid else None


def store_link(
    transactions: Transactions,
    link: datasets.Link,
    find_customer: Callable[[str], str | None],
    report: ImportReport,
) -> None:
    """Add a link, unless an agent has decided otherwise here."""
    if link.state is graph.PairState.PROVEN:
        _store_proven_link(transactions, link, find_customer, report)
        return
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


def _store_proven_link(
    transactions: Transactions,
    link: datasets.Link,
    find_customer: Callable[[str], str | None],
    report: ImportReport,
) -> None:
    """The user may have no conversation yet, and so be missing from the archive."""
    if (proof := find_proof(link)) is None:
        report.skip(Skip.INVALID, f"{datasets.LINKS.path}: a proven link needs one site user")
        return
    database, history, user = transactions.database, find_customer(proof[0]), proof[1]
    if history is None or is_site_user(history) or find_customer(user) not in (None, user):
        return
    with transactions.serialized() as now_ms:
        hashes = map(transactions.erased_names.hash_name, (history, user))
        is_erased = any(find_erasure_time(database, name_hash) for name_hash in hashes)
        if not (is_erased or graph.find_proven(database, history)):
            links.link_proven(transactions, min(to_ms(link.time), now_ms), history, user)


def store_customer_record(
    transactions: Transactions,
    record: datasets.CustomerRecord,
    find_customer: Callable[[str], str | None],
    report: ImportReport,
) -> None:
    """Add a record, unless its customer has one here."""
    database, path = transactions.database, datasets.CUSTOMER_RECORDS.path
    name = find_customer(record.customer)
    with transactions.serialized() as now_ms:
        if name is None or transactions.erased_names.is_erased(database, name):
            report.skip(Skip.NO_CUSTOMER, path)
            return
        try:
            content = _convert_record(transactions, record)
        except Refused as refused:
            report.skip(Skip.LIMIT, f"{path}: {refused}")
            return
        key = customer_records.find_key(database, name)
        changed_at = min(to_ms(record.updated_at), now_ms)
        customer_records.add_if_missing(database, changed_at, key, content)


def _convert_record(
    transactions: Transactions, record: datasets.CustomerRecord
) -> customer_records.StoredRecord:
    content = customer_records.StoredRecord()
    if note := transactions.mask(check_note(record.note)):
        account = accounts.find(transactions.database, record.author or "")
        author = account.name if account and account.role.is_agent else None
        noted_at = to_ms(record.note_time or record.updated_at)
        content = content._replace(note=note, author=author, noted_at=noted_at)
    fields = mask_details(check_field_changes(record.fields), transactions.mask)
    return customer_records.merge_fields(content, fields)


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
