"""The online customers and agents of the whole cluster.

This node's view may be outdated after a process pause or while it has no links. Presence is then
put on hold, which means that no user goes offline.
"""

import math
from collections.abc import Iterable

from zmqchat.cluster.members import Members
from zmqchat.cluster.online import LINGER_S, POST_OUTAGE_LINGER_S, Certainty, OnlineUsers
from zmqchat.cluster.sync import LogSync
from zmqchat.protocol.mesh_frames import SessionEntry


class ClusterPresence:
    """Tracks customers and agents by their sessions, and decides when they may go offline."""

    def __init__(self, members: Members, sync: LogSync) -> None:
        self.customers = OnlineUsers()
        self.agents = OnlineUsers()
        self.had_long_outage = False  # the last mesh outage was longer than the grace period
        self._members = members
        self._sync = sync
        self._is_on_hold = False
        self._grace_until = -math.inf

    @property
    def has_changes(self) -> bool:
        return self.customers.has_changes or self.agents.has_changes

    @property
    def next_due(self) -> float:
        """When to call `expire`."""
        hold_deadline = (
            self._hold_deadline()
            if self._is_on_hold and not self._members.is_disconnected
            else math.inf
        )
        return min(self.customers.next_due, self.agents.next_due, hold_deadline)

    def update_sessions(
        self,
        sessions: Iterable[SessionEntry],
        now: float,
        old: Certainty | None,
        new: Certainty | None,
        linger_s: float = LINGER_S,
    ) -> None:
        """Change the sessions' certainty from ``old`` to ``new``; None means not open."""
        customers: list[str] = []
        agents: list[str] = []
        for session in sessions:
            (agents if session.is_agent else customers).append(session.user)
        self.customers.update_sessions(customers, now, old, new, linger_s)
        self.agents.update_sessions(agents, now, old, new, linger_s)

    def hold_until(self, until: float) -> None:
        """Prevent users from going offline before this time."""
        self._grace_until = max(self._grace_until, until)
        self._is_on_hold = True

    def expire(self, now: float) -> None:
        """End the hold if it has expired, and process expired grace periods."""
        if self._members.is_disconnected:
            self._is_on_hold = True
        elif self._is_on_hold and now >= self._hold_deadline():
            self._is_on_hold = False
            for users in (self.customers, self.agents):
                users.end_hold(now, POST_OUTAGE_LINGER_S if self.had_long_outage else LINGER_S)
            self.had_long_outage = False
        self.customers.expire(now, hold=self._is_on_hold)
        self.agents.expire(now, hold=self._is_on_hold)

    def _hold_deadline(self) -> float:
        """Return when the hold ends. After a long outage, allow time for session logs to sync.

        Once every node's log is in sync, a user who appears in no log is known to be offline.
        """
        if not self.had_long_outage or self._sync.is_all_in_sync():
            return self._grace_until
        return self._grace_until + LINGER_S
