"""Decoding and validation of JSON events from clients."""

import contextlib
import json
import tracemalloc
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import (
    MAX_MESSAGE_BYTES,
    ClientEvent,
    MarkRead,
    Message,
    Ping,
    Resume,
    ResumeHeads,
    Send,
    Typing,
    iso_time,
)
from zmqchat.protocol.client_frames import encode_message
from zmqchat.protocol.event_decoder import decode_event, extract_client_id
from zmqchat.protocol.names import is_blank

BARE = {"msg": "hi", "sender": "u1", "receiver": "super_admin"}


def refused(text: str | bytes) -> Refused:
    """Decode an event that must be rejected."""
    with pytest.raises(Refused) as caught:
        decode_event(text)
    return caught.value


def test_bare_message_of_original_client() -> None:
    text = (
        '{"msg":"hi","sender":"u1","receiver":"super_admin",'
        '"createTime":"2023-05-16T08:00:00.000Z"}'
    )
    assert decode_event(text) == Send("hi", "u1", "super_admin", None)


def test_message_with_key_and_data() -> None:
    event = {"key": 3, "data": {**BARE, "clientId": "c-1"}}
    assert decode_event(json.dumps(event)) == Send("hi", "u1", "super_admin", "c-1")


def test_read_and_ping() -> None:
    """The other events a client may send."""
    assert decode_event('{"key":8,"data":{"conversation":"u1","seq":4}}') == MarkRead("u1", 4)
    assert decode_event('{"key":13}') == Ping()


@pytest.mark.parametrize(
    ("data", "typing"),
    [
        ({"typing": True}, Typing(typing=True, viewing=False, conversation=None)),
        (
            {"typing": False, "conversation": None},
            Typing(typing=False, viewing=False, conversation=None),
        ),
        (
            {"conversation": "u1", "typing": False, "viewing": True},
            Typing(typing=False, viewing=True, conversation="u1"),
        ),
    ],
)
def test_typing_conversation_and_viewing_are_optional(data: object, typing: Typing) -> None:
    assert decode_event(json.dumps({"key": 7, "data": data})) == typing


def test_resume_by_seq_or_by_time() -> None:
    resume = '{"key":9,"data":{"conversation":"u1","after":4}}'
    assert decode_event(resume) == Resume("u1", 4)
    assert decode_event('{"key":9,"data":{"since":1700000000000}}') == ResumeHeads(1700000000000)


@pytest.mark.parametrize(
    ("text", "code", "words"),
    [
        ("hello", ErrorCode.BAD_JSON, "invalid JSON"),
        ("", ErrorCode.BAD_JSON, "invalid JSON"),
        ('{"msg":"hi"', ErrorCode.BAD_JSON, "invalid JSON"),
        ('{"x":' + "[" * 5000, ErrorCode.BAD_JSON, "invalid JSON"),
        ("[1]", ErrorCode.BAD_EVENT, "Expected `object`, got `array`"),
        ("7", ErrorCode.BAD_EVENT, "Expected `object`, got `int`"),
        ("{}", ErrorCode.BAD_EVENT, "missing required field `msg`"),
        ('{"msg":"hi","sender":"u1"}', ErrorCode.BAD_EVENT, "missing required field `receiver`"),
        ('{"msg":7,"sender":"u1","receiver":"d"}', ErrorCode.BAD_EVENT, "got `int` - at `msg`"),
        ('{"key":3}', ErrorCode.BAD_EVENT, "missing required field `data`"),
        ('{"key":3,"data":{"msg":"hi"}}', ErrorCode.BAD_EVENT, "missing required field `sender`"),
        ('{"key":"3"}', ErrorCode.BAD_EVENT, "got `str` - at `key`"),
        ('{"key":8,"data":{"conversation":"u1","seq":-1}}', ErrorCode.BAD_EVENT, "at `seq`"),
        ('{"key":8,"data":{"conversation":"","seq":1}}', ErrorCode.BAD_NAME, "0 characters"),
        (
            '{"key":99}',
            ErrorCode.UNKNOWN_KEY,
            "unknown key: 99; expected 3, 7, 8, 9, 13, 17, 22, 29 or 30",
        ),
        ('{"key":7}', ErrorCode.BAD_EVENT, "missing required field `data`"),
        ('{"key":7,"data":{"viewing":true}}', ErrorCode.BAD_EVENT, "required field `typing`"),
        ('{"key":7,"data":{"typing":1}}', ErrorCode.BAD_EVENT, "got `int` - at `typing`"),
        ('{"key":7,"data":{"typing":true,"conversation":""}}', ErrorCode.BAD_NAME, "0 characters"),
        ('{"key":9}', ErrorCode.BAD_EVENT, "missing required field `data`"),
        ('{"key":9,"data":{}}', ErrorCode.BAD_EVENT, "`conversation` and `after`, or `since`"),
        ('{"key":9,"data":{"after":1}}', ErrorCode.BAD_EVENT, "`conversation` and `after`"),
        ('{"key":9,"data":{"conversation":"u1","after":-1}}', ErrorCode.BAD_EVENT, "at `after`"),
        ('{"key":9,"data":{"since":9223372036854775808}}', ErrorCode.BAD_EVENT, "at `since`"),
        ('{"key":9,"data":{"since":1,"after":1}}', ErrorCode.BAD_EVENT, "or `since`"),
        ('{"key":9,"data":{"conversation":"","after":1}}', ErrorCode.BAD_NAME, "0 characters"),
        ('{"key":17,"data":{"rating":"fine"}}', ErrorCode.BAD_EVENT, "enum value 'fine'"),
        (
            '{"key":17,"data":{"rating":"bad","msg":"' + "x" * 1001 + '"}}',
            ErrorCode.MESSAGE_TOO_LARGE,
            "1001 bytes; the limit is 1000",
        ),
        ('{"key":0}', ErrorCode.UNKNOWN_KEY, "unknown key: 0"),
        ('{"msg":" \\n\\t","sender":"u","receiver":"d"}', ErrorCode.EMPTY_MESSAGE, "empty"),
        ('{"msg":"\u200b\u2060","sender":"u","receiver":"d"}', ErrorCode.EMPTY_MESSAGE, "empty"),
        (
            '{"msg":"x","sender":"u","receiver":"d","clientId":""}',
            ErrorCode.BAD_NAME,
            "clientId has 0 characters",
        ),
    ],
)
def test_invalid_event_error_has_code_and_field(text: str, code: ErrorCode, words: str) -> None:
    error = refused(text)
    assert error.code is code
    assert words in error.text


def test_message_size_is_limited_in_bytes() -> None:
    for character in ("x", "é", "中", "😀"):
        most = MAX_MESSAGE_BYTES // len(character.encode())
        fits, too_long = character * most, character * most + "y" * 4
        assert decode_event(json.dumps({**BARE, "msg": fits})) == Send(
            fits, "u1", "super_admin", None
        )
        error = refused(json.dumps({**BARE, "msg": too_long, "clientId": "c1"}))
        assert error.code is ErrorCode.MESSAGE_TOO_LARGE
        assert str(MAX_MESSAGE_BYTES) in error.text
        assert error.client_id == "c1"


def test_error_includes_client_id() -> None:
    assert refused('{"msg":7,"clientId":"c1"}').client_id == "c1"
    assert refused('{"key":3,"data":{"msg":7,"clientId":"c2"}}').client_id == "c2"
    assert refused('{"msg":7,"clientId":8}').client_id is None
    assert refused('{"key":3,"data":[]}').client_id is None


def test_invalid_event_is_not_fully_parsed() -> None:
    """Parsing a large one just for its client id would delay other clients."""
    text = '{"key":3,"data":{"msg":1,"x":[' + "{}," * 100_000 + '0],"clientId":"c1"}}'
    tracemalloc.start()
    try:
        assert refused(text).client_id == "c1"
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < 2 * len(text)


@given(st.binary(max_size=200))
def test_any_bytes_are_decoded_or_rejected(payload: bytes) -> None:
    with contextlib.suppress(Refused):
        decode_event(payload)


json_values = st.sampled_from(
    [None, True, -1, 3, 7, 8, 9, 13, 1.5, 2**70, "", "u1", "\x00", [], ["a"], {}, {"msg": "a"}]
)


@given(
    st.dictionaries(
        st.sampled_from(
            ["key", "data", "msg", "sender", "receiver", "clientId", "createTime", "seq", "x"]
        ),
        json_values | st.text(max_size=10),
    )
)
def test_any_object_is_decoded_or_rejected(event: dict[str, Any]) -> None:
    with contextlib.suppress(Refused):
        assert isinstance(decode_event(json.dumps(event)), ClientEvent)


@given(st.text(min_size=1, max_size=300).filter(lambda text: not is_blank(text)))
def test_text_round_trip(text: str) -> None:
    sent = decode_event(json.dumps({**BARE, "msg": text}))
    assert isinstance(sent, Send)
    message = Message("0" * 16, 1, "u1", "u1", "d", None, sent.msg, iso_time(0), None, "text")
    assert json.loads(encode_message(message))["data"]["msg"] == text


@pytest.mark.parametrize(
    ("text", "found"),
    [
        (b'{"msg":"hi","sender":"u1","receiver":"d","clientId":"c1"}', "c1"),
        (b'{"key":3,"data":{"msg":"hi","clientId":"c1","more":[1,{}]}}', "c1"),
        (b'{"key":3,"data":{"msg":"hi"}}', None),
        (b'{"key":13}', None),
        (b'{"key":3,"data":{"clientId":" bad"}}', None),
        (b'{"key":3,"data":[1]}', None),
        (b'{"clientId":7}', None),
        (b"[" * 10_000, None),
        (b"\xff", None),
        (b"", None),
    ],
)
def test_client_id_is_extracted_without_validating_event(text: bytes, found: str | None) -> None:
    assert extract_client_id(text) == found


@given(st.binary(max_size=50) | st.text(max_size=50).map(str.encode))
def test_client_id_extraction_never_raises(text: bytes) -> None:
    extract_client_id(text)


def test_message_size_limit_is_configurable() -> None:
    text = '{"msg":"你好","sender":"u1","receiver":"d","clientId":"c1"}'
    assert isinstance(decode_event(text, 6), Send)
    with pytest.raises(Refused, match="6 bytes; the limit is 5") as caught:
        decode_event(text, 5)
    assert caught.value.client_id == "c1"
