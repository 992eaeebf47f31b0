"""Pages of the desk's *Waiting* list, in the order of the queue."""

import re

from msgspec import UNSET
from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import ConversationHead, QueueDetails
from zmqchat.store.messages import conversation_lists
from zmqchat.store.queue.order import QueueEntry, QueueKey
from zmqchat.store.queue.reader import QueueContext, QueueFilter, read_queue

_CURSOR = re.compile("q([0-9])-([0-9]{1,18})-([0-9]{1,18})-((?:[0-9a-f]{2}){1,256})")


def list_heads(
    database: Database,
    context: QueueContext,
    selection: QueueFilter,
    *,
    before: str | None,
    limit: int,
) -> list[ConversationHead]:
    """List the rows after the cursor ``before``, which is valid on every node."""
    after = None if before is None else _parse_cursor(before)
    page: list[ConversationHead] = []
    while missing := limit - len(page):  # repeats if rows left the queue between the two reads
        entries = read_queue(database, context, selection, after=after, limit=missing)
        names = [entry.conversation for entry in entries]
        heads = conversation_lists.get_heads(database, names, selection.viewer)
        page += [
            replace(head, cursor=_format_cursor(entry.key), queue=_get_details(entry, context))
            for entry in entries
            if (head := heads.get(entry.conversation)) and head.case.waiting_since
        ]
        if len(entries) < missing:
            break
        after = entries[-1].key
    return page


def _get_details(entry: QueueEntry, context: QueueContext) -> QueueDetails:
    left_ago_ms = context.left_ago_ms.get(entry.conversation, UNSET)
    if entry.window_ends_at is None or entry.closing_at is None:
        return QueueDetails(entry.is_here, None, None, left_ago_ms)
    times = iso_time(entry.window_ends_at), iso_time(entry.closing_at)
    return QueueDetails(entry.is_here, *times, left_ago_ms)


def _format_cursor(key: QueueKey) -> str:
    rank, time, since, name = key
    return f"q{rank}-{time}-{since}-{name.encode().hex()}"


def _parse_cursor(cursor: str) -> QueueKey:
    match = _CURSOR.fullmatch(cursor)
    if match is None:
        raise Refused(ErrorCode.BAD_ARGUMENT, f"before: invalid cursor {cursor[:100]!r}")
    name = bytes.fromhex(match[4]).decode(errors="replace")
    return int(match[1]), int(match[2]), int(match[3]), name
