"""`zmqchat user`: manages accounts."""

import sys
from collections.abc import Sequence
from typing import TYPE_CHECKING

import click

from zmqchat.cli import common
from zmqchat.cli.common import open_database, parse_account_name, prompt_new_password, with_config
from zmqchat.cli.terminal import echo
from zmqchat.config import Config, image, text_file
from zmqchat.protocol.client_events import Role

if TYPE_CHECKING:
    from zmqchat.store.db.records import AccountRecord

LINK_PATH = "/sign-in#link="
GUESSED_URL_NOTE = (
    f"If the port is published elsewhere, replace localhost:{image.PORT} in the link."
)
AUDITOR = "auditor"  # not a `Role`: an auditor is stored as an agent with the auditor flag

_name_argument = click.argument("name", callback=parse_account_name)
_password_stdin_option = click.option(
    "--password-stdin", is_flag=True, help="Read the password from stdin instead of prompting."
)


@click.group("user")
def user_commands() -> None:
    """Manage accounts."""


@user_commands.command("add")
@with_config
@_name_argument
@click.option(
    "--role",
    type=click.Choice([*(role.value for role in Role if role is not Role.BOT), AUDITOR]),
    help="Account role. Default: agent (admin for the desk account).",
)
@click.option("--display-name", metavar="TEXT", help="Name shown to others, by default NAME.")
@_password_stdin_option
def user_add(
    config: Config, name: str, role: str | None, display_name: str | None, password_stdin: bool
) -> None:
    """Create the account NAME.

    Prompts for a password, unless the role is customer.
    """
    default_role = Role.ADMIN if name == config.support.account else Role.AGENT
    is_auditor = role == AUDITOR
    account_role = Role.AGENT if is_auditor else Role(role or default_role)
    if is_auditor and default_role is Role.ADMIN:
        raise click.UsageError("the desk's own account cannot be an auditor")
    if account_role is Role.CUSTOMER and password_stdin:
        raise click.UsageError("a customer's account has no password")

    from zmqchat.store.accounts import accounts

    password = (
        None if account_role is Role.CUSTOMER else _read_new_password(from_stdin=password_stdin)
    )
    with open_database(config, may_create=True) as transactions:
        accounts.add_user(
            transactions,
            name,
            role=account_role,
            display_name=display_name,
            password=password,
            auditor=is_auditor,
        )
    echo(f"added {name}, role {role or default_role}")


@user_commands.command("passwd")
@with_config
@_name_argument
@_password_stdin_option
def user_passwd(config: Config, name: str, password_stdin: bool) -> None:
    """Change NAME's password, and end all other access.

    NAME's sessions, tokens, second factors, e-mail address and single sign-on link are removed,
    since a thief could have added or kept them.
    """
    from zmqchat.store.accounts import accounts, factors

    password = _read_new_password(from_stdin=password_stdin)
    with open_database(config) as transactions:
        email = accounts.get(transactions.database, name).email
        had_factors = bool(factors.list_for_user(transactions.database, name))
        account = accounts.set_password(transactions, name, password)
    echo(f"changed the password for {name}")
    if had_factors:
        echo("removed the second factors; add them again in the profile")
    if email != account.email:
        echo(f"removed the address {email}; sign in as {name}, and enter one in the profile")


@user_commands.command("reset-factors")
@with_config
@_name_argument
def user_reset_factors(config: Config, name: str) -> None:
    """Remove NAME's second factors and end their sessions."""
    from zmqchat.store.accounts import factors

    with open_database(config) as transactions:
        factors.reset(transactions, name)
    echo(f"removed {name}'s second factors")


@user_commands.command("disable")
@with_config
@_name_argument
def user_disable(config: Config, name: str) -> None:
    """Disable the account NAME and close its sessions."""
    from zmqchat.store.accounts import accounts
    from zmqchat.store.channels import blocking

    with open_database(config) as transactions:
        accounts.disable_user(transactions, name)
        blocking.share(transactions, name)
    echo(f"disabled {name}")


@user_commands.command("enable")
@with_config
@_name_argument
def user_enable(config: Config, name: str) -> None:
    """Enable the account NAME again."""
    from zmqchat.store.accounts import accounts
    from zmqchat.store.channels import blocking

    with open_database(config) as transactions:
        accounts.enable_user(transactions, name)
        blocking.share(transactions, name)
    echo(f"enabled {name}")


@user_commands.command("list")
@with_config
@click.option("--all", "customers", is_flag=True, help="Include customer accounts.")
@click.option("--json", "json", is_flag=True, help="Write JSON.")
def user_list(config: Config, customers: bool, json: bool) -> None:
    """List agents, admins and bots, and how they sign in."""
    from zmqchat.store.accounts import accounts, factors

    with open_database(config) as transactions:
        users = accounts.list_users(transactions, customers=customers)
        kinds = factors.kinds_by_user(transactions.database)
    if json:
        common.write_json([_account_record(user, kinds.get(user.name, [])) for user in users])
    else:
        columns = ("name", "role", "display name", "password", "state", "factors", "single sign-on")
        rows = [_account_row(user, kinds.get(user.name, [])) for user in users]
        common.print_table(columns, rows)


def _read_new_password(*, from_stdin: bool) -> str:
    """Read a password from stdin, without a final line break, or prompt for it."""
    if not from_stdin:
        return prompt_new_password()
    try:
        text = text_file.decode(sys.stdin.buffer.read())
    except ValueError as error:
        raise click.UsageError(f"the password on standard input: {error}") from None
    return text.removesuffix("\n").removesuffix("\r")


def _account_record(account: AccountRecord, factors: Sequence[str]) -> dict[str, object]:
    optional = {"factors": factors, "ssoIssuer": account.sso_issuer}
    return account.to_record() | {key: value for key, value in optional.items() if value}


def _account_row(account: AccountRecord, factors: Sequence[str]) -> tuple[str, ...]:
    return (
        account.name,
        AUDITOR if account.auditor else account.role,
        account.display_name,
        "no" if account.password_hash is None else "yes",
        "disabled" if account.disabled else "",
        ",".join(factors),
        account.sso_issuer,
    )


@user_commands.command("link")
@with_config
@_name_argument
def user_link(config: Config, name: str) -> None:
    """Print a one-time sign-in link for NAME.

    The link is valid on all nodes.
    """
    from zmqchat.store.accounts import accounts
    from zmqchat.store.db import nodes

    with open_database(config, may_create=True) as transactions:
        if name == config.support.account:
            accounts.ensure_desk_account(transactions, name, name)  # as every node does at startup
        link = accounts.create_link(transactions, name)
        running = {node.url for node in nodes.list_registered(transactions.database) if node.http}
    for url in (_node_urls(config) if config.nodes else sorted(running)) or [config.url or ""]:
        echo(f"{url}{LINK_PATH}{link}")
    if image.lacks_url(config):
        echo(GUESSED_URL_NOTE, err=True)
    echo(f"The link can be used once and expires in {accounts.LINK_MINUTES} minutes.", err=True)


def _node_urls(config: Config) -> list[str]:
    """Return the distinct public URLs of the nodes that the configuration lists."""
    nodes = [node for node in config.nodes if config.url or node.url or node.http_address.port]
    return list(dict.fromkeys(map(config.node_url, nodes)))
