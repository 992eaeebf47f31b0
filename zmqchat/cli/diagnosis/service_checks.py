"""The checks of `zmqchat doctor` for outside services: a probe, and the health record."""

import time
from typing import TYPE_CHECKING

from zmqchat import config
from zmqchat.cli.common import open_database
from zmqchat.cli.diagnosis.checks import (
    Finding,
    error_finding,
    ok_finding,
    read_merged_settings,
    warning_finding,
)
from zmqchat.errors import ConfigError, StartError
from zmqchat.web.monitoring import problem_entries

if TYPE_CHECKING:
    from zmqchat.settings.merging import MergedSettings
    from zmqchat.web.monitoring.health_report import Assessed, HealthReport, ServiceHealth

SUBJECT = "service"


def _read(cfg: config.Config) -> tuple[MergedSettings, HealthReport] | None:
    """Return None if the database or a secret is unavailable, which other checks report."""
    from zmqchat.settings.merging import read_sources
    from zmqchat.web.monitoring.health_report import read_report

    try:
        merged = read_merged_settings(cfg)
        with open_database(cfg) as transactions:
            cipher, now_ms = read_sources(transactions, cfg).cipher, transactions.now_ms()
            return merged, read_report(transactions.database, merged, cipher, now_ms)
    except ConfigError, StartError:
        return None


def read_health(cfg: config.Config) -> list[ServiceHealth]:
    """Read the health of the services from the database, without contacting them."""
    stored = _read(cfg)
    return [] if stored is None else stored[1].health


def check_services(cfg: config.Config) -> dict[str, Finding]:
    """Return a finding for each service, by name."""
    import asyncio

    from zmqchat.web.monitoring.health_monitor import MAX_CONCURRENT_PROBES

    if (stored := _read(cfg)) is None:
        return {}
    merged, report = stored
    # The disk, the certificate files and the nodes have checks of their own.
    services = [one for one in report.services if one.health.kind not in ("disk", "tls", "machine")]

    async def check_all() -> list[Finding]:
        slots = asyncio.Semaphore(MAX_CONCURRENT_PROBES)

        async def check(assessed: Assessed) -> Finding:
            if report.restore_hold:
                text = f"{assessed.service.name}: not contacted until the restore is confirmed"
                return ok_finding(SUBJECT, text)
            async with slots:
                return await _check(merged, assessed)

        return await asyncio.gather(*map(check, services))

    names = [assessed.service.name for assessed in services]
    return dict(zip(names, asyncio.run(check_all()), strict=True))


async def _check(merged: MergedSettings, assessed: Assessed) -> Finding:
    from zmqchat.protocol.client_events import iso_time
    from zmqchat.store.db.health import SLOW_MS, clean_cause
    from zmqchat.web.monitoring.health_monitor import probe
    from zmqchat.web.monitoring.health_report import ServiceState

    service, health, *_ = assessed
    is_probed = service.can_be_probed and not service.needs_node
    advice = problem_entries.for_service(health)
    started = time.monotonic()
    failure = await probe(merged, service) if is_probed else None
    cause = None if failure is None else clean_cause(str(failure))
    duration_s = time.monotonic() - started
    is_well = health.state not in (ServiceState.FAILING, ServiceState.BEHIND, ServiceState.SLOW)
    if cause is not None and (is_well or cause != health.cause):
        recorded = "" if is_well else f"; on the nodes: {health.describe()}"
        text = f"{service.name}: unreachable from this machine: {cause}{recorded}"
        return error_finding(SUBJECT, text, advice)
    if not is_well:
        is_only_slow = health.state == ServiceState.SLOW and cause is None
        make_finding = warning_finding if is_only_slow or health.is_note else error_finding
        return make_finding(SUBJECT, f"{service.name}: {health.describe()}", advice)
    if service.is_paused:
        return ok_finding(SUBJECT, f"{service.name}: paused, {health.queued:,} queued")
    if duration_s * 1000 > SLOW_MS:
        text = f"{service.name}: slow: connecting took {duration_s:.1f} s"
        return warning_finding(SUBJECT, text, advice)
    prefix = f"{service.name}: {'reachable, ' if is_probed else ''}"
    if health.succeeded_at is None:
        return ok_finding(SUBJECT, f"{prefix}not used yet with these settings")
    last_success = iso_time(health.succeeded_at)
    return ok_finding(SUBJECT, f"{prefix}last success at {last_success}")
