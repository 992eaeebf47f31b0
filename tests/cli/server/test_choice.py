"""The rules for choosing and sparing snapshots, without restic."""

import io
import random
from datetime import UTC, datetime

import pytest

from zmqchat.cli.server.backups import without_spared
from zmqchat.cli.server.restic.choice import choose_snapshot
from zmqchat.cli.server.restic.histories import split_histories
from zmqchat.cli.server.restic.repository import ResticSnapshot
from zmqchat.errors import StartError
from zmqchat.store.db.backup_trail import MAX_MARKS, BackupTrail


def extend(trail, name, count=1):
    for _ in range(count):
        trail = trail.with_mark(f"{name}{trail.number}")
    return trail


FIRST = extend(BackupTrail("old"), "live")
LIVE, CLONE = extend(FIRST, "live"), extend(FIRST, "clone")
RESTORED = extend(BackupTrail("new"), "restored")
MUCH_LATER = extend(LIVE, "live", 2 * MAX_MARKS)


def with_tags(*oldest_first):
    """Each snapshot's id is its position in the arguments."""
    return [
        ResticSnapshot(str(number), datetime.fromtimestamp(number, UTC), tags.split())
        for number, tags in enumerate(oldest_first)
    ][::-1]


def with_trails(*oldest_first):
    return with_tags(*(f"verified trail={one}" if one else "verified" for one in oldest_first))


def unreachable(_):
    raise StartError("connection refused")


@pytest.mark.parametrize(
    ("trails", "candidates"),
    [
        pytest.param([FIRST, LIVE, CLONE], "21", id="clone"),
        pytest.param([CLONE, extend(LIVE, "live", 5)], "10", id="stopped clone"),
        pytest.param([MUCH_LATER, CLONE], "10", id="clone of an old image"),
        pytest.param([MUCH_LATER, extend(CLONE, "clone", 50)], "10", id="expired fork"),
        pytest.param([LIVE, CLONE, None], "20", id="clone before an old release"),
        pytest.param([FIRST, RESTORED, LIVE], "21", id="restored copy beside the original"),
        pytest.param([FIRST, LIVE, RESTORED], "2", id="restore"),
        pytest.param([LIVE, CLONE, RESTORED], "2", id="restore after a clone"),
        pytest.param([LIVE, FIRST], "1", id="slow machine"),
        pytest.param([FIRST, MUCH_LATER], "1", id="long outage"),
        pytest.param([None, FIRST, "unreadable", LIVE, None], "4", id="no evidence"),
    ],
)
def test_histories(trails, candidates):
    assert "".join(one[0].id for one in split_histories(with_trails(*trails))) == candidates


@pytest.mark.parametrize("seed", range(10))
def test_a_cluster_with_failed_backups_and_restores_has_one_history(seed):
    chance, trail, stored = random.Random(seed), FIRST, [FIRST]
    for night in range(30):
        if chance.random() < 0.1:
            trail = BackupTrail(f"epoch{night}")
        begun = [trail := extend(trail, "live") for _ in range(3)]
        stored += chance.sample(begun, chance.randrange(4))
    assert len(split_histories(with_trails(*stored))) == 1


def test_a_fork_needs_an_id_or_an_answer(monkeypatch):
    snapshots = with_trails(FIRST, LIVE, CLONE)
    monkeypatch.setattr("sys.stdin", keys := io.StringIO("\n3\n2\n"))
    with pytest.raises(StartError, match=r"--snapshot ID:\n2 .*\n1 .*$"):
        choose_snapshot(snapshots, None, unreachable)
    assert choose_snapshot(snapshots, "2", unreachable).id == "2"
    keys.isatty = lambda: True
    assert choose_snapshot(snapshots, None, unreachable).id == "1"


@pytest.mark.parametrize(("sound", "expected"), [("123", "2"), ("1", "1"), ("", "0")])
def test_the_newest_sound_database_is_chosen(sound, expected):
    snapshots = with_tags("verified", "", "", "inconsistent")
    assert choose_snapshot(snapshots, None, lambda one: one.id in sound).id == expected


def test_skipping_a_restore_does_not_hide_the_fork_before_it():
    snapshots = with_tags(f"trail={LIVE}", f"trail={CLONE}", f"inconsistent trail={RESTORED}")
    with pytest.raises(StartError, match="different copies"):
        choose_snapshot(snapshots, None, lambda _: True)


def test_an_outage_does_not_choose_an_older_backup():
    with pytest.raises(StartError, match=r"refused\n.*try again, or choose one with --snapshot"):
        choose_snapshot(with_tags("verified", ""), None, unreachable)


def test_nothing_is_chosen_without_a_sound_database():
    with pytest.raises(StartError, match="no backup has an intact database"):
        choose_snapshot(with_tags("", "inconsistent"), None, lambda _: False)


def test_the_newest_the_newest_sound_and_two_verified_ones_are_spared():
    snapshots = with_tags(*["verified"] * 3, "", "", "inconsistent", "inconsistent")
    rest = without_spared(snapshots, lambda one: one.is_verified, lambda one: one.may_be_sound)
    assert [one.id for one in rest] == ["5", "3", "0"]
