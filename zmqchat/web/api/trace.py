"""REST API that lets operators trace a message's delivery on this node."""

import asyncio
from collections.abc import Mapping
from typing import override

import msgspec

from zmqchat.chat.messages.trace import Step, StepRecord
from zmqchat.chat.sessions.hub import Session
from zmqchat.errors import InvalidField
from zmqchat.protocol.client_events import MAX_NUMBER
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import MAX_DIGITS, ApiHandler, check_user_name
from zmqchat.web.rest.operations import DIGITS, operation


class TracedSession(msgspec.Struct, rename="camel"):
    """A session that received a message."""

    session: str
    user: str | None  # None if the session has since ended
    waits: bool  # whether the session still has unsent events


class TracedStep(msgspec.Struct, rename="camel"):
    """One step in the delivery of a message."""

    at_ms: int  # database time
    step: Step
    by: str | None  # the node that sent the mesh frame
    sessions: list[TracedSession]


class MessageTrace(msgspec.Struct, rename="camel"):
    """The recorded steps of a message on one node."""

    node: str
    steps: list[TracedStep]
    since_ms: int | None  # steps before this time were discarded; None if all are retained
    follows: bool  # whether a session on this node is subscribed to the conversation


class TraceHandler(ApiHandler):
    """Serves `zmqchat trace`."""

    @override
    @operation(
        "/api/trace/{user}/{seq}",
        Right.COMMAND,
        "List the delivery steps of a message on this node, with their times",
        response=MessageTrace,
        params={"seq": DIGITS},
    )
    async def get(self, user: str, digits: str) -> None:
        conversation = check_user_name(user)
        if len(digits) > MAX_DIGITS or not 1 <= int(digits) <= MAX_NUMBER:
            raise InvalidField("seq", f"expected a number from 1 to {MAX_NUMBER}")
        services = self.services
        trace = services.chat.trace
        # Use database time so that steps from different nodes can be sorted.
        offset_ms = services.clock.now_ms() - asyncio.get_running_loop().time() * 1000
        open_sessions = {
            session.number: session for session in services.chat.hub.followers(conversation)
        }
        self.respond(
            MessageTrace(
                services.cluster.peers.own.name,
                [
                    self._describe_step(step, offset_ms, open_sessions)
                    for step in trace.get_steps(conversation, int(digits))
                ],
                None if trace.since is None else round(offset_ms + trace.since * 1000),
                follows=bool(open_sessions),
            )
        )

    def _describe_step(
        self, record: StepRecord, offset_ms: float, open_sessions: Mapping[int, Session]
    ) -> TracedStep:
        peers = self.services.cluster.peers
        recipients = []
        for number in record.sessions:
            session = open_sessions.get(number)
            user = None if session is None else session.user
            has_unsent = session is not None and len(session.outbox) > 0
            recipients.append(TracedSession(peers.own.session_name(number), user, has_unsent))
        sender_node = peers.node_name(record.node) if record.node else None
        return TracedStep(
            round(offset_ms + record.at_s * 1000), record.step, sender_node, recipients
        )
