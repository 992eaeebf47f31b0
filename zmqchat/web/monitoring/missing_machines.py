"""Lists the machines that run no node, for the health report."""

from collections.abc import Iterator

from zmqchat.config import Config
from zmqchat.settings.services import Service
from zmqchat.store.db import machines
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.health import ServiceId, ServiceKind

RESTART_GRACE_MS = 60_000  # the admins' bell must not ring for a restart


def describe_missing(name: str) -> str:
    return f"not running; start it, or if it is gone for good, run: zmqchat forget {name}"


def list_missing_machines(database: Database, config: Config, now_ms: int) -> Iterator[Service]:
    # A cluster's backup, with its machines, may have been restored on a single server.
    if not config.join.enabled or config.join.forget_machines:
        return
    for name, stopped_at_ms in machines.find_missing(database).items():
        may_be_restarting = now_ms < stopped_at_ms + RESTART_GRACE_MS
        problem = "" if may_be_restarting else describe_missing(name)
        yield Service(
            ServiceId(ServiceKind.MACHINE.value, name), f"machine {name}", problem=problem
        )
