"""Second factors in `zmqchat user`."""

import io
import json

from tests.store.accounts.staff import APP
from tests.support.template_database import copy_template
from zmqchat.cli.common import ERROR, SUCCESS
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, factors
from zmqchat.store.db.transactions import open_database


def test_list_shows_factors_and_reset_removes_them(run, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "nodes.yaml").write_text("nodes: [{name: n1, http: '127.0.0.1:0'}]")
    copy_template(tmp_path / "zmqchat.db")
    with open_database("sqlite:///zmqchat.db") as transactions:
        accounts.add_user(transactions, "ann", role=Role.AGENT, password=None)
        factors.add(transactions, APP, "setup", "")
        accounts.change(transactions.database, 0, "ann", sso_issuer="https://id.example")
        (listed,) = json.loads(run("user", "list", "--json").out)
        assert (listed["factors"], listed["ssoIssuer"]) == (["totp"], "https://id.example")
        rows = map(str.split, run("user", "list").out.splitlines())
        assert ["ann", "agent", "ann", "no", "totp", "https://id.example"] in rows
        assert run("user", "reset-factors", "bob").code == ERROR
        assert run("user", "reset-factors", "ann").code == SUCCESS
        assert list(factors.export_for_person(transactions.database, "ann")) == []


def test_passwd_says_what_it_removed(run, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(b"battery staple")))
    (tmp_path / "nodes.yaml").write_text("nodes: [{name: n1, http: '127.0.0.1:0'}]")
    copy_template(tmp_path / "zmqchat.db")
    with open_database("sqlite:///zmqchat.db") as transactions:
        accounts.add_user(transactions, "ann", role=Role.AGENT, password=None, email="a@b.example")
        factors.add(transactions, APP, "setup", "")
    assert run("user", "passwd", "ann", "--password-stdin").out.splitlines() == [
        "changed the password for ann",
        "removed the second factors; add them again in the profile",
        "removed the address a@b.example; sign in as ann, and enter one in the profile",
    ]
