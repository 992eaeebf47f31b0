"""When a problem is announced: once it has lasted, then daily, and when it is over."""

from collections.abc import Container, Mapping
from typing import NamedTuple

FIRST_ALERT_MS = 5 * 60_000
RELAPSE_ALERT_MS = 60 * 60_000  # instead, within a day after its end was announced
OVER_MS = 15 * 60_000  # a problem that returns sooner has not ended
DAY_MS = 24 * 3600_000


class Incident(NamedTuple):
    """A problem that exists, or existed recently."""

    name: str
    is_active: bool
    changed_ms: int  # when ``is_active`` changed
    ended_ms: int = 0  # when its end was last announced
    alerted_ms: Mapping[str, int] = {}  # by recipient, until that one was sent its end

    def has_lasted(self, now_ms: int) -> bool:
        delay_ms = RELAPSE_ALERT_MS if now_ms < self.ended_ms + DAY_MS else FIRST_ALERT_MS
        return self.is_active and (bool(self.alerted_ms) or now_ms >= self.changed_ms + delay_ms)

    def is_over(self, now_ms: int) -> bool:
        return not self.is_active and now_ms >= self.changed_ms + OVER_MS

    def is_obsolete(self, now_ms: int) -> bool:
        last_ms = self.changed_ms if self.alerted_ms else self.ended_ms
        return not self.is_active and now_ms >= last_ms + DAY_MS


Incidents = dict[str, Incident]  # by the key of the service


class Announcement(NamedTuple):
    """The keys of the incidents in one message."""

    lasting: list[str]
    over: list[str]


def observe(
    known: Incidents, problems: Mapping[str, str], recipients: Container[str], now_ms: int
) -> Incidents:
    """Update the incidents from the names of the current problems."""
    new = {key: Incident(name, is_active=True, changed_ms=now_ms) for key, name in problems.items()}
    updated = {
        key: one._replace(
            is_active=key in problems,
            changed_ms=one.changed_ms if one.is_active == (key in problems) else now_ms,
            alerted_ms={to: at_ms for to, at_ms in one.alerted_ms.items() if to in recipients},
        )
        for key, one in (new | known).items()
    }
    return {key: one for key, one in updated.items() if not one.is_obsolete(now_ms)}


def find_due(incidents: Incidents, to: str, now_ms: int) -> Announcement | None:
    """Every message lists all lasting problems, so that they share one daily reminder."""
    lasting = [key for key, one in incidents.items() if one.has_lasted(now_ms)]
    over = [key for key, one in incidents.items() if one.is_over(now_ms) and to in one.alerted_ms]
    is_due = any(now_ms >= incidents[key].alerted_ms.get(to, 0) + DAY_MS for key in lasting)
    return Announcement(lasting, over) if is_due or over else None


def mark_sent(incidents: Incidents, to: str, sent: Announcement, now_ms: int) -> None:
    for key in sent.lasting:
        alerted = {**incidents[key].alerted_ms, to: now_ms}
        incidents[key] = incidents[key]._replace(alerted_ms=alerted)
    for key in sent.over:
        alerted = {other: at for other, at in incidents[key].alerted_ms.items() if other != to}
        incidents[key] = incidents[key]._replace(alerted_ms=alerted, ended_ms=now_ms)
