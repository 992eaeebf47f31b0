"""Chooses the snapshot to recover: the newest sound database of one history.

A database is *sound* if it is intact and consistent. A *verified* snapshot is sound, and also had
all its moved files.
"""

import sys
from collections.abc import Callable, Sequence

import click

from zmqchat.cli.server.backups import is_in_future
from zmqchat.cli.server.restic import gaps
from zmqchat.cli.server.restic.histories import split_histories
from zmqchat.cli.server.restic.repository import ResticRepository, ResticSnapshot
from zmqchat.cli.terminal import echo
from zmqchat.errors import StartError

_FORKED = "these backups come from different copies of the database, as with a cloned machine"
_NONE_READABLE = "no backup can be read"


def describe_snapshots(repository: ResticRepository) -> list[str]:
    """Return a line for each readable snapshot, and warn of the others. Raise if none is left."""
    skipped: list[gaps.SkippedSnapshotError] = []
    snapshots = repository.list_snapshots(skipped.append)
    for gap in skipped:
        gaps.warn(gap)
    if skipped and not snapshots:
        raise StartError(_NONE_READABLE)
    return list(map(str, snapshots))


def list_candidates(repository: ResticRepository, wanted: str | None) -> list[ResticSnapshot]:
    """Return the snapshots to choose from. An unreadable one has no date, and may be the newest."""
    skipped: list[gaps.SkippedSnapshotError] = []
    snapshots = repository.list_snapshots(skipped.append)
    if skipped and not any(_has_id(one, wanted) for one in snapshots):
        causes = "\n".join(map(str, skipped))
        if not snapshots:
            raise StartError(f"{causes}\n{_NONE_READABLE}")
        advice = f"an unreadable backup may be the {'wanted' if wanted else 'newest'} one"
        raise _refusal(f"{causes}\n{advice}, so try again", snapshots, joint=", or")
    for gap in skipped:
        gaps.warn(gap)
    return snapshots


def choose_snapshot(
    snapshots: Sequence[ResticSnapshot],
    wanted: str | None,
    is_sound: Callable[[ResticSnapshot], bool],
) -> ResticSnapshot:
    """Return the snapshot with the id ``wanted``; by default, the newest sound one.

    ``is_sound`` checks an unverified snapshot, and raises `StartError` if it cannot tell.
    """
    if not snapshots:
        raise StartError("there is no backup yet")
    if wanted is not None:
        return _find_by_id(snapshots, wanted)
    if any(is_in_future(one.time.timestamp()) for one in snapshots):
        raise _refusal("a backup is dated in the future, so check the clock", snapshots)
    history = _choose_history(snapshots)
    chosen = _find_sound(history, is_sound)
    if chosen != history[0]:
        echo(f"note: --snapshot can choose a newer backup: {history[0]}", err=True)
    return chosen


def _has_id(snapshot: ResticSnapshot, wanted: str | None) -> bool:
    return wanted in (snapshot.id, snapshot.id[:8])


def _find_by_id(snapshots: Sequence[ResticSnapshot], wanted: str) -> ResticSnapshot:
    for snapshot in snapshots:
        if _has_id(snapshot, wanted):
            return snapshot
    raise _refusal("no such backup", snapshots)


def _choose_history(snapshots: Sequence[ResticSnapshot]) -> list[ResticSnapshot]:
    histories = split_histories(snapshots)
    if len(histories) == 1:
        return histories[0]
    candidates = [history[0] for history in histories]
    if not sys.stdin.isatty():
        raise _refusal(_FORKED, candidates)
    echo(f"warning: {_FORKED}. The newest of each:", err=True)
    for number, candidate in enumerate(candidates, 1):
        echo(f"  {number}) {candidate}", err=True)
    numbers = click.IntRange(1, len(candidates))
    answer: int = click.prompt("Number of the copy to recover", type=numbers, err=True)
    return histories[answer - 1]


def _find_sound(
    history: Sequence[ResticSnapshot], is_sound: Callable[[ResticSnapshot], bool]
) -> ResticSnapshot:
    remaining = history
    while remaining:
        snapshot = remaining[0]
        try:
            if snapshot.is_verified or (snapshot.may_be_sound and is_sound(snapshot)):
                return snapshot
        except StartError as error:  # a full disk or an outage must not cost a day of messages
            cause = f"{error}\ncannot check the backup {snapshot.id[:8]}, so try again"
            raise _refusal(cause, history, joint=", or") from error
        remaining = remaining[1:]
        if remaining:  # the skipped one may have been a restore, which had ended a fork
            remaining = _choose_history(remaining)
    raise _refusal("no backup has an intact database", history)


def _refusal(cause: str, snapshots: Sequence[ResticSnapshot], joint: str = ";") -> StartError:
    heading = f"{cause}{joint} choose one with --snapshot ID:"
    return StartError("\n".join([heading, *map(str, snapshots)]))
