"""`zmqchat export --all`."""

import io
import zipfile

import pytest

from zmqchat.cli.common import ERROR, SUCCESS, USAGE


def test_export_all(run, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "settings.yaml").write_text("teams: [{id: sales, name: Sales}]")
    assert run("init").code == run("settings", "import", "settings.yaml").code == SUCCESS
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(b"a long enough password\n")))
    assert run("user", "add", "ann", "--password-stdin").code == SUCCESS
    result = run("export", "--all", "--output", "all.zip")
    assert (result.code, result.out) == (SUCCESS, "")
    size = (tmp_path / "all.zip").stat().st_size
    assert result.err == [
        f"wrote all.zip ({size:,} bytes): 1 account, 0 conversations, 0 messages, 0 files"
    ]
    with zipfile.ZipFile("all.zip") as archive:
        assert b"Sales" in archive.read("settings.yaml")
        assert b"export_all" in archive.read("audit-log.jsonl")
    assert run("export").code == run("export", "--all", "--user", "u1").code == USAGE


@pytest.mark.parametrize("scope", [["--all"], ["--user", "ann"]])
def test_export_is_not_mistaken_for_a_backup(run, monkeypatch, scope):
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(b"a long enough password\n")))
    assert run("init").code == run("user", "add", "ann", "--password-stdin").code == SUCCESS
    assert run("export", *scope, "--output", "file").code == SUCCESS
    result = run("restore", "file")
    assert result.code == ERROR
    assert result.err[0].endswith("not a backup; an export cannot be restored")
