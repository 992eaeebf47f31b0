"""`zmqchat trace`: shows the delivery steps of a message."""

import datetime
import re
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

import click

from zmqchat.cli.common import ERROR, SUCCESS, open_database, print_table, with_config, write_json
from zmqchat.cli.diagnosis.nodes import query_nodes
from zmqchat.cli.terminal import echo
from zmqchat.config import Config
from zmqchat.errors import StartError

if TYPE_CHECKING:
    from zmqchat.protocol.client_events import Message
    from zmqchat.web.api.trace import MessageTrace, TracedStep

_ID = re.compile("[0-9a-f]{16}")
_CUSTOMER_AND_SEQ = re.compile("(.+)/([1-9][0-9]{0,17})", re.DOTALL)


class TraceLine(NamedTuple):
    """A delivery step of a message, described for operators."""

    at_ms: int
    node: str
    text: str


@click.command()
@with_config
@click.argument("message")
@click.option("--json", "json", is_flag=True, help="Write JSON.")
def trace(config: Config, message: str, json: bool) -> int:
    """Trace the delivery of MESSAGE.

    MESSAGE is a 16-digit id or CUSTOMER/SEQ, where SEQ is the message's number in the conversation.
    Each node keeps the traces of its last few thousand messages in memory.
    """
    import msgspec

    from zmqchat.web.api.trace import MessageTrace

    stored = _find_message(config, message)
    responses = query_nodes(config, f"/api/trace/{_url_quote(stored.conversation)}/{stored.seq}")
    traces = [
        msgspec.convert(response.data, MessageTrace)
        for response in responses
        if not response.problem
    ]
    if json:
        summary = {"id": stored.id, "conversation": stored.conversation, "seq": stored.seq}
        write_json({**summary, "createTime": stored.create_time, "nodes": traces})
        return SUCCESS if traces else ERROR
    echo(
        f"{stored.id}: message {stored.seq} in conversation {stored.conversation!r},"
        f" sent by {stored.sender!r}"
    )
    # The sort is stable, so a node's steps with equal timestamps keep their order.
    lines = sorted(
        (line for node in traces for line in _trace_lines(node)), key=lambda line: line.at_ms
    )
    if lines:
        print_table(
            ["When", "Node", "What"],
            [(_format_time(at_ms), node, text) for at_ms, node, text in lines],
        )
    created_ms = datetime.datetime.fromisoformat(stored.create_time).timestamp() * 1000
    for node in traces:
        if (reason := _explain_missing(node, created_ms)) is not None:
            echo(f"{node.node}: {reason}")
    for response in responses:
        if response.problem:
            echo(f"{response.node.name}: {response.problem}")
    return SUCCESS if traces else ERROR


def _find_message(config: Config, message: str) -> Message:
    from zmqchat.store.messages import conversations

    with open_database(config) as transactions:
        database = transactions.database
        if _ID.fullmatch(message):
            stored = conversations.messages_by_id(database, int(message, 16))
        elif (match := _CUSTOMER_AND_SEQ.fullmatch(message)) is not None:
            stored = conversations.read_range(database, match[1], int(match[2]), int(match[2]))
        else:
            raise click.UsageError(
                f"expected a 16-digit id, or CUSTOMER/SEQ, got {message}",
                click.get_current_context(),
            )
    if not stored:
        raise StartError(f"no such message: {message}")
    return stored[0]


def _url_quote(name: str) -> str:
    from urllib.parse import quote

    return quote(name, safe="")


def _format_time(at_ms: int) -> str:
    timestamp = datetime.datetime.fromtimestamp(at_ms / 1000, datetime.UTC)
    return f"{timestamp:%Y-%m-%d %H:%M:%S}.{at_ms % 1000:03}"


def _explain_missing(node: MessageTrace, created_ms: float) -> str | None:
    """Explain why a node recorded no steps for a message; return None if it recorded some."""
    if node.steps:
        return None
    if node.since_ms is not None and node.since_ms > created_ms:
        return f"has no records before {_format_time(node.since_ms)}"
    if node.follows:  # a session on the node is subscribed to the conversation
        return (
            "has not seen the message since startup, but a session there follows the conversation"
        )
    return "has not seen the message since startup, and no session there follows the conversation"


def _trace_lines(node: MessageTrace) -> Iterator[TraceLine]:
    for step in node.steps:
        yield TraceLine(step.at_ms, node.node, _describe_step(step, node.steps))


def _describe_step(step: TracedStep, steps: Sequence[TracedStep]) -> str:
    from zmqchat.chat.messages.trace import Step

    if step.step is Step.RECOVERED:
        received_at = [other.at_ms for other in steps if other.step is Step.RECEIVED_FROM_NODE]
        if not received_at:
            return "read from the database: its frame was lost"
        is_late = min(received_at) > step.at_ms
        return "read from the database: its frame was late" if is_late else "read from the database"
    # Reconnected sessions received this message while catching up, not as a live delivery.
    resumed = {s.session for other in steps if other.step is Step.RESUMED for s in other.sessions}
    # The field `waits` is true if the recipient's session still has unsent events.
    recipients = ", ".join(
        f"{recipient.session} ({recipient.user or 'now closed'}"
        f"{', still unsent' if recipient.waits else ''})"
        for recipient in step.sessions
        if step.step is Step.RESUMED or recipient.session not in resumed
    )
    return {
        Step.RECEIVED_FROM_SENDER: "received from its sender",
        Step.STORED: "committed, and published to the other nodes",
        Step.REPEATED: "already stored; published again",
        Step.RECEIVED_FROM_NODE: f"received from {step.by}",
        Step.DELIVERED: f"sent to {recipients or 'no session'}",
        Step.RESUMED: f"read from the database for {recipients}, after a reconnect",
    }[step.step]
