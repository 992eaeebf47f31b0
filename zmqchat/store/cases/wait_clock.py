"""From when a wait is measured, and from when its target counts; no I/O.

The queue and the statistics both use `WaitClock`, so they agree on every deadline.
"""

import bisect
import collections
from collections.abc import Collection, Mapping

from zmqchat.config.targets import DeadlineRules
from zmqchat.store.cases.case_state import MarkKind, WaitMark
from zmqchat.store.cases.wait_rules import counted_since


class WaitClock:
    """Applies the marks of some customers to the wait that is stored from ``since`` to ``at``."""

    def __init__(self, marks: Mapping[str, Collection[WaitMark]]) -> None:
        self._by_wait: dict[tuple[str, int], list[WaitMark]] = collections.defaultdict(list)
        self._snoozes: dict[str, list[tuple[int, int]]] = {}
        for customer, own in marks.items():
            for mark in own:
                self._by_wait[customer, mark.since].append(mark)
            snoozes = ((mark.at, mark.start) for mark in own if mark.kind is MarkKind.SNOOZE)
            self._snoozes[customer] = sorted(snoozes)

    def start(self, customer: str, since: int, at: float) -> int:
        """Return the start of the measured wait."""
        marks = self._by_wait.get((customer, since))
        return counted_since(marks, since, at) if marks else since

    def target_start(
        self, rules: DeadlineRules, customer: str, since: int, at: float, *, team: str | None
    ) -> int:
        """Return the start for the deadline. A snooze moves it, unless the deadline had passed."""
        start = self.start(customer, since, at)
        snoozes = self._snoozes.get(customer, [])
        # Snoozes are matched by time, since a withdrawn answer joins two waits.
        first = bisect.bisect_left(snoozes, since, key=lambda one: one[0])
        end = bisect.bisect_right(snoozes, at, key=lambda one: one[0])
        for snoozed_at, ended_at in snoozes[first:end]:
            if start <= snoozed_at <= rules.deadline(customer, start, team=team):
                # A mail that was read late may have ended the snooze.
                start = max(snoozed_at, self.start(customer, ended_at, ended_at))
        return start
