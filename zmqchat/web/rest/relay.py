"""Passes a request on to the node that holds its state, so that clients can use any node."""

import logging
from typing import ClassVar, override

from tornado.web import Finish

from zmqchat.errors import ErrorCode, NotApplicable, Refused
from zmqchat.log import RateLimitedLog
from zmqchat.store.db.records import NodeRecord
from zmqchat.store.jobs import pinned_work
from zmqchat.timeouts import scaled
from zmqchat.web.authorization import read_authorization
from zmqchat.web.monitoring.node_client import TARGET_HEADER, RequestFailure, send_to_all
from zmqchat.web.rest.handler import ApiHandler

_throttled_log = RateLimitedLog(logging.getLogger(__name__))

RELAY_TIMEOUT_S = scaled(10.0)  # shorter than the pages' timeouts for these requests


class TargetedHandler(ApiHandler):
    """Refuses a request that is meant for another node."""

    @property
    def own_name(self) -> str:
        return self.services.cluster.peers.own.name

    @override
    async def prepare(self) -> None:
        await super().prepare()
        if (target := self.request.headers.get(TARGET_HEADER, self.own_name)) != self.own_name:
            text = f"the address of node {target[:64]} leads to {self.own_name}"
            config = self.services.config
            has_joined = config.join.enabled and all(node.name != target for node in config.nodes)
            setting = "join.network" if has_joined else "its internal_url in nodes.yaml"
            raise NotApplicable(RequestFailure.WRONG_NODE, f"{text}; set {setting}")


class RelayHandler(TargetedHandler):
    """Base class for agents' requests about ``work``, which is pinned to one node, its *holder*.

    If another node is the holder and responds, the methods end the request with its response.
    """

    work: ClassVar[str]

    async def relay_if_possible(self) -> None:
        """Continue on this node if the holder does not respond."""
        await self._relay_to(await self._find_holder(), self.request.body)

    async def relay(self, body: bytes) -> None:
        """Raise `Refused` if the holder does not respond."""
        if problem := await self._relay_to(await self._find_holder(), body):
            raise Refused(ErrorCode.BUSY, problem)

    async def relay_or_take_over(self) -> None:
        """Become the holder if there is none, or if it does not respond."""
        holder, own = await self._find_holder(), self.services.cluster.peers.own
        if holder is None or await self._relay_to(holder, self.request.body):
            holder = await self.services.store.write(pinned_work.pin, self.work, own, holder)
            await self._relay_to(holder, self.request.body)

    async def _find_holder(self) -> NodeRecord | None:
        return await self.services.store.read(pinned_work.find_holder, self.work)

    def _make_authorization(self) -> str:
        if self.caller.scopes is not None:  # a renewal token has no scopes
            return f"Bearer {read_authorization(self.request).bearer}"
        return f"Bearer {self.services.access.authenticator.renewal_token(self.caller)}"

    async def _relay_to(self, holder: NodeRecord | None, body: bytes) -> str:
        """Return why that failed, or "" if the request is for this node."""
        request, services = self.request, self.services
        if holder is None or holder.name == self.own_name or TARGET_HEADER in request.headers:
            return ""
        (response,) = await send_to_all(
            [holder],
            f"{request.path}?{request.query}",
            {"Authorization": self._make_authorization()},
            body if request.method == "POST" else None,
            timeout_s=RELAY_TIMEOUT_S,
            tls=services.config.tls,
            follow_redirects=False,
        )
        if response.problem or "json" not in response.data.headers.get("Content-Type", ""):
            reason = response.problem or f"HTTP status {response.data.status}"  # from a proxy
            problem = f"node {holder.name} is not responding: {reason}"
            _throttled_log.warn("not relayed", "requests", problem)
            return problem
        self.set_status(response.data.status)
        if retry_after := response.data.headers.get("Retry-After"):
            self.set_header("Retry-After", retry_after)
        raise Finish(response.data.body)
