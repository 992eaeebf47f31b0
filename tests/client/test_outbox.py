"""Errors for messages that no node has acknowledged."""

from pathlib import Path

import pytest

from tests.web.one_node import one_node
from zmqchat.client import Client, ErrorCode, Name, Refused, Unanswered, Unreachable
from zmqchat.client.session import NodeSession
from zmqchat.protocol.client_events import Send
from zmqchat.protocol.server_events import Ack

BUSY = Refused(ErrorCode.BUSY)


@pytest.mark.parametrize(
    ("answers", "expected"),
    [
        ([BUSY, BUSY, BUSY], Refused),
        ([TimeoutError(), BUSY, BUSY], Unanswered),
        ([BUSY, TimeoutError(), BUSY], Unanswered),
        ([Unreachable("the connection has ended"), BUSY, BUSY, BUSY], Unanswered),
        ([TimeoutError(), Refused(ErrorCode.EMPTY_MESSAGE)], Refused),
    ],
)
@pytest.mark.long
async def test_refused_is_raised_only_if_message_is_not_stored(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    answers: list[Exception],
    expected: type[Exception],
) -> None:
    """An unanswered attempt may have been stored, even if the next one is rejected."""
    left = iter(answers)

    async def send(_session: NodeSession, _send: Send, _client_id: str) -> Ack:
        raise next(left)

    async with (
        one_node(tmp_path) as node,
        Client.connect(node.record.url, Name("u1"), retries=2) as customer,
    ):
        monkeypatch.setattr(NodeSession, "send", send)
        with pytest.raises(expected):
            await customer.send("hello?")
        assert list(left) == []
