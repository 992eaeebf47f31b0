"""Loads, reloads and monitors the node's TLS certificate, and creates TLS client contexts.

After a reload, open connections keep using the old certificate. If the new one cannot be loaded, an
error is logged and the old one stays in use.
"""

import asyncio
import contextlib
import datetime
import functools
import logging
import re
import ssl
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from zmqchat.config import Tls
from zmqchat.errors import ConfigError
from zmqchat.file_access import describe_os_error
from zmqchat.outgoing_tls import create_tls_context
from zmqchat.tasks import PeriodicTask

log = logging.getLogger(__name__)

# For TLS 1.2: forward secrecy and authenticated encryption only.
TLS_1_2_CIPHERS = "ECDHE+AESGCM:ECDHE+CHACHA20"

# The validity period of a certificate in ASN.1.
_TIME = rb"(?:\x17\x0d(\d{12})Z|\x18\x0f(\d{14})Z)"
_VALIDITY = re.compile(rb"0." + _TIME + _TIME, re.DOTALL)
_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----", re.DOTALL)


CHECK_INTERVAL_S = 3600.0
# Warn at most this long before expiry. Certificates are normally renewed earlier than that.
MAX_WARNING_PERIOD = datetime.timedelta(days=14)


class Validity(NamedTuple):
    """The validity period of a certificate."""

    since: datetime.datetime
    until: datetime.datetime

    def problem(self, now: datetime.datetime) -> str:
        """Return a warning if the certificate has expired or expires soon, otherwise "".

        The warning period is a third of the certificate's lifetime, capped at `MAX_WARNING_PERIOD`.
        """
        if now > self.until:
            return f"expired on {self.until:%Y-%m-%d at %H:%M} UTC"
        if self.until - now < min(MAX_WARNING_PERIOD, (self.until - self.since) / 3):
            return f"expires on {self.until:%Y-%m-%d at %H:%M} UTC"
        return ""


class Certificate:
    """The node's certificate. ``context`` is the TLS context for new connections."""

    advice = "renew it, then send the node SIGHUP"

    def __init__(self, cert: str, key: str) -> None:
        self.expiry_check_task = PeriodicTask(
            "check the certificate", self._check, self._check_interval_s
        )
        self._cert = cert
        self._key = key
        self._last_logged = ("", datetime.date.min)
        self.context, self._validity = self._read()

    @property
    def expires_at(self) -> datetime.datetime | None:
        return self._validity.until if self._validity else None

    def problem(self) -> str:
        """Return a warning if the certificate has expired or expires soon, otherwise ""."""
        warning = self._validity.problem(_now()) if self._validity else ""
        return f"{self._cert} {warning}" if warning else ""

    async def _check(self) -> None:
        """Log a problem once per day."""
        if (problem := self.problem()) and self._last_logged != (problem, _now().date()):
            log.warning("%s: %s", problem, self.advice)
        self._last_logged = (problem, _now().date())

    def _check_interval_s(self) -> float:
        if (
            self.expires_at is None
            or (remaining_s := (self.expires_at - _now()).total_seconds()) < 0
        ):
            return CHECK_INTERVAL_S
        return min(CHECK_INTERVAL_S, remaining_s + 1)

    def _read(self) -> tuple[ssl.SSLContext, Validity | None]:
        context = _load_server_context(self._cert, self._key)
        return context, parse_validity(Path(self._cert).read_text(errors="replace"))

    def reload(self) -> None:
        """Reload the files, unless that would replace a valid certificate with an expired one."""
        self.expiry_check_task.run_soon()
        try:
            context, validity = self._read()
        except ConfigError as error:
            log.error(  # noqa: TRY400 - a traceback adds nothing
                "cannot reload the certificate, keeping the current one: %s", error
            )
            return
        if _has_expired(validity) and not _has_expired(self._validity):
            log.error("%s is an expired certificate, keeping the current one", self._cert)
        else:
            self.context, self._validity = context, validity
            log.info("reloaded the certificate %s for new connections", self._cert)


def _now() -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC)


def _has_expired(validity: Validity | None) -> bool:
    return validity is not None and _now() > validity.until


def parse_validity(pem: str) -> Validity | None:
    """Return the validity period of the first certificate in a PEM text."""
    if (first := _CERTIFICATE.search(pem)) is None:
        return None
    if (match := _VALIDITY.search(ssl.PEM_cert_to_DER_cert(first[0]))) is None:
        return None
    return Validity(_parse_time(*match.groups()[:2]), _parse_time(*match.groups()[2:]))


def _parse_time(utc_time: bytes | None, generalized_time: bytes | None) -> datetime.datetime:
    if utc_time is not None:  # two-digit years from 50 to 99 mean 1950 to 1999
        generalized_time = (b"19" if utc_time >= b"50" else b"20") + utc_time
    text = (generalized_time or b"").decode()
    return datetime.datetime.strptime(text, "%Y%m%d%H%M%S").replace(tzinfo=datetime.UTC)


def load_certificate(tls: Tls) -> Certificate | None:
    """Load the configured certificate, if any; raise `ConfigError` if it cannot be used."""
    if tls.ca is not None:
        client_context(tls)
    if tls.cert is None or tls.key is None:
        return None
    return Certificate(tls.cert, tls.key)


def client_context(tls: Tls) -> ssl.SSLContext:
    """Return the client context for nodes and ACME, which also trusts ``tls.ca`` and ``tls.cert``.

    Raise `ConfigError` if ``tls.ca`` cannot be used.
    """
    return _make_context(tls.ca, _mtime_ns(tls.ca), tls.cert, _mtime_ns(tls.cert))


async def client_ssl(urls: Iterable[str], tls: Tls) -> ssl.SSLContext | bool:
    """Return aiohttp's ``ssl`` argument for requests to these URLs; see `client_context`."""
    if not any(url.startswith("https:") for url in urls):
        return True
    return await asyncio.to_thread(client_context, tls)


def _mtime_ns(path: str | None) -> int:
    with contextlib.suppress(OSError):
        return Path(path).stat().st_mtime_ns if path is not None else 0
    return 0


@functools.lru_cache(maxsize=1)  # creating a context takes 20 ms, and /ops polls every second
def _make_context(
    ca: str | None, _ca_changed_at: int, cert: str | None, _cert_changed_at: int
) -> ssl.SSLContext:
    context = create_tls_context()
    if ca is not None:
        try:
            context.load_verify_locations(ca)
        except ssl.SSLError:
            raise ConfigError(f"tls.ca: {ca}: expected a PEM file with certificates") from None
        except OSError as error:
            raise ConfigError(f"tls.ca: {ca}: cannot be read: {describe_os_error(error)}") from None
    if cert is not None:
        with contextlib.suppress(OSError):  # includes SSLError; the node itself reports the problem
            context.load_verify_locations(cert)
    return context


def _load_server_context(cert: str, key: str) -> ssl.SSLContext:
    for name, path in (("tls.cert", cert), ("tls.key", key)):
        try:
            Path(path).read_bytes()
        except OSError as error:
            raise ConfigError(
                f"{name}: {path}: cannot be read: {describe_os_error(error)}"
            ) from error
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.options |= ssl.OP_NO_RENEGOTIATION
    context.set_ciphers(TLS_1_2_CIPHERS)
    context.set_alpn_protocols(["http/1.1"])
    try:
        # Without this argument OpenSSL would prompt for the password of a protected key.
        context.load_cert_chain(cert, key, password="")
    except ssl.SSLError as error:
        raise ConfigError(f"tls: {cert} and {key}: {_describe_error(error)}") from error
    return context


def _describe_error(error: ssl.SSLError) -> str:
    reason: str | None = error.reason
    if reason == "KEY_VALUES_MISMATCH":
        return "the key does not match the certificate"
    if reason is None:  # for any file that OpenSSL cannot parse
        return "expected PEM files of a certificate and its key, without a password"
    return f"cannot be used: {reason}"
