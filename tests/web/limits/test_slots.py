"""Slot counters."""

from zmqchat.web.limits.slots import SlotCounter


def test_slots_are_taken_and_released() -> None:
    counter = SlotCounter()
    assert [counter.take("a", 2) for _ in range(3)] == [True, True, False]
    assert counter.take("b", 2)
    assert (counter.count("a"), counter.count("b"), counter.count("c")) == (2, 1, 0)
    counter.release("a")
    assert counter.take("a", 2)


def test_key_without_slots_is_removed() -> None:
    counter = SlotCounter()
    for number in range(100):
        counter.take(str(number), 1)
        counter.release(str(number))
    assert len(counter) == 0
