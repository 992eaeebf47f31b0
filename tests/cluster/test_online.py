"""The online status of users, and the changes reported to agents."""

from hypothesis import given
from hypothesis import strategies as st

from zmqchat.cluster.online import (
    LINGER_S,
    LONG_LINGER_S,
    Certainty,
    OnlineChange,
    OnlineStatus,
    OnlineUsers,
)

ONLINE, UNKNOWN = OnlineStatus.ONLINE, OnlineStatus.UNKNOWN


def connect(online: OnlineUsers, *users: str, now: float = 0.0) -> None:
    """Open a session of each."""
    online.update_sessions(users, now, None, Certainty.CONFIRMED)


def disconnect(
    online: OnlineUsers, *users: str, now: float = 0.0, linger_s: float = LINGER_S
) -> None:
    """Close a session of each."""
    online.update_sessions(users, now, Certainty.CONFIRMED, None, linger_s)


def test_changes_are_batched_into_one_version() -> None:
    online = OnlineUsers()
    connect(online, "u3")
    online.take_change()
    disconnect(online, "u3")
    connect(online, "u1", "u2")
    online.expire(LINGER_S, hold=False)
    assert online.take_change() == OnlineChange(["u1", "u2"], ["u3"], [], 2, list_changed=True)
    assert online.take_change() is None
    assert list(online.users) == ["u1", "u2"]


def test_changes_that_cancel_out_are_not_reported() -> None:
    online = OnlineUsers()
    connect(online, "u1")
    disconnect(online, "u1")
    online.expire(LINGER_S, hold=False)
    assert online.has_changes
    assert online.take_change() is None
    assert online.version == 0


def test_user_is_online_from_first_session_to_last() -> None:
    online = OnlineUsers()
    connect(online, "u1")
    connect(online, "u1")
    assert online.take_change() == OnlineChange(["u1"], [], [], 1, list_changed=True)
    disconnect(online, "u1")
    online.expire(99.0, hold=False)
    assert online.take_change() is None
    disconnect(online, "u1", now=99.0)
    online.expire(99.0 + LINGER_S, hold=False)
    assert online.take_change() == OnlineChange([], ["u1"], [], 2, list_changed=True)


def test_reloads_within_the_linger_cause_no_change() -> None:
    online = OnlineUsers()
    connect(online, "u1")
    online.take_change()
    for reload in range(200):
        disconnect(online, "u1", now=reload * 4.0)
        online.expire(reload * 4.0 + 3.9, hold=False)
        connect(online, "u1", now=reload * 4.0 + 3.9)
        assert online.take_change() is None
    online.expire(9999.0, hold=False)
    assert online.take_change() is None


def test_a_linger_ends_on_time() -> None:
    """Not before 5 s, or 30 s where its node was draining."""
    online = OnlineUsers()
    connect(online, "short", "long")
    online.take_change()
    disconnect(online, "short")
    disconnect(online, "long", linger_s=LONG_LINGER_S)
    assert online.next_due == LINGER_S
    online.expire(LINGER_S - 0.1, hold=False)
    assert online.take_change() is None
    online.expire(LINGER_S, hold=False)
    assert online.take_change() == OnlineChange([], ["short"], [], 2, list_changed=True)
    online.expire(LONG_LINGER_S, hold=False)
    assert online.take_change() == OnlineChange([], ["long"], [], 3, list_changed=True)


def test_user_of_a_suspect_node_is_unknown_but_listed() -> None:
    online = OnlineUsers()
    connect(online, "u1", "both")
    connect(online, "both")
    online.take_change()
    online.update_sessions(["u1", "both"], 1.0, Certainty.CONFIRMED, Certainty.SUSPECT)
    assert online.take_change() == OnlineChange([], [], ["u1"], 2, list_changed=False)
    assert online.users == {"u1": UNKNOWN, "both": ONLINE}
    online.update_sessions(["u1", "both"], 2.0, Certainty.SUSPECT, Certainty.CONFIRMED)
    assert online.take_change() == OnlineChange(["u1"], [], [], 3, list_changed=False)


def test_a_user_of_a_dead_node_stays_unknown_for_the_linger() -> None:
    """Then it is offline, unless it came back elsewhere."""
    online = OnlineUsers()
    connect(online, "gone", "moved")
    online.update_sessions(["gone", "moved"], 1.0, Certainty.CONFIRMED, Certainty.SUSPECT)
    online.take_change()
    online.update_sessions(["gone", "moved"], 5.0, Certainty.SUSPECT, None)
    assert online.users["gone"] is UNKNOWN
    connect(online, "moved", now=6.0)
    online.expire(10.0, hold=False)
    assert online.take_change() == OnlineChange(["moved"], ["gone"], [], 2, list_changed=True)


def test_no_user_goes_offline_while_lingers_are_held() -> None:
    """Such users are unknown, and their lingers restart on each release."""
    online = OnlineUsers()
    connect(online, "u1", "reloads", "stays")
    online.take_change()
    disconnect(online, "u1", "reloads")
    connect(online, "reloads")
    online.expire(LINGER_S, hold=True)
    assert online.take_change() == OnlineChange([], [], ["u1"], 2, list_changed=False)
    for released_at in (30.0, 60.0):
        online.expire(released_at, hold=True)
        online.end_hold(released_at)
        online.expire(released_at + LINGER_S - 0.1, hold=False)
        assert online.take_change() is None
    online.expire(60.0 + LINGER_S, hold=False)
    assert online.take_change() == OnlineChange([], ["u1"], [], 3, list_changed=True)


moves = st.tuples(
    st.sampled_from("abc"),
    st.sampled_from([None, Certainty.CONFIRMED, Certainty.SUSPECT]),
    st.sampled_from([None, Certainty.CONFIRMED, Certainty.SUSPECT]),
    st.floats(0.0, 3.0),
    st.booleans(),
    st.booleans(),
)


@given(st.lists(moves, max_size=60))
def test_changes_add_up_to_the_list(
    steps: list[tuple[str, Certainty | None, Certainty | None, float, bool, bool]],
) -> None:
    """A user with a sure session is online; one with only unsure ones is unknown."""
    online, seen, now = OnlineUsers(), dict[str, OnlineStatus](), 0.0
    counts = {user: {Certainty.CONFIRMED: 0, Certainty.SUSPECT: 0} for user in "abc"}
    for user, was, becomes, passes, hold, take in steps:
        now += passes
        if was is not becomes and (was is None or counts[user][was]):
            for sure, step in ((was, -1), (becomes, 1)):
                if sure is not None:
                    counts[user][sure] += step
            online.update_sessions([user], now, was, becomes)
        online.expire(now, hold=hold)
        for one, count in counts.items():
            if count[Certainty.CONFIRMED]:
                assert online.users[one] is ONLINE
            elif count[Certainty.SUSPECT]:
                assert online.users[one] is UNKNOWN
        if take and (change := online.take_change()):
            assert {*change.opened, *change.unknown, *change.closed}
            assert seen.keys() >= set(change.closed)
            seen.update(dict.fromkeys(change.opened, ONLINE))
            seen.update(dict.fromkeys(change.unknown, UNKNOWN))
            for one in change.closed:
                del seen[one]
            assert seen == online.users
