"""Places by key."""

from __future__ import annotations

from zmqchat.web.limits.slots import SlotCounter


def test_places_are_taken_and_given_back() -> None:
    """Each key has as many as it may; one that is given back can be taken again."""
    counter = SlotCounter()
    assert [counter.take("a", 2) for _ in range(3)] == [True, True, False]
    assert counter.take("b", 2)
    assert (counter.of("a"), counter.of("b"), counter.of("c")) == (2, 1, 0)
    counter.release("a")
    assert counter.take("a", 2)


def test_a_key_without_a_place_is_forgotten() -> None:
    """What is kept is bounded by what is taken."""
    counter = SlotCounter()
    for number in range(100):
        counter.take(str(number), 1)
        counter.release(str(number))
    assert len(counter) == 0
