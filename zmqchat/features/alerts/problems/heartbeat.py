"""Calls an outside monitor while all is well, so that it also notices a dead server."""

from msgspec.structs import replace

from zmqchat.config.environment import HEARTBEAT_VARIABLE, read_secret_variable
from zmqchat.config.formats import LINK_URL
from zmqchat.features.alerts.problems.election import is_elected
from zmqchat.outbound.http import CheckedHttpClient
from zmqchat.outbound.reporting import Reporter
from zmqchat.outbound.results import NotSent, SendResult
from zmqchat.store.db.health import ServiceKind
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

INTERVAL_S = 60.0
MAX_RESPONSE_BYTES = 1000
_NOT_PUBLIC = "the monitor is not public; allow it with alerts.internal_heartbeat in nodes.yaml"


class MonitorHeartbeat:
    """Requests the URL in ZMQCHAT_HEARTBEAT_URL, which is a secret."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._url = read_secret_variable(HEARTBEAT_VARIABLE) or ""
        self._reporter = Reporter()
        self.task = PeriodicTask(
            "call the heartbeat URL",
            self._beat,
            lambda: INTERVAL_S,
            is_needed=lambda: bool(self._url),
        )

    async def _beat(self) -> None:
        if is_elected(self._services) and await self._is_well():
            attempt = self._services.store.health.begin(ServiceKind.HEARTBEAT)
            self._reporter.report(attempt, "heartbeat URL", await self._request())

    async def _is_well(self) -> bool:
        monitor = self._services.monitor
        report, checks = await monitor.health.read(), await monitor.run_checks()
        # Its own failure does not count, since only a call can end it.
        kinds = {one.health.kind for one in report.serious_problems} - {ServiceKind.HEARTBEAT}
        has_lost_node = "down" in self._services.cluster.peers.health_by_name().values()
        has_lost_node |= any(one.kind == ServiceKind.MACHINE for one in report.health)
        has_own_problem = any(checks.values()) or monitor.findings.problem
        return not (kinds or report.restore_hold or has_lost_node or has_own_problem)

    async def _request(self) -> SendResult:
        if not LINK_URL.is_valid(self._url):
            text = f"{HEARTBEAT_VARIABLE}: expected {LINK_URL.expected}"
            return SendResult.not_sent(NotSent.INCOMPLETE, text)
        config = self._services.settings.file_config
        client = CheckedHttpClient(
            internal=config.alerts.internal_heartbeat, proxy=config.outgoing_proxy
        )
        async with client:
            result = await client.request(self._url, None, {}, MAX_RESPONSE_BYTES)
        if result.reason is NotSent.NOT_PUBLIC:
            return SendResult.not_sent(NotSent.NOT_PUBLIC, _NOT_PUBLIC)
        # The body may repeat the URL.
        return result if result.status is None else replace(result, response="from the monitor")
