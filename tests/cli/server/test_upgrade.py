"""An upgrade's plan, its refusals, and its interruption."""

import contextlib
import signal
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from tests.cli.runner import NODES
from zmqchat.cli.server import checks, commands
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.upgrade import ServerUpgrade
from zmqchat.config.joining import host_node_name
from zmqchat.errors import StartError
from zmqchat.store.db import machines
from zmqchat.store.db.transactions import open_database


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


def test_a_machine_that_joined_earlier_is_recorded(layout, upgrade):
    layout.config.write_text("join: {enabled: true}")
    with open_database(layout.load_config().database, may_create=True) as transactions:
        *_, last = upgrade.plan([f"zmqchat@{host_node_name()}"], skip_backup=True)
        assert "list of machines" in last.description
        last.apply()
        assert machines.list_expected(transactions.database) == [host_node_name()]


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


@pytest.mark.parametrize(
    ("files", "options"),
    [("{}", []), ("{store: 's3:https://s3.example/shop/chat'}", ["--without-moved-files"])],
)
def test_only_a_release_with_a_bucket_gets_the_option_for_it(layout, files, options):
    """A release from before buckets would refuse it."""
    layout.config.write_text(f"{NODES}files: {files}\n")
    program = layout.release_link / "bin/zmqchat"
    program.parent.mkdir(parents=True)
    program.write_text('#!/bin/sh\nfor file; do :; done\n[ "$1" = verify ] || echo "$@" >"$file"\n')
    program.chmod(0o755)
    next(ServerUpgrade(layout, Path("new")).plan([], skip_backup=False)).apply()
    (file,) = layout.backups.iterdir()
    assert file.read_text().split()[:-1] == ["backup", "--config", str(layout.config), *options]


def test_second_interrupt_does_not_stop_the_rollback(
    layout: ServerLayout, upgrade: ServerUpgrade, monkeypatch: pytest.MonkeyPatch
) -> None:
    def press_ctrl_c(*_command: str) -> None:
        signal.raise_signal(signal.SIGINT)

    monkeypatch.setattr("zmqchat.cli.server.upgrade.run", press_ctrl_c)  # in place of systemctl
    monkeypatch.setattr(checks, "require_root_and_systemd", lambda: None)
    monkeypatch.setattr(commands, "list_services", list)
    monkeypatch.setattr(ServerUpgrade, "check", lambda _: None)
    monkeypatch.setattr(sys, "prefix", str(upgrade.new))
    with contextlib.ExitStack() as stack:
        for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
            stack.callback(signal.signal, number, signal.getsignal(number))
        result = CliRunner().invoke(commands.server_upgrade, "--yes --skip-backup", obj=layout)
    assert "interrupted\nthe upgrade was undone" in str(result.exception)
    assert layout.release_link.resolve() == upgrade.old
    assert (layout.units / "zmqchat@.service").read_text() == "[Unit]\n"
