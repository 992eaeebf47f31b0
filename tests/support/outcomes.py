"""Counts the tests' outcomes for the last line of ``scripts/test``."""

from collections.abc import Mapping, Sequence

import pytest


def count_outcomes(stats: Mapping[str, Sequence[pytest.TestReport]]) -> tuple[int, int, int]:
    """Count the passed, failed and skipped tests once each, even if a fixture failed afterwards."""

    def tests(*categories: str) -> set[str]:
        return {report.nodeid for name in categories for report in stats.get(name, ())}

    failed = tests("failed", "error")
    skipped = tests("skipped", "xfailed") - failed
    return len(tests("passed", "xpassed") - failed), len(failed), len(skipped)
