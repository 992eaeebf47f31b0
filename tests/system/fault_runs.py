"""Runs a fault plan in a test."""

from pathlib import Path

from tests.tools.faults.databases import Database
from tests.tools.faults.faults import possible
from tests.tools.faults.report import complaints
from tests.tools.faults.run import Outcome, Plan, Run
from tests.tools.faults.site import Site

SEED = 7


async def outcome_of(plan: Plan, database: Database, folder: Path) -> Outcome:
    """Run a plan with the faults available on this machine, and assert a clean outcome."""
    with Site(folder, database, wires=False) as site:
        faults = possible(site, plan.faults)
        outcome = await Run(site, plan._replace(faults=faults)).outcome()
    assert outcome.good, "\n".join([f"seed {plan.seed}", *complaints(outcome)])
    return outcome
