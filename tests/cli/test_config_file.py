"""Configuration file lookup, and ownership of files that commands create."""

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
from zmqchat.cli.environment_file import parse_variables
from zmqchat.errors import ConfigError
from zmqchat.file_access import describe_os_error, match_directory_owner
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.migrate import migrate

FILE = "cluster: {}\nnodes: [{{name: n1, http: '127.0.0.1:0'}}]\n"
UNPRIVILEGED_ID = 65534
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can change owners")

Show = Callable[..., dict[str, object]]


@pytest.fixture
def services(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Create and return a service configuration folder, and change to another folder."""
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

    def command(warnings: int = 0) -> dict[str, object]:
        with pytest.raises(SystemExit) as ended:
            main.main(["config", "show", "--json"])
        out, err = capsys.readouterr()
        assert (ended.value.code, len(err.splitlines())) == (SUCCESS, warnings), err
        shown: dict[str, object] = json.loads(out)
        return shown

    return command


@pytest.mark.long
def test_user_is_warned_if_the_service_config_is_hidden(services, monkeypatch, capsys):
    def errors() -> str:
        monkeypatch.setattr("sys.stderr.isatty", lambda: True)
        with pytest.raises(SystemExit):
            main.main(["config", "check"])
        return capsys.readouterr().err

    Path("nodes.yaml").write_text(FILE.format("here"))
    assert errors() == ""
    (services / "nodes.yaml").write_text(FILE.format("services"))
    assert errors() == f"note: using ./nodes.yaml, not {services}/nodes.yaml\n"
    monkeypatch.chdir(services)
    assert errors() == ""


def test_current_folder_takes_precedence_over_service_config(services: Path, show: Show) -> None:
    (services / "nodes.yaml").write_text(FILE.format("services"))
    (services / "environment").write_text("ZMQCHAT_DATABASE=sqlite:////srv/chat.db\n")
    assert (show()["cluster"], show()["database"]) == ("services", "sqlite:////srv/chat.db")
    del os.environ["ZMQCHAT_DATABASE"]
    Path("nodes.yaml").write_text(FILE.format("here"))
    here = show()
    assert (here["cluster"], here["database"]) == ("here", f"sqlite:///{Path.cwd()}/zmqchat.db")


def test_environment_overrides_environment_file(
    services: Path, show: Show, monkeypatch: pytest.MonkeyPatch
) -> None:
    (services / "nodes.yaml").write_text(FILE.format("services"))
    (services / "environment").write_text("ZMQCHAT_DATABASE=sqlite:////srv/chat.db\n")
    monkeypatch.setenv("ZMQCHAT_DATABASE", "sqlite:////srv/copy.db")
    assert show()["database"] == "sqlite:////srv/copy.db"


@pytest.mark.usefixtures("services")
def test_commands_use_database_created_by_up(
    show: Show, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit) as ended:
        main.main(["user", "list"])
    assert ended.value.code == USAGE
    assert "for a new installation, run zmqchat init" in capsys.readouterr().err
    database = tmp_path / "here" / "zmqchat.db"
    migrate(dialect_from_url(f"sqlite:///{database}"))
    assert show()["database"] == f"sqlite:///{database}"


def test_up_reports_that_other_commands_use_service_config(services: Path) -> None:
    settings = config.Config(nodes=[], auth=config.Auth(mode="open"))
    lines = up.make_welcome(settings, None)
    assert lines("http://127.0.0.1:1") == [
        "optional, to change ports or the database: zmqchat init"
    ]
    (file := services / "nodes.yaml").touch()
    assert lines("http://127.0.0.1:1") == [
        f"other commands use {file}; to create a configuration, run: zmqchat init"
    ]


@pytest.mark.parametrize(
    ("line", "value"),
    [
        ("ZMQCHAT_DB_PASSWORD=a b$c#d=", "a b$c#d="),
        ("ZMQCHAT_DB_PASSWORD = 'a \"b\" ' \r", 'a "b" '),
        ('export ZMQCHAT_DB_PASSWORD="x"', None),
        ("ZMQCHAT_DB_PASSWORD=old\nZMQCHAT_DB_PASSWORD=new", "new"),
        ("ZMQCHAT_DB_PASSWORD=a # b", "a # b"),
        ("# ZMQCHAT_DB_PASSWORD=x\n\n; a comment", None),
        ("ZMQCHAT_DB_PASSWORD=", ""),
        (r"ZMQCHAT_DB_PASSWORD=a\\b\'c'", r"a\b'c'"),
        (r"""ZMQCHAT_DB_PASSWORD="a\\b\"\c" 'd\e' f""", r'a\b"\cd\ef'),
        ("ZMQCHAT_DB_PASSWORD='a\nb'\r\n", "a\nb"),
        ("ZMQCHAT_DB_PASSWORD=a\\\nb", "ab"),
        ("ZMQCHAT_DB_PASSWORD=a\\  ", "a "),
    ],
)
def test_environment_file_is_parsed_like_systemd(
    tmp_path: Path, line: str, value: str | None
) -> None:
    (file := tmp_path / "environment").write_text(line)
    expected = [] if value is None else [("ZMQCHAT_DB_PASSWORD", value)]
    assert list(parse_variables(file, file.read_text()).items()) == expected


def test_commands_and_services_warn_of_a_trailing_comment(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("ZMQCHAT_CLUSTER", "set")
    (file := tmp_path / "environment").write_text("ZMQCHAT_CLUSTER=shop # ours\n")
    config_file.load_environment(file)
    monkeypatch.setenv("NOTIFY_SOCKET", "@none")
    config_file.load_environment(file, warnings := [])
    assert "part of ZMQCHAT_CLUSTER" in warnings[0]
    assert capsys.readouterr().err == f"warning: {warnings[0]}\n"


def test_surprising_lines_get_a_warning():
    warnings = []
    text = "A=a#b\nB='a # b'\n\nC=secret # c\nD='secret' # d\nexport E=secret\n# f \\\n"
    parse_variables(Path("file"), text, warnings)
    assert [warning.split(": ")[1] for warning in warnings] == [f"line {n}" for n in (4, 5, 6, 7)]
    assert "secret" not in str(warnings)


@pytest.mark.parametrize("has_systemd", [False, True])
def test_export_counts_unless_systemd_reads_the_file(services, show, monkeypatch, has_systemd):
    monkeypatch.setattr(config_file, "SYSTEMD_FOLDER", services if has_systemd else Path("none"))
    (services / "nodes.yaml").write_text(FILE.format("services"))
    line = "ZMQCHAT_DATABASE=sqlite:////srv/{}.db\n"
    (services / "environment").write_text(f"{line}{line}export {line}".format(1, 2, 3))
    assert show(int(has_systemd))["database"] == f"sqlite:////srv/{2 if has_systemd else 3}.db"


def test_service_skips_environment_file(
    services: Path, show: Show, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its supervisor has read the file, and ignores lines that commands reject."""
    (services / "nodes.yaml").write_text(FILE.format("services"))
    (services / "environment").write_text("nothing\n")
    monkeypatch.setenv("NOTIFY_SOCKET", "@none")
    assert show()["cluster"] == "services"


def test_invalid_line_is_reported_without_its_content(
    services: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """The line may be a secret."""
    (services / "nodes.yaml").write_text(FILE.format("services"))
    (services / "environment").write_text("A=1\nsecret\n")
    with pytest.raises(SystemExit) as ended:
        main.main(["config", "check"])
    error = f"zmqchat: {services}/environment: line 2: expected NAME=VALUE\n"
    assert (ended.value.code, capsys.readouterr().err) == (USAGE, error)


# -- owners -------------------------------------------------------------------------------------


@pytest.fixture
def public() -> Iterator[Path]:
    """Create a folder that every account can enter, unlike pytest's temporary folders."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        Path(folder).chmod(0o755)
        yield Path(folder)


@pytest.fixture
def drop_root() -> Iterator[Callable[[], None]]:
    """Drop root privileges until the end of the test."""
    is_root = os.geteuid() == 0
    yield lambda: os.seteuid(UNPRIVILEGED_ID) if is_root else None
    if is_root:
        os.seteuid(0)


def test_permission_error_names_owner_and_current_account(
    public: Path, drop_root: Callable[[], None]
) -> None:
    (closed := public / "closed").mkdir(mode=0)
    (key := public / "mesh.keys").touch(mode=0)
    owner = pwd.getpwuid(os.geteuid()).pw_name
    drop_root()
    own = pwd.getpwuid(os.geteuid()).pw_name
    for path, refusing in ((key, key), (closed / "a" / "b", closed)):
        with pytest.raises(PermissionError) as refused:
            path.read_bytes()
        expected = (
            f"Permission denied; {refusing} belongs to {owner}, and this process runs as {own}"
            f" (uid {os.geteuid()})"
        )
        assert describe_os_error(refused.value) == expected
    assert describe_os_error(FileNotFoundError(2, "No such file", "x")) == "No such file"


def test_inaccessible_current_folder_is_skipped(
    services: Path, public: Path, drop_root: Callable[[], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    """This happens in root's home after `runuser`."""
    (service_file := public / "nodes.yaml").touch()
    monkeypatch.setattr(config_file, "SERVICE_FILE", service_file)
    (services / "nodes.yaml").touch()
    monkeypatch.chdir(services)
    services.chmod(0)
    drop_root()
    assert config_file.find_file() == service_file


def test_inaccessible_service_config_is_not_reported_as_missing(
    public: Path, drop_root: Callable[[], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    (closed := public / "etc").mkdir(mode=0)
    monkeypatch.setattr(config_file, "SERVICE_FILE", closed / "nodes.yaml")
    monkeypatch.chdir(public)
    drop_root()
    with pytest.raises(ConfigError, match=f"cannot be read: Permission denied; {closed} belongs"):
        config_file.default_config()


@needs_root
def test_files_created_by_root_belong_to_folder_owner(
    services: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Services must be able to use them. Links are not changed."""
    os.chown(services, UNPRIVILEGED_ID, UNPRIVILEGED_ID)
    (services / "nodes.yaml").write_text(FILE.format("services"))
    (services / "link").symlink_to(services / "nodes.yaml")
    for args in (["keygen", "--file", str(services / "mesh.keys")], ["db", "migrate"]):
        with pytest.raises(SystemExit) as ended:
            main.main(args)
        assert ended.value.code == SUCCESS, capsys.readouterr().err
    match_directory_owner(services / "link", services / "missing")
    assert {file.name: file.lstat().st_uid for file in services.iterdir()} == {
        "mesh.keys": UNPRIVILEGED_ID,
        "zmqchat.db": UNPRIVILEGED_ID,
        "zmqchat.db.migrate": UNPRIVILEGED_ID,
        "nodes.yaml": 0,
        "link": 0,
    }
