"""The sessions of a node, and the bounded queue of each."""

import pytest

from tests.support.client import DESK, identity_of
from zmqchat.chat.sessions.hub import Hub, Outbox, Session
from zmqchat.errors import CloseCode
from zmqchat.protocol.mesh_frames import Audience


class Client:
    """A session that records its callbacks."""

    def __init__(self, number: int, user: str, *, agent: bool = False, v1: bool = False) -> None:
        self.wakes = 0
        self.overflows = 0
        self.reads = False  # whether it reads its socket
        self.session = Session(
            number,
            identity_of(user, agent=agent),
            v1=v1,
            wake=self._wake,
            drain=self._drain,
            end=self._end,
        )

    def _wake(self) -> None:
        self.wakes += 1

    def _drain(self) -> None:
        if self.reads:
            self.session.outbox.take()

    def _end(self, _code: CloseCode) -> None:
        self.overflows += 1


def make_hub() -> Hub:
    hub = Hub()
    hub.on_message = lambda _: None
    return hub


def test_hub_fails_without_its_callbacks() -> None:
    with pytest.raises(RuntimeError, match="not set"):
        Hub().deliver("u1", b"hello")


def test_event_reaches_its_customer_and_all_agents() -> None:
    hub = make_hub()
    phone, laptop, other = Client(1, "u1"), Client(2, "u1"), Client(3, "u2")
    desk = Client(4, "super_admin", agent=True)
    for client in (phone, laptop, other, desk):
        hub.add(client.session)
    hub.deliver("u1", b"hello")
    assert hub.delivered_count == 3
    assert [c.session.outbox.take() for c in (phone, laptop, desk, other)] == [
        b"hello",
        b"hello",
        b"hello",
        b"",
    ]


def test_conversation_is_followed_by_its_customer_or_any_agent() -> None:
    hub = make_hub()
    customer, desk = Client(1, "u1").session, Client(2, "super_admin", agent=True).session
    assert not hub.follows("u1")
    hub.add(customer)
    assert hub.follows("u1")
    assert not hub.follows("u2")
    hub.add(desk)
    assert hub.follows("u2")
    assert len(hub) == 2
    assert hub.session_numbers("u1") == ((2,), (1,))
    assert hub.session_numbers("u2") == ((2,), ())
    hub.remove(desk)
    assert hub.session_numbers("u1") == ((), (1,))
    hub.remove(customer)
    assert hub.session_numbers("u1") == ((), ())
    assert not hub.follows("u1")
    assert len(hub) == 0


def test_writer_is_woken_once_per_batch() -> None:
    client = Client(1, "u1")
    client.session.push(b"a")
    client.session.push(b"b")
    assert client.wakes == 1
    client.session.outbox.take()
    client.session.push(b"c")
    assert client.wakes == 2


def test_removing_a_slow_session_during_delivery_affects_no_other() -> None:
    hub = make_hub()
    slow, fast = Client(1, "u1"), Client(2, "u1")
    slow.session.end = lambda _code: hub.remove(slow.session)
    hub.add(slow.session)
    hub.add(fast.session)
    while slow.session.outbox.push(b"x" * 1024):
        pass
    hub.deliver("u1", b"hello")
    assert fast.session.outbox.take() == b"hello"
    assert len(hub) == 1


def test_reading_client_never_overflows() -> None:
    """A full outbox is drained first."""
    fast, slow = Client(1, "u1"), Client(2, "u2")
    fast.reads = True
    for client in (fast, slow):
        for _ in range(3):
            client.session.push(b"x" * 500_000)
    assert (fast.overflows, slow.overflows) == (0, 1)


def test_live_message_only_flags_a_resuming_session() -> None:
    """Other conversations and events are still pushed."""
    hub = make_hub()
    desk, customer = Client(1, "super_admin", agent=True), Client(2, "u1")
    for client in (desk, customer):
        hub.add(client.session)
    desk.session.resuming["u1"] = False
    hub.deliver("u1", b"message")
    hub.deliver("u2", b" other")
    hub.broadcast("u1", b" read")
    assert desk.session.resuming == {"u1": True}
    assert desk.session.outbox.take() == b" other read"
    assert customer.session.outbox.take() == b"message read"


@pytest.mark.parametrize(
    ("audience", "receivers"),
    [
        (Audience.ALL, ["u1", DESK]),
        (Audience.DESK, [DESK]),
        (Audience.CUSTOMER, ["u1"]),
    ],
)
def test_broadcasts_reach_only_their_audience(audience: Audience, receivers: list[str]) -> None:
    hub = make_hub()
    clients = [
        Client(1, "u1", v1=True),
        Client(2, "u2", v1=True),
        Client(3, DESK, agent=True, v1=True),
    ]
    for client in clients:
        hub.add(client.session)
    hub.broadcast("u1", b"told,", audience)
    assert hub.delivered_count == len(receivers)
    hub.broadcast_ephemeral("u1", b"hint", audience)
    got = {client.session.user: client.session.outbox.take() for client in clients}
    assert got == {user: b"told,hint" if user in receivers else b"" for user in ("u1", "u2", DESK)}


def test_ephemeral_events_skip_sender_legacy_and_slow_clients() -> None:
    hub = make_hub()
    author, original, slow, other = (
        Client(number, DESK, agent=True, v1=number != 2) for number in range(1, 5)
    )
    for client in (author, original, slow, other):
        hub.add(client.session)
    while slow.session.outbox.has_room():
        slow.session.push(b"x" * 1024)
    waiting = len(slow.session.outbox)
    hub.broadcast_ephemeral("u1", b"hint", Audience.DESK, sender=author.session)
    assert len(slow.session.outbox) == waiting
    assert [client.session.outbox.take() for client in (author, original, other)] == [
        b"",
        b"",
        b"hint",
    ]


def test_take_joins_events_in_order() -> None:
    outbox = Outbox()
    assert outbox.push(b"one")
    assert outbox.push(b"two")
    assert outbox.take() == b"onetwo"
    assert outbox.take() == b""
    assert len(outbox) == 0


def test_event_over_the_byte_limit_is_rejected() -> None:
    outbox = Outbox(max_bytes=5)
    assert outbox.push(b"123")
    assert not outbox.push(b"456")
    assert outbox.push(b"45")
    assert outbox.take() == b"12345"


def test_event_over_the_count_limit_is_rejected() -> None:
    outbox = Outbox(max_events=2)
    assert outbox.push(b"1")
    assert outbox.push(b"2")
    assert not outbox.push(b"3")
    outbox.take()
    assert outbox.push(b"3")


def test_outbox_has_room_below_a_quarter_of_its_limits() -> None:
    """A waiter is notified once, when the outbox is emptied."""
    told: list[bool] = []
    for outbox in (Outbox(max_bytes=8), Outbox(max_events=8)):
        assert outbox.push(b"1")
        assert outbox.has_room()
        assert outbox.push(b"2")
        assert not outbox.has_room()
        outbox.on_taken = lambda: told.append(True)
        outbox.take()
        assert outbox.has_room()
        outbox.push(b"3")
        outbox.take()
    assert told == [True, True]
