"""REST API for operators: the status and sessions of a node or the cluster, and draining.

To *drain* a node is to move its clients to other nodes and then stop it.
"""

from typing import Any, override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role, iso_time
from zmqchat.protocol.names import clean_name
from zmqchat.store.db.read_order import Urgency
from zmqchat.store.db.records import NodeRecord
from zmqchat.store.db.transactions import OPERATOR
from zmqchat.timeouts import scaled
from zmqchat.web.auth.rights import Right
from zmqchat.web.monitoring import cluster_status
from zmqchat.web.monitoring.causes import with_causes
from zmqchat.web.monitoring.node_client import NodeResponse, request_all
from zmqchat.web.monitoring.node_status import NodeStatus
from zmqchat.web.rest.handler import check_user_name
from zmqchat.web.rest.operations import operation
from zmqchat.web.rest.relay import TargetedHandler

NODE_TIMEOUT_S = scaled(1.5)  # the /ops page must report a dead node within 3 s
MAX_SESSIONS = 1000
SESSIONS_PATH, DRAIN_PATH = "/api/node/sessions", "/api/node/drain"


class OpenSession(msgspec.Struct, frozen=True, rename="camel"):
    """An open WebSocket session."""

    user: str
    role: Role
    node: str
    since: str  # ISO 8601
    waiting_bytes: int  # not sent to the client yet


class Kick(msgspec.Struct, frozen=True):
    """The user whose sessions must end. In a forwarded request, ``by`` names the admin."""

    user: str
    by: str = ""


class Stop(msgspec.Struct, frozen=True):
    """A request to stop this node. In a forwarded request, ``by`` names the admin."""

    by: str = ""


class Kicked(msgspec.Struct, frozen=True):
    """The number of closed sessions."""

    sessions: int
    # The user may still have sessions on these nodes.
    unresponsive_nodes: list[str] = msgspec.field(default=[], name="silent")


class DrainRequest(msgspec.Struct, frozen=True):
    """The node to stop."""

    node: str


class OpsHandler(TargetedHandler):
    """Identifies the operator, and forwards requests to other nodes."""

    def actor(self, forwarded_by: str = "") -> str:
        """Return the name for the audit log. ``forwarded_by`` is the original caller, if any."""
        return (
            (clean_name(forwarded_by) or OPERATOR) if self.identity is None else self.identity.user
        )

    def make_token(self) -> str:
        """Create a token that authenticates requests to nodes of this cluster."""
        return self.services.tokens.command_header(self.services.clock.now_ms())

    async def forward(
        self, path: str, body: object = None, node: str | None = None
    ) -> list[NodeResponse]:
        """Send a request to all nodes, or to one."""
        nodes = [record for record in self.live_nodes() if node in (None, record.name)]
        if not nodes:
            raise Refused(ErrorCode.NOT_FOUND, f"node {node!r} is not running")
        return await request_all(
            nodes,
            path,
            self.make_token(),
            body,
            timeout_s=NODE_TIMEOUT_S,
            tls=self.services.config.tls,
        )

    def live_nodes(self) -> list[NodeRecord]:
        return self.services.cluster.peers.live_records()


class NodeStatusHandler(OpsHandler):
    """Node status."""

    is_monitoring = True

    @override
    @operation(
        "/api/node",
        Right.OPERATOR,
        "Get the status of this node",
        response=NodeStatus,
        urgency=Urgency.CHAT,
    )
    async def get(self) -> None:
        self.respond(await self.services.monitor.status())


class ClusterStatusHandler(OpsHandler):
    """Collects the status from every node."""

    is_monitoring = True

    @override
    @operation(
        "/api/cluster",
        Right.OPERATOR,
        "Get the status and the problems of all nodes",
        response=cluster_status.ClusterStatus,
        urgency=Urgency.CHAT,
    )
    async def get(self) -> None:
        monitor = self.services.monitor
        cluster = await cluster_status.collect_status(
            self.services.config,
            self.live_nodes(),
            self.make_token(),
            timeout_s=NODE_TIMEOUT_S,
            listed=(await monitor.read_file()).node_names,  # as the commands see it
            read_services=lambda: monitor.health.report.health,
        )
        self.respond(cluster_status.with_entries(self.services.config, with_causes(cluster)))


class NodeSessionsHandler(OpsHandler):
    """Local sessions."""

    @override
    @operation(
        SESSIONS_PATH,
        Right.COMMAND,
        "List the sessions on this node",
        query={"user": str},
        response=list[OpenSession],
    )
    async def get(self) -> None:
        user, hub = self.get_query_argument("user", ""), self.services.chat.hub
        sessions = hub.sessions_by_user(user) if user else hub.sessions
        rows = [
            OpenSession(
                session.user,
                session.identity.role,
                self.own_name,
                iso_time(session.since_ms),
                session.waiting_bytes,
            )
            for session in sessions
        ]
        await self.respond_large(rows)

    @override
    @operation(
        SESSIONS_PATH,
        Right.COMMAND,
        "Close a user's sessions on this node",
        request=Kick,
        response=Kicked,
    )
    async def post(self) -> None:
        body = self.parse_body(Kick)
        count = self.services.chat.revocation.kick(check_user_name(body.user), self.actor(body.by))
        self.respond(Kicked(count))


class ClusterSessionsHandler(OpsHandler):
    """Forwards session requests to every node."""

    @override
    @operation(
        "/api/cluster/sessions",
        Right.COMMAND,
        "List the sessions on all nodes",
        response=list[OpenSession],
        extra={"sessions": int},
    )
    async def get(self) -> None:
        """Return at most 1,000 sessions, those with the most unsent data first."""
        responses = await self.forward(SESSIONS_PATH)
        sessions = [row for response in responses for row in _parse_sessions(response)]
        sessions.sort(
            key=lambda session: (
                -session.waiting_bytes,
                session.role is Role.CUSTOMER,
                session.since,
            )
        )
        await self.respond_large(sessions[:MAX_SESSIONS], sessions=len(sessions))

    @override
    @operation(
        "/api/cluster/sessions",
        Right.COMMAND,
        "Close a user's sessions on all nodes",
        request=Kick,
        response=Kicked,
    )
    async def post(self) -> None:
        user = check_user_name(self.parse_body(Kick).user)
        self.respond(
            merge_kick_results(await self.forward(SESSIONS_PATH, Kick(user, self.actor())))
        )


class NodeDrainHandler(OpsHandler):
    """Graceful shutdown."""

    @override
    @operation(
        DRAIN_PATH,
        Right.COMMAND,
        "Move this node's clients to other nodes, then stop it",
        request=Stop,
        response=str,
    )
    async def post(self) -> None:
        actor = self.actor(self.parse_body(Stop).by)
        self.services.access.audit_trail.record("node_stopped", actor, self.request)
        self.respond(self.own_name)
        self.services.stopping.set()


class ClusterDrainHandler(OpsHandler):
    """Forwards a drain request to the named node."""

    @override
    @operation(
        "/api/cluster/drain",
        Right.COMMAND,
        "Move a node's clients to other nodes, then stop it",
        request=DrainRequest,
        response=str,
    )
    async def post(self) -> None:
        (response,) = await self.forward(
            DRAIN_PATH, Stop(self.actor()), node=self.parse_body(DrainRequest).node
        )
        if response.problem:
            raise Refused(ErrorCode.UNAVAILABLE, f"{response.node.name}: {response.problem}")
        self.respond(response.node.name)


def _parse_sessions(response: NodeResponse) -> list[OpenSession]:
    rows: Any = response.data or []
    return msgspec.convert(rows, list[OpenSession])


def merge_kick_results(responses: list[NodeResponse]) -> Kicked:
    """Add up the closed sessions of all nodes."""
    counts = [
        msgspec.convert(response.data, Kicked).sessions
        for response in responses
        if not response.problem
    ]
    return Kicked(sum(counts), [response.node.name for response in responses if response.problem])
