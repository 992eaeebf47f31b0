"""Group chat secrets stay out of the support bundle."""

import tarfile

import pytest
import yaml
from click.testing import CliRunner

from zmqchat.cli.diagnosis import bundle
from zmqchat.config import load
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.migrate import migrate

PATH = "/robot/send?access_token=hidden-token"


@pytest.mark.parametrize("has_database", [True, False])
def test_url_and_signing_secret_are_redacted(tmp_path, monkeypatch, has_database):
    file, archive = tmp_path / "nodes.yaml", tmp_path / "bundle.tar.gz"
    (tmp_path / "secret").write_text(f"https://chat.invalid{PATH}\nhidden-key\n")
    settings = {
        "nodes": [{"name": "n1", "http": "127.0.0.1:0"}],
        "database": f"sqlite:///{tmp_path}/chat.db",
        "group_chats": [{"id": "shop", "secret_file": "secret"}],
    }
    file.write_text(yaml.safe_dump(settings))
    if has_database:
        migrate(dialect_from_url(load(file).database))
    else:
        (tmp_path / "chat.db").write_text("not a database")
    log = f"POST {PATH} signed with hidden-key".encode()
    monkeypatch.setattr(bundle, "_collect_files", lambda *_: [("log", log)])
    result = CliRunner().invoke(bundle.bundle, ["--config", str(file), str(archive)])
    assert ("effective-config" in result.output) == has_database
    with tarfile.open(archive) as tar:
        content = b"".join(tar.extractfile(member).read() for member in tar)
    assert b"signed with" in content
    assert b"hidden-" not in content
