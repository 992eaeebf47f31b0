"""Watches for faults that a cluster survives for now: a missing database member, a filling disk.

They never affect readiness, since that would take working nodes out of the load balancer.
"""

import logging

from zmqchat.config import Config, sqlite_path
from zmqchat.store.database import Store
from zmqchat.store.db import members
from zmqchat.store.db.health import ServiceId, ServiceKind
from zmqchat.web.monitoring import disk_space

log = logging.getLogger(__name__)


class RedundancyWatch:
    """Supplies conditions to the `HealthMonitor` of one node, and logs when they begin."""

    def __init__(self, config: Config, store: Store, node_name: str) -> None:
        self._config = config
        self._store = store
        self._node_name = node_name
        self._problems: dict[ServiceId, str] = {}

    async def find_problems(self) -> dict[ServiceId, str]:
        member_problem = disk_problem = ""  # with SQLite, these end the records of a former cluster
        if sqlite_path(self._config.database) is None:
            member_problem = await self._store.read(members.find_problem)
            disk_problem = await self._store.read(disk_space.check_machine, self._config)
        problems = {
            ServiceId(ServiceKind.DATABASE_MEMBERS): member_problem,
            ServiceId(ServiceKind.NODE_DISK, self._node_name): disk_problem,
        }
        for service, problem in problems.items():
            if problem and not self._problems.get(service):
                log.warning("health check: %s; run zmqchat doctor", problem)
        self._problems = problems
        return problems
