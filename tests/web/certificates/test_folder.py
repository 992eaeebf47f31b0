"""The settings of acme, and the files that a node finds at its start."""

import json
import os

import pytest

from zmqchat import config
from zmqchat.errors import ConfigError, StartError
from zmqchat.file_access import replace_file
from zmqchat.web.certificates.folder import CertificateFolder, now_ms
from zmqchat.web.certificates.keys import make_placeholder
from zmqchat.web.certificates.renewal import AcmeCertificate

ACME = {"enabled": True, "directory": "https://ca.invalid/dir"}
NODE = {"name": "n1", "http": "127.0.0.1:0"}


def load(path, **changes):
    settings = {"url": "https://chat.test", "nodes": [NODE], "acme": ACME} | changes
    (path / "nodes.yaml").write_text(json.dumps(settings))
    return config.load(path / "nodes.yaml")


def open_folder(path, **changes):
    folder = CertificateFolder.from_config(load(path, **changes))
    folder.create()
    return folder


@pytest.mark.parametrize(
    ("changes", "error"),
    [
        ({"url": None}, "needs a domain name"),
        ({"url": "https://[::1]"}, "needs a domain name"),
        ({"url": "http://chat.test"}, "must use https:// when acme is set"),
        ({"tls": {"cert": "a", "key": "b"}}, "cannot be combined"),
        ({"nodes": [NODE, NODE | {"name": "n2", "url": "https://b.test"}]}, "the same domain"),
        ({"acme": ACME | {"directory": "http://ca.invalid/"}}, "acme.directory: expected"),
    ],
)
def test_unusable_settings_are_rejected(tmp_path, changes, error):
    with pytest.raises(ConfigError, match=error):
        load(tmp_path, **changes)


def test_the_delay_survives_a_restart_but_not_a_change_of_settings(tmp_path):
    folder = open_folder(tmp_path)
    folder.write_history(folder.read_history().started(now_ms() + 3_600_000))
    assert not open_folder(tmp_path).is_order_due()
    assert open_folder(tmp_path, url="https://other.test").is_order_due()
    assert open_folder(tmp_path, acme=ACME | {"directory": "https://b.invalid/"}).is_order_due()


def test_a_certificate_of_the_previous_authority_is_not_the_wanted_one(tmp_path, monkeypatch):
    folder = open_folder(tmp_path)
    folder.write_issued(b"", make_placeholder().decode())
    assert not folder.has_wanted_certificate()
    monkeypatch.setattr("zmqchat.web.certificates.folder.now_ms", lambda: 0)  # before its expiry
    assert folder.has_wanted_certificate()
    moved = open_folder(tmp_path, acme=ACME | {"directory": "https://b.invalid/"})
    assert not moved.has_wanted_certificate()


def test_damaged_files_do_not_prevent_the_start(tmp_path):
    folder = open_folder(tmp_path)
    folder.write_issued(b"", make_placeholder().decode()[:-100])
    (folder.path / "orders.json").write_bytes(b"\xff")
    assert AcmeCertificate(load(tmp_path)).problem() == "chat.test: no certificate yet"
    assert folder.is_order_due()


def test_an_unusable_folder_is_named(tmp_path):
    with pytest.raises(StartError, match=r"acme\.folder: .*Not a directory"):
        AcmeCertificate(load(tmp_path, acme=ACME | {"folder": "nodes.yaml"}))


def test_files_belong_to_the_owner_of_the_data(tmp_path):
    owner = os.geteuid() or 12345
    os.chown(tmp_path, owner, -1)
    folder = open_folder(tmp_path)
    replace_file(folder.renewal_request, b"")
    paths = (folder.path.parent, folder.path, folder.renewal_request)
    assert {path.stat().st_uid for path in paths} == {owner}
