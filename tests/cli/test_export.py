"""`zmqchat export --all`."""

import io
import zipfile

from zmqchat.cli.common import SUCCESS, USAGE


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
