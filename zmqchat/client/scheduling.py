"""Delivery times of scheduled messages."""

import datetime
from typing import TypedDict

DELAY_LEVELS_S = (1, 5, 10, 30, *(60 * minutes for minutes in (*range(1, 11), 20, 30, 60, 120)))

ScheduleFields = dict[str, int]  # the delivery time of a message, as fields of the REST request


class DeliveryTime(TypedDict, total=False):
    """A message's delivery time. Set at most one field; the default is immediate delivery."""

    delay: float  # seconds from now
    deliver_at: datetime.datetime
    level: int  # preset delay 1 to 18: 1 s, 5 s, 10 s, 30 s, 1 to 10 min, 20 min, 30 min, 1 h, 2 h


def schedule_fields(when: DeliveryTime) -> ScheduleFields | None:
    """Return the REST fields of a delivery time; raise `ValueError` if it is invalid."""
    if not when:
        return None
    if unknown := when.keys() - DeliveryTime.__optional_keys__:
        raise ValueError(f"unknown argument: {', '.join(sorted(unknown))}")
    if len(when) > 1:
        raise ValueError(f"expected one of delay, deliver_at and level, got {', '.join(when)}")
    if "delay" in when:
        if when["delay"] < 0:
            raise ValueError(f"delay: expected seconds from now, got {when['delay']}")
        return {"delayMs": round(when["delay"] * 1000)}
    if "level" in when:
        if when["level"] not in range(1, len(DELAY_LEVELS_S) + 1):
            raise ValueError(f"level: expected 1 to {len(DELAY_LEVELS_S)}, got {when['level']}")
        return {"delayMs": DELAY_LEVELS_S[when["level"] - 1] * 1000}
    return {"deliverAt": to_ms(when["deliver_at"], "deliver_at")}


def to_ms(value: datetime.datetime, argument: str) -> int:
    """Return milliseconds since 1970; raise `ValueError` for a time without a zone."""
    if value.tzinfo is None:
        raise ValueError(f"{argument}: expected a time with a time zone, got {value}")
    return round(value.timestamp() * 1000)
