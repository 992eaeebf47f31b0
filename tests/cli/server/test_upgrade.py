"""An upgrade's plan, and its refusals before any service is touched."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from tests.cli.runner import NODES
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.upgrade import ServerUpgrade
from zmqchat.errors import StartError


@pytest.fixture
def upgrade(layout: ServerLayout) -> ServerUpgrade:
    old, new = (layout.release_link.with_name(name) for name in ("old", "new"))
    for release in (old, new):
        release.mkdir()
        (release / "bin").symlink_to(Path(sys.executable).parent)
    layout.release_link.symlink_to(old)
    layout.config.write_text(NODES)
    (layout.units / "zmqchat@.service").write_text("[Unit]\n")
    return ServerUpgrade(layout, new)


def test_plan_replaces_only_installed_units(layout: ServerLayout, upgrade: ServerUpgrade) -> None:
    plan = upgrade.plan(["zmqchat@n1", "zmqchat@n2"], skip_backup=False)
    assert [change.description for change in plan] == [
        f"back up the database into {layout.backups}",
        f"copy the units that will be replaced (zmqchat@.service) to {upgrade.old}",
        f"switch from {upgrade.old} to {upgrade.new}",
        "restart zmqchat@n1",
        "restart zmqchat@n2",
    ]


def test_running_release_refers_to_the_script(layout: ServerLayout, upgrade: ServerUpgrade) -> None:
    with pytest.raises(StartError, match="run its scripts/install"):
        ServerUpgrade(layout, upgrade.old).check()


def test_invalid_configuration_is_refused(layout: ServerLayout, upgrade: ServerUpgrade) -> None:
    layout.config.write_text(f"{NODES}colour: red\n")
    with pytest.raises(StartError, match=r"^colour.*\nthe new release rejects"):
        upgrade.check()


def test_failed_backup_changes_nothing(layout: ServerLayout, upgrade: ServerUpgrade) -> None:
    layout.config.with_name("zmqchat.db").write_text("damaged")
    with pytest.raises(StartError, match="the backup failed"):
        next(upgrade.plan([], skip_backup=False)).apply()
    assert "nothing was changed" in upgrade.roll_back()
