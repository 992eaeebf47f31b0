"""The command line of ``scripts/faults``."""

import asyncio
import json
import random
import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource
from rich.console import Console

from tests.support import mail_servers, mysql, releases
from tests.support.browser import chromium
from tests.support.cluster_processes import OwnArgv
from tests.support.database_clusters import Galera, GroupReplication
from tests.support.databases import MariaServer, MysqlServer
from tests.tools.faults import clocks
from tests.tools.faults.browsers.faults import BROWSER_FAULTS
from tests.tools.faults.browsers.run import BrowserPlan, run_browsers
from tests.tools.faults.databases import ClusterDatabase, Database, ServerDatabase, SqliteFile
from tests.tools.faults.faults import FAULTS, possible
from tests.tools.faults.forgetful_node import forgetting_after
from tests.tools.faults.mail.faults import MAIL_FAULTS
from tests.tools.faults.mail.run import MailPlan, run_mail
from tests.tools.faults.report import as_data, show
from tests.tools.faults.run import Plan, Run
from tests.tools.faults.silent_host import SILENT_HOST
from tests.tools.faults.site import Site
from zmqchat.config import new_key

SEEDS = 1_000_000
SHOWN_VIOLATIONS = 30
SILENT_HOST_MINUTES = 2  # shorter runs have this fault only on request
DATABASES: dict[str, Callable[[Path], Database]] = {
    "sqlite": SqliteFile,
    "mariadb": lambda folder: ServerDatabase(folder, MariaServer),
    "mysql": lambda folder: ServerDatabase(folder, MysqlServer),
    "galera": lambda folder: ClusterDatabase(folder, Galera),
    "group-replication": lambda folder: ClusterDatabase(folder, GroupReplication),
}
MYSQL = ("mysql", "group-replication")  # MySQL is downloaded on first use
BROWSER_OPTIONS = ("browsers", "minutes", "seed", "only", "file")


def parse_faults(
    context: click.Context, _option: click.Parameter, text: str | None
) -> Sequence[str]:
    """Parse a comma-separated list of faults; the default is all of them."""
    known = list(MAIL_FAULTS if context.params["mails"] else FAULTS)
    if context.params["browsers"]:
        known = list(BROWSER_FAULTS)
    names = list(known) if text is None else [name.strip() for name in text.split(",")]
    for name in names:
        if name not in known:
            raise click.BadParameter(f"{name!r}; expected any of {', '.join(known)}")
    return names


def fit_to_duration(faults: Sequence[str], minutes: float, console: Console) -> Sequence[str]:
    source = click.get_current_context().get_parameter_source("only")
    if minutes >= SILENT_HOST_MINUTES or source is ParameterSource.COMMANDLINE:
        return faults
    console.print(f"skipped: {SILENT_HOST}, it needs --only or --minutes {SILENT_HOST_MINUTES}")
    return [name for name in faults if name != SILENT_HOST]


def make_clocks(database: Database, folder: Path, nodes: int) -> clocks.Clocks:
    """With SQLite, all nodes run on one machine, and share its clock."""
    if clocks.find_library() is None:
        raise click.ClickException(clocks.MISSING)
    if database.server is None:
        return clocks.Clocks(folder, ())
    made = clocks.Clocks(folder, [f"n{number}" for number in range(1, nodes + 1)])
    database.server.prefix = made.prefix(clocks.DATABASE)
    return made


def make_argv(folder: Path, plan: Plan, stepped: clocks.Clocks | None, old_node: bool) -> OwnArgv:
    if old_node:
        releases.unpack(folder / "released")

    def own_argv(name: str, argv: Sequence[str]) -> Sequence[str]:
        is_old = old_node and name == "n1"
        if plan.forget_after_s and not is_old:
            argv = forgetting_after(plan.forget_after_s)(name, argv)
        if stepped is not None:
            argv = stepped.node_argv(name, argv)
        return releases.by_release(folder / "released", ())(name, argv) if is_old else argv

    return own_argv


def run(
    database: Database,
    folder: Path,
    plan: Plan,
    console: Console,
    *,
    nodes: int,
    forwarders: int,
    steps_clocks: bool,
    old_node: bool,
) -> dict[str, Any]:
    stepped = make_clocks(database, folder, nodes) if steps_clocks else None
    argv = make_argv(folder, plan, stepped, old_node)
    keys_file = None
    if old_node:  # without keys, it does not hear the others
        keys_file = folder / "mesh.keys"
        keys_file.touch(0o600)
        keys_file.write_text(new_key())
    with Site(
        folder,
        database,
        nodes=nodes,
        forwarders=forwarders,
        wires=True,
        own_argv=argv,
        keys_file=keys_file,
    ) as site:
        for name, reason in site.missing.items():
            console.print(f"skipped: {name}, {reason}")
        faults = possible(site, plan.faults)
        if not faults:
            raise click.UsageError(f"none of {', '.join(plan.faults)} is supported here")
        outcome = asyncio.run(Run(site, plan._replace(faults=faults), stepped).outcome())
    show(outcome, console)
    return as_data(outcome)


def run_with_mail(
    database: Database, folder: Path, plan: MailPlan, console: Console
) -> dict[str, Any]:
    if not mail_servers.is_installed():
        raise click.ClickException(f"{mail_servers.MISSING}; scripts/test installs them")
    with mail_servers.MailServers() as servers:
        figures, violations = asyncio.run(run_mail(plan, servers, database, folder))
    console.print(figures)
    for kind, description in violations[:SHOWN_VIOLATIONS]:
        console.print(f"{kind}: {description}", markup=False)
    return figures


def refuse_other_options(context: click.Context) -> None:
    for option in context.command.params:
        is_given = context.get_parameter_source(option.name or "") is ParameterSource.COMMANDLINE
        if is_given and option.name not in BROWSER_OPTIONS:
            raise click.UsageError(f"{option.opts[0]} cannot be combined with --browsers")


def run_with_browsers(folder: Path, plan: BrowserPlan) -> dict[str, Any]:
    with chromium() as browser:
        if browser is None:
            raise click.ClickException("Chromium is missing; scripts/test installs it")
        outcome = run_browsers(plan, browser, folder)
    click.echo(outcome.report)
    return outcome.figures


@click.command()
@click.option(
    "--browsers",
    is_flag=True,
    is_eager=True,
    help=f"Test the pages instead, in Chromium. Its faults: {', '.join(BROWSER_FAULTS)}.",
)
@click.option("--minutes", default=1.0, show_default=True, type=click.FloatRange(min=0.0))
@click.option("--seed", type=int, help="Seed for the faults; random by default.")
@click.option("--database", default="sqlite", show_default=True, type=click.Choice(list(DATABASES)))
@click.option(
    "--mails",
    default=0,
    type=click.IntRange(0, 5000),
    is_eager=True,
    help=f"Test e-mail instead, with this many mails. Its faults: {', '.join(MAIL_FAULTS)}.",
)
@click.option(
    "--conversation-per",
    type=click.Choice(["thread", "sender"]),
    default="thread",
    help="The setting of the mailbox, with --mails.",
)
@click.option("--only", callback=parse_faults, help=f"Comma-separated faults: {', '.join(FAULTS)}.")
@click.option(
    "--every", default=5.0, show_default=True, type=click.FloatRange(0.1), help="Seconds."
)
@click.option("--nodes", default=3, show_default=True, type=click.IntRange(2))
@click.option("--forwarders", default=2, show_default=True, type=click.IntRange(1))
@click.option("--clients", default=60, show_default=True, type=click.IntRange(1))
@click.option(
    "--burst",
    default=200,
    show_default=True,
    type=click.IntRange(1),
    help="Messages per client in a burst.",
)
@click.option(
    "--forget-after",
    type=click.FloatRange(2),
    help="Seconds until nodes forget an idle conversation. The run fails if none is forgotten.",
)
@click.option(
    "--clocks",
    "steps_clocks",
    is_flag=True,
    help="Also step the clocks of the database and of single nodes; for sqlite and mariadb.",
)
@click.option("--old-node", is_flag=True, help="Run the last release as n1.")
@click.option(
    "--json", "file", type=click.Path(path_type=Path), help="Write the results to this file."
)
def main(
    *,
    browsers: bool,
    minutes: float,
    seed: int | None,
    database: str,
    mails: int,
    conversation_per: str,
    only: Sequence[str],
    every: float,
    nodes: int,
    forwarders: int,
    clients: int,
    burst: int,
    forget_after: float | None,
    steps_clocks: bool,
    old_node: bool,
    file: Path | None,
) -> None:
    """Inject random faults into a local cluster, and verify message delivery.

    The desk and the customers chat during the faults. Then everything is repaired, and every
    message must be acknowledged, stored, and delivered to each recipient once and in order.
    Otherwise the run exits with 1. Faults that the machine or the database does not support are
    skipped; pull-wire, full-disk and --mails need root.

    Runs of two minutes or more begin with silent-host, which adds about 75 s. Presence must be
    right within 10 s of the host's return.

    With --mails, customers write through a local Dovecot and Postfix. Some mails have files, lack
    or share a Message-ID, or arrive twice; visitors switch between chat and e-mail; some answers
    bounce or are undone. Every text and file must be in the right conversation, once and in the
    mailbox's order, and no old mail may appear. Every answer must arrive, or show as unknown or
    failed. It may arrive twice only with the same Message-ID.

    With --browsers, customers and agents use the pages of two nodes. Every text shown as sent must
    be stored once, for the recipient shown, and no other text may be. No typed text may vanish.
    Each mail must equal one Send, and none may leave twice or after a confirmed Undo.
    Afterwards, each screen must equal a freshly loaded one.
    """
    if browsers:
        refuse_other_options(click.get_current_context())
    if mails and forget_after:
        raise click.UsageError("--forget-after cannot be combined with --mails")
    if mails and (steps_clocks or old_node):
        raise click.UsageError("--clocks and --old-node cannot be combined with --mails")
    if steps_clocks and database not in ("sqlite", "mariadb"):
        raise click.UsageError(f"--clocks needs sqlite or mariadb, not {database}")
    console = Console()
    if database in MYSQL:
        try:
            mysql.fetch()
        except mysql.FetchError as error:
            raise click.ClickException(str(error)) from None
    seed = random.randrange(SEEDS) if seed is None else seed
    console.print(f"seed {seed}")
    with tempfile.TemporaryDirectory(prefix="faults-") as folder:
        place = DATABASES[database](Path(folder))
        if browsers:
            figures = run_with_browsers(Path(folder), BrowserPlan(seed, minutes * 60, only))
        elif mails:
            mail_plan = MailPlan(
                seed, mails, minutes * 60, every, only, nodes, forwarders, conversation_per
            )
            figures = run_with_mail(place, Path(folder), mail_plan, console)
        else:
            faults = fit_to_duration(only, minutes, console)
            plan = Plan(seed, minutes * 60, every, clients, burst, faults, forget_after)
            figures = run(
                place,
                Path(folder),
                plan,
                console,
                nodes=nodes,
                forwarders=forwarders,
                steps_clocks=steps_clocks,
                old_node=old_node,
            )
    if file is not None:
        file.write_text(json.dumps(figures, indent=2) + "\n")
    if not figures["good"]:
        console.print(f"FAILED; repeat with --seed {seed}", style="red")
        raise SystemExit(1)


if __name__ == "__main__":
    main()
