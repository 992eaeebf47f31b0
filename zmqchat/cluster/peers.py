"""Peer discovery: periodically reads the other nodes' addresses from the ``node`` table.

Other nodes discover a new node within `REFRESH_S`, or sooner if it connects to them. A node
unregisters itself when it stops. A node that has been down for `FORGET_AFTER_S`, or for its
``join.forget_after_s``, is unregistered by its peers, and registers again if it is still running.
Unregistering clears the row's ``http`` address. An unlisted node also renews a record in the
database, so that a long outage of the mesh alone does not unregister it.

A node's row also reveals duplicate instances. Each start writes a new incarnation number to the
row. An instance that finds a newer number there has been replaced and must stop. This happens when
two machines run the same node, or when a frozen node resumes after its replacement has started.
"""

import asyncio
import collections
import logging
import math
import random
import socket
from collections.abc import Callable, Collection

from zmqchat.cluster.admission import Admission
from zmqchat.cluster.members import FORGET_AFTER_S, Health, Members
from zmqchat.errors import StoreUnavailable
from zmqchat.mesh.bus import Bus, Peer
from zmqchat.protocol.mesh_frames import NodeState
from zmqchat.store.database import Store
from zmqchat.store.db import nodes
from zmqchat.store.db.records import NodeRecord
from zmqchat.tasks import PeriodicTask

log = logging.getLogger(__name__)

REFRESH_S = 1.0
MIN_REFRESH_S = 0.05  # minimum interval between refreshes, even if many nodes are joining
RENEWALS_PER_TIMEOUT = 4  # within ``join.forget_after_s``
LEAVE_TIMEOUT_S = 2.0  # if unregistering times out, peers still detect that this node is gone


class Peers:
    """The other nodes' records.

    The ``own`` argument is this node's record; ``configured_names`` lists the nodes in nodes.yaml.
    """

    def __init__(
        self,
        store: Store,
        bus: Bus,
        members: Members,
        own: NodeRecord,
        configured_names: Collection[str],
        *,
        rng: random.Random,
        state: Callable[[], NodeState],
        now: Callable[[], float],
    ) -> None:
        self.own = own
        self._configured_names = frozenset(configured_names)
        self._store = store
        self._bus = bus
        self._members = members
        self._rng = rng
        self._state = state
        self._now = now
        self._table: list[NodeRecord] = []  # as last read, with this node
        self._records: dict[int, NodeRecord] = {}
        self.admission = Admission(own.number, own.incarnation)
        self._url_counts: collections.Counter[str] = collections.Counter()
        self.replaced_by: NodeRecord | None = None
        self.replaced = asyncio.Event()
        self.on_unheard: Callable[[], None] = lambda: None  # a read has made `has_unheard` true
        # (node number, incarnation) -> when to unregister the unresponsive node, and its record
        self._forget_at: dict[tuple[int, int], tuple[float, nodes.UnlistedNode | None]] = {}
        self._renew_at = now() + REFRESH_S  # never during startup
        self.refresh_task = PeriodicTask(
            "read the list of nodes", self.refresh, lambda: REFRESH_S, min_s=MIN_REFRESH_S
        )

    async def refresh(self) -> None:
        """Read the table, and connect to the nodes in it."""
        read_at = self._now()
        records = {record.number: record for record in await self._read_table()}
        self.admission.on_table({one.number: one.incarnation for one in records.values()}, read_at)
        own = records.pop(self.own.number, None)
        had_unheard = self.has_unheard
        self._records = records
        if self.has_unheard and not had_unheard:
            self.on_unheard()
        for record in records.values():
            if not record.http:
                self._members.forget(record.number, record.incarnation)
        self._url_counts = collections.Counter(
            record.url
            for record in (self.own, *records.values())
            if record.http or record.name in self._configured_names
        )
        self._bus.set_peers(
            Peer(peer.number, peer.name, peer.mesh)
            for peer in records.values()
            if peer.http
            or self._members.get(peer.number) is not None  # registered, or still active
        )
        is_running = self._state() in (NodeState.JOINING, NodeState.UP)
        if is_running and own is not None:
            await self._check_own_record(own)
        await self._unregister_unresponsive(self._now())
        if is_running and self._now() >= self._renew_at:
            await self._renew()

    async def _read_table(self) -> list[NodeRecord]:
        """A node that was alone only asks whether that has changed."""
        table = self._table
        if len(table) != 1 or await self._store.poll(nodes.has_other_record, table[0]):
            table = self._table = await self._store.read(nodes.list_registered)
        return table

    async def _renew(self) -> None:
        unlisted = await self._store.read(nodes.get_unlisted, self.own.number, self.own.incarnation)
        if unlisted is None:
            self._renew_at = math.inf
        else:
            self._renew_at = self._now() + unlisted.forget_after_s / RENEWALS_PER_TIMEOUT
            await self._store.write(nodes.renew_unlisted, self.own.number, unlisted)

    async def _check_own_record(self, record: NodeRecord) -> None:
        """Check whether this node has been replaced, or unregistered by its peers."""
        if record.incarnation > self.own.incarnation:
            if self.replaced_by is None:
                self.replaced_by = record
                self.replaced.set()
                if record.name == self.own.name:  # otherwise only its number was reused
                    await self._store.write(nodes.record_replaced, self.own, socket.gethostname())
        elif record.incarnation == self.own.incarnation and not record.http:
            # Peers have unregistered this node, but it is still running.
            await self._store.write(
                nodes.update_addresses,
                record.number,
                record.incarnation,
                http=self.own.http,
                mesh=self._bus.endpoint,
            )

    async def unregister(self) -> None:
        try:
            async with asyncio.timeout(LEAVE_TIMEOUT_S):
                await self._store.write(nodes.mark_stopped, self.own.number, self.own.incarnation)
        except (StoreUnavailable, TimeoutError) as error:
            log.warning("cannot unregister this node from the database: %r", error)

    def expected_nodes(self) -> list[int]:
        """Return the numbers of the nodes that are probably alive, connected or not."""
        members = self._members
        return [
            record.number
            for record in self._records.values()
            if record.http
            and ((peer := members.get(record.number)) is None or peer.health is not Health.DOWN)
        ]

    async def _unregister_unresponsive(self, now: float) -> None:
        unresponsive = [
            (record.number, record.incarnation)
            for record in self._records.values()
            if record.http
            and ((peer := self._members.get(record.number)) is None or peer.health is Health.DOWN)
        ]
        deadlines = {}
        for instance in unresponsive:
            deadline, earlier = self._forget_at.get(instance, (None, None))
            if deadline is not None and now < deadline:
                deadlines[instance] = deadline, earlier
                continue
            unlisted = await self._store.read(nodes.get_unlisted, *instance)
            if deadline is not None and unlisted == earlier:
                await self._store.write(nodes.mark_stopped, *instance)
            else:
                timeout_s = unlisted.forget_after_s if unlisted else FORGET_AFTER_S
                deadlines[instance] = now + timeout_s, unlisted
        self._forget_at = deadlines

    @property
    def running(self) -> list[int]:
        """The numbers of the peers that have not recorded their stop."""
        return [record.number for record in self._records.values() if record.http]

    @property
    def has_unheard(self) -> bool:
        """Whether a registered peer is unknown to the mesh. A dead one is unregistered in time."""
        return any(self._members.get(node) is None for node in self.running)

    def node_name(self, number: int) -> str:
        if number == self.own.number:
            return self.own.name
        record = self._records.get(number)
        return f"node {number}" if record is None else record.name

    def health_by_name(self) -> dict[str, str]:
        """Return each registered peer's health: alive, suspect, down, or "unheard" (never seen)."""
        peers = ((r.name, self._members.get(r.number)) for r in self._records.values() if r.http)
        return {name: "unheard" if peer is None else peer.health.value for name, peer in peers}

    def silence_by_name(self) -> dict[str, float]:
        """Return the seconds since each suspect or down peer was last heard."""
        peers = ((r.name, self._members.get(r.number)) for r in self._records.values() if r.http)
        return {
            name: self._now() - peer.last_seen_at
            for name, peer in peers
            if peer is not None and peer.health is not Health.ALIVE
        }

    def has_just_lost(self, name: str, incarnation: int) -> bool:
        return any(
            self._members.has_just_lost(record.number, incarnation, self._now())
            for record in self._records.values()
            if record.name == name
        )

    def live_records(self) -> list[NodeRecord]:
        """Return the records of all nodes that have not left, including this one."""
        others = [record for record in self._records.values() if record.http]
        return sorted([self.own, *others], key=lambda record: record.name)

    def all_urls(self) -> list[str]:
        """Return the URLs of all configured or live nodes, starting with this one.

        The table also lists former nodes, whose URLs must no longer be trusted.
        """
        active = self._members.active
        trusted = (
            r
            for r in self._records.values()
            if r.name in self._configured_names or r.number in active
        )
        return [self.own.url, *(record.url for record in trusted)]

    def is_shared(self, url: str) -> bool:
        """Whether several running or configured nodes have this URL, that of a load balancer."""
        return self._url_counts[url] > 1

    def live_urls(self) -> list[str]:
        """Return the URLs of the nodes that accept sessions, starting with this one.

        The others are shuffled, so that clients do not all try the same URL if this node fails.
        A shared URL appears once per node, which shows clients that it is worth retrying.
        """
        others = [record.url for record, _ in self._live_loads()]
        return [self.own.url, *self._rng.sample(others, len(others))]

    def pick_less_loaded(self, own_sessions: int) -> NodeRecord:
        """Pick two live nodes at random and return the one with fewer sessions.

        This balances almost as well as always picking the least loaded node, but avoids sending an
        entire burst of clients to one node.
        """
        loads = self._live_loads()
        if self._state() is NodeState.UP or not loads:
            loads.append((self.own, own_sessions))
        record, _ = min(self._rng.sample(loads, min(2, len(loads))), key=lambda load: load[1])
        return record

    def random_peer(self) -> NodeRecord | None:
        """Pick a live peer to hand a session over to, or return None if there is none."""
        live = [record for record, _ in self._live_loads()]
        return self._rng.choice(live) if live else None

    def list_with_database(self) -> list[NodeRecord]:
        """Return the live peers that report a working database link."""
        active = self._members.active
        return [r for r, _ in self._live_loads() if active[r.number].heartbeat.has_database]

    def _live_loads(self) -> list[tuple[NodeRecord, int]]:
        return [
            (self._records[node], member.heartbeat.sessions)
            for node, member in self._members.active.items()
            if node in self._records
            and member.health is Health.ALIVE
            and member.heartbeat.state is NodeState.UP
        ]
