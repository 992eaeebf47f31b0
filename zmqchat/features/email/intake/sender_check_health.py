"""Reports a mailbox whose trusted server has verified none of its recent mail."""

from collections.abc import Sequence

from peewee import fn

from zmqchat.features.email.intake.queries import decode_envelope
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.health import ServiceKind
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

INTERVAL_S = 300.0  # a failure that is not recorded again expires after 15 minutes
RECENT_MAILS = 50
MIN_SENDERS = 10  # a few prove nothing, because many domains have no DMARC record
_MAX_SCANNED = 5000  # mails of all mailboxes; the column has no index
_CAUSE = "none of the mailbox's recent e-mails was verified; correct or remove its trusted_server"


def make_task(services: Services) -> PeriodicTask:
    store, kind = services.store, ServiceKind.SENDER_CHECK

    async def review() -> None:
        ids = [one.id for one in services.config.mailboxes if one.enabled and one.trusted_server]
        failing = await store.read(_list_failing, ids) if ids else set()
        reported = {one.item for one in services.monitor.health.report.health if one.kind == kind}
        for mailbox_id in failing:
            store.health.begin(kind, mailbox_id).failed(_CAUSE)
        for mailbox_id in reported - failing:
            store.health.begin(kind, mailbox_id).succeeded()

    task = PeriodicTask(
        "review the sender checks",
        review,
        lambda: INTERVAL_S,
        is_needed=lambda: bool(services.config.mailboxes),
    )
    services.settings.on_change(task.run_soon)
    return task


def _list_failing(database: Database, mailbox_ids: Sequence[str]) -> set[str]:
    [(last_id,)] = fetch_rows(database, IncomingMailTable.select(fn.MAX(IncomingMailTable.id)))
    return {one for one in mailbox_ids if _is_failing(database, one, (last_id or 0) - _MAX_SCANNED)}


def _is_failing(database: Database, mailbox_id: str, after_id: int) -> bool:
    """Set-aside mail and forms do not count: they are often unverified with a working check."""
    table, senders = IncomingMailTable, set()
    query = table.select(table.address, table.envelope).where(
        table.id > after_id, table.mailbox == mailbox_id, table.seq.is_null(False)
    )
    for address, text in fetch_rows(database, query.order_by(table.id.desc()).limit(RECENT_MAILS)):
        envelope = decode_envelope(text)
        if envelope.verified:
            return False
        if envelope.verified is False and not (envelope.via or envelope.redirected):
            senders.add(address)
    return len(senders) >= MIN_SENDERS
