"""Waits until the node of a setup has its certificate."""

import contextlib
import time

from zmqchat.cli.certificate import PICKUP_TIMEOUT_S, POLL_INTERVAL_S
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.programs import run_release
from zmqchat.errors import StartError


class NoCertificateError(StartError):
    """``cause`` is the text without the last step, which differs after a restore."""

    def __init__(self, cause: str) -> None:
        super().__init__(f"{cause} Then run this command again.")
        self.cause = cause


def wait_for_certificate(layout: ServerLayout, since_ms: float) -> None:
    """Raise `StartError` if an attempt after ``since_ms`` fails. Retry an earlier failure."""
    try:
        with contextlib.chdir(layout.data):  # as the node, whose folder may be relative to it
            _poll(layout, since_ms)
    except StartError as error:
        raise NoCertificateError(
            f"{error}\nThe chat is installed, but browsers cannot open it without a certificate.\n"
            "Check that the domain points to this server, and that ports 80 and 443 are open in"
            " every firewall: your hosting provider's, and this server's (with ufw: sudo ufw allow"
            " 80,443/tcp)."
        ) from error


def _poll(layout: ServerLayout, since_ms: float) -> None:
    from zmqchat.web.certificates.folder import CertificateFolder
    from zmqchat.web.certificates.order_process import ORDER_TIMEOUT_S

    folder = CertificateFolder.from_config(layout.load_config())
    deadline = time.monotonic() + ORDER_TIMEOUT_S + PICKUP_TIMEOUT_S
    while not folder.has_wanted_certificate():
        status = folder.read_status()
        if status.failed_at and status.failed_at >= since_ms:
            raise StartError(status.error)
        if time.monotonic() > deadline:
            raise StartError("the certificate did not arrive in time")
        if status.failed_at:
            run_release(layout.release_link, "certificate", "renew", "--config", layout.config)
        time.sleep(POLL_INTERVAL_S)
