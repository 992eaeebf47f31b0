"""The files that a setup writes, and those that it leaves alone."""

import errno
import os
import socket
from unittest.mock import Mock

import msgspec
import pytest

from tests.cli.runner import NODES
from zmqchat.cli.common import open_database
from zmqchat.cli.server.backup_unit import set_monitored
from zmqchat.cli.server.certificate import wait_for_certificate
from zmqchat.cli.server.choices import SetupChoices
from zmqchat.cli.server.joining import plan_join
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.plan import apply_plan
from zmqchat.cli.server.removal import plan_removal
from zmqchat.cli.server.setup import plan_files, plan_setup
from zmqchat.errors import ConfigError, StartError
from zmqchat.store.db import backup_health, health, machines
from zmqchat.web.certificates.folder import CertificateFolder


def set_up(layout: ServerLayout, domain: str = "chat.test", email: str | None = None) -> list[str]:
    plan = list(plan_files(layout, SetupChoices.from_options(layout, domain, email, None)))
    apply_plan(plan)
    return [change.description for change in plan]


def test_planning_changes_nothing(layout: ServerLayout) -> None:
    assert list(plan_setup(layout, SetupChoices.from_options(layout, "chat.test", None, None)))
    assert [*layout.config.parent.iterdir(), *layout.units.iterdir()] == []
    assert not layout.backups.exists()


def test_setup_and_join_refuse_each_other_s_configuration(layout: ServerLayout) -> None:
    for _ in ("without a file", "after a setup"):
        with pytest.raises(StartError, match=r"with join\.enabled"):
            list(plan_join(layout, None))
        set_up(layout)
    layout.config.write_text("{join: {enabled: true}, mesh: {insecure: true}}")
    with pytest.raises(StartError, match="run zmqchat server join"):
        set_up(layout)
    with pytest.raises(StartError, match="does not list f9"):
        list(plan_join(layout, "f9"))


def test_secret_is_private_and_joins_other_variables(layout: ServerLayout) -> None:
    layout.environment.write_text("TZ=UTC")
    set_up(layout)
    variables = layout.read_variables()
    assert (variables["TZ"], len(variables["ZMQCHAT_SECRET"])) == ("UTC", 64)
    assert layout.environment.stat().st_mode & 0o777 == 0o640


def test_setup_stops_unless_the_secret_reaches_the_disk(
    layout: ServerLayout, monkeypatch: pytest.MonkeyPatch
) -> None:
    layout.environment.write_text("TZ=UTC")
    monkeypatch.setattr(os, "fsync", Mock(side_effect=OSError(errno.ENOSPC, "disk full")))
    with pytest.raises(OSError, match="disk full"):
        set_up(layout)
    assert list(layout.config.parent.iterdir()) == [layout.environment]
    assert layout.read_variables() == {"TZ": "UTC"}


def test_existing_database_gets_no_secret(layout: ServerLayout) -> None:
    (layout.data / "zmqchat.db").touch()
    set_up(layout)
    assert layout.read_variables() == {}


def test_correcting_the_domain_changes_nothing_else(layout: ServerLayout) -> None:
    set_up(layout, "caht.test", "owner@example.com")
    assert set_up(layout) == [
        f"write {layout.config}; the chat will no longer be at https://caht.test"
    ]
    config = layout.load_config()
    assert (config.url, config.acme.email) == ("https://chat.test", "owner@example.com")


def test_edits_are_never_overwritten(layout: ServerLayout) -> None:
    set_up(layout)
    for file in (layout.config, layout.units / "zmqchat@.service"):
        file.write_text(f"{file.read_text()}# edited\n")
    assert set_up(layout) == []
    with pytest.raises(StartError, match=r"your own changes.*\nurl: https://other.test"):
        set_up(layout, "other.test")


def test_manual_installation_is_refused(layout: ServerLayout) -> None:
    layout.config.write_text(NODES)
    with pytest.raises(StartError, match="manual installation"):
        set_up(layout)


def test_invalid_options_are_named(layout: ServerLayout) -> None:
    with pytest.raises(ConfigError, match=r"^--email: expected"):
        SetupChoices.from_options(layout, "chat.test", "owner", None)
    with pytest.raises(ConfigError, match=r"^--acme-directory: expected"):
        SetupChoices.from_options(layout, "chat.test", None, "staging")


def test_failed_order_is_reported_with_a_remedy(layout: ServerLayout) -> None:
    set_up(layout)
    folder = CertificateFolder.from_config(layout.load_config())
    folder.create()
    history = msgspec.structs.replace(folder.read_history(), error="timed out", ended_at=2000)
    folder.write_history(history)
    with pytest.raises(StartError, match=r"(?s)^timed out.*ports 80 and 443"):
        wait_for_certificate(layout, since_ms=1000)


def test_removal_needs_installed_units(layout: ServerLayout) -> None:
    assert not list(plan_removal(layout))
    set_up(layout)
    assert list(plan_removal(layout))


@pytest.mark.long
def test_backups_stay_monitored_while_other_machines_remain(layout: ServerLayout) -> None:
    layout.config.write_text(f"database: sqlite:///{layout.data}/chat.db\n{NODES}")
    with open_database(layout.load_config(), may_create=True) as transactions:
        backup_health.record(transactions, backup_health.LOCAL, "no room")
        for host in (socket.gethostname(), "chat2"):
            backup_health.record_for_host(transactions, backup_health.LOCAL, host, "no room")
        machines.expect(transactions, "chat2")
        set_monitored(layout, is_monitored=False)
        left = {service.item for service, _ in health.read(transactions.database)}
        assert left == {"local", "local@chat2"}
        machines.forget(transactions, "chat2")
        set_monitored(layout, is_monitored=False)
        assert not health.read(transactions.database)
