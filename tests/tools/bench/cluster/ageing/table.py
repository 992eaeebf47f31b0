"""Compares the old cluster with the young and the restarted one."""

from collections.abc import Iterator

from tests.tools.bench.cluster.ageing.run import OLD, RESTARTED, YOUNG
from tests.tools.bench.report import Summary

# Title, figure, decimal places, and the stage by which the old cluster's figure is divided.
_ROWS = (
    ("memory of the larger node, MB", "mb_per_node", 1, YOUNG),
    ("Python's allocated blocks", "python_blocks", 0, YOUNG),
    ("idle statements per second", "idle_statements_per_s", 1, RESTARTED),
    ("idle CPU ms per second", "idle_cpu_ms_per_s", 1, RESTARTED),
    ("statements per conversation", "statements_each", 1, RESTARTED),
    ("CPU ms per conversation", "cpu_ms_each", 2, RESTARTED),
    ("events for the idle desk", "idle_events", 0, None),
    ("old cases among them", "old_cases", 0, None),
)


def ageing_table(result: Summary) -> Iterator[str]:
    if OLD not in result:
        return
    titles = {one: f"at {result[one]['conversations'].median:,.0f}" for one in (YOUNG, OLD)}
    titles[RESTARTED] = "restarted"
    yield f"| Two nodes | {' | '.join(titles.values())} | ratio {titles[OLD]} |"
    yield "|---|--:|--:|--:|---|"
    for title, figure, places, yardstick in _ROWS:
        values = {stage: result[stage][figure].median for stage in titles}
        cells = " | ".join(f"{value:,.{places}f}" for value in values.values())
        ratio = "-"
        if yardstick and values[yardstick]:
            ratio = f"{values[OLD] / values[yardstick]:.2f} ({titles[yardstick]} = 1)"
        yield f"| {title} | {cells} | {ratio} |"
