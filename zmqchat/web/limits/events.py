"""Rate limits on the events that a user sends."""

from zmqchat.errors import ErrorCode, Limited
from zmqchat.web.limits.context import LimitContext
from zmqchat.web.limits.rates import Allowance, Allowances

# Disconnect a client once its count of rejected events reaches this multiple of the burst size.
FLOOD_FACTOR = 10


class EventLimiter:
    """Gives each session a token bucket, its `Allowance`, and detects clients that flood."""

    def __init__(self, context: LimitContext) -> None:
        self._context = context
        self._allowances = Allowances()

    def start_session(self, user: str, *, agent: bool) -> Allowance:
        """Return the event allowance for a user's new session."""
        limits = self._context.role_limits(agent=agent)
        return self._allowances.begin(
            user, limits.messages_per_s, limits.message_burst, self._context.now()
        )

    def end_session(self, user: str, allowance: Allowance) -> None:
        self._allowances.end(user, allowance, self._context.now())

    def reject(self, allowance: Allowance, *, agent: bool) -> Limited | None:
        """Return the error for a rate-limited event, or None if the client must be disconnected."""
        error = self._count_rejection(agent=agent)
        limits = self._context.role_limits(agent=agent)
        return None if allowance.rejected_count >= FLOOD_FACTOR * limits.message_burst else error

    def check(self, user: str, size: int, *, agent: bool) -> None:
        """Count a REST request against the event limit; raise `Limited` if it is exceeded."""
        allowance = self.start_session(user, agent=agent)
        is_allowed = allowance.take(size)
        self.end_session(user, allowance)
        if not is_allowed:
            raise self._count_rejection(agent=agent)

    def _count_rejection(self, *, agent: bool) -> Limited:
        self._context.rejection_counts["messages_per_s"] += 1
        rate = self._context.role_limits(agent=agent).messages_per_s
        text = f"more than {rate:g} events per second; try again later"
        return Limited(ErrorCode.RATE_LIMITED, text, 1.0)
