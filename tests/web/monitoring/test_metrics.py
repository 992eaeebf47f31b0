"""The files in docs/monitoring use only existing metrics, and their alerts are actionable."""

import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.web.one_node import one_node
from zmqchat.config import Mail

DOCS = Path(__file__).parents[3] / "docs"
NAME = re.compile(r"\b(?:zmqchat|process)_[a-z_]+")
SUFFIXES = {"counter": ["_total"], "histogram": ["_bucket", "_sum", "_count"], "gauge": [""]}


async def exposed(folder: Path) -> set[str]:
    """All metrics of a node, by their Prometheus names."""
    async with one_node(folder, mail=Mail(server="127.0.0.1:1", sender="a@b.example")) as node:
        return {
            metric.name + suffix
            for metric in node.services.registry.collect()
            for suffix in SUFFIXES[metric.type]
        }


def expressions() -> Iterator[str]:
    """All PromQL expressions."""
    for rule in rules():
        yield rule["expr"]
    for panel in json.loads((DOCS / "monitoring/grafana.json").read_text())["panels"]:
        for target in panel["targets"]:
            yield target["expr"]


def rules() -> list[dict[str, Any]]:
    """The alerts."""
    (group,) = yaml.safe_load((DOCS / "monitoring/alerts.yaml").read_text())["groups"]
    found: list[dict[str, Any]] = group["rules"]
    return found


async def test_referenced_metrics_exist(tmp_path: Path) -> None:
    """Checks the dashboard and the alerts; metrics.md must list exactly the existing metrics."""
    known = await exposed(tmp_path)
    named = {name for expression in expressions() for name in NAME.findall(expression)}
    assert named
    assert named - known == set()
    told = set(NAME.findall((DOCS / "reference/metrics.md").read_text()))
    plain = {re.sub("_(bucket|sum|count)$", "", name) for name in known}
    assert told - plain == set()
    assert {name for name in plain - told if name.startswith("zmqchat")} == set()


def test_every_alert_says_what_to_do() -> None:
    """It also states its severity."""
    for rule in rules():
        assert rule["labels"]["severity"] in ("page", "ticket"), rule
        assert len(rule["annotations"]["description"]) > 40, rule
        assert rule["annotations"]["summary"], rule


@pytest.mark.long
@pytest.mark.skipif(shutil.which("promtool") is None, reason="promtool is missing")
def test_alerts_fire_in_prometheus() -> None:
    tests = Path(__file__).with_name("alert_rule_tests.yaml")
    done = subprocess.run(["promtool", "test", "rules", tests], capture_output=True, check=False)
    assert done.returncode == 0, (done.stdout + done.stderr).decode()
