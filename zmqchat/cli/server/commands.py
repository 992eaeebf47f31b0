"""The commands of `zmqchat server`."""

import signal
import sys
from pathlib import Path

import click

from zmqchat import __version__
from zmqchat.cli.common import ERROR, SUCCESS, confirm_action
from zmqchat.cli.server import checks
from zmqchat.cli.server.backup_commands import (
    OFFSITE_ADVICE,
    server_backup,
    server_recover,
    with_layout,
    yes_option,
)
from zmqchat.cli.server.choices import SetupChoices, parse_domain
from zmqchat.cli.server.joining import plan_join
from zmqchat.cli.server.layout import ACCOUNT, ServerLayout
from zmqchat.cli.server.plan import apply_plan, print_plan
from zmqchat.cli.server.programs import list_services, run_release
from zmqchat.cli.server.removal import plan_removal
from zmqchat.cli.server.restic.settings import settings_path
from zmqchat.cli.server.setup import plan_setup
from zmqchat.cli.server.upgrade import ServerUpgrade
from zmqchat.cli.terminal import echo
from zmqchat.errors import StartError

_STOP_SIGNALS = (signal.SIGHUP, signal.SIGINT, signal.SIGTERM)


@click.group("server")
def server_commands() -> None:
    """Put the chat online, back it up, upgrade or remove it."""


@server_commands.command("setup")
@click.argument("domain", callback=lambda _context, _param, text: parse_domain(text))
@click.option("--email", metavar="ADDRESS", help="Contact address for the certificate authority.")
@click.option("--acme-directory", metavar="URL", help="Another authority than Let's Encrypt.")
@click.option("--dry-run", is_flag=True, help="Check, and list the changes without making them.")
@click.option("--skip-checks", is_flag=True, help="Do not check DNS and ports.")
@yes_option
@with_layout
def server_setup(
    layout: ServerLayout,
    domain: str,
    email: str | None,
    acme_directory: str | None,
    dry_run: bool,
    skip_checks: bool,
    yes: bool,
) -> int:
    """Run the chat at DOMAIN, with HTTPS and daily backups.

    DOMAIN is a name such as chat.example.com that points to this server. The command lists its
    changes and asks first. It is safe to repeat, also with a corrected domain.
    """
    _require_installation(layout)
    choices = SetupChoices.from_options(layout, domain, email, acme_directory)
    plan = list(plan_setup(layout, choices))
    if not skip_checks:
        _check_network(domain)
    print_plan(plan)
    echo(f"By continuing, you accept the terms of {choices.describe_terms()}")
    if dry_run:
        echo("This was a dry run; nothing was changed.")
        return SUCCESS
    if not confirm_action("Continue?", yes=yes):
        return ERROR
    apply_plan(plan)
    _print_welcome(layout)
    return SUCCESS


def _require_installation(layout: ServerLayout) -> None:
    checks.require_root_and_systemd()
    if not layout.release_link.exists():
        raise StartError(f"{layout.release_link} is missing: run the source's scripts/install")


def _check_network(domain: str) -> None:
    obstacles = list(checks.find_obstacles(domain))
    for obstacle in obstacles:
        echo(f"{'error' if obstacle.is_fatal else 'note'}: {obstacle.text}", err=True)
    if any(obstacle.is_fatal for obstacle in obstacles):
        raise StartError("nothing was changed; if a check is mistaken, add --skip-checks")


def _print_welcome(layout: ServerLayout) -> None:
    from zmqchat.store.accounts.accounts import LINK_MINUTES

    config = layout.load_config()
    command = ("user", "link", config.support.account)
    link = run_release(layout.release_link, *command, "--config", layout.config)
    echo(
        f"\nYour chat is running at {config.url}/\n"
        f"{OFFSITE_ADVICE}\n\n"
        f"Open this link to sign in. It works once, within {LINK_MINUTES} minutes:\n\n"
        f"    {link}\n\n"
        f"For a new link, run: sudo zmqchat {' '.join(command)}"
    )


@server_commands.command("join")
@click.option("--forwarder", metavar="NAME", help="Run this forwarder instead of a node.")
@yes_option
@with_layout
def server_join(layout: ServerLayout, forwarder: str | None, yes: bool) -> int:
    """Run a node of a cluster on this machine.

    Copy the cluster's /etc/zmqchat here first. Repeat the command to apply a changed configuration.
    """
    _require_installation(layout)
    plan = list(plan_join(layout, forwarder))
    print_plan(plan)
    if not confirm_action("Continue?", yes=yes):
        return ERROR
    apply_plan(plan)
    return SUCCESS


@server_commands.command("upgrade")
@click.option("--skip-backup", is_flag=True, help="Make no backup, because you have one.")
@yes_option
@with_layout
def server_upgrade(layout: ServerLayout, skip_backup: bool, yes: bool) -> int:
    """Switch the services to this release.

    The new release's scripts/install runs this for you. It makes a backup, restarts one service at
    a time, and returns to the old release if one does not start.
    """
    checks.require_root_and_systemd()
    upgrade = ServerUpgrade(layout, Path(sys.prefix))
    upgrade.check()
    services = list_services()
    plan = list(upgrade.plan(services, skip_backup=skip_backup))
    print_plan(plan)
    if not confirm_action("Continue?", yes=yes):
        return ERROR
    for number in _STOP_SIGNALS:  # a lost terminal must not leave half an upgrade
        signal.signal(number, signal.default_int_handler)
    try:
        apply_plan(plan)
    except (StartError, OSError, KeyboardInterrupt) as error:
        for number in _STOP_SIGNALS:  # nor must a second Ctrl-C
            signal.signal(number, signal.SIG_IGN)
        raise StartError(f"{str(error) or 'interrupted'}\n{upgrade.roll_back()}") from error
    echo(f"\nUpgraded to {__version__}. The previous release stays in {upgrade.old}.")
    if not settings_path(layout).exists():
        echo("For smaller, encrypted backups, run: sudo zmqchat server backup switch")
    if not services:
        echo("The chat was not running, and was not started.")
    return SUCCESS


@server_commands.command("remove")
@yes_option
@with_layout
def server_remove(layout: ServerLayout, yes: bool) -> int:
    """Stop the chat and remove its services; keep all data."""
    checks.require_root_and_systemd()
    if not (plan := list(plan_removal(layout))):
        echo("No services are installed; nothing was changed.")
        return SUCCESS
    print_plan(plan)
    if not confirm_action("No data is deleted. Continue?", yes=yes):
        return ERROR
    apply_plan(plan)
    echo(
        f"\nThe chat is offline on this machine. These remain, with the account {ACCOUNT}:\n"
        f"  messages and accounts     {layout.data}\n"
        f"  configuration and secret  {layout.config.parent}\n"
        f"  backups                   {layout.backups}\n"
        f"  the program               {layout.release_link}\n"
        "To bring the chat back, run: sudo zmqchat server setup DOMAIN\n"
        "In a cluster, run this instead: sudo zmqchat server join"
    )
    return SUCCESS


server_commands.add_command(server_backup)
server_commands.add_command(server_recover)
