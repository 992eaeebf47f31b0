"""The words in which restic 0.14 to 0.19 reports a partial result, while it exits with 0."""

import pytest

from zmqchat.cli.server.programs import ProgramError
from zmqchat.cli.server.restic import gaps

ID = "0123abcd" * 8


@pytest.mark.parametrize(
    "line",
    [
        f"could not load snapshot {ID[:8]}: timeout",
        f'Ignoring "{ID}", could not load snapshot: timeout',
        f'Ignoring "{ID}": failed to load snapshot {ID[:8]}: timeout',
        f'unable to modify the tags for snapshot ID "{ID}", ignoring: timeout',
        f" ... which belongs to snapshot {ID}\n",
    ],
)
def test_a_skipped_snapshot_is_reported_once(line):
    found = []
    gaps.report_gaps("/disk", [line, line], found.append)
    (gap,) = found
    assert str(gap).startswith(f"restic skipped the snapshot {ID[:8]} in /disk: ")


def test_a_failed_listing_is_an_error_even_where_gaps_are_accepted():
    with pytest.raises(ProgramError, match="cannot list the snapshots in /disk: timeout"):
        gaps.report_gaps("/disk", ["could not load snapshots: timeout"], gaps.warn)


def test_a_retry_is_no_gap():
    retry = f"Load(<snapshot/{ID[:10]}>, 0, 0) returned error, retrying after 1s: timeout"
    gaps.report_gaps("/disk", [retry], gaps.refuse)
