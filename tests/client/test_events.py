"""Clients and nodes decode each other's events."""

import json
import typing

import msgspec
import pytest

from zmqchat import client
from zmqchat.client.events import Event, Failure, Welcome, decode, encode
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol import client_frames as frames
from zmqchat.protocol.cases import Case, Rating, Status
from zmqchat.protocol.client_events import (
    Announcement,
    ClientEvent,
    Key,
    MarkRead,
    Message,
    Ping,
    Rate,
    Resume,
    ResumeHeads,
    Send,
    Typing,
)
from zmqchat.protocol.delivery import DeliveryReport, DeliveryState
from zmqchat.protocol.event_decoder import decode_event
from zmqchat.protocol.server_events import Head, PresenceChange

MESSAGE = Message("ab", 3, "u1", "u1", "desk", None, "hi", "2026-12-01", "c1", "text")
CASE = Case(Status.OPEN, None, "anna", 7, 1)
WELCOME = Welcome(
    "n1", ["http://n1"], "s", None, "u1", "Zoé", "bot", None, 1, "e", 2, desk_here=True
)
CHANGE = PresenceChange(Key.OPEN, ["u1"], [], [], 1, 1)
FRAMES = {
    Key.WELCOME: frames.welcome_frame(WELCOME),
    Key.OPEN: frames.presence_change_frame(CHANGE),
    Key.CLOSE: frames.presence_change_frame(CHANGE),
    Key.MESSAGE: frames.message_frame(MESSAGE),
    Key.EDIT: frames.edit_frame(MESSAGE),
    Key.RE_OPEN: frames.re_open_frame("n1", "2026-12-01"),
    Key.ACK: frames.ack_frame(MESSAGE, "c1", duplicate=True),
    Key.ERROR: frames.error_frame(Refused(ErrorCode.BUSY, "later", "c1")),
    Key.TYPING: frames.text_frame(
        frames.encode_typing_for_desk("u1", "anna", "Anna", typing=True, viewing=True)
    ),
    Key.READ: frames.text_frame(frames.encode_read("u1", 3, "desk")),
    Key.RESUME: frames.resumed_heads_frame(
        [Head("u1", 3, 0, 0, "2026-12-01", CASE)], 4, complete=True
    ),
    Key.DRAIN: frames.drain_frame("n2", "http://n2", 5),
    Key.ERASED: frames.erased_frame(None),
    Key.HIDDEN: frames.hidden_frame("u1"),
    Key.QUEUE: frames.queue_frame(2),
    Key.NOTIFICATION: frames.notification_frame(1),
    Key.DELIVERY: frames.delivery_frame(
        DeliveryReport("u1", 2, "email", DeliveryState.SENT, None, 1, "2026-12-01")
    ),
    Key.SET_ASIDE: frames.set_aside_frame(1),
    Key.STORAGE: frames.storage_frame(is_available=False),
    Key.DRAFTS: frames.text_frame(frames.encode_drafts("u1", [])),
    Key.PING: frames.PING_FRAME,
    Key.CASE: frames.text_frame(frames.encode_case("u1", CASE, None)),
    Key.TEAM: frames.team_frame(["anna"], []),
    Key.DESK: frames.desk_frame(here=True),
    Key.RATE: frames.rate_frame(may_rate=True, rating=None, msg=""),
    Key.ANNOUNCEMENT: frames.announcement_frame(Announcement(1, "Sale!", "2026-12-01")),
    Key.CUSTOMER: frames.text_frame(frames.encode_customer("u1", "Zoé")),
}


def read(frame: bytes) -> Event | None:
    """Read the event in a server's frame."""
    return decode(frame[2 if frame[1] < 126 else 4 :])


# Nodes never send LOOKING, and this client requests neither LISTS, ONLINE nor batches.
# TURN only serves the chat's page.
@pytest.mark.parametrize(
    "key", sorted(set(Key) - {Key.LOOKING, Key.LISTS, Key.ONLINE, Key.PAUSE, Key.TURN})
)
def test_every_event_is_decoded(key: Key) -> None:
    """A new event needs an example here."""
    assert read(FRAMES[key]) is not None


def test_node_events_round_trip() -> None:
    assert read(FRAMES[Key.MESSAGE]) == MESSAGE
    assert read(FRAMES[Key.WELCOME]) == WELCOME
    assert read(FRAMES[Key.CLOSE]) == CHANGE
    error = read(FRAMES[Key.ERROR])
    assert isinstance(error, Failure)
    assert repr(error.error()) == repr(Refused(ErrorCode.BUSY, "later", "c1"))


def test_unknown_events_and_values_are_ignored() -> None:
    assert decode('{"key":99,"data":{"x":1}}') is None
    assert decode('{"key":3,"data":{"seq":"new"}}') is None


@pytest.mark.parametrize(
    "event",
    [
        Send("hi", "u1", "desk", "c1"),
        MarkRead("u1", 3),
        Typing(typing=True),
        Resume("u1", 3),
        ResumeHeads(4),
        Rate(Rating.GOOD),
        Ping(),
    ],
)
def test_client_events_round_trip(event: ClientEvent) -> None:
    assert decode_event(encode(event)) == event


@pytest.mark.parametrize("blocked", [False, True])
def test_a_received_case_is_plain_data(blocked):
    sent = Case(Status.OPEN, None, "anna", 7, 1, blocked=blocked or msgspec.UNSET)
    case = decode(frames.encode_case("ann", sent, None)).case
    assert json.loads(json.dumps(msgspec.structs.asdict(case)))["blocked"] is blocked


def find_unset(annotation):
    """Yield the fields that can be UNSET, also in nested types."""
    for argument in typing.get_args(annotation):
        yield from find_unset(argument)
    if isinstance(annotation, type) and issubclass(annotation, msgspec.Struct):
        for field in msgspec.structs.fields(annotation):
            if field.default is msgspec.UNSET:
                yield f"{annotation.__name__}.{field.name}"
            yield from find_unset(field.type)


def test_all_exported_types_are_plain_data():
    omitted = ("blocked", "promised_until", "for_person", "bot_until", "bot")
    assert list(find_unset(Head)) == [f"Case.{name}" for name in omitted]
    exported = [one for one in vars(client).values() if isinstance(one, type)]
    assert [field for one in exported for field in find_unset(one)] == []


def test_an_omitted_flag_is_false():
    row = {"clientId": "a", "receiver": "ann", "msg": "", "file": None, "customerWroteSince": True}
    message = msgspec.convert(row, client.ScheduledMessage)
    assert (message.customer_wrote_since, message.interim) == (True, False)
