"""When a waiting conversation may be reassigned, and its alert may escalate."""

from zmqchat.store.queue.order import QueueEntry


def escalates_at(entry: QueueEntry) -> int:
    """Return the deadline, or 0 for a chat, which follows the configured delays alone.

    If a reply window sets the deadline, that is too late to answer: its closing period counts.
    The target counts from the place in the queue, so never from before a mail was read.
    """
    if not entry.channel:
        return 0
    deadline = entry.queued_deadline or entry.deadline
    if entry.closing_at is not None and deadline == entry.window_ends_at:
        return entry.closing_at
    return deadline
