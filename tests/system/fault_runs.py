"""Runs a fault plan in a test."""

from __future__ import annotations

import contextlib
from pathlib import Path

from tests.network import changing_network
from tests.tools.faults.databases import Database
from tests.tools.faults.faults import possible
from tests.tools.faults.report import complaints
from tests.tools.faults.run import Outcome, Plan, Run
from tests.tools.faults.site import Site

SEED = 7


async def outcome_of(plan: Plan, database: Database, folder: Path) -> Outcome:
    """Run a plan with the faults available on this machine, and assert a clean outcome."""
    wires = "pull-wire" in plan.faults  # only if needed: browser tests must wait meanwhile
    network = changing_network() if wires else contextlib.nullcontext()
    with network, Site(folder, database, wires=wires) as site:
        faults = possible(site, plan.faults)
        outcome = await Run(site, plan._replace(faults=faults)).outcome()
    assert outcome.good, "\n".join([f"seed {plan.seed}", *complaints(outcome)])
    return outcome
