"""Plans the removal of a server's services. Data, configuration and backups stay."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from zmqchat.cli.server.backup_unit import set_monitored
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.machine_monitoring import forget_machine
from zmqchat.cli.server.plan import ServerChange
from zmqchat.cli.server.programs import list_services, run


def plan_removal(layout: ServerLayout) -> Iterator[ServerChange]:
    if units := [path for path in layout.packaged_units() if path.exists()]:
        patterns = [path.name.replace("@", "@*") for path in units]
        yield ServerChange("stop this machine's chat and backups", lambda: _stop(layout, patterns))
        yield ServerChange(f"remove their services from {layout.units}", lambda: _delete(units))


def _stop(layout: ServerLayout, patterns: Sequence[str]) -> None:
    templates = {service.partition("@")[0] for service in list_services()}
    run("systemctl", "stop", *patterns)
    if templates != {"zmqchat-forwarder"}:  # a forwarder has no access to the database
        forget_machine(layout)
    if layout.has_backup_timer():  # otherwise another machine may make the backups
        set_monitored(layout, is_monitored=False)


def _delete(units: Sequence[Path]) -> None:
    run("systemctl", "disable", *(path.name for path in units))  # and a template's instances
    for path in units:
        path.unlink()
    run("systemctl", "daemon-reload")
