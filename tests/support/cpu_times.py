"""Measures each test's CPU time, with its fixtures and child processes, and lists it by file."""

import itertools
import os
from collections import Counter
from collections.abc import Generator
from pathlib import Path

import pytest

from tests.support.linux import IS_LINUX
from tests.support.processes import child_pids

SLOWEST_FILES_SHOWN = 15


def total_cpu_s() -> float:
    """CPU seconds of this process and its descendants; on Linux, also of those that still run."""
    return _cpu_ticks(os.getpid()) / os.sysconf("SC_CLK_TCK") if IS_LINUX else sum(os.times()[:4])


def _cpu_ticks(pid: int) -> int:
    try:
        fields = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
        children = child_pids(pid)
    except OSError:  # it has ended
        return 0
    own_and_ended_children = fields[11:15]  # see proc_pid_stat(5)
    return sum(map(int, own_and_ended_children)) + sum(map(_cpu_ticks, children))


class CpuTimes:
    """A pytest plug-in. The times travel with the reports, from the workers to the summary."""

    def __init__(self) -> None:
        self._start_s: float | None = None
        self._is_measured = False

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(self, item: pytest.Item, nextitem: pytest.Item | None) -> None:
        """Reading /proc costs more than many a test, so a file's last test gets the file's time."""
        is_last = nextitem is None or nextitem.path != item.path
        self._is_measured = is_last or item.config.getoption("--cpu-above") is not None
        if self._start_s is None:
            self._start_s = total_cpu_s()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        report.cpu_s = 0.0
        if self._is_measured:
            # Per phase, since the total drops when a teardown leaves orphans, as a browser's does.
            start_s, self._start_s = self._start_s, total_cpu_s()
            report.cpu_s = max(0, self._start_s - start_s)
        return report

    def pytest_terminal_summary(
        self, terminalreporter: pytest.TerminalReporter, config: pytest.Config
    ) -> None:
        files, tests, durations = Counter(), Counter(), Counter()
        for report in itertools.chain(*terminalreporter.stats.values()):
            if hasattr(report, "cpu_s"):
                files[report.fspath] += report.cpu_s
                durations[report.fspath] += report.duration
                tests[report.nodeid] += report.cpu_s
        if (limit_s := config.getoption("--cpu-above")) is not None:
            terminalreporter.section(f"tests above {limit_s} s of CPU time")
            for test, seconds in tests.most_common():
                if seconds > limit_s:
                    terminalreporter.line(f"{seconds:.2f} s {test}")
        shown = None if config.getoption("--file-times") else SLOWEST_FILES_SHOWN
        if shown is None or len(files) > shown:
            terminalreporter.section(f"slowest files, of {files.total():.0f} s of CPU time")
            for file, seconds in files.most_common(shown):
                terminalreporter.line(
                    f"{seconds:.1f} s CPU, {durations[file]:.1f} s in all: {file}"
                )
