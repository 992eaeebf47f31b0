"""Root beside the service account, with real owners. The account is `nobody`."""

import contextlib
import hashlib
import os
import pwd
import re
import shutil
import sqlite3
import subprocess
import sys
import tempfile
from pathlib import Path
from unittest.mock import patch

import pytest

from tests.cli.runner import NODES
from zmqchat import service_account
from zmqchat.cli import config_file
from zmqchat.cli.server.backup_unit import allow_folder
from zmqchat.cli.server.layout import ServerLayout, write_file
from zmqchat.cli.server.ownership import plan_ownership, require_root_owned
from zmqchat.cli.server.plan import apply_plan
from zmqchat.cli.server.setup import plan_account
from zmqchat.cli.server.upgrade import ServerUpgrade
from zmqchat.errors import StartError
from zmqchat.features.importing.runs import execution
from zmqchat.features.suggestions.model import files, installation
from zmqchat.store.db.dialects.sqlite_rights import connect

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can change owners")

ACCOUNT = pwd.getpwnam("nobody")


@pytest.fixture(autouse=True)
def layout(monkeypatch):
    """A new server, in a folder that the account can enter. `tmp_path` stands for /root."""
    groups = os.getgroups()
    service_account._prepare.cache_clear()  # an earlier test has restored the groups
    with tempfile.TemporaryDirectory(dir="/tmp") as folder, patch.dict(os.environ):
        layout = ServerLayout(Path(folder))
        for path in (Path(folder, name) for name in ("", "etc", "opt", "var", "var/lib")):
            path.mkdir(exist_ok=True)
            path.chmod(0o755)
        monkeypatch.setattr(service_account, "ACCOUNT", ACCOUNT.pw_name)
        monkeypatch.setattr(config_file, "SERVICE_FILE", layout.config)
        apply_plan(list(plan_account(layout)))
        write_file(layout.config, f"{NODES}database: {layout.database_url}\n", 0o640)
        write_file(layout.environment, "", 0o640)
        yield layout
    os.setgroups(groups)


def give(*paths):
    for path in paths:
        os.lchown(path, ACCOUNT.pw_uid, ACCOUNT.pw_gid)


def own_as_in_0_4(layout):
    give(layout.config.parent, layout.config, layout.environment)


def ownership(path):
    status = path.lstat()
    return status.st_uid, status.st_gid, status.st_mode & 0o777


def succeed(run, command):
    result = run(*command.split())
    assert result.code == 0, result
    return result.out


def test_the_account_can_only_read_the_configuration(layout, run):
    keys, private = (layout.config.with_name(name) for name in ("mesh.keys", "backup.json"))
    succeed(run, f"keygen --file {keys}")
    write_file(private, "", 0o600)
    assert ownership(layout.config.parent) == (0, ACCOUNT.pw_gid, 0o750)
    assert ownership(layout.config) == ownership(keys) == (0, ACCOUNT.pw_gid, 0o640)
    assert ownership(private) == (0, 0, 0o600)
    assert not list(plan_account(layout))


@pytest.mark.long
@pytest.mark.parametrize("is_old", [False, True])
def test_commands_still_use_roots_own_files(layout, run, is_old, monkeypatch):
    monkeypatch.setattr(execution, "_NICENESS", 0)  # it would slow all later tests of this process
    if is_old:
        own_as_in_0_4(layout)
    for command in (
        *("db migrate", "backup x", "verify x", "restore --yes x", "confirm-restore"),
        *("export --all --output x.zip", "import archive x.zip", "db compact", "db status"),
        *(f"backup {layout.data}/y", f"restore --yes {layout.data}/y"),
    ):
        succeed(run, command)
    assert ownership(Path("x")) == ownership(Path("x.zip")) == (0, 0, 0o600)
    assert {file.stat().st_uid for file in layout.data.iterdir()} == {ACCOUNT.pw_uid}
    give(Path("x"))
    succeed(run, "restore --yes x")
    succeed(run, f"restore --yes {shutil.copy('x', layout.data)}")


@pytest.mark.parametrize("name", ["zmqchat.db", "zmqchat.db.migrate"])
@pytest.mark.parametrize("exists", [False, True])
def test_a_link_in_the_data_folder_reaches_no_file_of_root(layout, run, name, exists):
    target = layout.config.with_name("other")
    if exists:
        target.touch(0o660)
    (layout.data / name).symlink_to(target)
    assert run("db", "migrate").code == 1
    assert target.read_bytes() == b"" if exists else not target.exists()


def test_the_model_is_installed_from_roots_folder(layout, run, monkeypatch):
    Path("weights").write_bytes(b"x")
    published = files.PublishedFile("weights", 1, hashlib.sha256(b"x").hexdigest())
    monkeypatch.setattr(files, "PUBLISHED", [published])
    monkeypatch.setattr(files, "has_extra", lambda: True)
    monkeypatch.setattr(installation, "_convert", lambda _source, target: target.touch())
    succeed(run, "model download --from .")
    assert files.model_file(layout.data / "models").stat().st_uid == ACCOUNT.pw_uid


def test_later_statements_are_limited_too(layout, tmp_path):
    with contextlib.closing(connect(layout.data / "zmqchat.db")) as connection:
        for caller in (connection, connection.cursor()):
            with pytest.raises(sqlite3.OperationalError, match="unable to open"):
                caller.execute("VACUUM INTO ?", (f"{tmp_path}/copy",))
    (tmp_path / "copy").touch(exist_ok=False)  # root has its rights back


def test_roots_own_link_to_the_data_folder_is_limited(layout, tmp_path):
    (tmp_path / "link").symlink_to(os.path.relpath(layout.data, tmp_path))
    assert service_account.find_controlling_account(tmp_path / "link/x") == ACCOUNT


def test_a_configuration_in_the_data_folder_is_ignored(layout, run, tmp_path):
    (layout.data / "nodes.yaml").write_text(f"{NODES}database: sqlite:///{tmp_path}/other.db\n")
    with contextlib.chdir(layout.data):
        shown, named = run("config", "show"), run("db", "migrate", "--config", "nodes.yaml")
    assert layout.database_url in shown.out
    assert "which the services can change" in shown.err[0]
    assert f"cannot use {tmp_path}/other.db" in named.err[0]


def test_an_ordinary_users_checkout_is_used(layout, run):
    checkout = layout.data.with_name("checkout")
    checkout.mkdir()
    os.chown(checkout, 12345, 12345)
    (checkout / "nodes.yaml").write_text(NODES)
    with contextlib.chdir(checkout):
        succeed(run, "db migrate")
    assert (checkout / "zmqchat.db").stat().st_uid == 12345


def test_root_takes_only_known_variables_even_from_its_private_file(layout, run):
    give(layout.config.parent)
    layout.environment.write_text("ZMQCHAT_CLUSTER=shop\nPYTHONSTARTUP=other\n")
    layout.environment.chmod(0o600)
    assert "cluster: shop" in succeed(run, "config show")
    assert os.environ.get("PYTHONSTARTUP") != "other"


def test_the_accounts_configuration_cannot_name_a_secret_of_root(layout, run, tmp_path):
    own_as_in_0_4(layout)
    (tmp_path / "secret").write_text("private")
    layout.environment.write_text(f"ZMQCHAT_DB_PASSWORD_FILE={tmp_path}/secret\n")
    assert f"cannot use {tmp_path}/secret" in run("db", "status").err[0]


def test_taking_over_cuts_off_open_files_and_adopts_no_backup_settings(layout):
    own_as_in_0_4(layout)
    write_file(layout.config.with_name("backup.json"), "{}")
    with layout.environment.open("a") as still_open:
        apply_plan(list(plan_ownership(layout)))
        still_open.write("LATE=1")
    assert layout.read_variables() == {}
    assert ownership(layout.environment) == (0, ACCOUNT.pw_gid, 0o640)
    with pytest.raises(StartError, match=r"can change .*backup\.json"):
        require_root_owned(layout)


def test_taking_over_copies_no_linked_file_of_root(layout, tmp_path):
    (tmp_path / "secret").write_text("PRIVATE=1")
    layout.environment.unlink()
    layout.environment.symlink_to(tmp_path / "secret")
    own_as_in_0_4(layout)
    with pytest.raises(PermissionError):
        apply_plan(list(plan_ownership(layout)))


def test_an_upgrade_runs_the_old_release_as_the_account(layout):
    own_as_in_0_4(layout)
    program = layout.release_link / "bin/zmqchat"
    program.parent.mkdir(parents=True)
    program.write_text('#!/bin/sh\n[ "$1" = verify ] || id -un >"$4"\n')
    for path in (program, *program.parents[:2]):
        path.chmod(0o755)
    back_up, _, take_over = ServerUpgrade(layout, Path("new")).plan([], skip_backup=False)
    apply_plan([back_up, take_over])
    (file,) = layout.backups.iterdir()
    assert (file.read_text(), ownership(file)) == ("nobody\n", (0, 0, 0o600))
    assert not list(layout.data.iterdir())
    require_root_owned(layout)


@pytest.mark.long
@pytest.mark.skipif(not shutil.which("setpriv"), reason="setpriv")
def test_the_units_capabilities_suffice_and_root_never_goes_on_without_them(layout, run):
    def back_up(capabilities):
        code = (
            "from zmqchat import service_account; service_account.ACCOUNT = 'nobody';"
            "from zmqchat.cli.main import main; main()"
        )
        limit = ("setpriv", "--inh-caps=-all", f"--bounding-set=-all,+{',+'.join(capabilities)}")
        command = (*limit, sys.executable, "-c", code, "backup", "--config", layout.config, "x")
        return subprocess.run(command, capture_output=True, text=True)

    succeed(run, "db migrate")
    unit = layout.packaged_units()[layout.units / "zmqchat-backup.service"]
    capabilities = set(re.findall(r"cap_(\w+)", unit.lower()))
    assert "root needs CAP_SETUID" in back_up(capabilities - {"setuid"}).stderr
    assert back_up(capabilities).returncode == 0


def test_the_unit_may_write_to_a_target_folder(layout):
    allow_folder(layout, Path("/home/100% safe"))
    (file,) = layout.units.glob("*.d/*")
    assert 'ReadWritePaths="-/home/100%% safe"\nProtectHome=read-only' in file.read_text()
    with pytest.raises(StartError, match="control characters"):
        allow_folder(layout, Path("/mnt/a\nb"))
    allow_folder(layout, None)
    assert not file.exists()
