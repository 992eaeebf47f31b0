"""The online status of customers or agents, and its changes since the last notification.

- A user with a sure session is online; with only unsure ones, unknown; without any, offline after a
  grace period (linger), so that reloading a page causes no change.
- While lingers are held no user goes offline: when a linger ends, the status is unknown until
  `release`.
- Each change, applied to the previous list, gives the current list. Users who came and left in
  between are not in it.
"""

from __future__ import annotations

import enum
import math
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from zmqchat.cluster.deadlines import Deadlines

LINGER_S = 5.0  # how long a user stays online after closing the last page
RETURN_LINGER_S = 0.5  # after a disconnect longer than a linger, once all logs are in sync
LONG_LINGER_S = 30.0  # on a draining node, whose clients are reconnecting to other nodes


class OnlineStatus(enum.Enum):
    """The status of a user, as shown to agents."""

    OFFLINE = "offline"
    ONLINE = "online"
    UNKNOWN = "unknown"


class Certainty(enum.IntEnum):
    """How certain it is that a session is open: an index of a user's counts."""

    SURE = 0
    UNSURE = 1  # its node is suspect


class OnlineChange(NamedTuple):
    """Users whose status has changed; ``version`` counts the changes on this node."""

    opened: list[str]  # now online, whether they were offline or unknown
    closed: list[str]  # now offline
    unknown: list[str]
    version: int
    list_changed: bool  # whether any user went offline, or was offline before


class Online:
    """The users who are not offline, and the changes since the last `take`."""

    def __init__(self) -> None:
        self.version = 0
        self._status: dict[str, OnlineStatus] = {}
        self._counts: dict[str, list[int]] = {}  # sessions, by `Certainty`
        self._lingers: dict[str, float] = {}  # user without a session -> end of the linger
        self._deadlines: Deadlines[str] = Deadlines()
        self._held: dict[str, None] = {}  # users whose linger ended while lingers are held
        self._before: dict[str, OnlineStatus] = {}  # statuses at the last `take`, if changed

    @property
    def users(self) -> Mapping[str, OnlineStatus]:
        """All users who are not offline, in the order of their arrival."""
        return self._status

    @property
    def next(self) -> float:
        """When to call `expire`."""
        return self._deadlines.next

    @property
    def changed(self) -> bool:
        return bool(self._before)

    def move(
        self,
        users: Iterable[str],
        now: float,
        was: Certainty | None,
        becomes: Certainty | None,
        linger_s: float = LINGER_S,
    ) -> None:
        """Change the certainty of one session of each user; None: the session is not open."""
        for user in users:
            counts = self._counts.setdefault(user, [0, 0])
            if was is not None:
                counts[was] -= 1
            if becomes is not None:
                counts[becomes] += 1
            self._update_status(user, counts, now + linger_s)

    def _update_status(self, user: str, counts: list[int], linger_ends: float) -> None:
        if counts[Certainty.SURE]:
            self._set_present(user, OnlineStatus.ONLINE)
        elif counts[Certainty.UNSURE]:
            self._set_present(user, OnlineStatus.UNKNOWN)
        else:
            del self._counts[user]
            if user in self._status:
                self._lingers[user] = linger_ends
                self._deadlines.add(user, linger_ends)

    def _set_present(self, user: str, status: OnlineStatus) -> None:
        self._lingers.pop(user, None)
        self._held.pop(user, None)
        self._set(user, status)

    def _set(self, user: str, status: OnlineStatus) -> None:
        before = self._status.get(user, OnlineStatus.OFFLINE)
        if before is status:
            return
        self._before.setdefault(user, before)
        if status is OnlineStatus.OFFLINE:
            del self._status[user]
        else:
            self._status[user] = status

    def expire(self, now: float, *, hold: bool) -> None:
        """End lingers that are due: their users are offline, or with ``hold`` unknown."""
        for user in self._deadlines.due(now):
            until = self._lingers.get(user, math.inf)
            if until > now:
                if until < math.inf:
                    self._deadlines.add(user, until)
            elif hold:
                self._held[user] = None
                self._set(user, OnlineStatus.UNKNOWN)
            else:
                del self._lingers[user]
                self._set(user, OnlineStatus.OFFLINE)

    def release(self, now: float, linger_s: float = LINGER_S) -> None:
        """Stop holding, and restart all lingers."""
        self._held.clear()
        for user, until in self._lingers.items():
            self._lingers[user] = max(until, now + linger_s)
            self._deadlines.add(user, self._lingers[user])

    def take(self) -> OnlineChange | None:
        """Return the changes since the last call, or None."""
        changed, self._before = self._before, {}
        lists: dict[OnlineStatus, list[str]] = {status: [] for status in OnlineStatus}
        list_changed = False
        for user, before in changed.items():
            status = self._status.get(user, OnlineStatus.OFFLINE)
            if status is not before:
                lists[status].append(user)
                list_changed = list_changed or OnlineStatus.OFFLINE in (status, before)
        if not any(lists.values()):
            return None
        self.version += 1
        return OnlineChange(
            lists[OnlineStatus.ONLINE],
            lists[OnlineStatus.OFFLINE],
            lists[OnlineStatus.UNKNOWN],
            self.version,
            list_changed,
        )
