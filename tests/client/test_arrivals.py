"""The order of what arrives, in whatever order it comes."""

from __future__ import annotations

from hypothesis import given
from hypothesis import strategies as st

from zmqchat.client.ordering import MessageOrder
from zmqchat.protocol.client_events import Message


def message(seq: int, conversation: str = "u1") -> Message:
    """The message with a seq."""
    return Message(
        f"{seq:016x}", seq, conversation, "u1", "desk", None, f"{seq}", "2026-12-01", None, "text"
    )


def settled() -> MessageOrder:
    """A client that has had the first message."""
    order = MessageOrder()
    order.end_backfill()
    order.add_live(message(1))
    return order


@given(
    live=st.lists(st.integers(1, 12)), missed=st.integers(1, 12), new=st.lists(st.integers(1, 12))
)
def test_each_message_comes_once_and_in_order(live: list[int], missed: int, new: list[int]) -> None:
    """After a reconnect live ones come in any order and copies, before what was missed."""
    order = settled()
    order.start_backfill()
    turns = [one for seq in live for one in order.add_live(message(seq))]
    turns += order.add_history([message(seq) for seq in range(2, missed + 1)])
    turns += order.end_backfill()
    turns += [one for seq in new for one in order.add_live(message(seq))]
    turns += order.skip_to("u1", 12)
    seqs = [one.seq for one in turns]
    assert seqs == sorted(set(seqs))
    assert {*range(2, missed + 1), *live, *new} - {1} == set(seqs)


def test_what_is_new_begins_where_it_is_heard_of_first() -> None:
    """While something may be missing it is held, and after that it is not."""
    order = settled()
    assert [one.seq for one in order.add_live(message(7, "u2"))] == [7]
    order.start_backfill()
    assert order.add_live(message(4, "u3")) == []
    assert [one.seq for one in order.end_backfill()] == [4]
    assert order.add_live(message(4, "u3")) == []


def test_a_node_that_leaves_out_or_repeats_something_is_told_on() -> None:
    """What another node had sent before may come again."""
    order = settled()
    assert order.problem(message(2)) is None
    assert order.problem(message(3)) == "arrived out of order, after 1"
    assert order.problem(message(1)) == "arrived again"
    order.start_backfill()
    assert order.problem(message(3)) is None
    order.end_backfill()
    assert order.problem(message(1)) is None
