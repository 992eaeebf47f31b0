"""The health records of the nightly backup and of its off-site copy.

A backup is monitored from its first record on. Its connection stage holds the time since which it
is expected, so that a timer that never runs is noticed too.

Machines that each make backups share these records. A machine's failure also gets a record of its
own, since the success of the next machine would hide it.
"""

from zmqchat.store.db import health
from zmqchat.store.db.health import ServiceId, ServiceKind, Stage
from zmqchat.store.db.health_causes import Cause, CauseCode
from zmqchat.store.db.transactions import Transactions

LOCAL = ServiceId(ServiceKind.BACKUP.value, "local")
OFFSITE = ServiceId(ServiceKind.BACKUP.value, "offsite")
FILES = ServiceId(ServiceKind.BACKUP.value, "files")  # those of `zmqchat daily-backup`
MAX_AGE_HOURS = 26  # a day, plus the timer's random delay and a change of daylight saving time


def expect(transactions: Transactions, backup: ServiceId) -> None:
    """Start monitoring a backup, unless it is monitored already."""
    if all(service != backup for service, _ in health.read(transactions.database)):
        health.store_result(transactions, backup, Stage.CONNECTION, None)


def record(transactions: Transactions, backup: ServiceId, cause: Cause | None) -> None:
    """Record why a backup failed, or None for one that was made and verified."""
    health.store_result(transactions, backup, Stage.DELIVERY, cause)


def record_for_host(
    transactions: Transactions, backup: ServiceId, host: str, cause: Cause | None
) -> None:
    own = ServiceId(backup.kind, f"{backup.item}@{host}")
    if cause is None:
        forget(transactions, own)
    else:
        record(transactions, own, cause)


def split_host(service: ServiceId) -> tuple[ServiceId, str]:
    """Return the backup that a record belongs to, and its host, which is "" for a shared one."""
    item, _, host = service.item.partition("@")
    return ServiceId(service.kind, item), host


def clear(transactions: Transactions, code: CauseCode) -> bool:
    """End the failures with this cause, and expect the next backups. Return whether any ended."""
    failing = [
        service
        for (service, _), result in health.read(transactions.database).items()
        if result.failing_since and result.cause_code == code
    ]
    for service in failing:
        backup, _ = split_host(service)
        forget(transactions, service)
        expect(transactions, backup)
    return bool(failing)


def forget(transactions: Transactions, *backups: ServiceId) -> None:
    """Stop monitoring these backups; by default, all."""
    recorded = {one for one, _ in health.read(transactions.database) if one.kind == LOCAL.kind}
    health.delete(transactions, backups or recorded)
