"""Logging: one line per message, even if it contains untrusted input."""

import io
import json
import logging
from collections.abc import Iterator

import pytest

from zmqchat.log import configure_logging

log = logging.getLogger("zmqchat.test")
FORGED = "2026-12-01T00:00:00.000Z ERROR   zmqchat.node: n1 is lost"


@pytest.fixture
def stream() -> Iterator[io.StringIO]:
    """The log output of this process."""
    level = logging.root.level
    stream = io.StringIO()
    configure_logging(stream)
    yield stream
    logging.root.setLevel(level)


def test_message_is_one_line_without_control_characters(stream: io.StringIO) -> None:
    """C1 and bidirectional controls are escaped too; ordinary text is not."""
    log.warning("from %s: \x1b]0;owned\x07\r\n%s \x9b2J\u202e 你好 é", "a", FORGED)
    (line,) = stream.getvalue().splitlines()
    assert line.endswith(
        rf"Z WARNING zmqchat.test: from a: \x1b]0;owned\x07\r\n{FORGED} \x9b2J\u202e 你好 é"
    )


def test_a_traceback_keeps_its_lines(stream: io.StringIO) -> None:
    """They are indented, so that error text cannot pass for a log line."""
    try:
        _fail()
    except ValueError:
        log.exception("it failed")
    first, second, *_, error, last = stream.getvalue().splitlines()
    assert first.endswith("Z ERROR   zmqchat.test: it failed")
    assert second == "  Traceback (most recent call last):"
    assert error == r"  ValueError: \x1b[2J"
    assert last == f"  {FORGED}"


def test_json_format_is_one_object_per_line(stream: io.StringIO) -> None:
    """It parses back to the original text, and is safe to show on a terminal."""
    configure_logging(stream, "WARNING", json_node="n1")
    log.info("not worth a line")
    log.warning("from %s: \x1b[2J\x9b\r\n%s 你好", "a", FORGED)
    try:
        _fail()
    except ValueError:
        log.exception("it failed")
    assert stream.getvalue().replace("\n", "").isascii()
    assert stream.getvalue().replace("\n", "").isprintable()
    first, second = map(json.loads, stream.getvalue().splitlines())
    assert first.pop("time").endswith("Z")
    assert first == {
        "level": "WARNING",
        "logger": "zmqchat.test",
        "node": "n1",
        "message": f"from a: \x1b[2J\x9b\r\n{FORGED} 你好",
    }
    assert second["message"].startswith("it failed\nTraceback")


def _fail() -> None:
    raise ValueError(f"\x1b[2J\n{FORGED}")
