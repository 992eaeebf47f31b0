"""Finds what restic has left out of a result. It reports that only in words, and exits with 0."""

import re
from collections.abc import Callable, Iterable

from zmqchat.cli.server.programs import ProgramError
from zmqchat.cli.terminal import echo

# restic has the same exit status for damaged data and for an outage.
_DAMAGE_TEXTS = (
    "ciphertext verification failed",
    "invalid data returned",
    "not found in repository",
)
# The wordings of restic 0.14 to 0.19. Its other warnings, such as retries, lose nothing.
_NO_LISTING = "could not load snapshots: "
_SKIPPED_SNAPSHOT = re.compile(
    r'(?:could not load snapshot |Ignoring "|unable to modify the tags for snapshot ID ")'
    r"(?P<id>[0-9a-f]{8})[^:]*: (?P<cause>.*)"
)
# `restic find` prints this on standard output, below the id of a folder that it cannot load.
_SKIPPED_FOLDER = re.compile(r" \.\.\. which belongs to snapshot (?P<id>[0-9a-f]{8})")


class SkippedSnapshotError(ProgramError):
    """A result lacks all or part of one snapshot."""


GapHandler = Callable[[SkippedSnapshotError], None]


def refuse(gap: SkippedSnapshotError) -> None:
    raise gap


def warn(gap: SkippedSnapshotError) -> None:
    echo(f"warning: {gap}", err=True)


def is_damage(error: Exception) -> bool:
    """Whether a failure of restic will last."""
    return any(text in str(error) for text in _DAMAGE_TEXTS)


def report_gaps(address: str, lines: Iterable[str], on_gap: GapHandler) -> None:
    """Report each snapshot that restic's output names as skipped. Raise if it could list none."""
    causes: dict[str, str] = {}
    for line in lines:
        if line.startswith(_NO_LISTING):
            cause = line.removeprefix(_NO_LISTING)
            raise ProgramError(f"restic cannot list the snapshots in {address}: {cause}")
        if match := _SKIPPED_SNAPSHOT.match(line):
            causes[match["id"]] = match["cause"]
        elif match := _SKIPPED_FOLDER.match(line):
            causes[match["id"]] = "its list of files cannot be read"
    for short_id, cause in causes.items():
        on_gap(
            SkippedSnapshotError(f"restic skipped the snapshot {short_id} in {address}: {cause}")
        )
