"""The transitions of a delivery state, for every channel; no I/O and no clock.

Reports can arrive late, twice, or out of order, so each names the attempt that it is about.
"""

from typing import Final, NamedTuple

from zmqchat.protocol.delivery import DeliveryState

# Within one attempt, a state only advances in this order. A service may report a failure after it
# has accepted an answer, but not after the answer has arrived.
_ORDER: Final = (
    DeliveryState.QUEUED,
    DeliveryState.UNKNOWN,
    DeliveryState.SENT,
    DeliveryState.FAILED,
    DeliveryState.DELIVERED,
    DeliveryState.READ,
)
ARRIVED: Final = (DeliveryState.DELIVERED, DeliveryState.READ)


class Progress(NamedTuple):
    """The state of an attempt. Attempts are numbered from 1."""

    state: DeliveryState
    reason: str | None
    attempt: int


def next_attempt(current: Progress | None) -> int:
    """Return the number of the attempt that begins now: a queued one, or else a new one."""
    if current is None:
        return 1
    is_untried = current.state is DeliveryState.QUEUED and current.reason is None
    return current.attempt if is_untried else current.attempt + 1


def advance(current: Progress | None, report: Progress) -> Progress:
    """Return the state after a report. An arrival counts whichever attempt it is about."""
    if current is None:
        return report
    has_arrived = current.state in ARRIVED or report.state in ARRIVED
    if has_arrived or report.attempt == current.attempt:
        further = max(report, current, key=lambda progress: _ORDER.index(progress.state))
        return further._replace(attempt=max(current.attempt, report.attempt))
    return report if report.attempt > current.attempt else current
