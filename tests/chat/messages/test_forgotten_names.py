"""The packed names of forgotten conversations."""

from zmqchat.chat.messages import forgotten_names


def pack(*names):
    packed = forgotten_names.ForgottenNames()
    for name in names:
        packed.add(name)
    return packed


def test_oldest_names_are_evicted_whole(monkeypatch):
    monkeypatch.setattr(forgotten_names, "MAX_BYTES", 14)
    assert list(pack("Anna", "Zoë", "Loÿs")) == ["Zoë", "Loÿs"]


def test_memory_keeps_the_newest_names_through_several_turns(monkeypatch):
    monkeypatch.setattr(forgotten_names, "MAX_BYTES", 10)
    names = [f"u{number}" for number in range(10)]
    for count in range(1, len(names) + 1):
        packed, newest = pack(*names[:count]), names[:count][-3:]
        assert list(packed) == newest
        packed.discard(newest[0])
        assert list(packed) == newest[1:]


def test_discard_removes_every_copy_of_exactly_that_name():
    names = pack("ann", "ann", "anna", "joann", "ann")
    names.discard("ann")
    assert list(names) == ["anna", "joann"]
