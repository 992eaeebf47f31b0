"""Moves the clients of a node that is *cut off*: it cannot reach the database, but a peer can.

Each node reports its link in its heartbeats. If no peer has one, moving would not help, so the
clients stay and are only notified. The same holds if the SQLite files, which all nodes share, were
replaced.
"""

import collections
import logging
import math
import random
import sys
import time

from zmqchat.cluster.cluster import Cluster
from zmqchat.errors import CloseCode, StoreUnavailable
from zmqchat.store.database import Store
from zmqchat.store.writer import writer
from zmqchat.tasks import PeriodicTask
from zmqchat.web.server.open_sockets import OpenSockets

log = logging.getLogger(__name__)

CHECK_S = 1.0
FOLLOW_S = 2.0
# Seconds since the last response of the database:
PROBE_AFTER_S = 1.5
WORKING_FOR_S = 3.0  # until then, heartbeats report a working link
LOST_AFTER_S = 5.0  # provided that a connection has failed meanwhile
# How long a peer must report a working link while ours is lost:
MOVE_AFTER_S = 3.0  # outlasts a report from before the outage
MOVE_AFTER_SHARED_OUTAGE_S = 10.0  # outlasts our pending connection attempts
QUIET_S = 10.0  # failures that are closer together belong to one outage
REMEMBERED_CAUSES = 8  # so that alternating causes are logged once each


class CutOffRule:
    """Decides whether this node is cut off."""

    def __init__(self) -> None:
        self._move_at = math.inf

    def update(self, now: float, *, is_lost: bool, has_working_peer: bool) -> bool:
        if not is_lost:
            self._move_at = math.inf
        elif not has_working_peer:
            self._move_at = now + MOVE_AFTER_SHARED_OUTAGE_S
        elif self._move_at == math.inf:
            self._move_at = now + MOVE_AFTER_S
        return now >= self._move_at


class DatabaseWatch:
    """Reports the link to peers and clients, and drains the sockets while the node is cut off."""

    def __init__(
        self, store: Store, cluster: Cluster, sockets: OpenSockets, rng: random.Random
    ) -> None:
        self._store = store
        self._link = store.link
        self._cluster = cluster
        self._sockets = sockets
        self._rng = rng
        self._rule = CutOffRule()
        self._batches = 0
        self._warned_at = math.inf  # about the current outage
        self._logged_problems: collections.deque[str] = collections.deque(maxlen=REMEMBERED_CAUSES)
        # Separate tasks, since a probe hangs while packets are dropped.
        self.tasks = [
            PeriodicTask(name, work, lambda: CHECK_S, is_needed=lambda: store.is_server)
            for name, work in (
                ("reach the database", self._probe),
                ("move clients if cut off", self._check),
            )
        ]
        self.tasks.append(
            PeriodicTask(
                "follow the database",
                self._follow,
                lambda: FOLLOW_S,
                is_needed=lambda: store.is_server,
            )
        )
        self.tasks.append(
            PeriodicTask(
                "check the database files",
                self._check_files,
                lambda: CHECK_S,
                is_needed=lambda: not store.is_server,
            )
        )

    @property
    def _silent_s(self) -> float:
        return time.monotonic() - self._link.responded_at

    @property
    def _is_outage(self) -> bool:
        return self._silent_s > WORKING_FOR_S or time.monotonic() < self._link.failed_at + QUIET_S

    async def _check_files(self) -> None:
        self._sockets.report_storage(is_available=not self._store.check_files())

    async def _follow(self) -> None:
        try:
            await self._store.check_server()
        finally:
            self._log_problem(self._store.findings.problem)

    def _log_problem(self, problem: str) -> None:
        """Log each cause of a lasting problem, since an outage's first warning names only one."""
        if problem and problem not in self._logged_problems:
            self._logged_problems.append(problem)
            log.warning("database %s: %s", self._store.location, problem)
        elif not problem and self._logged_problems:
            self._logged_problems.clear()
            log.info("database %s: the problem has ended", self._store.location)

    async def _probe(self) -> None:
        if self._silent_s > PROBE_AFTER_S or self._link.failed_at > self._link.responded_at:
            await self._store.probe()

    async def _check(self) -> None:
        link, cluster = self._link, self._cluster
        if self._batches != self._store.counts.batches:  # the writer has its own connection
            self._batches = self._store.counts.batches
            link.record_response()
        if not self._is_outage and time.monotonic() > self._warned_at + WORKING_FOR_S:
            self._warned_at = math.inf
        is_lost = link.failed_at > link.responded_at and self._silent_s > LOST_AFTER_S
        peers = cluster.peers.list_with_database() if is_lost else []
        is_cut_off = self._rule.update(
            time.monotonic(), is_lost=is_lost, has_working_peer=bool(peers)
        )
        if is_cut_off and not link.fails_fast:
            log.info("other nodes reach the database, moving %d clients", len(self._sockets))
        link.fails_fast = is_cut_off  # clients and load balancers then retry on another node
        cluster.report_database(has_database=self._silent_s < WORKING_FOR_S, is_cut_off=is_cut_off)
        self._sockets.report_storage(is_available=not is_lost)
        if cluster.is_cut_off:
            await self._sockets.drain(lambda: self._rng.choice(peers), self._rng)
            await self._sockets.close_all(CloseCode.DRAINING)

    def should_log(self, record: logging.LogRecord) -> bool:
        """A log filter: of the warnings that an outage causes, pass only the first."""
        is_caused = isinstance(sys.exception(), StoreUnavailable) or record.name == writer.log.name
        is_audit_entry = hasattr(record, "audit_action")  # this line is its only trace
        if record.levelno != logging.WARNING or not is_caused or is_audit_entry:
            return True
        if record.name == log.name:  # see `_log_problem`
            return True
        is_repeat = self._is_outage and self._warned_at < math.inf
        self._warned_at = time.monotonic()
        return not is_repeat or log.isEnabledFor(logging.DEBUG)
