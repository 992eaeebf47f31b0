"""Ordering and deduplication of incoming messages."""

from hypothesis import given
from hypothesis import strategies as st

from zmqchat.client.ordering import MessageOrder
from zmqchat.protocol.client_events import Message


def message(seq: int, conversation: str = "u1") -> Message:
    """The message with a seq."""
    return Message(
        f"{seq:016x}", seq, conversation, "u1", "desk", None, f"{seq}", "2026-12-01", None, "text"
    )


def after_backfill() -> MessageOrder:
    """Return the state after the first message and the backfill."""
    order = MessageOrder()
    order.end_backfill()
    order.add_live(message(1))
    return order


@given(
    live=st.lists(st.integers(1, 12)), missed=st.integers(1, 12), new=st.lists(st.integers(1, 12))
)
def test_each_message_is_delivered_once_and_in_order(
    live: list[int], missed: int, new: list[int]
) -> None:
    """After a reconnect, live messages arrive shuffled and duplicated, before the missed ones."""
    order = after_backfill()
    order.start_backfill()
    delivered = [one for seq in live for one in order.add_live(message(seq))]
    delivered += order.add_history([message(seq) for seq in range(2, missed + 1)])
    delivered += order.end_backfill()
    delivered += [one for seq in new for one in order.add_live(message(seq))]
    delivered += order.skip_to("u1", 12)
    seqs = [one.seq for one in delivered]
    assert seqs == sorted(set(seqs))
    assert {*range(2, missed + 1), *live, *new} - {1} == set(seqs)


def test_unknown_conversation_is_held_only_during_backfill() -> None:
    order = after_backfill()
    assert [one.seq for one in order.add_live(message(7, "u2"))] == [7]
    order.start_backfill()
    assert order.add_live(message(4, "u3")) == []
    assert [one.seq for one in order.end_backfill()] == [4]
    assert order.add_live(message(4, "u3")) == []


def test_gaps_and_duplicates_are_reported() -> None:
    """Duplicates of messages from the previous node are allowed."""
    order = after_backfill()
    assert order.describe_anomaly(message(2)) is None
    assert order.describe_anomaly(message(3)) == "arrived out of order, after 1"
    assert order.describe_anomaly(message(1)) == "arrived again"
    order.start_backfill()
    assert order.describe_anomaly(message(3)) is None
    order.end_backfill()
    assert order.describe_anomaly(message(1)) is None
