"""Plans the service of a machine that has a copy of a cluster's configuration."""

import os
import stat
from collections.abc import Iterator, Sequence
from pathlib import Path

from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.machine_monitoring import plan_monitoring
from zmqchat.cli.server.plan import ServerChange
from zmqchat.cli.server.programs import run_release
from zmqchat.cli.server.setup import enable_service, plan_account, plan_units
from zmqchat.config.joining import host_node_name
from zmqchat.errors import StartError


def plan_join(layout: ServerLayout, forwarder: str | None) -> Iterator[ServerChange]:
    service = _check_service(layout, forwarder)
    yield from plan_account(layout)
    if files := sorted(filter(_has_lost_group, layout.config.parent.glob("*"))):
        names = ", ".join(file.name for file in files)
        yield ServerChange(f"let the services read {names}", lambda: _give_folder_group(files))
    yield from plan_units(layout)
    yield ServerChange(
        f"start or restart {service}, and start it after every reboot",
        lambda: enable_service(service),
    )
    yield from plan_monitoring(layout, [service])


def _check_service(layout: ServerLayout, forwarder: str | None) -> str:
    """Return the service's name, or raise `StartError` if it could not start."""
    if not layout.config.exists() or not (config := layout.load_config()).join.enabled:
        raise StartError(
            f"expected the cluster's {layout.config}, with join.enabled;"
            " see docs/operators/several-machines.md"
        )
    if forwarder is None:
        # Otherwise the node, and with it systemctl, would wait for the database.
        run_release(layout.release_link, "db", "status", "--config", layout.config)
        return f"zmqchat@{host_node_name()}"
    if forwarder not in (one.name for one in config.forwarders):
        raise StartError(f"--forwarder: {layout.config} does not list {forwarder}")
    return f"zmqchat-forwarder@{forwarder}"


def _has_lost_group(file: Path) -> bool:
    """Whether it is meant for a group, but has root's, as after a copy from another machine."""
    status = file.lstat()
    readers = status.st_mode & (stat.S_IRGRP | stat.S_IROTH)
    return status.st_uid == status.st_gid == 0 and readers == stat.S_IRGRP


def _give_folder_group(files: Sequence[Path]) -> None:
    for file in filter(_has_lost_group, files):  # only root can still replace them
        os.lchown(file, 0, file.parent.stat().st_gid)
