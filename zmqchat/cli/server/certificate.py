"""Waits until the node of a setup has its certificate."""

from __future__ import annotations

import time

import msgspec

from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.programs import ProgramError, run_release
from zmqchat.errors import StartError

_TIMEOUT_S = 240


class _LastAttempt(msgspec.Struct):
    """Part of the output of `zmqchat certificate show --json`."""

    error: str
    failed_at: int | None


def wait_for_certificate(layout: ServerLayout, since_ms: float) -> None:
    """Raise `StartError` if an attempt after ``since_ms`` fails. Retry an earlier failure."""
    try:
        _poll(layout, since_ms)
    except StartError as error:
        raise StartError(
            f"{error}\nThe chat is installed, but browsers cannot open it without a certificate.\n"
            "Check that the domain points to this server, and that ports 80 and 443 are open in"
            " every firewall: your hosting provider's, and this server's (with ufw: sudo ufw allow"
            " 80,443/tcp). Then run this command again."
        ) from error


def _poll(layout: ServerLayout, since_ms: float) -> None:
    deadline = time.monotonic() + _TIMEOUT_S
    while attempt := _read_attempt(layout):
        if attempt.failed_at and attempt.failed_at >= since_ms:
            raise StartError(attempt.error)
        if time.monotonic() > deadline:
            raise StartError(f"no certificate after {_TIMEOUT_S} seconds")
        if attempt.failed_at:
            run_release(layout.release_link, "certificate", "renew", "--config", layout.config)
        time.sleep(1)


def _read_attempt(layout: ServerLayout) -> _LastAttempt | None:
    """Return None once the certificate is valid."""
    try:
        run_release(layout.release_link, "certificate", "show", "--json", "--config", layout.config)
    except ProgramError as error:
        try:
            return msgspec.json.decode(str(error).splitlines()[0], type=_LastAttempt)
        except msgspec.DecodeError:
            raise error from None
    return None
