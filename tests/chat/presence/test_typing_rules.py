"""Activities: which typing and viewing updates are forwarded."""

import itertools

from hypothesis import given
from hypothesis import strategies as st

from zmqchat.chat.presence.typing_status import (
    REPEAT_AFTER_S,
    Activity,
    ActivityTracker,
    ActivityUpdate,
)

TYPES = Activity("u1", typing=True, viewing=True)
LOOKS = Activity("u1", typing=False, viewing=True)
NOTHING = Activity("u1", typing=False, viewing=False)
ELSEWHERE = Activity("u2", typing=False, viewing=True)


def test_repeated_status_is_forwarded_once_per_second() -> None:
    statuses = ActivityTracker()
    moments = [0.0, 0.1, 0.9, REPEAT_AFTER_S, 1.1, 4.0]
    told = [bool(statuses.update(1, TYPES, now)) for now in moments]
    assert told == [True, False, False, True, False, True]


def test_change_is_forwarded_at_once() -> None:
    """Customers see typing start and stop, but never viewing."""
    statuses = ActivityTracker()
    assert statuses.update(1, LOOKS, 0.0) == [ActivityUpdate(LOOKS, affects_typing=False)]
    assert statuses.update(1, TYPES, 0.0) == [ActivityUpdate(TYPES, affects_typing=True)]
    assert statuses.update(1, LOOKS, 0.0) == [ActivityUpdate(LOOKS, affects_typing=True)]
    assert statuses.update(1, NOTHING, 0.0) == [ActivityUpdate(NOTHING, affects_typing=False)]


def test_idle_status_is_forwarded_once_and_forgotten() -> None:
    statuses = ActivityTracker()
    assert statuses.update(1, NOTHING, 0.0) == []
    statuses.update(1, TYPES, 0.0)
    assert statuses.update(1, NOTHING, 0.0) == [ActivityUpdate(NOTHING, affects_typing=True)]
    assert statuses.update(1, NOTHING, 9.0) == []
    assert len(statuses) == 0


def test_switching_conversation_ends_the_previous_activity() -> None:
    statuses = ActivityTracker()
    statuses.update(1, TYPES, 0.0)
    assert statuses.update(1, ELSEWHERE, 0.0) == [
        ActivityUpdate(NOTHING, affects_typing=True),
        ActivityUpdate(ELSEWHERE, affects_typing=False),
    ]
    assert statuses.update(1, NOTHING, 0.0) == []
    assert statuses.end(1) == [
        ActivityUpdate(Activity("u2", typing=False, viewing=False), affects_typing=False)
    ]


def test_sessions_are_independent() -> None:
    statuses = ActivityTracker()
    assert statuses.update(1, TYPES, 0.0) == statuses.update(2, TYPES, 0.0) != []
    assert statuses.end(1) == [ActivityUpdate(NOTHING, affects_typing=True)]
    assert statuses.end(1) == []
    assert len(statuses) == 1


@given(
    st.lists(
        st.builds(Activity, st.sampled_from(["u1", "u2"]), st.booleans(), st.booleans()),
        max_size=20,
    )
)
def test_updates_always_reflect_the_current_activity(steps: list[Activity]) -> None:
    statuses = ActivityTracker()
    desk: dict[str, Activity] = {}
    customers = {"u1": False, "u2": False}

    def hear(updates: list[ActivityUpdate]) -> None:
        for status, affects_typing in updates:
            desk[status.conversation] = status
            if affects_typing:
                customers[status.conversation] = status.typing

    last = None
    for step, now in zip(steps, itertools.count(), strict=False):
        hear(statuses.update(1, step, now * 0.3))
        if last is None or not step.idle or step.conversation == last.conversation:
            last = None if step.idle else step
        assert [status for status in desk.values() if not status.idle] == ([last] if last else [])
        typed_in = [name for name, typing in customers.items() if typing]
        assert typed_in == ([last.conversation] if last and last.typing else [])
    hear(statuses.end(1))
    assert all(status.idle for status in desk.values())
    assert not any(customers.values())
