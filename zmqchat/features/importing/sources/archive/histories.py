"""Assembles each customer's history from the datasets."""

from collections.abc import Iterator
from typing import Any

from msgspec.structs import replace

from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.source import History
from zmqchat.features.importing.sources.archive import datasets, message_extras
from zmqchat.features.importing.sources.archive.datasets import CONVERSATIONS, ENTRIES, MESSAGES
from zmqchat.features.importing.sources.archive.index import RecordIndex
from zmqchat.features.importing.sources.archive.scanning import Archive
from zmqchat.protocol.cases import SnoozeReason
from zmqchat.protocol.names import get_customer_channel, get_customer_site


def list_customers(index: RecordIndex) -> Iterator[str]:
    """Yield the customers in the order of their first messages, and then those without any.

    Messages are stored by time, so customers of the same period change the same database pages.
    """
    searched: tuple[datasets.Dataset[Any], ...] = (MESSAGES, CONVERSATIONS, ENTRIES)
    for position, dataset in enumerate(searched):
        for name in index.groups(dataset):
            if not any(index.count(earlier, name) for earlier in searched[:position]):
                yield name


def was_deleted(archive: Archive, name: str) -> bool:
    """Whether a customer was erased during the export, which writes conversations last."""
    is_listed = CONVERSATIONS.name in archive.manifest.records or CONVERSATIONS in archive.index
    return archive.is_export and is_listed and not archive.index.count(CONVERSATIONS, name)


def read(archive: Archive, name: str) -> History:
    index, is_export = archive.index, archive.is_export
    details = index.find(datasets.DETAILS, name)
    has_topics = is_export or index.count(datasets.TOPICS, name)
    has_waits = is_export or datasets.WAITS in index
    return History(
        conversation=_read_conversation(index, name),
        messages=_read_messages(archive, name),
        entries=index.read(ENTRIES, name, by_line=is_export),
        topics=_read_topics(index, name) if has_topics else None,
        waits=index.read(datasets.WAITS, name) if has_waits else None,
        account=index.find(datasets.ACCOUNTS, name),
        details=details.details if details else None,
        edits=details.edits if details else None,
        address=index.first(datasets.ADDRESSES, name),
        channel_kind=get_customer_channel(name),
        site=get_customer_site(name) or None,
        place=index.locate(CONVERSATIONS, name) or index.locate(MESSAGES, name),
        store_extras=message_extras.prepare(index, name),
        count_extra_chars=lambda one: message_extras.count_chars(index, name, str(one.id)),
    )


def _read_conversation(index: RecordIndex, name: str) -> records.Conversation:
    case = index.first(CONVERSATIONS, name) or records.Conversation(conversation=name)
    if (last := index.last(MESSAGES, name)) is None:
        return case
    case.last_seq = last.seq  # messages that arrived during the export are missing
    if not case.waiting_since and _is_postponed(index, case, last):
        return replace(case, done=False, waiting_since=last.create_time)
    return case


def _is_postponed(index: RecordIndex, case: records.Conversation, last: records.Message) -> bool:
    """Whether only a scheduled answer or a snooze, which are not imported, ended the wait."""
    name = case.conversation
    if last.interim:  # such as a notice, which ends no snooze
        counted = (one for one in index.read(MESSAGES, name) if not one.interim)
        last = max(counted, key=lambda one: one.create_time, default=last)
    if last.author == name and index.count(datasets.SCHEDULED, name):
        return True
    is_snoozed = False
    for entry in () if case.done else index.read(ENTRIES, name):
        if entry.reason in tuple(SnoozeReason) and entry.create_time >= last.create_time:
            is_snoozed = entry.reason == SnoozeReason.SNOOZED
    return is_snoozed


def _read_messages(archive: Archive, name: str) -> Iterator[records.Message]:
    for message in archive.index.read(MESSAGES, name):
        if message.file and (path := archive.find_file(message.file)):
            message.file.bytes = archive.members.size(path)
        yield message


def _read_topics(index: RecordIndex, name: str) -> Iterator[records.Topic]:
    for topic in index.read(datasets.TOPICS, name):
        for pair in index.read(datasets.TOPIC_LABELS, str(topic.id)):
            topic.labels += [
                one.name for one in index.read_at(datasets.LABELS, "", str(pair.label))
            ]
        yield topic
