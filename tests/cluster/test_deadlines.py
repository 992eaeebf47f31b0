"""The queue of keys by deadline."""

import math

from zmqchat.cluster.deadlines import Deadlines


def test_keys_are_due_once_in_deadline_order() -> None:
    deadlines: Deadlines[str] = Deadlines()
    assert deadlines.next_due == math.inf
    for key, at in (("c", 3.0), ("a", 1.0), ("b", 2.0)):
        deadlines.add(key, at)
    assert deadlines.next_due == 1.0
    assert list(deadlines.due(2.0)) == ["a", "b"]
    assert list(deadlines.due(2.0)) == []
    assert list(deadlines.due(3.0)) == ["c"]


def test_earlier_deadline_wins() -> None:
    deadlines: Deadlines[str] = Deadlines()
    deadlines.add("a", 5.0)
    deadlines.add("a", 1.0)
    deadlines.add("a", 9.0)
    assert list(deadlines.due(1.0)) == ["a"]
    assert list(deadlines.due(99.0)) == []


def test_keys_can_be_added_and_discarded_during_iteration() -> None:
    deadlines: Deadlines[str] = Deadlines()
    deadlines.add("a", 1.0)
    deadlines.add("b", 2.0)
    told = []
    for key in deadlines.due(3.0):
        told.append(key)
        if told == ["a"]:
            deadlines.add("a", 2.5)
            deadlines.discard("b")
    assert told == ["a", "a"]
