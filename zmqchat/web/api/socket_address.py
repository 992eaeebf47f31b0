"""REST call for the WebSocket URL, and for a verdict on a socket that has fallen silent.

Its path is that of the original application that zmqchat replaces.
"""

import asyncio
from typing import override
from urllib.parse import quote

from zmqchat.errors import InvalidField
from zmqchat.protocol.client_events import Number
from zmqchat.store.db.read_order import Urgency
from zmqchat.store.db.records import parse_session_name
from zmqchat.web.auth.rights import Right
from zmqchat.web.limits.requests import RequestLimiter
from zmqchat.web.rest.handler import ApiHandler, check_user_name
from zmqchat.web.rest.operations import Only, operation

# After a stall of the network or of this node, a question can overtake the ping that it is about.
OVERTAKEN_S = 0.25


class WebSocketAddressHandler(ApiHandler):
    """Directs a client to a lightly loaded node, or to its load balancer."""

    defers_account_check = True

    @property
    def request_limiter(self) -> RequestLimiter:
        is_question = "session" in self.request.query_arguments
        return self.services.limiter.questions if is_question else super().request_limiter

    @override
    @operation(
        "/chatMsg/getWebSocketAddress/{user}",
        Right.SIGNED_IN,
        "Get the WebSocket URL to connect to",
        only=Only.OWNER,
        query={"via": Number, "session": str, "sent": Number},
        response=str,
        extra={"lost": bool | None},
        for_sites=True,
        urgency=Urgency.CHAT,
    )
    async def get(self, user: str) -> None:
        """With a random `via`, the URL leads to the node that responds.

        With `session` and `sent`, `lost` is its [verdict](protocol.md#failover) on that socket.
        """
        name = check_user_name(user)
        self.services.access.origins.check_host(self.request)
        address = self._build_address(name, self.int_argument("via"))  # also checks the caller
        session = self.get_query_argument("session", None)
        self.respond(address, lost=await self._is_lost(name, session) if session else None)

    def _build_address(self, user: str, via: int | None) -> str:
        cluster, access = self.services.cluster, self.services.access
        is_pinned = via is not None and cluster.accepts_clients
        node = cluster.peers.own if is_pinned else cluster.pick_less_loaded()
        only_node = None if cluster.peers.is_shared(node.url) else node
        query = access.authenticator.websocket_query(self.caller, user, only_node)
        if is_pinned and only_node is None:  # a balancer sends equal values to one node
            query += f"{'&' if query else '?'}via={via}"
        (url,) = access.origins.urls_for(self.request, [node.url])
        base = url.replace("http", "ws", 1).rstrip("/")
        return f"{base}/websocket/mq/chat/{quote(user, safe='')}{query}"

    async def _is_lost(self, user: str, session: str) -> bool | None:
        cluster, sent = self.services.cluster, self.int_argument("sent") or 0
        if (parsed := parse_session_name(session)) is None:
            raise InvalidField("session", "expected the session that WELCOME has named")
        node, incarnation = parsed
        if not cluster.can_judge:
            return None
        if node != cluster.peers.own.name:
            return cluster.peers.has_just_lost(node, incarnation) or None
        if not self._has_received(user, session, sent):
            await asyncio.sleep(OVERTAKEN_S)
        return not self._has_received(user, session, sent)

    def _has_received(self, user: str, session: str, sent: int) -> bool:
        own = self.services.cluster.peers.own
        return any(
            own.session_name(one.number) == session and one.received_count >= sent
            for one in self.services.chat.hub.sessions_by_user(user)
        )
