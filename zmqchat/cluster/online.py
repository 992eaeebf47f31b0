"""The online status of customers or agents, and its changes since the last notification.

- A user with a session on a healthy node is online. If all their sessions are on suspect nodes,
  their status is unknown. A user without sessions goes offline after a grace period (linger), so
  that reloading a page causes no change.
- While this node's view may be outdated, the caller puts presence *on hold*, and no user goes
  offline. If a user's grace period ends, their status is unknown until `end_hold` is called.
- Applying an `OnlineChange` to the previous list gives the current list. It omits users who have
  both connected and left since the previous one.
"""

import enum
import math
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from zmqchat.cluster.deadlines import Deadlines

LINGER_S = 5.0  # how long a user stays online after closing the last page
POST_OUTAGE_LINGER_S = 0.5  # grace period after a long mesh outage, once all logs are in sync
LONG_LINGER_S = 30.0  # grace period while a draining node's clients reconnect to other nodes


class OnlineStatus(enum.Enum):
    """The status of a user, as shown to agents."""

    OFFLINE = "offline"
    ONLINE = "online"
    UNKNOWN = "unknown"


class Certainty(enum.IntEnum):
    """How certain it is that a session is open. Also an index into a user's session counts."""

    CONFIRMED = 0  # the session's node is alive
    SUSPECT = 1  # the session's node is suspect


class OnlineChange(NamedTuple):
    """Users whose status has changed; ``version`` counts the changes on this node."""

    opened: list[str]  # now online, whether they were offline or unknown
    closed: list[str]  # now offline
    unknown: list[str]
    version: int
    list_changed: bool  # whether any user was added to or removed from the list


class OnlineUsers:
    """The users who are not offline, and the changes since the last `take_change`."""

    def __init__(self) -> None:
        self.version = 0
        self._status: dict[str, OnlineStatus] = {}
        self._counts: dict[str, list[int]] = {}  # user -> session counts, indexed by `Certainty`
        self._linger_deadlines: dict[str, float] = {}  # user -> end of the grace period
        self._deadlines: Deadlines[str] = Deadlines()
        self._previous: dict[str, OnlineStatus] = {}  # old statuses, until `take_change`

    @property
    def users(self) -> Mapping[str, OnlineStatus]:
        """All users who are not offline, in order of arrival."""
        return self._status

    @property
    def next_due(self) -> float:
        """When to call `expire`."""
        return self._deadlines.next_due

    @property
    def has_changes(self) -> bool:
        return bool(self._previous)

    def update_sessions(
        self,
        users: Iterable[str],
        now: float,
        old: Certainty | None,
        new: Certainty | None,
        linger_s: float = LINGER_S,
    ) -> None:
        """Change the certainty of one session per user from ``old`` to ``new``.

        ``old`` is None for a session that has just opened, and ``new`` for one that has closed.
        """
        for user in users:
            counts = self._counts.setdefault(user, [0, 0])
            if old is not None:
                counts[old] -= 1
            if new is not None:
                counts[new] += 1
            self._update_status(user, counts, now + linger_s)

    def _update_status(self, user: str, counts: list[int], linger_deadline: float) -> None:
        if counts[Certainty.CONFIRMED]:
            self._set_present(user, OnlineStatus.ONLINE)
        elif counts[Certainty.SUSPECT]:
            self._set_present(user, OnlineStatus.UNKNOWN)
        else:
            del self._counts[user]
            if user in self._status:
                self._linger_deadlines[user] = linger_deadline
                self._deadlines.add(user, linger_deadline)

    def _set_present(self, user: str, status: OnlineStatus) -> None:
        self._linger_deadlines.pop(user, None)
        self._set(user, status)

    def _set(self, user: str, status: OnlineStatus) -> None:
        previous = self._status.get(user, OnlineStatus.OFFLINE)
        if previous is status:
            return
        self._previous.setdefault(user, previous)
        if status is OnlineStatus.OFFLINE:
            del self._status[user]
        else:
            self._status[user] = status

    def expire(self, now: float, *, hold: bool) -> None:
        """Mark users whose grace period has ended as offline, or as unknown if ``hold`` is set."""
        for user in self._deadlines.due(now):
            deadline = self._linger_deadlines.get(user, math.inf)
            if deadline > now:
                if deadline < math.inf:
                    self._deadlines.add(user, deadline)
            elif hold:
                self._set(user, OnlineStatus.UNKNOWN)
            else:
                del self._linger_deadlines[user]
                self._set(user, OnlineStatus.OFFLINE)

    def end_hold(self, now: float, linger_s: float = LINGER_S) -> None:
        """End the hold and restart all grace periods."""
        for user, deadline in self._linger_deadlines.items():
            self._linger_deadlines[user] = max(deadline, now + linger_s)
            self._deadlines.add(user, self._linger_deadlines[user])

    def take_change(self) -> OnlineChange | None:
        """Return the changes since the last call, or None."""
        changed, self._previous = self._previous, {}
        users_by_status: dict[OnlineStatus, list[str]] = {status: [] for status in OnlineStatus}
        list_changed = False
        for user, previous in changed.items():
            status = self._status.get(user, OnlineStatus.OFFLINE)
            if status is not previous:
                users_by_status[status].append(user)
                list_changed = list_changed or OnlineStatus.OFFLINE in (status, previous)
        if not any(users_by_status.values()):
            return None
        self.version += 1
        return OnlineChange(
            users_by_status[OnlineStatus.ONLINE],
            users_by_status[OnlineStatus.OFFLINE],
            users_by_status[OnlineStatus.UNKNOWN],
            self.version,
            list_changed,
        )
