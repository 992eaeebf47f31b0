"""Decides when the failures of a node's database checks become a problem or a note."""

from typing import NamedTuple

REPEAT_AFTER_S = 20.0  # outlasts a restart or a failover
WRITES_FAIL = "writes fail"
CONNECTIONS_FAIL = "new connections fail"


class Failure(NamedTuple):
    """Why an attempt failed."""

    cause: str
    is_contention: bool = False  # a connection limit or a lock conflict


class _Series(NamedTuple):
    """Failures with no success between them."""

    first_at: float
    last_at: float
    last: Failure


class ProbeFindings:
    """What `Store.check_server` has found. Times are monotonic, in seconds.

    Writes and new connections count separately: open connections survive a change of the password.
    """

    def __init__(self) -> None:
        self._writes: _Series | None = None
        self._connections: _Series | None = None
        self._is_probe_inconclusive = False

    def record_write(self, now: float, failure: Failure | None) -> None:
        """Record whether a check could write on any connection."""
        self._writes = _extend(self._writes, now, failure)

    def record_probe(
        self, now: float, failure: Failure | None, *, has_written: bool = False
    ) -> None:
        """Record whether a check could write on a new connection.

        ``has_written`` means that an open connection wrote just before the probe.
        """
        self._connections = _extend(self._connections, now, failure)
        self._is_probe_inconclusive = not has_written

    def is_repeat_due(self, now: float) -> bool:
        """Whether to probe although an open connection has just written.

        Unless one also did before the last probe, that may have failed because all writes did.
        """
        if self._connections is None:
            return False
        return self._is_probe_inconclusive or now >= self._connections.last_at + REPEAT_AFTER_S

    @property
    def has_write_problem(self) -> bool:
        return _find_repeated(self._writes) is not None

    @property
    def has_connection_problem(self) -> bool:
        """Whether only new connections fail, for another reason than contention."""
        failure = _find_repeated(self._connections)
        return failure is not None and not failure.is_contention and not self.has_write_problem

    @property
    def problem(self) -> str:
        """What a person must repair, with its cause, or an empty string."""
        return self._describe() if self.has_write_problem or self.has_connection_problem else ""

    @property
    def note(self) -> str:
        """The contention that fails new connections while open ones write, or an empty string."""
        return "" if self.problem else self._describe()

    def _describe(self) -> str:
        for text, series in ((WRITES_FAIL, self._writes), (CONNECTIONS_FAIL, self._connections)):
            if failure := _find_repeated(series):
                return f"{text}: {failure.cause}"
        return ""


def _extend(series: _Series | None, now: float, failure: Failure | None) -> _Series | None:
    if failure is None:
        return None
    return _Series(series.first_at if series else now, now, failure)


def _find_repeated(series: _Series | None) -> Failure | None:
    if series is None or series.last_at < series.first_at + REPEAT_AFTER_S:
        return None
    return series.last
