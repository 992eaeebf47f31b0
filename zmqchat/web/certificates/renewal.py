"""Keeps a node's certificate current, and records failed orders in the health record."""

import asyncio
import contextlib
import logging
import socket
import time
from collections.abc import AsyncIterator

from zmqchat.config import Config
from zmqchat.errors import ConfigError, StartError
from zmqchat.file_access import replace_file
from zmqchat.jobs import Jobs
from zmqchat.store.db.health import HealthRecorder, ServiceKind
from zmqchat.tasks import PeriodicTask
from zmqchat.web.certificates.challenges import make_challenge_app
from zmqchat.web.certificates.folder import CertificateFolder, format_time, now_ms
from zmqchat.web.certificates.keys import make_placeholder
from zmqchat.web.certificates.order_process import OrderRequest, run_order
from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.server.listener import Server
from zmqchat.web.server.tls import Certificate

log = logging.getLogger(__name__)

POLL_INTERVAL_S = 2.0
REPORT_INTERVAL_S = 60.0  # a failure leaves the health report unless it is recorded again


class AcmeCertificate(Certificate):
    """A certificate that the node orders itself. Until the first one, it is a placeholder."""

    advice = "see zmqchat certificate show"

    def __init__(self, config: Config) -> None:
        self._folder = folder = CertificateFolder.from_config(config)
        self._request = OrderRequest(
            str(folder.path), config.acme, config.tls.ca, config.outgoing_proxy.url
        )
        self._reported_error: str | None = None
        self._reported_at = 0.0  # monotonic time
        try:
            _prepare(folder)
            self._status = folder.read_status()
        except OSError as error:
            raise StartError(folder.describe(error)) from None
        super().__init__(self._status.file, self._status.file)

    def problem(self) -> str:
        """Return a warning without a valid certificate. Failed renewals are health records."""
        return "" if self._status.valid else self._status.summary

    @contextlib.asynccontextmanager
    async def renewing(
        self,
        listeners: list[socket.socket],
        url: str,
        limiter: Limiter,
        health: HealthRecorder,
        jobs: Jobs,
    ) -> AsyncIterator[None]:
        """Answer challenges on ``listeners``, and order certificates when they are due."""
        server = Server(make_challenge_app(self._folder.challenge, url), limiter, None)
        server.add_sockets(listeners)
        poll_task = PeriodicTask(
            "renew the certificate", lambda: self._poll(health), lambda: POLL_INTERVAL_S
        )
        poll_task.run_soon()
        jobs.add(poll_task)
        try:
            with self._folder.mark_in_use():
                yield
        finally:
            server.stop()
            await jobs.remove(poll_task)
            await server.close_all_connections()

    async def _poll(self, health: HealthRecorder) -> None:
        try:
            with self._folder.lock_for_order() as is_locked:
                if is_locked and await asyncio.to_thread(self._folder.is_order_due):
                    await self._order()
            await self._refresh()
        except OSError as error:
            self._report(health, self._folder.describe(error))
        else:
            self._report(health, self._status.error)

    async def _order(self) -> None:
        folder = self._folder
        history = (await asyncio.to_thread(folder.read_history)).started(now_ms())
        await asyncio.to_thread(folder.write_history, history)
        log.info("ordering a certificate for %s", folder.domain)
        try:
            result = await run_order(self._request)
        finally:
            folder.renewal_request.unlink(missing_ok=True)
        await self._refresh()  # before `zmqchat certificate renew` sees the result
        history = history.ended(result, now_ms())
        await asyncio.to_thread(folder.write_history, history)
        if result.error:
            retry = format_time(history.retry_at)
            log.warning("cannot obtain a certificate, will retry on %s: %s", retry, result.error)

    async def _refresh(self) -> None:
        """Load a certificate that this node or another one has stored."""
        earlier, self._status = self._status, await asyncio.to_thread(self._folder.read_status)
        if self._status.expires_at not in (None, earlier.expires_at):
            self.reload()

    def _report(self, health: HealthRecorder, error: str) -> None:
        is_outdated = error and time.monotonic() > self._reported_at + REPORT_INTERVAL_S
        if error == self._reported_error and not is_outdated:
            return
        self._reported_error, self._reported_at = error, time.monotonic()
        attempt = health.begin(ServiceKind.CERTIFICATE)
        if error:
            attempt.failed(error)
        else:
            attempt.succeeded()


def _prepare(folder: CertificateFolder) -> None:
    """Create the folder, and a placeholder unless it has a usable certificate."""
    folder.create()
    if folder.read_issued() is not None:
        try:
            Certificate(str(folder.certificate), str(folder.certificate))
        except ConfigError:
            log.warning("%s is damaged, replacing it", folder.certificate)
        else:
            return
    replace_file(folder.certificate, make_placeholder())
