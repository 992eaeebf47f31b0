"""From when a wait is measured, and from when its target counts; no I/O.

The queue and the statistics both use `WaitClock`, so they agree on every deadline.
"""

from collections.abc import Collection, Mapping

from zmqchat.config.targets import DeadlineRules
from zmqchat.store.cases.case_state import MarkKind, WaitMark
from zmqchat.store.cases.wait_rules import counted_since


class WaitClock:
    """Applies the marks of some customers to the wait that is stored from ``since`` to ``at``."""

    def __init__(self, marks: Mapping[str, Collection[WaitMark]]) -> None:
        self._marks = marks

    def start(self, customer: str, since: int, at: float) -> int:
        """Return the start of the measured wait."""
        marks = self._marks.get(customer)
        return counted_since(marks, since, at) if marks else since

    def target_start(
        self, rules: DeadlineRules, customer: str, since: int, at: float, *, team: str | None
    ) -> int:
        """Return the start for the deadline. A snooze moves it, unless the deadline had passed."""
        start = self.start(customer, since, at)
        marks = self._marks.get(customer, ())
        # Snoozes are matched by time, since a withdrawn answer joins two waits.
        snoozes = sorted((mark.at, mark.start) for mark in marks if mark.kind is MarkKind.SNOOZE)
        for snoozed_at, ended_at in snoozes:
            is_in_wait = max(since, start) <= snoozed_at <= at
            if is_in_wait and snoozed_at <= rules.deadline(customer, start, team=team):
                # A mail that was read late may have ended the snooze.
                start = max(snoozed_at, self.start(customer, ended_at, ended_at))
        return start
