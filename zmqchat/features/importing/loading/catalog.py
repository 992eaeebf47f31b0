"""Imports the records that belong to no customer. One that was renamed or deleted here stays so."""

import functools
import itertools
from collections.abc import Iterable, Sequence

from zmqchat.errors import Refused
from zmqchat.features.importing.format.records import SavedReply
from zmqchat.features.importing.format.report import Skip
from zmqchat.features.importing.loading import keys
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.labels import queries as labels
from zmqchat.features.replies import queries as replies
from zmqchat.features.replies import rules, sections
from zmqchat.features.replies.records import COMMAND_LINE, Reply, ReplyFields, Section
from zmqchat.protocol.names import clean_name, name_key
from zmqchat.store.db import key_values
from zmqchat.store.messages import customer_profile
from zmqchat.store.outbound import notice_addresses
from zmqchat.store.outbound.notice_addresses import NoticeObstacle

_CACHED_LABELS = 2000
_REPLIES_PER_TRANSACTION = 20


class Labels:
    """Finds or creates labels by name."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._ids = {name_key(label.name): label.id for label in labels.read(context.database)}
        self.find = functools.lru_cache(_CACHED_LABELS)(self.add)

    def add(self, text: str, colour: int | None = None) -> int | None:
        """Return the label's id, or None if it cannot be used."""
        context, name = self._context, clean_name(text)[: labels.MAX_CHARS].rstrip()
        key = context.keys.number(f"label {name_key(name)}")
        if (label_id := self._ids.get(name_key(name))) is None:
            if (earlier := keys.find_shared(context.database, key)) is not None:
                return earlier if earlier in self._ids.values() else None
            if not name or len(self._ids) >= labels.MAX_LABELS:
                context.report.skip(Skip.LIMIT if name else Skip.INVALID, "labels")
                return None
            label_id = self._ids[name_key(name)] = self._create(name, colour)
            context.report.added.labels += 1
        if not context.report.dry_run:
            with context.turn(), context.transactions.write():
                keys.put_shared(context.database, key, label_id)
        return label_id

    def _create(self, name: str, colour: int | None) -> int:
        if self._context.report.dry_run:
            return -1 - len(self._ids)
        colour = colour if colour in range(1, labels.COLOUR_COUNT + 1) else None
        with self._context.turn():
            return labels.create(self._context.transactions, name, colour).id


def load_unsubscribed(context: Context, addresses: Iterable[str]) -> None:
    hash_name = context.transactions.erased_names.hash_name
    for address in addresses:
        key = customer_profile.entered_address_key(hash_name, address)
        if key and not customer_profile.is_unsubscribed(context.database, key):
            with context.turn(), context.transactions.write():
                key_values.put(context.database, key, "")


def load_notice_obstacles(context: Context, obstacles: Iterable[tuple[str, list[str]]]) -> None:
    for address, reasons in obstacles:
        for reason in (one for one in NoticeObstacle if one in reasons):
            with context.turn():
                notice_addresses.record(context.transactions, address, reason)


def load_sections(context: Context, records: Iterable[Section]) -> None:
    for number, section in enumerate(records):
        if number >= sections.MAX_SECTIONS:
            context.report.skip(Skip.LIMIT, "sections")
        elif not context.report.dry_run:
            try:
                _save_section(context, section)
            except Refused:
                context.report.skip(Skip.INVALID, "sections")


def _save_section(context: Context, section: Section) -> None:
    slug = rules.to_slug(section.key) or "section"
    key = context.keys.number(f"section {slug}")
    if keys.find_shared(context.database, key) is None:
        with context.turn(), replies.editing(context.transactions, COMMAND_LINE) as edit:
            if slug not in edit.sections:
                sections.put(edit, slug, section.titles)
            keys.put_shared(context.database, key)


def load_replies(context: Context, records: Iterable[SavedReply]) -> None:
    names = {reply.name for reply in replies.read(context.database)}
    checked = (_check_reply(context, record, names) for record in records)
    new = (fields for fields in checked if fields is not None)
    while batch := list(itertools.islice(new, _REPLIES_PER_TRANSACTION)):
        count = len(batch) if context.report.dry_run else _save_replies(context, batch)
        context.report.added.replies += count


def _reply_key(context: Context, name: str) -> int:
    return context.keys.number(f"reply {name}")


def _check_reply(context: Context, record: SavedReply, names: set[str]) -> ReplyFields | None:
    """Return None unless the reply is new and valid."""
    fields = ReplyFields(**{name: getattr(record, name) for name in ReplyFields.__struct_fields__})
    fields.name = clean_name(record.name)
    try:
        reply = rules.apply(Reply.from_texts("", {}), fields, context.transactions.mask)
    except Refused:
        reply = None
    if reply is None or not reply.texts:
        context.report.skip(Skip.INVALID, "saved replies")
        return None
    key = _reply_key(context, fields.name)
    if reply.name in names or keys.find_shared(context.database, key) is not None:
        return None
    if len(names) >= replies.MAX_REPLIES:
        context.report.skip(Skip.LIMIT, "saved replies")
        return None
    names.add(reply.name)
    return fields


def _save_replies(context: Context, batch: Sequence[ReplyFields]) -> int:
    count = 0
    with context.turn(), replies.editing(context.transactions, COMMAND_LINE) as edit:
        for fields in batch:
            fields.section = fields.section if fields.section in edit.sections else ""
            try:
                edit.save(None, fields)
            except Refused:
                context.report.skip(Skip.INVALID, "saved replies")
            else:
                keys.put_shared(context.database, _reply_key(context, fields.name))
                count += 1
    return count
