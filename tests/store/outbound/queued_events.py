"""Subscribes to events, and reads the event queue."""

from collections.abc import Callable

from zmqchat.protocol.webhooks import WEBHOOK_KINDS, EventKind
from zmqchat.store.cases.case_state import Author
from zmqchat.store.database import Store
from zmqchat.store.db.events import Receiver
from zmqchat.store.outbound import event_queue
from zmqchat.store.outbound.event_queue import QueuedEvent

ANNA = Author("anna", "Anna")
ALL = Receiver("all", frozenset(map(EventKind, WEBHOOK_KINDS)))
ANSWERS = Receiver("answers", frozenset({EventKind.ANSWER}), delay_ms=500)


def clock() -> tuple[Callable[[], int], list[int]]:
    """Return a settable clock together with its state."""
    now = [1_000_000]
    return lambda: now[0], now


async def waiting(store: Store, receiver: str, now_ms: int = 2**60) -> list[list[QueuedEvent]]:
    """Return the due events by conversation."""
    due = await store.read(event_queue.read_due, receiver, now_ms, [], 9)
    return [due[one] for one in sorted(due)]


async def kinds(store: Store, receiver: str = "all") -> list[str]:
    """Remove the queued events and return their kinds."""
    found = [event for some in await waiting(store, receiver) for event in some]
    rows = [event.row for event in found]
    await store.write(event_queue.record_results, receiver, rows, [])
    return [str(event.event and event.event.kind) for event in found]
