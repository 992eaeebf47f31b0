"""The tables of scripts/performance, and their places in the manual."""

import contextlib
import re
from unittest import mock

from click.testing import CliRunner

from tests.support.processes import ROOT
from tests.tools.bench.report import summary
from tests.tools.performance import __main__ as command
from tests.tools.performance import parts, tables


def test_a_table_has_rounded_medians_and_ranges():
    result = summary([{"burst": {"rate": rate, "lost": 0}} for rate in (12_345, 0.0456, 4_649)])
    rows = [("Rate", "Lost"), ("{burst.rate with range}", "{burst.lost with range}")]
    expected = "| Rate | Lost |\n|---|---|\n| 4,600 (0.046 to 12,000) | 0 |"
    assert tables.format_table(rows, result) == expected


def test_only_the_marked_paragraph_is_replaced():
    page = "Before\n\n<!-- scripts/performance: speed -->\n\n{}\n\nAfter\n"
    assert tables.replace_marked(page.format("| a |\n| b |"), {"speed": "new"}) == page.format(
        "new"
    )


def test_a_repeated_command_measures_only_the_part_that_failed(tmp_path, monkeypatch):
    good = mock.Mock(return_value=[{"good": {"lost": 0}}])
    flaky = mock.Mock(side_effect=[[{"flaky": {"lost": count}}] for count in (1, 0)])
    monkeypatch.setattr(parts, "PARTS", {"speed": flaky, "faults": good})
    monkeypatch.setattr(command, "_git", lambda *_: "")
    monkeypatch.setattr(command, "workspace", lambda _: contextlib.nullcontext(tmp_path))
    arguments = (str(tmp_path), "--only=speed", "--only=faults")
    first, second = (CliRunner().invoke(command.main, arguments) for _ in range(2))
    assert (first.exit_code, second.exit_code) == (1, 0)
    assert "flaky: lost 1 to 1" in first.stderr
    assert re.search(r"faults +[\d.]+ min", second.stderr)
    assert (flaky.call_count, good.call_count) == (2, 1)


def test_the_command_writes_every_table_of_the_page():
    performance, installation = (page.read_text() for page in tables.PAGES)
    marked = [name for _, name in tables.MARKED.findall(performance + installation)]
    assert sorted(marked) == sorted([*tables.TABLES, "machine", "sizing"])
    assert "|---" not in tables.MARKED.sub("", performance)


def test_the_readme_repeats_the_measured_figures():
    page = tables.PAGES[0].read_text()

    def medians(label):
        return re.findall(r"\| ([\d.]+) ", re.search(rf"{label} (\|.*)", page)[1])

    killed, _, frozen = medians("to replay, median")
    readme = (ROOT / "README.md").read_text()
    assert f"back on another after {killed} s" in readme
    assert f"takes {frozen} s, and {medians('the same, longest')[2]} s for the slowest" in readme
    assert f"costs {medians('CPU time per conversation')[1]} ms of CPU time" in readme
