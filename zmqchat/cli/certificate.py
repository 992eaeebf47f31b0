"""The `zmqchat certificate` commands."""

import time
from typing import TYPE_CHECKING

import click

from zmqchat import config
from zmqchat.cli.common import ERROR, SUCCESS, with_config, write_json
from zmqchat.cli.terminal import echo
from zmqchat.errors import ConfigError
from zmqchat.file_access import replace_file
from zmqchat.service_account import rights_for

if TYPE_CHECKING:
    from zmqchat.web.certificates.folder import CertificateFolder, CertificateStatus

POLL_INTERVAL_S = 0.2
PICKUP_TIMEOUT_S = 30  # for a node to notice the request


@click.group("certificate")
def certificate_commands() -> None:
    """Show or renew the automatic HTTPS certificate."""


@certificate_commands.command()
@with_config
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def show(cfg: config.Config, as_json: bool) -> int:
    """Show the expiry, the next renewal and the last failure.

    Exits with 1 if there is no valid certificate.
    """
    status = _find_folder(cfg).read_status()
    if as_json:
        write_json(status)
    else:
        _print_status(status)
    return SUCCESS if status.valid else ERROR


@certificate_commands.command()
@with_config
def renew(cfg: config.Config) -> int:
    """Make the running node order a certificate now, and wait for it.

    Let's Encrypt allows five certificates per week for a domain, and five failures per hour.
    """
    folder = _find_folder(cfg)
    _require_node(folder)
    last_order_at = folder.read_history().ended_at
    replace_file(folder.renewal_request, b"")
    try:
        _wait_for_order(folder, last_order_at)
    finally:
        with rights_for(folder.path):
            folder.renewal_request.unlink(missing_ok=True)
    status = folder.read_status()
    _print_status(status)
    return ERROR if status.error else SUCCESS


def _find_folder(cfg: config.Config) -> CertificateFolder:
    from zmqchat.web.certificates.folder import CertificateFolder

    if not cfg.acme.enabled:
        raise ConfigError("acme.enabled: not set; see docs/operators/https.md")
    return CertificateFolder.from_config(cfg)


def _require_node(folder: CertificateFolder) -> None:
    if not folder.is_in_use():
        raise click.ClickException(f"no running node uses {folder.path}; start or restart the node")


def _wait_for_order(folder: CertificateFolder, last_order_at: int) -> None:
    from zmqchat.web.certificates.order_process import ORDER_TIMEOUT_S

    deadline = time.monotonic() + PICKUP_TIMEOUT_S + ORDER_TIMEOUT_S
    while folder.read_history().ended_at == last_order_at:
        _require_node(folder)
        if time.monotonic() > deadline:
            raise click.ClickException(
                "the node reported no result; see its log, and restart it if acme was changed"
            )
        time.sleep(POLL_INTERVAL_S)


def _print_status(status: CertificateStatus) -> None:
    from zmqchat.web.certificates.folder import format_time

    echo(status.summary)
    if status.failed_at is not None:
        echo(f"the last order failed on {format_time(status.failed_at)}: {status.error}")
    echo(f"next order: {format_time(status.renews_at)}")
