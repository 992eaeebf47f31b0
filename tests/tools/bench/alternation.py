"""Runs scenarios repeatedly, with the builds in turn."""

from collections.abc import Sequence
from pathlib import Path

import click

from tests.tools.bench import report
from tests.tools.bench.assist import assist, assist_light
from tests.tools.bench.backups import backups, backups_mariadb
from tests.tools.bench.builds import PEERS, Build
from tests.tools.bench.channels import channels
from tests.tools.bench.importing import importing
from tests.tools.bench.mail import mail
from tests.tools.bench.memory import memory
from tests.tools.bench.moving import moving
from tests.tools.bench.refill import refill
from tests.tools.bench.scenarios import PEER_SCENARIOS, SCENARIOS
from tests.tools.bench.settings import Settings
from tests.tools.bench.threads import threads
from tests.tools.bench.waiting import waiting

# Those that are added here run only if they are named.
KNOWN = {**SCENARIOS, "mail": mail, "channels": channels, "import": importing}
KNOWN |= {"waiting": waiting, "threads": threads, "moving": moving, "memory": memory}
KNOWN |= {"backups": backups, "backups-mariadb": backups_mariadb, "refill": refill}
KNOWN |= {"assist": assist, "assist-light": assist_light}


def alternate(
    names: Sequence[str], builds: Sequence[Build], settings: Settings, folder: Path, runs: int
) -> list[report.Run]:
    """Return the figures and ratios of each run. Peers take part only where they can."""
    own_builds = [build for build in builds if build not in PEERS]
    steps = [
        (name, build)
        for name in names
        for build in (builds if name in PEER_SCENARIOS else own_builds)
    ]
    measured = []
    for number in range(runs):
        run: report.Run = {}
        for name, build in steps:
            click.echo(f"run {number + 1}: {build.label(name)}", err=True)
            found = KNOWN[name](settings._replace(build=build), folder)
            run |= {build.label(key): figures for key, figures in found.items()}
        report.add_ratios(run, own_builds)
        measured.append(run)
        steps.reverse()  # so that a drift in the machine's speed favours no build
    return measured
