"""Tells the backups of a database from those of its clone, by their trails alone."""

from collections.abc import Sequence

from zmqchat.cli.server.restic.repository import ResticSnapshot


def split_histories(newest_first: Sequence[ResticSnapshot]) -> list[list[ResticSnapshot]]:
    """Group the snapshots, newest first. One that fits several histories is in each of them."""
    histories: list[list[ResticSnapshot]] = []
    for index, snapshot in enumerate(newest_first):
        earlier_epochs = {one.trail.epoch for one in newest_first[index:] if one.trail}
        fitting = [one for one in histories if _may_precede(snapshot, one, earlier_epochs)]
        for history in fitting:
            history.append(snapshot)
        if not fitting:
            histories.append([snapshot])
    return histories


def _may_precede(
    snapshot: ResticSnapshot, history: Sequence[ResticSnapshot], earlier_epochs: set[str]
) -> bool:
    trail = snapshot.trail
    later_trails = [later for one in history if (later := one.trail)]
    if trail is None or not later_trails:
        return True
    epoch = later_trails[0].epoch
    if trail.epoch != epoch:
        # A restore ends the old epoch. If two take turns, both databases are running.
        return epoch not in earlier_epochs
    return not any(later.contradicts(trail) for later in later_trails if later.epoch == epoch)
