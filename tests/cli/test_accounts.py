"""Commands for accounts, personal data and announcements."""

import asyncio
import contextlib
import io
import json
import sqlite3
import stat
import sys
from collections.abc import Callable
from pathlib import Path

import click
import pytest

from tests.cli.runner import CommandResult, Run
from tests.store.stores import draft, store_draft
from tests.support.template_database import copy_template
from zmqchat.cli.common import ERROR, SUCCESS, USAGE
from zmqchat.errors import ErrorCode
from zmqchat.store.accounts import accounts
from zmqchat.store.accounts.passwords import verify_password
from zmqchat.store.database import Store

NODES = """
database: sqlite:///chat.db
nodes:
  - {name: n1, http: '127.0.0.1:8001'}
  - {name: n2, http: '0.0.0.0:8002', url: 'https://chat2.example.com'}
"""
PASSWORD = "correct horse"

Typed = Callable[[str | bytes], None]


@pytest.fixture
def set_stdin(monkeypatch: pytest.MonkeyPatch) -> Typed:
    """Give the next command a text on stdin."""

    def give(text: str | bytes) -> None:
        data = text.encode() if isinstance(text, str) else text
        monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(data), "utf-8"))

    return give


@pytest.fixture(autouse=True)
def _files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("nodes.yaml").write_text(NODES)


@pytest.fixture
def ann(run: Run, set_stdin: Typed) -> CommandResult:
    """Create a database with an account for Ann."""
    copy_template(Path("chat.db"))
    set_stdin(f"{PASSWORD}\n")
    return run("user", "add", "Ann", "--password-stdin")


@pytest.fixture
def at_a_terminal(monkeypatch: pytest.MonkeyPatch) -> Callable[..., list[str]]:
    """Simulate a terminal that answers prompts; return the prompts."""

    def answers(*given: str) -> list[str]:
        left, asked = list(given), list[str]()

        printed = []

        def echo(text=None, *, nl=True, **options):
            if nl:
                click.echo(text, **options)
            else:  # click 8.2 prints the question itself, and prompts with a space
                printed.append(text)

        def ask(question: str) -> str:
            asked.append("".join(printed) + question)
            printed.clear()
            return left.pop(0)

        monkeypatch.setattr("click.termui.echo", echo)
        for name in ("visible_prompt_func", "hidden_prompt_func"):
            monkeypatch.setattr(f"click.termui.{name}", ask)
        monkeypatch.setattr(sys, "stdin", io.StringIO())
        monkeypatch.setattr(sys.stdin, "isatty", lambda: True)
        return asked

    return answers


def chat(*messages: tuple[str, str | None]) -> None:
    """Store messages from or to a customer."""
    copy_template(Path("chat.db"))

    async def main() -> None:
        store = Store.open("sqlite:///chat.db", asyncio.get_running_loop())
        await store.register("n1", http="h:1", url="http://h:1", mesh="")
        try:
            for name, agent in messages:
                await store_draft(store, draft(name, f"hello from {agent or name}", agent=agent))
        finally:
            await store.close()

    asyncio.run(main())


def run_sql(sql: str) -> None:
    """Run SQL directly on the database."""
    with contextlib.closing(sqlite3.connect("chat.db", isolation_level=None)) as database:
        database.execute(sql)


# -- user ---------------------------------------------------------------------------------------


def test_user_add_auditor(run: Run, set_stdin: Typed) -> None:
    set_stdin(PASSWORD)
    added = run("user", "add", "Ida", "--role", "auditor", "--password-stdin")
    assert added.out == "added Ida, role auditor\n"
    assert ["Ida", "auditor", "Ida", "yes"] in map(str.split, run("user", "list").out.splitlines())
    assert run("user", "add", "super_admin", "--role", "auditor").code == USAGE


def test_user_add_and_list(run: Run, ann: CommandResult, set_stdin: Typed) -> None:
    """The first command creates the database; the desk account is an admin."""
    assert ann == CommandResult(SUCCESS, "added Ann, role agent\n", [])
    set_stdin(PASSWORD)
    admin = run("user", "add", "super_admin", "--password-stdin", "--display-name", "Support")
    assert admin.out == "added super_admin, role admin\n"
    assert run("user", "add", "v-1", "--role", "customer").code == SUCCESS
    rows = [line.split() for line in run("user", "list").out.splitlines()]
    assert ["Ann", "agent", "Ann", "yes"] in rows
    assert ["super_admin", "admin", "Support", "yes"] in rows
    assert json.loads(run("user", "list", "--json", "--all").out) == [
        {"name": name, "role": role, "displayName": shown, "hasPassword": has, "disabled": False}
        for name, role, shown, has in [
            ("Ann", "agent", "Ann", True),
            ("super_admin", "admin", "Support", True),
            ("v-1", "customer", "v-1", False),
        ]
    ]


def stored_hash(tmp_path: Path) -> str:
    """Read the hash of the one account with a password."""

    async def main() -> str | None:
        store = Store.open(f"sqlite:///{tmp_path}/chat.db", asyncio.get_running_loop())
        try:
            account = await store.read(accounts.find, "Ann")
        finally:
            await store.close()
        return None if account is None else account.password_hash

    return asyncio.run(main()) or ""


@pytest.mark.usefixtures("ann")
def test_password_prompt_requires_confirmation(
    run: Run, tmp_path: Path, at_a_terminal: Callable[..., list[str]]
) -> None:
    asked = at_a_terminal("battery staple", "battery stable", "battery staple", "battery staple")
    answer = run("user", "passwd", "Ann")
    assert answer.code == SUCCESS
    assert answer.out.splitlines()[-1] == "changed the password for Ann"
    assert asked == ["Password: ", "Repeat for confirmation: "] * 2
    assert verify_password(stored_hash(tmp_path), "battery staple")


@pytest.mark.usefixtures("ann")
def test_stdin_password_loses_only_final_newline(
    run: Run, tmp_path: Path, set_stdin: Typed
) -> None:
    set_stdin("  battery staple \r\n")
    assert run("user", "passwd", "Ann", "--password-stdin").code == SUCCESS
    assert verify_password(stored_hash(tmp_path), "  battery staple ")


@pytest.mark.usefixtures("ann")
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_stdin_password_ignores_byte_order_mark(
    run: Run, tmp_path: Path, set_stdin: Typed, encoding: str
) -> None:
    set_stdin("schöner tag\r\n".encode(encoding))
    assert run("user", "passwd", "Ann", "--password-stdin").code == SUCCESS
    assert verify_password(stored_hash(tmp_path), "schöner tag")


@pytest.mark.usefixtures("ann")
def test_stdin_password_in_unknown_encoding_is_rejected(run: Run, set_stdin: Typed) -> None:
    """A wrong guess would set a password that cannot be typed."""
    set_stdin("schöner tag".encode("cp1252"))
    answer = run("user", "passwd", "Ann", "--password-stdin")
    assert (answer.code, len(answer.err)) == (USAGE, 1)
    assert "the password on standard input: line 1 is not UTF-8" in answer.err[0]


@pytest.mark.usefixtures("ann")
@pytest.mark.parametrize(
    ("args", "code", "line"),
    [
        (["user", "add", "A\nnn"], USAGE, "contains a control character"),
        (["user", "add", "Bob"], USAGE, "no terminal to prompt for the password"),
        (["user", "add", "Ann", "--password-stdin"], ERROR, "account 'Ann' already exists"),
        (["user", "add", "ＡNN", "--password-stdin"], ERROR, "account 'Ann' already exists"),
        (["token", "create", "ann"], ERROR, "account 'Ann' already exists"),
        (["user", "add", "Bob", "--role", "king"], USAGE, "'king' is not one of"),
        (
            ["user", "add", "v-1", "--role", "customer", "--password-stdin"],
            USAGE,
            "a customer's account has no password",
        ),
        (["user", "passwd", "Bob", "--password-stdin"], ERROR, "there is no account 'Bob'"),
        (["user", "disable", "Bob"], ERROR, "there is no account 'Bob'"),
        (["user", "link", "Bob"], ERROR, "there is no account 'Bob'"),
        (["export", "--user", "Bob"], ERROR, "no data is stored about 'Bob'"),
        (["erase", "--user", "Bob", "--yes"], ERROR, "no data is stored about 'Bob'"),
        (["erase", "--user", "super_admin", "--yes"], ERROR, "is the desk's account"),
        (["erase", "--user", "Ann"], USAGE, "no terminal to prompt for confirmation; use --yes"),
        (["purge", "--older-than", "90"], USAGE, "expected a number of days such as 90d, got 90"),
        (["purge", "--older-than", "0d"], USAGE, "expected a number of days such as 90d, got 0d"),
        (["audit", "--limit", "0"], USAGE, "0 is not in the range"),
    ],
)
def test_errors_are_one_line_with_exit_code(
    run: Run, set_stdin: Typed, args: list[str], code: int, line: str
) -> None:
    set_stdin(PASSWORD)
    answer = run(*args)
    assert (answer.code, answer.out, len(answer.err)) == (code, "", 1)
    assert line in answer.err[0]


@pytest.mark.parametrize(
    "args", [["user", "list"], ["audit"], ["export", "--user", "u1"], ["user", "disable", "u1"]]
)
def test_reading_commands_do_not_create_database(run: Run, tmp_path: Path, args: list[str]) -> None:
    answer = run(*args)
    assert answer == CommandResult(
        ERROR, "", [f"zmqchat: database {tmp_path}/chat.db does not exist yet"]
    )
    assert not (tmp_path / "chat.db").exists()


def test_bad_password_is_rejected_and_not_echoed(run: Run, set_stdin: Typed) -> None:
    set_stdin("s3cret!\n")
    answer = run("user", "add", "Ann", "--password-stdin")
    assert answer.code == ERROR
    assert "has 7 characters; expected 8 to 1024" in answer.err[-1]
    assert "s3cret!" not in "".join(answer.err)
    assert json.loads(run("user", "list", "--json").out) == []


@pytest.mark.usefixtures("ann")
def test_user_disable_and_enable(run: Run) -> None:
    assert run("user", "disable", "Ann").out == "disabled Ann\n"
    assert ["Ann", "agent", "Ann", "yes", "disabled"] in [
        line.split() for line in run("user", "list").out.splitlines()
    ]
    assert run("user", "link", "Ann").err == ["zmqchat: this account is disabled: 'Ann'"]
    assert run("user", "enable", "Ann").out == "enabled Ann\n"


def test_desk_link_works_before_first_node_start(run: Run) -> None:
    Path("nodes.yaml").write_text(
        "tls: {cert: c.pem, key: k.pem}\nnodes: [{name: n1, http: '127.0.0.1:8443'}]\n"
    )
    answer = run("user", "link", "super_admin")
    assert answer.code == SUCCESS
    assert answer.out.startswith("https://127.0.0.1:8443/sign-in#link=")


@pytest.mark.usefixtures("ann")
def test_user_link_prints_url_for_every_node(run: Run) -> None:
    answer = run("user", "link", "Ann")
    first, second = answer.out.splitlines()
    address, _, token = first.partition("#link=")
    assert address == "http://127.0.0.1:8001/sign-in"
    assert second == f"https://chat2.example.com/sign-in#link={token}"
    assert answer.err == ["The link can be used once and expires in 15 minutes."]
    Path("nodes.yaml").write_text(NODES.replace("127.0.0.1:8001", "127.0.0.1:0"))
    assert [line.partition("#")[0] for line in run("user", "link", "Ann").out.splitlines()] == [
        "https://chat2.example.com/sign-in"
    ]


# -- audit --------------------------------------------------------------------------------------


@pytest.mark.usefixtures("ann")
def test_audit_lists_and_filters_entries(run: Run, set_stdin: Typed) -> None:
    set_stdin(PASSWORD)
    run("user", "add", "Bob", "--password-stdin")
    run("user", "disable", "Ann")
    lines = run("audit").out.splitlines()
    assert [line.split()[1] for line in lines if "operator" in line] == [
        "user_disabled",
        "user_added",
        "user_added",
    ]
    (entry,) = json.loads(run("audit", "--json", "--user", "Ann", "--limit", "1").out)
    assert entry.pop("at").endswith("Z")
    assert entry == {
        "node": "",
        "action": "user_disabled",
        "actor": "operator",
        "subject": "Ann",
        "address": None,
        "detail": None,
    }


@pytest.mark.usefixtures("ann")
def test_tables_escape_control_characters_and_markup(run: Run) -> None:
    run_sql(
        "INSERT INTO audit (at, node, action, actor)"
        " VALUES (0, '', 'sign_in_failed', char(27) || '[2J[red]x')"
    )
    out = run("audit").out
    assert "\x1b" not in out
    assert "\\u001b[2J[red]x" in out


# -- export, erase, purge -----------------------------------------------------------------------


@pytest.mark.usefixtures("ann")
def test_export_to_stdout_or_private_file(run: Run, tmp_path: Path) -> None:
    chat(("u1", None), ("u1", "Ann"))
    out = run("export", "--user", "u1").out
    lines = [json.loads(line) for line in out.splitlines()]
    assert [line["kind"] for line in lines] == [
        "conversation",
        "wait",
        "message",
        "message",
        "audit",
    ]
    assert run("export", "--user", "u1", "--output", "u1.jsonl") == CommandResult(SUCCESS, "", [])
    file = tmp_path / "u1.jsonl"
    assert file.read_text().splitlines()[:3] == out.splitlines()[:3]
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    again = run("export", "--user", "u1", "--output", "u1.jsonl")
    assert again == CommandResult(ERROR, "", ["zmqchat: u1.jsonl: File exists"])
    assert run("export", "--user", "nobody", "--output", "other").code == ERROR
    assert not Path("other").exists()


def test_erase_counts_rows_and_verifies(run: Run) -> None:
    chat(("u1", None), ("u2", None))
    left = run("erase", "--user", "u1", "--verify")
    assert left.code == ERROR
    assert left.out.splitlines() == [
        "table conversation: u1 still appears in 1 row",
        "table message: u1 still appears in 1 row",
    ]
    erased = run("erase", "--user", "u1", "--yes")
    assert erased.code == SUCCESS
    assert erased.out.splitlines() == [
        "erased u1: 1 message, 1 conversation",
        "no data remains for u1",
    ]
    assert run("erase", "--user", "u1", "--verify") == CommandResult(
        SUCCESS, "no data remains for u1\n", []
    )
    again = run("erase", "--user", "u1", "--yes")
    assert again == CommandResult(ERROR, "", [f"zmqchat: {ErrorCode.ERASED.text}: 'u1'"])
    assert run("user", "add", "u1", "--role", "customer").code == ERROR
    assert run("erase", "--user", "u2", "--verify").code == ERROR


def test_erase_asks_for_confirmation(run: Run, at_a_terminal: Callable[..., list[str]]) -> None:
    chat(("u1", None))
    asked = at_a_terminal("n")
    assert run("erase", "--user", "u1").code == ERROR
    assert asked == ["Permanently erase all data for 'u1'? [y/N]: "]
    assert run("erase", "--user", "u1", "--verify").code == ERROR
    at_a_terminal("y")
    assert run("erase", "--user", "u1").code == SUCCESS


def test_announce_stores_text_and_requires_recipients(run: Run) -> None:
    chat()
    assert run("announce", "We are back.").code == USAGE
    said = run("announce", "We are back.", "--to", "customers")
    expected = "stored the announcement; running nodes show it to connected users (customers)\n"
    assert said == CommandResult(SUCCESS, expected, [])
    (entry,) = json.loads(run("audit", "--json").out)
    assert (entry["action"], entry["actor"]) == ("announced", "operator")


def test_purge_and_dry_run(run: Run, at_a_terminal: Callable[..., list[str]]) -> None:
    chat(("u1", None), ("u1", None))
    dry = run("purge", "--older-than", "1d", "--dry-run")
    assert dry == CommandResult(SUCCESS, "would delete nothing\n", [])
    at_a_terminal("n")
    assert run("purge", "--older-than", "1d").code == ERROR
    run_sql("UPDATE message SET create_time = 0 WHERE seq = 1")
    assert run("purge", "--older-than", "1d", "--dry-run").out == "would delete 1 message\n"
    assert run("purge", "--older-than", "1d", "--yes").out == "deleted 1 message\n"
    assert run("purge", "--older-than", "1d", "--yes").out == "deleted nothing\n"
