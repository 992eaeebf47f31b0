"""Backup, status, doctor and bundle with the settings that admins made in the browser."""

import asyncio
import re
import tarfile
from pathlib import Path

import pytest
from click.testing import CliRunner

from tests.cli.diagnosis.bundles import HOOK, content
from tests.settings.admin import admin_node
from tests.store.stores import TempSqlite
from zmqchat.cli.main import commands
from zmqchat.config import SECRET_VARIABLE, new_key

MAIL_PASSWORD = "the mail password"


@pytest.fixture
def secrets(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Set up a shop in the current folder; return its stored secrets."""
    db = TempSqlite(tmp_path)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(SECRET_VARIABLE, new_key())
    Path("nodes.yaml").write_text(f"database: {db.url}\nnodes: [{{name: n1, http: '127.0.0.1:0'}}]")

    async def set_up() -> list[str]:
        async with admin_node(tmp_path, database=db.url) as admin:
            await admin.change("site/shop", {"look.name": "Lamp shop"})
            await admin.change("mail/-", {"server": "mail.example:587", "user": "shop"})
            await admin.change("webhook/a", {"url": f"https://hooks.example{HOOK}", "paused": True})
            await admin.secret("mail/-", value=MAIL_PASSWORD)
            return [await admin.secret(card) for card in ("site/shop", "webhook/a")]

    return [MAIL_PASSWORD, *asyncio.run(set_up())]


def run(*args: str) -> str:
    return CliRunner().invoke(commands, args, catch_exceptions=False).output


@pytest.mark.long
def test_bundle_has_the_settings_without_their_secrets(secrets: list[str]) -> None:
    Path("n1.log").write_text(" ".join([*secrets, HOOK]))
    run("bundle", "bundle.tar.gz", "--log", "n1.log")
    with tarfile.open("bundle.tar.gz") as tar:
        packed = "".join(content(tar, one) for one in tar)
    assert "Lamp shop" in packed
    assert not [secret for secret in (*secrets, HOOK) if secret in packed]


@pytest.mark.long
def test_restore_needs_confirmation_and_the_same_cluster_secret(
    secrets: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    assert "; 0 conversations, 0 messages" in run("backup", "chat.backup")
    assert not [one for one in secrets if one.encode() in Path("chat.backup").read_bytes()]
    assert "zmqchat confirm-restore" in run("restore", "chat.backup")
    assert "! a backup was restored: e-mail, messengers" in run("status")
    assert "warning  cluster: a backup was restored" in run("doctor")
    assert "restore confirmed" in run("confirm-restore")
    assert "no restore is waiting" in run("confirm-restore")
    assert "restored" not in run("status")
    assert re.search(r"restore .* created \S+ by zmqchat", run("audit"))
    assert '-> {"look.name":"Lamp shop"}' in run("audit")
    assert "ok       settings: " in run("doctor")
    monkeypatch.setenv(SECRET_VARIABLE, new_key())
    assert run("doctor").count("error    settings: ") == len(secrets)
