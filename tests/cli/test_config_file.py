"""Where commands find their configuration, and who owns the files that they make."""

from __future__ import annotations

import json
import os
import pwd
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from zmqchat import config
from zmqchat.cli import config_file, main, up
from zmqchat.cli.common import SUCCESS, USAGE
from zmqchat.errors import ConfigError
from zmqchat.file_access import match_folder_owner, reason
from zmqchat.store.dialects import dialect_of
from zmqchat.store.migrate import migrate

FILE = "cluster: {}\nnodes: [{{name: n1, http: '127.0.0.1:0'}}]\n"
NOBODY = 65534
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can change owners")

Show = Callable[[], dict[str, object]]


@pytest.fixture
def services(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Play a machine whose services are configured in the folder returned; go to another one."""
    folder = tmp_path / "etc"
    folder.mkdir()
    monkeypatch.setattr(config_file, "SERVICE_FILE", folder / "nodes.yaml")
    for variable in ("ZMQCHAT_DATABASE", "ZMQCHAT_DB_PASSWORD", "ZMQCHAT_LOG_LEVEL"):
        monkeypatch.setenv(variable, "")  # so that it is restored
        monkeypatch.delenv(variable)
    (tmp_path / "here").mkdir()
    monkeypatch.chdir(tmp_path / "here")
    return folder


@pytest.fixture
def show(capsys: pytest.CaptureFixture[str]) -> Show:
    """Return the configuration that a command without --config uses."""

    def command() -> dict[str, object]:
        with pytest.raises(SystemExit) as ended:
            main.main(["config", "show", "--json"])
        out, err = capsys.readouterr()
        assert (ended.value.code, err) == (SUCCESS, "")
        shown: dict[str, object] = json.loads(out)
        return shown

    return command


def test_commands_find_the_configuration_of_the_services(services: Path, show: Show) -> None:
    """The file in the current folder comes first, then that in /etc, each with its variables."""
    (services / "nodes.yaml").write_text(FILE.format("services"))
    (services / "environment").write_text("ZMQCHAT_DATABASE=sqlite:////srv/chat.db\n")
    assert (show()["cluster"], show()["database"]) == ("services", "sqlite:////srv/chat.db")
    del os.environ["ZMQCHAT_DATABASE"]
    Path("nodes.yaml").write_text(FILE.format("here"))
    here = show()
    assert (here["cluster"], here["database"]) == ("here", f"sqlite:///{Path.cwd()}/zmqchat.db")


def test_a_variable_that_is_set_wins(
    services: Path, show: Show, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The file has only what the environment does not."""
    (services / "nodes.yaml").write_text(FILE.format("services"))
    (services / "environment").write_text("ZMQCHAT_DATABASE=sqlite:////srv/chat.db\n")
    monkeypatch.setenv("ZMQCHAT_DATABASE", "sqlite:////srv/copy.db")
    assert show()["database"] == "sqlite:////srv/copy.db"


@pytest.mark.usefixtures("services")
def test_commands_use_what_up_has_made(
    show: Show, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """After `zmqchat up` in an empty folder its defaults are those of all commands."""
    with pytest.raises(SystemExit) as ended:
        main.main(["user", "list"])
    assert ended.value.code == USAGE
    assert "zmqchat init writes one" in capsys.readouterr().err
    database = tmp_path / "here" / "zmqchat.db"
    migrate(dialect_of(f"sqlite:///{database}"))
    assert show()["database"] == f"sqlite:///{database}"


def test_up_says_which_cluster_other_commands_use(services: Path) -> None:
    """Beside services it runs a cluster of its own, which others do not find without a file."""
    settings = config.Config(nodes=[], auth=config.Auth(mode="open"))
    lines = up.welcome(settings, None)
    assert lines("http://127.0.0.1:1") == [
        "to customize it, create a nodes.yaml in this folder: zmqchat init"
    ]
    (file := services / "nodes.yaml").touch()
    assert lines("http://127.0.0.1:1") == [
        f"other commands use {file}; for a configuration here, run: zmqchat init"
    ]


@pytest.mark.parametrize(
    ("line", "value"),
    [
        ("ZMQCHAT_DB_PASSWORD=a b$c#d=", "a b$c#d="),
        ("ZMQCHAT_DB_PASSWORD = 'a \"b\" ' \r", 'a "b" '),
        ('export ZMQCHAT_DB_PASSWORD="x"', "x"),
        ("# ZMQCHAT_DB_PASSWORD=x\n\n; a comment", None),
        ("ZMQCHAT_DB_PASSWORD=", ""),
        (r"ZMQCHAT_DB_PASSWORD=a\\b\'c'", r"a\b'c'"),
        (r"""ZMQCHAT_DB_PASSWORD="a\\b\"\c" 'd\e' f""", r'a\b"\cd\ef'),
        ("ZMQCHAT_DB_PASSWORD='a\nb'\r\n", "a\nb"),
        ("ZMQCHAT_DB_PASSWORD=a\\\nb", "ab"),
        ("ZMQCHAT_DB_PASSWORD=a\\  ", "a "),
    ],
)
def test_variables_as_people_write_them(tmp_path: Path, line: str, value: str | None) -> None:
    """Values are read as systemd reads them: nothing is expanded."""
    (file := tmp_path / "environment").write_text(line)
    expected = [] if value is None else [("ZMQCHAT_DB_PASSWORD", value)]
    assert list(config_file.parse_variables(file, file.read_text())) == expected


def test_a_service_has_its_variables(
    services: Path, show: Show, monkeypatch: pytest.MonkeyPatch
) -> None:
    """From its supervisor, which ignores lines that commands refuse."""
    (services / "nodes.yaml").write_text(FILE.format("services"))
    (services / "environment").write_text("nothing\n")
    monkeypatch.setenv("NOTIFY_SOCKET", "@none")
    assert show()["cluster"] == "services"


def test_a_line_that_sets_no_variable(services: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """It is named, and not shown: it may be a secret."""
    (services / "nodes.yaml").write_text(FILE.format("services"))
    (services / "environment").write_text("A=1\nsecret\n")
    with pytest.raises(SystemExit) as ended:
        main.main(["config", "check"])
    error = f"zmqchat: {services}/environment: line 2: expected NAME=VALUE\n"
    assert (ended.value.code, capsys.readouterr().err) == (USAGE, error)


# -- owners -------------------------------------------------------------------------------------


@pytest.fixture
def public() -> Iterator[Path]:
    """Make a folder that every account can enter, unlike those for tests."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        Path(folder).chmod(0o755)
        yield Path(folder)


@pytest.fixture
def as_nobody() -> Iterator[Callable[[], None]]:
    """Give up the rights of root until the end of the test."""
    is_root = os.geteuid() == 0
    yield lambda: os.seteuid(NOBODY) if is_root else None
    if is_root:
        os.seteuid(0)


def test_a_refused_access_names_the_accounts(public: Path, as_nobody: Callable[[], None]) -> None:
    """The owner of what is closed, a file or a folder above it, and the account that wants it."""
    (closed := public / "closed").mkdir(mode=0)
    (key := public / "mesh.keys").touch(mode=0)
    owner = pwd.getpwuid(os.geteuid()).pw_name
    as_nobody()
    own = pwd.getpwuid(os.geteuid()).pw_name
    for path, refusing in ((key, key), (closed / "a" / "b", closed)):
        with pytest.raises(PermissionError) as refused:
            path.read_bytes()
        expected = (
            f"Permission denied; {refusing} belongs to {owner}, and this process runs as {own}"
        )
        assert reason(refused.value) == expected
    assert reason(FileNotFoundError(2, "No such file", "x")) == "No such file"


def test_a_folder_that_cannot_be_entered(
    services: Path, public: Path, as_nobody: Callable[[], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    """As in the home of root after `runuser`: it has no file for this account."""
    (service_file := public / "nodes.yaml").touch()
    monkeypatch.setattr(config_file, "SERVICE_FILE", service_file)
    (services / "nodes.yaml").touch()
    monkeypatch.chdir(services)
    services.chmod(0)
    as_nobody()
    assert config_file.find_file() == service_file


def test_a_configuration_for_other_accounts(
    public: Path, as_nobody: Callable[[], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Without access to the services' folder the error says so, not that there is no file."""
    (closed := public / "etc").mkdir(mode=0)
    monkeypatch.setattr(config_file, "SERVICE_FILE", closed / "nodes.yaml")
    monkeypatch.chdir(public)
    as_nobody()
    with pytest.raises(ConfigError, match=f"cannot be read: Permission denied; {closed} belongs"):
        config_file.without_file()


@needs_root
def test_root_makes_files_for_the_owner_of_their_folder(
    services: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Services can use what an operator made as root: a key, a database; links are left alone."""
    os.chown(services, NOBODY, NOBODY)
    (services / "nodes.yaml").write_text(FILE.format("services"))
    (services / "link").symlink_to(services / "nodes.yaml")
    for args in (["keygen", "--file", str(services / "mesh.keys")], ["db", "migrate"]):
        with pytest.raises(SystemExit) as ended:
            main.main(args)
        assert ended.value.code == SUCCESS, capsys.readouterr().err
    match_folder_owner(services / "link", services / "missing")
    assert {file.name: file.lstat().st_uid for file in services.iterdir()} == {
        "mesh.keys": NOBODY,
        "zmqchat.db": NOBODY,
        "zmqchat.db.migrate": NOBODY,
        "nodes.yaml": 0,
        "link": 0,
    }
