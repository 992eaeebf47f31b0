"""Encoding of events for clients."""

import json
from typing import Any

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import Case, Status
from zmqchat.protocol.client_events import Message, iso_time
from zmqchat.protocol.client_frames import (
    ack_frame,
    encode_message,
    encode_read,
    encode_typing_for_customer,
    encode_typing_for_desk,
    erased_frame,
    error_frame,
    re_open_frame,
    resumed_frame,
    resumed_heads_frame,
)
from zmqchat.protocol.server_events import Head


def decode_frame(frame: bytes) -> Any:
    """Read the event in a text frame of a server."""
    assert frame[0] == 0x81
    return json.loads(frame[2 if frame[1] < 126 else 4 :])


def test_field_names_of_events() -> None:
    message = Message("ab", 3, "u1", "u1", "desk", None, "hi", iso_time(1), "c1", "text")
    assert json.loads(encode_message(message)) == {
        "key": 3,
        "data": {
            "id": "ab",
            "seq": 3,
            "conversation": "u1",
            "sender": "u1",
            "receiver": "desk",
            "agent": None,
            "msg": "hi",
            "createTime": "1970-01-01T00:00:00.001Z",
            "clientId": "c1",
            "kind": "text",
        },
    }
    assert decode_frame(ack_frame(message, "c1", duplicate=True)) == {
        "key": 5,
        "data": {
            "clientId": "c1",
            "id": "ab",
            "seq": 3,
            "createTime": "1970-01-01T00:00:00.001Z",
            "duplicate": True,
        },
    }
    assert decode_frame(error_frame(Refused(ErrorCode.BUSY, "later", "c1"))) == {
        "key": 6,
        "data": {
            "code": "busy",
            "msg": f"{ErrorCode.BUSY.text}: later",
            "clientId": "c1",
            "retryable": True,
        },
    }
    assert json.loads(encode_read("u1", 4, "desk")) == {
        "key": 8,
        "data": {"conversation": "u1", "seq": 4, "reader": "desk"},
    }


def test_typing_details_are_sent_to_agents_only() -> None:
    assert json.loads(encode_typing_for_customer("u1", "desk", typing=True)) == {
        "key": 7,
        "data": {"conversation": "u1", "user": "desk", "typing": True},
    }
    assert json.loads(encode_typing_for_desk("u1", "anna", "Anna", typing=False, viewing=True)) == {
        "key": 7,
        "data": {
            "conversation": "u1",
            "user": "anna",
            "displayName": "Anna",
            "typing": False,
            "viewing": True,
        },
    }


def test_resume_responses() -> None:
    assert decode_frame(resumed_frame("u1", 7, complete=True)) == {
        "key": 9,
        "data": {"conversation": "u1", "upTo": 7, "complete": True},
    }
    case = Case(Status.OPEN, iso_time(0), "anna", version=3, entries=1)
    head = Head("u1", seq=7, customer_read=5, desk_read=6, updated_at=iso_time(0), case=case)
    assert decode_frame(resumed_heads_frame([head], 12, complete=True)) == {
        "key": 9,
        "data": {
            "heads": [
                {
                    "conversation": "u1",
                    "seq": 7,
                    "customerRead": 5,
                    "deskRead": 6,
                    "updatedAt": "1970-01-01T00:00:00.000Z",
                    "case": {
                        "status": "open",
                        "waitingSince": "1970-01-01T00:00:00.000Z",
                        "assignee": "anna",
                        "version": 3,
                        "entries": 1,
                        "urgent": False,
                        "team": None,
                        "labels": [],
                        "snoozed": False,
                        "snoozedUntil": None,
                        "reminder": None,
                        "deadline": None,
                    },
                }
            ],
            "time": 12,
            "complete": True,
        },
    }


def test_erased_has_optional_conversation() -> None:
    for conversation in ("u1", None):
        event = {"key": 12, "data": {"conversation": conversation}}
        assert decode_frame(erased_frame(conversation)) == event


def test_re_open_has_node_and_time() -> None:
    assert decode_frame(re_open_frame("n2", iso_time(0))) == {
        "key": 4,
        "data": {"node": "n2", "createTime": "1970-01-01T00:00:00.000Z"},
    }
