"""ExclusiveSessions: which sessions a login closes."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.support.client import identity_of
from zmqchat.chat.sessions.hub import Session
from zmqchat.chat.sessions.single_session import ExclusiveSessions
from zmqchat.errors import CloseCode
from zmqchat.store.db.records import Login


def make_session(number: int, user: str = "Ann") -> Session:
    return Session(
        number,
        identity_of(user, agent=True),
        v1=True,
        wake=lambda: None,
        drain=lambda: None,
        end=lambda _code: None,
    )


def login(epoch: int, session: str, user: str = "Ann") -> Login:
    """A login on some node."""
    return Login(user, epoch, session, 1)


def test_newer_login_closes_the_older_session_once() -> None:
    """Duplicate and late notifications have no effect."""
    held = ExclusiveSessions()
    old = make_session(1)
    assert held.add(old, login(4, "old")) == []
    for news in (login(3, "older"), login(4, "old")):
        assert held.on_login(news) == []
    assert held.on_login(login(5, "new")) == [(old, CloseCode.LOGGED_IN_ELSEWHERE)]
    assert held.on_login(login(5, "new")) == []
    assert held.users == []


def test_older_local_session_is_closed_even_if_added_last() -> None:
    held = ExclusiveSessions()
    old, new = make_session(1), make_session(2)
    held.add(new, login(6, "new"))
    assert held.add(old, login(5, "old")) == [(old, CloseCode.LOGGED_IN_ELSEWHERE)]
    newest = make_session(3)
    assert held.add(newest, login(7, "newest")) == [(new, CloseCode.LOGGED_IN_ELSEWHERE)]
    assert held.users == ["Ann"]


def test_reconnect_is_not_reported_as_a_takeover() -> None:
    held = ExclusiveSessions()
    own, other = make_session(1), make_session(2)
    held.add(own, login(5, "page"))
    assert held.on_login(login(7, "page")) == [(own, CloseCode.NORMAL)]
    held.add(other, login(8, "other"))
    assert held.on_login(login(9, "page")) == [(other, CloseCode.LOGGED_IN_ELSEWHERE)]


def test_other_users_and_closed_sessions_are_unaffected() -> None:
    held = ExclusiveSessions()
    ann, bob = make_session(1), make_session(2, "Bob")
    held.add(ann, login(1, "a"))
    held.add(bob, login(1, "b", "Bob"))
    held.remove(ann)
    held.remove(ann)
    assert held.on_login(login(9, "new")) == []
    assert held.users == ["Bob"]


@pytest.mark.long
@given(st.permutations(range(1, 7)), st.data())
def test_highest_epoch_wins_in_any_order(epochs: list[int], data: st.DataObject) -> None:
    local = data.draw(st.sets(st.sampled_from(epochs)))
    doubled = data.draw(st.permutations(epochs * 2))
    held = ExclusiveSessions()
    gone: list[int] = []
    added = set()
    for epoch in doubled:
        news = login(epoch, f"s{epoch}")
        if epoch in local and epoch not in added:
            added.add(epoch)
            leaving = held.add(make_session(epoch), news)
        else:
            leaving = held.on_login(news)
        gone += [session.number for session, _ in leaving]
    gone += [session.number for session, _ in held.on_login(login(max(epochs), "s"))]
    assert sorted(gone) == sorted(local - {max(epochs)})
