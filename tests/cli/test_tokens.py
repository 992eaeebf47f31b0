"""`zmqchat token`, as an operator runs it."""

import json
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from tests.cli.runner import CommandResult, Run
from zmqchat.cli.common import ERROR, SUCCESS, USAGE
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.tokens import BadToken, Purpose, Tokens, UserToken
from zmqchat.store.accounts import accounts
from zmqchat.store.db import nodes
from zmqchat.store.db.transactions import open_database

NODES = "database: sqlite:///chat.db\nnodes: [{name: n1, http: '127.0.0.1:0'}]\n"
SECRET = "s" * 32


@pytest.fixture(autouse=True)
def _files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("ZMQCHAT_SECRET", raising=False)
    Path("nodes.yaml").write_text(NODES)


def decode_token(answer: CommandResult, secret: bytes) -> UserToken:
    """Decode the token that a command printed, as nodes do."""
    assert answer.code == SUCCESS, answer
    return Tokens(secret, "zmqchat").read(Purpose.BEARER, UserToken, answer.out.strip(), 0)


def test_new_bot_token_replaces_previous_one(run: Run) -> None:
    first = run("token", "create", "faq", "--display-name", "Questions")
    note, warning = first.err
    assert "created a new database" in note
    assert warning == "This token is shown only once. It gives access to every conversation."
    with open_database("sqlite:///chat.db") as transactions:
        secret = nodes.cluster_secret(transactions)
    second = run("token", "create", "faq")
    versions = [decode_token(answer, secret).pv for answer in (first, second)]
    assert versions == [1, 2]
    assert first.out.strip().encode() not in Path("chat.db").read_bytes()
    bot = {"name": "faq", "role": "bot", "displayName": "Questions", "hasPassword": False}
    assert json.loads(run("token", "list", "--json").out) == [bot | {"disabled": False}]
    assert run("token", "revoke", "faq") == CommandResult(
        SUCCESS, "revoked the token for faq\n", []
    )
    assert ["faq", "Questions", "disabled"] in [
        line.split() for line in run("token", "list").out.splitlines()
    ]
    assert decode_token(run("token", "create", "faq"), secret).pv == 4
    noted = json.loads(run("audit", "--user", "faq", "--json").out)
    assert [one["action"] for one in noted] == [
        "token_made",
        "token_revoked",
        "token_made",
        "token_made",
    ]


def test_token_is_signed_with_cluster_secret(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ZMQCHAT_SECRET", SECRET)
    made = run("token", "create", "faq")
    assert decode_token(made, SECRET.encode()).sub == "faq"
    with pytest.raises(BadToken):
        decode_token(made, b"x" * 32)
    monkeypatch.delenv("ZMQCHAT_SECRET")
    with closing(sqlite3.connect("chat.db", isolation_level=None)) as database:
        database.execute("INSERT INTO node VALUES (1, 'n1', 1, '', '', '')")
    refused = run("token", "create", "faq")
    assert refused == CommandResult(
        USAGE, "", ["zmqchat: ZMQCHAT_SECRET: not set; set it to the value that the nodes use"]
    )


def test_users_get_no_token_and_bots_no_password(run: Run) -> None:
    assert run("user", "add", "v-1", "--role", "customer").code == SUCCESS
    assert run("token", "create", "faq").code == SUCCESS
    mistakes = {
        ("token", "create", "v-1"): (ERROR, "is not a bot"),
        ("token", "create", "super_admin"): (USAGE, "the desk's own account"),
        ("token", "revoke", "v-1"): (ERROR, "is not a bot"),
        ("token", "revoke", "nobody"): (ERROR, "there is no account 'nobody'"),
        ("user", "link", "faq"): (ERROR, "'faq' is a bot"),
    }
    for command, (code, words) in mistakes.items():
        answer = run(*command)
        assert (answer.code, len(answer.err)) == (code, 1), answer
        assert words in answer.err[0]
    Path("nodes.yaml").write_text(f"{NODES}auth: {{mode: open}}\n")
    assert "tokens are not available in open mode" in run("token", "create", "faq").err[0]


@pytest.mark.parametrize("name", ["weekly", "é " * 31 + "🙂🙂"], ids=["short", "longest"])
def test_report_tokens_are_no_accounts(run: Run, name: str) -> None:
    assert run("token", "create", "faq").code == SUCCESS
    listings = (("token", "list", "--json"), ("user", "list", "--json"))
    before = [run(*command) for command in listings]
    for _ in range(2):
        assert "statistics" in run("token", "create", name, "--reports").err[0]
    assert [run(*command) for command in listings] == before
    assert json.loads(run("token", "list", "--reports", "--json").out) == [{"name": name}]
    assert name in run("token", "list", "--reports").out
    assert "add --reports" in run("token", "create", name).err[0]
    assert "already exists" in run("token", "create", "faq", "--reports").err[0]
    assert run("token", "create", name, "--reports", "--display-name", "W").code == USAGE
    assert run("token", "revoke", name).code == SUCCESS
    assert json.loads(run("token", "list", "--reports", "--json").out) == []
    noted = json.loads(run("audit", "--user", name, "--json").out)
    assert [one["action"] for one in noted] == ["token_revoked", "token_made", "token_made"]


def list_tokens(run: Run):
    return json.loads(run("token", "list", "--all", "--json").out)


def test_scoped_tokens_are_added_and_name_the_others(run: Run) -> None:
    run("db", "migrate")
    first = run("token", "create", "shop", "--scope=send", "--scope=erase")
    assert len(first.err) == 1
    assert first.out.strip().encode() not in Path("chat.db").read_bytes()
    assert run("token", "create", "shop").err[1].startswith("Revoked: shop (send, erase)")
    added = run("token", "create", "shop", "--scope=read", "--days=2")
    unscoped, scoped = list_tokens(run)
    assert added.err[1:] == [f"Still valid: shop (all of a bot's rights), id {unscoped['id']}"]
    assert scoped["expiresAt"] - scoped["createdAt"] == 2 * 86_400_000
    assert scoped["id"] in run("token", "list", "--all").out
    assert run("token", "revoke", "shop", "--id", unscoped["id"]).code == SUCCESS
    assert list_tokens(run) == [scoped]
    assert run("token", "revoke", "shop").code == SUCCESS
    assert run("user", "enable", "shop").code == SUCCESS
    assert list_tokens(run) == []


def test_personal_tokens_are_revoked_by_name_or_owner(run: Run) -> None:
    with open_database("sqlite:///chat.db", may_create=True) as transactions:
        accounts.add_user(transactions, "anna", role=Role.AGENT, password=None)
    for name in ("laptop", "laptop", "phone"):
        assert run("token", "create", name, "--user=anna", "--scope=read").code == SUCCESS
    for options in (["--user=anna"], ["--days=1"], ["--reports", "--scope=read"], ["--scope=all"]):
        assert run("token", "create", "other", *options).code == USAGE
    assert run("token", "revoke", "laptop", "--id=0").code == USAGE
    for name, remaining in (("laptop", ["phone"]), ("anna", [])):
        assert run("token", "revoke", name).code == SUCCESS
        assert [one["name"] for one in list_tokens(run)] == remaining
