"""Shared by the fuzz tests: unusual values, a client thread and a log check."""

import asyncio
import contextlib
import logging
import socket
import uuid
from collections.abc import Callable, Iterator
from typing import Any
from urllib.parse import urlsplit

import hypothesis
import pytest
from hypothesis import strategies as st

from tests.support.client import V1Client, until
from tests.support.processes import PATIENCE_S
from zmqchat.protocol.client_events import Key

any_text = st.text(st.characters(exclude_categories=[]), max_size=40)  # with lone surrogates
odd_texts = st.sampled_from(
    [
        "",
        " ",
        "\0",
        "u1\n2026-01-01 ERROR zmqchat: nothing",
        "\ud800",
        "\u202eevil",
        "e\u0301",
        "../../etc/passwd",
        "張三",
        "😀" * 20,
        "x" * 64,
        "x" * 65,
        "x" * 5000,
        "%00",
        "null",
        "' OR 1=1 --",
    ]
)
texts = any_text | odd_texts
odd_numbers = st.sampled_from(
    [0, -1, 1, 2**31, 2**53 + 1, 2**63 - 1, 2**63, 2**64 - 1, 2**64, -(2**63) - 1, 10**30]
)
numbers = st.integers() | odd_numbers | st.floats(allow_nan=False, allow_infinity=False)
json_values: st.SearchStrategy[Any] = st.recursive(
    st.none() | st.booleans() | numbers | texts,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(texts, inner, max_size=3),
    max_leaves=6,
)


def scaled_examples(factor: float = 1.0) -> Callable[[Callable[..., None]], Callable[..., None]]:
    """Multiply the profile's number of examples by a factor.

    For a longer run: ``pytest tests/fuzz --all --hypothesis-profile fuzz --timeout 0``.
    """
    examples = max(1, int(hypothesis.settings().max_examples * factor))
    return hypothesis.settings(
        max_examples=examples,
        deadline=None,
        suppress_health_check=list(hypothesis.HealthCheck),
    )


def logged_errors(caplog: pytest.LogCaptureFixture) -> list[str]:
    """Return the log entries that indicate a bug in the node."""
    formatter = logging.Formatter("%(name)s: %(message)s")
    return [
        formatter.format(record)
        for record in caplog.records
        if record.levelno >= logging.ERROR or record.exc_info
    ]


@contextlib.contextmanager
def connection(url: str) -> Iterator[socket.socket]:
    """Open a blocking connection to a node."""
    parts = urlsplit(url)
    with socket.create_connection((parts.hostname, parts.port), PATIENCE_S) as connected:
        yield connected


def read_all(connected: socket.socket) -> bytes:
    """Read until the node closes."""
    pieces = []
    with contextlib.suppress(ConnectionResetError):
        while piece := connected.recv(65536):
            pieces.append(piece)
    return b"".join(pieces)


async def keep_chatting(bystander: V1Client) -> None:
    """Send a message, and wait until it is stored and delivered once."""
    client_id = uuid.uuid4().hex
    await bystander.say("still here", client_id=client_id)

    def own_ids() -> list[str]:
        messages = [event["data"] for event in bystander.of(Key.MESSAGE)]
        return [one["clientId"] for one in messages if one["sender"] == bystander.user]

    await bystander.wait_for(Key.ACK)
    await until("the message returns", lambda: own_ids() == [client_id], own_ids)
    bystander.events.clear()


async def run_in_thread(play: Callable[[], None]) -> None:
    """Run a blocking client in a thread while the node keeps serving."""
    asyncio.get_running_loop().set_debug(False)  # debug mode would take minutes
    await asyncio.to_thread(play)
