"""Measures how much of a time span lies within a site's opening hours."""

import datetime
from collections.abc import Callable, Iterator

from zmqchat.config.opening_hours import open_periods
from zmqchat.config.sections.support import Hours

_WEEK_MS = 7 * 24 * 3600 * 1000  # `open_periods` looks further ahead than this
HORIZON_MS = 53 * _WEEK_MS  # ends the search in a schedule that is always or never open


class OpenTime:
    """The open time of one schedule. Without opening hours, all time counts."""

    def __init__(self, hours: Hours) -> None:
        self.has_hours = any(hours.week)
        self._hours = hours
        self._weeks: dict[int, list[tuple[int, int]]] = {}

    def between(self, start_ms: int, end_ms: int) -> int:
        """Return the open milliseconds between two times."""
        if not self.has_hours:
            return max(0, end_ms - start_ms)
        total = 0
        for week in range(start_ms // _WEEK_MS, end_ms // _WEEK_MS + 1):
            for opens, closes in self._periods(week):
                if opens >= end_ms:
                    break
                if closes > start_ms:
                    total += min(closes, end_ms) - max(opens, start_ms)
        return max(0, total)

    def add(self, start_ms: int, duration_ms: int) -> int:
        """Return the first time at which this much open time has passed, at most the horizon."""
        if not self.has_hours:
            return start_ms + duration_ms
        for opens, closes in self._periods_from(start_ms):
            if closes - opens >= duration_ms:
                return min(opens + duration_ms, start_ms + HORIZON_MS)
            duration_ms -= closes - opens
        return start_ms + HORIZON_MS

    def is_open(self, at_ms: int) -> bool:
        return self.between(at_ms, at_ms + 1) > 0

    def next_change(self, at_ms: int) -> int | None:
        """Return a later time before which the shop neither opens nor closes, if it has hours."""
        if not self.has_hours:
            return None
        for opens, closes in self._periods_from(at_ms):
            return opens if opens > at_ms else closes
        return at_ms + HORIZON_MS

    def last_opening(self, before_ms: int) -> int:
        """Return the start of the last open period that began before a time, or the horizon."""
        found = None
        for week in range(before_ms // _WEEK_MS, (before_ms - HORIZON_MS) // _WEEK_MS, -1):
            for opens, closes in reversed(self._periods(week)):
                if found is not None and closes < found:  # otherwise it continues in the next week
                    return found
                if opens < before_ms:
                    found = opens
        return before_ms - HORIZON_MS if found is None else found

    def _periods_from(self, start_ms: int) -> Iterator[tuple[int, int]]:
        for week in range(start_ms // _WEEK_MS, (start_ms + HORIZON_MS) // _WEEK_MS + 1):
            for opens, closes in self._periods(week):
                if closes > start_ms:
                    yield max(opens, start_ms), closes

    def _periods(self, week: int) -> list[tuple[int, int]]:
        """Return the open periods of the nth week since 1970, cut off at its ends."""
        if week not in self._weeks:
            hours, start, end = self._hours, week * _WEEK_MS, (week + 1) * _WEEK_MS
            moment = datetime.datetime.fromtimestamp(start // 1000, datetime.UTC)
            periods = open_periods(hours.week, hours.time_zone, hours.closed, moment)
            cut = ((max(opens, start), min(closes, end)) for opens, closes in periods)
            self._weeks[week] = [(opens, closes) for opens, closes in cut if opens < closes]
        return self._weeks[week]


class SiteOpenTimes(dict[str, OpenTime]):
    """The open time of each site that has been looked up."""

    def __init__(self, get_hours: Callable[[str], Hours]) -> None:
        super().__init__()
        self._get_hours = get_hours

    def __missing__(self, site: str) -> OpenTime:
        self[site] = open_time = OpenTime(self._get_hours(site))
        return open_time
