"""The command line: output, exit codes, and the processes that it starts."""

from __future__ import annotations

import contextlib
import errno
import json
import logging
import shutil
import signal
import sqlite3
import sys
import tarfile
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import NamedTuple

import click
import pytest
import yaml

from tests.store.stores import TempSqlite
from tests.support.databases import Server
from tests.support.processes import ANY_PORT, ZMQCHAT, Process
from zmqchat import __version__, config
from zmqchat.cli import main, privacy, progress
from zmqchat.cli.common import ERROR, SUCCESS, USAGE
from zmqchat.store.dialects import mysql

NODES = "nodes:\n  - {name: n1, http: '127.0.0.1:0'}\n"
TWO_NODES = f"{NODES}  - {{name: n2, http: '127.0.0.1:0'}}\n"
EXPOSED = "auth: {mode: open}\nnodes:\n  - {name: n1, http: '0.0.0.0:0', url: 'http://chat.example.com'}\n"


class CommandResult(NamedTuple):
    """The outcome of a command."""

    code: object
    out: str
    err: list[str]  # lines


Run = Callable[..., CommandResult]


@pytest.fixture
def run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> Iterator[Run]:
    """Run command lines in this process, in an empty folder."""
    monkeypatch.chdir(tmp_path)
    for variable in ("ZMQCHAT_NODE", "ZMQCHAT_DATABASE", "ZMQCHAT_DB_PASSWORD"):
        monkeypatch.delenv(variable, raising=False)

    def command(*args: str) -> CommandResult:
        with pytest.raises(SystemExit) as ended:
            main.main(args)
        out, err = capsys.readouterr()
        return CommandResult(ended.value.code, out, err.splitlines())

    root = logging.getLogger()
    handlers, level = list(root.handlers), root.level
    yield command
    root.handlers[:] = handlers  # a handler may hold this test's captured stderr
    root.setLevel(level)


# -- usage and configuration --------------------------------------------------------------------


def test_version(run: Run) -> None:
    assert run("--version") == CommandResult(SUCCESS, f"zmqchat {__version__}\n", [])


@pytest.mark.parametrize(
    "command", [(), ("node",), ("forwarder",), ("up",), ("config",), ("config", "check"), ("db",)]
)
def test_help(run: Run, command: tuple[str, ...]) -> None:
    answer = run(*command, "--help")
    assert (answer.code, answer.err) == (SUCCESS, [])
    assert answer.out.startswith(f"Usage: {' '.join(('zmqchat', *command))} [OPTIONS]")
    assert "--parent" not in answer.out


def test_every_option_and_command_has_help() -> None:
    """Arguments are described in the help of their command."""
    pending = [main.commands]
    while pending:
        command = pending.pop()
        assert command.help, command.name
        pending += getattr(command, "commands", {}).values()
        for option in command.params:
            if isinstance(option, click.Argument):
                shown = (option.metavar or str(option.name).upper()).strip("[]")
                assert shown in command.help, command.name
                continue
            assert getattr(option, "hidden", False) or getattr(option, "help", None), option.name


@pytest.mark.parametrize("command", [(), ("config",)])
def test_no_command_prints_help_as_error(run: Run, command: tuple[str, ...]) -> None:
    answer = run(*command)
    assert answer.code == USAGE
    assert answer.err[0].startswith("Usage: zmqchat")


@pytest.mark.parametrize(
    ("args", "line"),
    [
        (["bogus"], "No such command 'bogus'; see zmqchat --help"),
        (["node", "--bogus"], "No such option '--bogus'; see zmqchat node --help"),
        (
            ["node"],
            "no --config given, no nodes.yaml in this folder, and no /etc/zmqchat/nodes.yaml:"
            " zmqchat init writes one; see zmqchat node --help",
        ),
        (
            ["config", "check", "--config", "none.yaml"],
            "none.yaml: cannot be read: No such file or directory",
        ),
        (
            ["forwarder", "--xsub", ANY_PORT],
            "expected either --config, or both --xsub and --xpub; see zmqchat forwarder --help",
        ),
        (
            ["forwarder", "--xsub", ANY_PORT, "--xpub", ANY_PORT, "--config", "nodes.yaml"],
            "expected either --config, or both --xsub and --xpub; see zmqchat forwarder --help",
        ),
        (
            ["forwarder", "--insecure"],
            "--insecure requires --xsub; in a file, set mesh.insecure; see zmqchat forwarder"
            " --help",
        ),
        (
            ["forwarder", "--xsub", "5559", "--xpub", ANY_PORT],
            "--xsub: expected tcp://host:port, got 5559",
        ),
        (
            ["forwarder", "--xsub", ANY_PORT, "--xpub", "tcp://0.0.0.0:5560"],
            "--xpub: 0.0.0.0:5560 is beyond loopback and frames are not encrypted; expected a"
            " loopback address, keys by --keys-file, or --insecure",
        ),
    ],
)
def test_usage_error_is_one_line(run: Run, args: list[str], line: str) -> None:
    assert run(*args) == CommandResult(USAGE, "", [f"zmqchat: {line}"])


def test_config_errors_are_printed_one_per_line(run: Run) -> None:
    Path("nodes.yaml").write_text("mesh: {topology: star}\nnodes: [{name: n1, http: 8001}]\n")
    for command in (["config", "check"], ["config", "show"], ["node"], ["forwarder"], ["up"]):
        assert run(*command) == CommandResult(
            USAGE,
            "",
            [
                "zmqchat: mesh.topology: expected direct or forwarder, got star",
                "zmqchat: nodes[0].http: expected host:port, got 8001",
            ],
        )


def test_unknown_node_error_lists_known_nodes(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    Path("nodes.yaml").write_text(TWO_NODES)
    unknown = ["zmqchat: no node is called n7; expected one of n1, n2"]
    assert run("node", "--name", "n7") == CommandResult(USAGE, "", unknown)
    assert run("node").err == ["zmqchat: which node? give its --name; expected one of n1, n2"]
    monkeypatch.setenv("ZMQCHAT_NODE", "n7")
    assert run("node") == CommandResult(USAGE, "", unknown)


@pytest.mark.parametrize(
    ("args", "line"),
    [
        (["--name", "n9", "--http", "8001"], "--http: expected host:port, got 8001"),
        (
            ["--name", "n1", "--http", "127.0.0.1:0"],
            "--http: the file already lists n1 and its address",
        ),
        (
            ["--name", "n9", "--http", "0.0.0.0:80"],
            "--url: missing; browsers cannot connect to 0.0.0.0:80",
        ),
        (
            ["--name", "n9", "--mesh", ANY_PORT],
            "--url and --mesh require --http, for a node that is not listed; see zmqchat node"
            " --help",
        ),
        (
            ["--name", "n9", "--http", "0.0.0.0:80", "--url", "http://chat9.example.com"],
            "n9: 0.0.0.0:80 is beyond loopback, where auth.mode open would trust any name;"
            " listen on 127.0.0.1, or allow it with --insecure",
        ),
    ],
)
def test_options_of_unlisted_node_are_validated(run: Run, args: list[str], line: str) -> None:
    Path("nodes.yaml").write_text(f"auth: {{mode: open}}\n{TWO_NODES}")
    assert run("node", *args) == CommandResult(USAGE, "", [f"zmqchat: {line}"])


def test_unknown_forwarder_is_rejected(run: Run) -> None:
    Path("nodes.yaml").write_text(NODES)
    assert run("forwarder") == CommandResult(
        USAGE,
        "",
        ["zmqchat: which forwarder? give its --name; expected one, and none is listed"],
    )


@pytest.mark.parametrize("command", ["node", "up"])
def test_open_mode_requires_loopback(tmp_path: Path, command: str) -> None:
    (tmp_path / "nodes.yaml").write_text(EXPOSED)
    with Process(tmp_path / "log", (*ZMQCHAT, command), cwd=tmp_path) as process:
        assert process.wait() == USAGE
        assert process.output.splitlines() == [
            "zmqchat: n1: 0.0.0.0:0 is beyond loopback, where auth.mode open would trust any name;"
            " listen on 127.0.0.1, or allow it with --insecure"
        ]


# -- config -------------------------------------------------------------------------------------


def test_config_check_prints_summary(run: Run) -> None:
    Path("nodes.yaml").write_text(TWO_NODES)
    ok = "OK: nodes.yaml: cluster zmqchat, 2 nodes, 0 forwarders, topology direct\n"
    assert run("config", "check") == CommandResult(SUCCESS, ok, [])
    assert run("config", "check", "--config", "nodes.yaml") == CommandResult(SUCCESS, ok, [])


def test_config_check_only_warns_about_values_that_nodes_accept(run: Run) -> None:
    """Services may run it before each start."""
    url = "https://chat.example.com"
    Path("nodes.yaml").write_text(
        f"nodes: [{{name: n1, http: '127.0.0.1:8001', url: '{url}'}},"
        f" {{name: n2, http: '127.0.0.1:8002', url: '{url}'}}]"
    )
    answer = run("config", "check")
    assert answer.code == SUCCESS
    assert answer.err == [f"warning: nodes[1].url: {url} is nodes[0].url already"]


def test_config_check_reports_each_missing_file(run: Run, tmp_path: Path) -> None:
    hook = "{url: 'https://a.example/', secret_file: hook.secret}"
    tls = "{cert: chat.pem, key: chat.key}"
    Path("nodes.yaml").write_text(f"{NODES}webhooks: [{hook}]\ntls: {tls}\n")
    missing = "cannot be read: No such file or directory"
    assert run("config", "check").err == [
        f"zmqchat: webhooks[0].secret_file: {tmp_path}/hook.secret: {missing}",
        f"zmqchat: tls.cert: {tmp_path}/chat.pem: {missing}",
        f"zmqchat: tls.key: {tmp_path}/chat.key: {missing}",
    ]


def test_full_disk_is_reported_and_leaves_no_partial_file(
    run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    Path("nodes.yaml").write_text(NODES)

    def fail(*_: object, **__: object) -> None:
        raise OSError(errno.ENOSPC, "No space left on device", "some.file")

    monkeypatch.setattr(tarfile.TarFile, "addfile", fail)
    answer = run("bundle", "all.tar.gz")
    assert answer.code == ERROR
    assert answer.err[-1] == "zmqchat: all.tar.gz: cannot be written: No space left on device"
    assert not (tmp_path / "all.tar.gz").exists()
    monkeypatch.setattr(config, "default_yaml", fail)
    unexpected = ["zmqchat: some.file: No space left on device"]
    assert run("config", "default") == CommandResult(ERROR, "", unexpected)


def test_config_show_prints_effective_configuration(
    run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    Path("nodes.yaml").write_text(NODES)
    monkeypatch.setenv("ZMQCHAT_DATABASE", "sqlite:///other.db")
    shown = yaml.safe_load(run("config", "show").out)
    assert shown == json.loads(run("config", "show", "--json").out)
    assert shown["database"] == f"sqlite:///{tmp_path}/other.db"
    assert shown["support"]["account"] == "super_admin"


def test_config_default_prints_valid_file(run: Run) -> None:
    Path("nodes.yaml").write_text(run("config", "default").out)
    assert run("config", "check").code == SUCCESS


def test_init_writes_defaults_and_never_overwrites(run: Run) -> None:
    assert run("init") == CommandResult(
        SUCCESS, "wrote nodes.yaml; start the chat with: zmqchat up\n", []
    )
    assert run("config", "check").code == SUCCESS
    assert config.load("nodes.yaml") == config.without_file("127.0.0.1:8001")
    again = CommandResult(ERROR, "", ["zmqchat: nodes.yaml already exists, not changed"])
    assert run("init") == again


def test_config_commands_import_no_network_library(tmp_path: Path) -> None:
    """Tornado, ZeroMQ and peewee would slow down their start."""
    (tmp_path / "nodes.yaml").write_text(NODES)
    program = (
        "import sys; from zmqchat.cli.main import main\n"
        "slow = {'tornado', 'zmq', 'peewee', 'asyncio'}\n"
        "try: main(['config', 'check'])\n"
        "finally: print('loaded', sorted(slow & set(sys.modules)))"
    )
    argv = [sys.executable, "-c", program]
    with Process(tmp_path / "log", argv, cwd=tmp_path) as process:
        process.expect(r"loaded \[\]")
        assert process.wait() == SUCCESS


def test_commands_use_node_log_format(run: Run, capsys: pytest.CaptureFixture[str]) -> None:
    run("config", "default")
    logging.getLogger("zmqchat").warning("\x1b[2J")
    assert capsys.readouterr().err.endswith("Z WARNING zmqchat: \\x1b[2J\n")


# -- forwarder ----------------------------------------------------------------------------------

FORWARDER = (*ZMQCHAT, "forwarder", "--xsub", ANY_PORT, "--xpub", ANY_PORT)
READY = r"forwarder ready: xsub tcp://127\.0\.0\.1:(\d+) xpub tcp://127\.0\.0\.1:(\d+)"


@pytest.fixture
def forwarder(tmp_path: Path) -> Iterator[Process]:
    """Start a forwarder without a file."""
    with Process(tmp_path / "forwarder.log", FORWARDER) as process:
        process.expect(READY)
        yield process


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_forwarder_exits_cleanly_on_signal(forwarder: Process, number: signal.Signals) -> None:
    forwarder.send(number)
    assert forwarder.wait() == SUCCESS
    assert len(forwarder.output.splitlines()) == 1


@pytest.mark.parametrize("from_file", [False, True])
def test_forwarder_reports_port_in_use(forwarder: Process, tmp_path: Path, from_file: bool) -> None:
    port, other = forwarder.expect(READY).groups()
    addresses = {"xsub": f"tcp://127.0.0.1:{port}", "xpub": f"tcp://127.0.0.1:{other}"}
    file = {"forwarders": [{"name": "f1", **addresses}], "nodes": [{"name": "n1", "http": "a:1"}]}
    (tmp_path / "nodes.yaml").write_text(yaml.safe_dump(file))
    flags = [] if from_file else ["--xsub", addresses["xsub"], "--xpub", addresses["xpub"]]
    with Process(tmp_path / "log", (*ZMQCHAT, "forwarder", *flags), cwd=tmp_path) as second:
        assert second.wait() == ERROR
        (line,) = second.output.splitlines()
        assert line.startswith("zmqchat: ")
        assert port in line


# -- node ---------------------------------------------------------------------------------------

NODE = (*ZMQCHAT, "node")
NODE_READY = r"n1 ready: http://127\.0\.0\.1:(\d+) mesh tcp://127\.0\.0\.1:\d+"


@pytest.mark.cluster
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_only_node_runs_without_options_until_stopped(
    tmp_path: Path, number: signal.Signals
) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    with Process(tmp_path / "log", NODE, cwd=tmp_path) as node:
        node.expect(NODE_READY)
        node.send(number)
        assert node.wait() == SUCCESS
        assert "Traceback" not in node.output
        node.expect(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z INFO    zmqchat\.node: n1 is stopping")
    assert (tmp_path / "zmqchat.db").exists()


@pytest.mark.cluster
def test_node_name_is_read_from_environment(tmp_path: Path) -> None:
    (tmp_path / "nodes.yaml").write_text(TWO_NODES)
    with Process(tmp_path / "log", NODE, cwd=tmp_path, env={"ZMQCHAT_NODE": "n2"}) as node:
        node.expect(r"n2 ready: .*")


@pytest.mark.cluster
def test_node_reports_port_in_use(tmp_path: Path) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    with Process(tmp_path / "first.log", NODE, cwd=tmp_path) as first:
        port = first.expect(NODE_READY)[1]
        (tmp_path / "nodes.yaml").write_text(NODES.replace(":0", f":{port}"))
        with Process(tmp_path / "second.log", NODE, cwd=tmp_path) as second:
            assert second.wait() == ERROR
            (line,) = second.output.splitlines()
    assert line == f"zmqchat: n1: cannot listen on 127.0.0.1:{port}: Address already in use"


@pytest.mark.cluster
@pytest.mark.parametrize("database", ["no/such/folder/chat.db", "folder", "nodes.yaml"])
def test_unusable_database_is_reported(tmp_path: Path, database: str) -> None:
    (tmp_path / "folder").mkdir()
    (tmp_path / "nodes.yaml").write_text(NODES)
    environ = {"ZMQCHAT_DATABASE": f"sqlite:///{database}"}
    with Process(tmp_path / "log", NODE, cwd=tmp_path, env=environ) as node:
        assert node.wait() == ERROR
        (line,) = node.output.splitlines()
    assert line.startswith("zmqchat: ")
    assert str(tmp_path / database) in line


# -- database -----------------------------------------------------------------------------------


def test_db_status_fails_until_migrated(run: Run, tmp_path: Path) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    file = tmp_path / "zmqchat.db"
    assert run("db", "status") == CommandResult(ERROR, f"{file}: schema pending\n", [])
    assert not file.exists()
    migrated = run("db", "migrate")
    assert migrated.code == SUCCESS
    assert migrated.out.startswith(f"{file}: ran 0001_chat, ")
    assert run("db", "migrate") == CommandResult(SUCCESS, f"{file}: schema is current\n", [])
    whole = f"{file}: schema current, 0 nodes, 0 conversations, 0 messages\n"
    assert run("db", "status") == CommandResult(SUCCESS, whole, [])
    assert json.loads(run("db", "status", "--json").out) == {
        "database": str(file),
        "schema": "current",
        "rows": {"nodes": 0, "conversations": 0, "messages": 0},
        "warnings": [],
        "full_disk": "",
    }


def test_db_status_reports_full_disk(
    run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    run("db", "migrate")
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=200_000))
    status = run("db", "status")
    assert status.code == ERROR
    assert status.out.splitlines()[-1] == "wrong: the disk is full: 0.2 MB are free"
    assert "the disk is full" in run("doctor").out
    (tmp_path / "zmqchat.db").write_text("no database" * 100)
    assert run("db", "status").err[0].endswith("; the disk is full: 0.2 MB are free")


def test_db_compact_shrinks_file_after_purge(
    run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A purge alone leaves the space for new messages."""
    monkeypatch.setattr(privacy, "COMPACT_HINT_BYTES", 1)
    place = TempSqlite(tmp_path)
    (tmp_path / "nodes.yaml").write_text(f"database: {place.url}\n{NODES}")
    assert "does not exist yet" in run("db", "compact").err[0]
    run("db", "migrate")
    place.fill(conversations=10, messages=10_000)
    size = place.path.stat().st_size
    purged = run("purge", "--older-than", "1d", "--yes")
    assert purged.out.startswith("deleted messages 10,000, ")
    assert "zmqchat db compact" in purged.out
    with contextlib.closing(sqlite3.connect(place.path)) as connection:
        connection.execute("SELECT * FROM node").fetchall()
        assert "is in use" in run("db", "compact").err[0]
    assert place.path.stat().st_size >= size
    compacted = run("db", "compact")
    assert (compacted.code, compacted.err) == (SUCCESS, [])
    assert place.path.stat().st_size < size / 2
    assert "10 conversations, 0 messages" in run("db", "status").out
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=1000))
    assert "0 MB are free" in run("db", "compact").err[0]


def test_long_command_reports_progress(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(progress, "LOG_INTERVAL_S", 0)
    monkeypatch.setattr(progress, "TERMINAL_INTERVAL_S", 0)
    for is_terminal, expected in (
        (False, "1 row\n2 rows\n"),
        (True, "\r\x1b[K1 row\r\x1b[K2 rows\r\x1b[K"),
    ):
        monkeypatch.setattr(sys.stderr, "isatty", lambda is_terminal=is_terminal: is_terminal)
        with progress.Progress() as report:
            report("1 row")
            report("2 rows")
        assert capsys.readouterr().err == expected


def test_newer_schema_is_reported_and_not_migrated(run: Run, tmp_path: Path) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    run("db", "migrate")
    with contextlib.closing(sqlite3.connect(tmp_path / "zmqchat.db")) as connection:
        connection.execute("INSERT INTO schema_migration VALUES (99, '9999_later', '2099-01-01')")
        connection.commit()
    assert run("db", "status") == CommandResult(ERROR, f"{tmp_path}/zmqchat.db: schema newer\n", [])
    refused = run("db", "migrate")
    assert refused.code == ERROR
    assert "a newer zmqchat has changed its tables (9999_later)" in refused.err[0]


def test_db_commands_on_database_server(
    run: Run, tmp_path: Path, server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    url = server.fresh()
    (tmp_path / "nodes.yaml").write_text(f"database: {url}\n{NODES}")
    assert run("db", "status") == CommandResult(ERROR, f"{url}: schema pending\n", [])
    assert run("db", "migrate").out.startswith(f"{url}: ran 0001_chat, ")
    whole = f"{url}: schema current, 0 nodes, 0 conversations, 0 messages\n"
    assert run("db", "status") == CommandResult(SUCCESS, whole, [])
    monkeypatch.setenv("ZMQCHAT_DB_PASSWORD", "geheim")
    for command in ("status", "migrate"):
        answer = run("db", command)
        assert (answer.code, len(answer.err)) == (ERROR, 1)
        assert "Access denied" in answer.err[0]
        assert "geheim" not in answer.err[0]


@pytest.mark.parametrize(
    "command",
    [
        ("status",),
        ("doctor",),
        ("db", "status"),
        ("db", "migrate"),
        ("user", "list"),
        ("backup", "copy.db"),
    ],
)
def test_commands_time_out_when_database_server_hangs(
    run: Run,
    tmp_path: Path,
    server: Server,
    monkeypatch: pytest.MonkeyPatch,
    command: tuple[str, ...],
) -> None:
    monkeypatch.setattr(mysql, "RESPONSE_TIMEOUT_S", 0.1)
    url = server.fresh()
    (tmp_path / "nodes.yaml").write_text(f"database: {url}\n{NODES}")
    server.send(signal.SIGSTOP)
    try:
        answer = run(*command)
    finally:
        server.send(signal.SIGCONT)
    assert answer.code == ERROR
    said = "\n".join((answer.out, *answer.err))
    assert f"{url}: Lost connection to MySQL server" in said
    assert not (tmp_path / "copy.db").exists()


@pytest.mark.parametrize("content", ["no database", None])
def test_db_status_reports_invalid_file(run: Run, tmp_path: Path, content: str | None) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    file = tmp_path / "zmqchat.db"
    file.mkdir() if content is None else file.write_text(content * 100)
    answer = run("db", "status")
    assert (answer.code, answer.out, len(answer.err)) == (ERROR, "", 1)
    assert str(file) in answer.err[0]


def test_non_utf8_argument_is_rejected_without_traceback(run: Run, tmp_path: Path) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    run("db", "migrate")
    refused = run("announce", "--to", "all", "caf\udce9")
    assert refused == CommandResult(USAGE, "", ["zmqchat: b'caf\\xe9' is not UTF-8 text"])
