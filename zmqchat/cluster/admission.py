"""Decides whose frames count: only those of nodes that share this node's database.

A copy of a disk has the same cluster name, mesh keys and rows, so none of these is proof. A peer is
*accepted* if exactly its node number and incarnation are in the ``node`` table, and

- that row appeared after this node's own, so it was not copied; or
- the peer has answered a probe that carries this node's incarnation. A node answers only the
  incarnations in its own table.

It stays accepted until a newer incarnation is, also while the database is down. Any other origin is
a *stranger*, unless it is accepted soon, as a starting peer is. This module does no I/O.
"""

import dataclasses
import enum
import math
from collections.abc import Mapping
from typing import NamedTuple

from zmqchat.protocol.mesh_frames import MAX_NODE, Control, Header, Probe, ProbeAck

REPORT_AFTER_S = 10.0  # a starting peer is accepted long before
FORGET_AFTER_S = 15.0  # without a frame; several heartbeat intervals of the largest cluster
READ_INTERVAL_S = 1.0  # between the reads of the table that strangers cause
PROBE_INTERVAL_S = 0.2
MAX_ORIGINS = 2 * MAX_NODE  # a whole cluster and its copy


class Reaction(enum.Flag):
    """What to do about a frame from an origin that is not accepted."""

    NONE = 0
    READ_TABLE = enum.auto()
    PROBE = enum.auto()
    ANSWER = enum.auto()  # the frame is a probe
    COUNT = enum.auto()  # the origin is no starting peer
    WARN = enum.auto()  # once per stranger


class Stranger(NamedTuple):
    """An origin whose frames have been dropped for `REPORT_AFTER_S`."""

    node: int
    incarnation: int
    is_registered: bool  # its row is in the table, but may have been copied
    is_unreadable: bool = False  # its frames could not be opened


@dataclasses.dataclass(slots=True)
class _Origin:
    first_at: float
    last_at: float
    probe_at: float = -math.inf
    was_looked_up: bool = False  # a node registers before its first frame, so one read decides
    is_reported: bool = False
    is_unreadable: bool = False


class Admission:
    """The accepted peers and the strangers of one incarnation of a node."""

    def __init__(self, node: int, incarnation: int) -> None:
        self.accepted: dict[int, int] = {}  # node -> incarnation
        self._node = node
        self._incarnation = incarnation
        self._registered: dict[int, int] | None = None  # None until the table was read
        self._origins: dict[tuple[int, int], _Origin] = {}
        self._read_at = -math.inf

    def on_table(self, incarnations: Mapping[int, int], read_at: float) -> None:
        """Take the table's incarnations by node, from a read that began at ``read_at``."""
        if incarnations.get(self._node) != self._incarnation:
            return  # the database was replaced or lags behind, so new rows may be copied ones
        earlier = self._registered
        self._registered = {node: one for node, one in incarnations.items() if node != self._node}
        for node, incarnation in self._registered.items():
            if earlier is not None and incarnation > earlier.get(node, 0):
                self._accept(node, incarnation)
                self._read_at = -math.inf  # further peers may be starting
        for origin in self._origins.values():
            origin.was_looked_up |= origin.first_at <= read_at

    def admits(self, header: Header, control: Control) -> bool:
        """Whether a control frame counts. It may be the answer that proves its origin."""
        is_proof = isinstance(control, ProbeAck) and control.number == self._incarnation
        if is_proof and self._is_registered(header.node, header.incarnation):
            self._accept(header.node, header.incarnation)
        return self.accepted.get(header.node) == header.incarnation

    def on_dropped(self, header: Header, control: Control | None, now: float) -> Reaction:
        """Record a frame that does not count; ``control`` is None for a chat frame."""
        origin, reaction = self._find_or_add(header, now), Reaction.NONE
        origin.last_at = now
        is_registered = self._is_registered(header.node, header.incarnation)
        if is_registered and isinstance(control, Probe):
            reaction |= Reaction.ANSWER
        if is_registered and now >= origin.probe_at:
            origin.probe_at = now + PROBE_INTERVAL_S
            reaction |= Reaction.PROBE
        is_missing = origin.was_looked_up and not is_registered
        if not (is_registered or is_missing) and now >= self._read_at:
            self._read_at = now + READ_INTERVAL_S
            reaction |= Reaction.READ_TABLE
        is_overdue = now >= origin.first_at + REPORT_AFTER_S
        if is_overdue and (is_registered or is_missing) and not origin.is_reported:
            origin.is_reported = True
            reaction |= Reaction.WARN
        return reaction | Reaction.COUNT if is_missing or origin.is_reported else reaction

    def on_unreadable(self, header: Header, now: float) -> Reaction:
        """Record a frame that could not be opened. It may be forged, so it only causes a report."""
        origin = self._find_or_add(header, now)
        origin.last_at, origin.is_unreadable = now, True
        if origin.is_reported or now < origin.first_at + REPORT_AFTER_S:
            return Reaction.NONE
        origin.is_reported = True
        return Reaction.WARN

    def list_strangers(self, now: float) -> list[Stranger]:
        return [
            Stranger(
                node, incarnation, self._is_registered(node, incarnation), origin.is_unreadable
            )
            for (node, incarnation), origin in sorted(self._origins.items())
            if origin.is_reported and now < origin.last_at + FORGET_AFTER_S
        ]

    def _is_registered(self, node: int, incarnation: int) -> bool:
        return self._registered is not None and self._registered.get(node) == incarnation

    def _accept(self, node: int, incarnation: int) -> None:
        if incarnation > self.accepted.get(node, 0):
            self.accepted[node] = incarnation
            self._origins.pop((node, incarnation), None)

    def _find_or_add(self, header: Header, now: float) -> _Origin:
        key, origins = (header.node, header.incarnation), self._origins
        origin = origins.get(key)
        if origin is None or now >= origin.last_at + FORGET_AFTER_S:
            if origin is None and len(origins) >= MAX_ORIGINS:
                del origins[next(iter(origins))]
            origin = origins[key] = _Origin(now, now)
        return origin
