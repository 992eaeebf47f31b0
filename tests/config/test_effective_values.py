"""Values derived from the configuration file, the environment and the command line."""

import json
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.config.loading import (
    ADDRESS,
    DATABASE,
    ENDPOINT,
    EXPOSED,
    GOOD,
    IDENTIFIER,
    ORIGIN,
    UNLESS,
    config_with,
    load_errors,
    load_text,
)
from zmqchat.config import (
    Auth,
    Config,
    Log,
    Node,
    add_node,
    as_json,
    as_yaml,
    check_endpoint,
    check_open_mode,
    find_forwarder,
    find_node,
    parse_address,
    read_site_secrets,
)
from zmqchat.errors import ConfigError


def test_database_path_is_relative_to_config_file(tmp_path: Path) -> None:
    assert (
        load_text(tmp_path, config_with("cluster", "x")).database
        == f"sqlite:///{tmp_path}/zmqchat.db"
    )
    absolute = config_with("database", "sqlite:////var/chat.db")
    assert load_text(tmp_path, absolute).database == "sqlite:////var/chat.db"


def test_database_path_with_url_delimiter_is_rejected(tmp_path: Path) -> None:
    """A ? or # would truncate the URL, and another file would be created."""
    folder = tmp_path / "a#b"
    folder.mkdir()
    (line,) = load_errors(folder, config_with("cluster", "x"))
    assert line == f"database: expected a path without ? and #, got sqlite:///{folder}/zmqchat.db"


def test_environment_overrides_database(tmp_path: Path) -> None:
    text = config_with("database", "sqlite:///file.db")
    config = load_text(tmp_path, text, ZMQCHAT_DATABASE="sqlite:///other.db")
    assert config.database == f"sqlite:///{tmp_path}/other.db"
    assert load_errors(tmp_path, text, ZMQCHAT_DATABASE="oracle:x") == [
        f"ZMQCHAT_DATABASE: {DATABASE}, got 8 characters"
    ]
    for url in ("mysql://me@db:3307/chat?ssl_ca=/etc/ca.pem", "mariadb://me@db/chat"):
        assert load_text(tmp_path, text, ZMQCHAT_DATABASE=url).database == url


def test_environment_overrides_log_settings(tmp_path: Path) -> None:
    text = config_with("log", {"level": "warning", "format": "json"})
    assert load_text(tmp_path, text, ZMQCHAT_LOG_LEVEL="error").log == Log("error", "json")
    assert load_text(tmp_path, text, ZMQCHAT_LOG_FORMAT="text").log == Log("warning", "text")
    assert load_errors(tmp_path, text, ZMQCHAT_LOG_LEVEL="loud") == [
        "ZMQCHAT_LOG_LEVEL: expected info, warning or error, got loud"
    ]


def _joined(folder: Path, **options: str | None) -> tuple[Config, Node]:
    """Add a node to the valid configuration."""
    settings = load_text(folder, json.dumps(GOOD))
    return add_node(settings, **{"name": "n9", "http": "127.0.0.1:8009", **options})  # type: ignore[arg-type]


def test_unlisted_node_is_appended_with_defaults(tmp_path: Path) -> None:
    settings, node = _joined(tmp_path)
    assert [one.name for one in settings.nodes] == ["n1", "n2", "n9"]
    assert node == settings.nodes[-1] == Node(name="n9", http="127.0.0.1:8009")
    _, node = _joined(tmp_path, http="0.0.0.0:80", url="https://c9", mesh="tcp://127.0.0.1:7009")
    assert (node.public_url(80), node.mesh) == ("https://c9", "tcp://127.0.0.1:7009")


@pytest.mark.parametrize(
    ("options", "lines"),
    [
        ({"name": None}, [f"--name: missing; {IDENTIFIER}"]),
        ({"name": "n/9"}, [f"--name: {IDENTIFIER}, got n/9"]),
        ({"name": "f1"}, ["--name: f1 is already used by forwarders[0].name"]),
        ({"name": "n2"}, ["--http: the file already lists n2 and its address"]),
        ({"http": ""}, [f"--http: {ADDRESS}, got ''"]),
        ({"http": "127.0.0.1:8002"}, ["--http: 127.0.0.1:8002 is already used by nodes[1].http"]),
        ({"http": "[::]:80"}, ["--url: missing; browsers cannot connect to [::]:80"]),
        ({"url": "http://c9/a"}, [f"--url: {ORIGIN}, got http://c9/a"]),
        ({"mesh": "7009"}, [f"--mesh: {ENDPOINT}, got 7009"]),
        (
            {"mesh": "tcp://127.0.0.1:8001"},
            ["--mesh: 127.0.0.1:8001 is already used by nodes[0].http"],
        ),
        ({"mesh": "tcp://10.0.0.1:7009"}, [f"--mesh: 10.0.0.1:7009 {EXPOSED}, {UNLESS}"]),
        (
            {"http": "8009", "url": "c9"},
            [f"--http: {ADDRESS}, got 8009", f"--url: {ORIGIN}, got c9"],
        ),
    ],
)
def test_errors_of_unlisted_node_name_the_options(
    tmp_path: Path, options: dict[str, str | None], lines: list[str]
) -> None:
    with pytest.raises(ConfigError) as caught:
        _joined(tmp_path, **options)
    assert str(caught.value).splitlines() == lines


def test_find_node() -> None:
    one, two = Node(name="n1", http="127.0.0.1:1"), Node(name="n2", http="127.0.0.1:2")
    assert find_node(Config(nodes=[one])) is one
    assert find_node(Config(nodes=[one, two]), "n2") is two
    with pytest.raises(ConfigError, match="unknown node n3; expected one of n1, n2"):
        find_node(Config(nodes=[one, two]), "n3")
    with pytest.raises(ConfigError, match=r"select a node with --name; expected one of n1, n2"):
        find_node(Config(nodes=[one, two]))
    with pytest.raises(ConfigError, match=r"no forwarders are configured"):
        find_forwarder(Config(nodes=[one]))


@pytest.mark.parametrize(
    ("http", "url", "effective", "loopback"),
    [
        ("127.0.0.1:8001", None, "http://127.0.0.1:8001", True),
        ("localhost:8001", None, "http://localhost:8001", True),
        ("[::1]:8001", None, "http://[::1]:8001", True),
        ("192.0.2.1:80", None, "http://192.0.2.1:80", False),
        ("0.0.0.0:80", "https://chat.example.com", "https://chat.example.com", False),
    ],
)
def test_public_url_of_node(http: str, url: str | None, effective: str, loopback: bool) -> None:
    node = Node(name="n1", http=http, url=url)
    address = node.http_address
    assert node.public_url(address.port) == effective
    assert address.is_loopback is loopback
    assert f"{node.http_address.host}:{node.http_address.port}" == http.replace("[", "").replace(
        "]", ""
    )


def test_default_url_has_bound_port() -> None:
    assert Node(name="n1", http="127.0.0.1:0").public_url(4711) == "http://127.0.0.1:4711"
    assert Node(name="n1", http="[::1]:0").public_url(4711, secure=True) == "https://[::1]:4711"
    assert Node(name="n1", http="127.0.0.1:0", url="http://a").public_url(4711) == "http://a"


def test_open_mode_requires_loopback_or_insecure() -> None:
    config = Config(nodes=[Node(name="n1", http="192.0.2.1:8001")], auth=Auth(mode="open"))
    with pytest.raises(ConfigError, match=r"n1: 192\.0\.2\.1:8001 is not a loopback.*--insecure"):
        check_open_mode(config, config.nodes[0], insecure=False)
    check_open_mode(config, config.nodes[0], insecure=True)
    check_open_mode(config, Node(name="n2", http="127.0.0.1:8001"), insecure=False)
    accounts = Config(nodes=config.nodes)
    check_open_mode(accounts, accounts.nodes[0], insecure=False)


def test_site_secrets_are_read_and_validated(tmp_path: Path) -> None:
    site = "{name: shop, secret_file: shop.secret, origins: ['https://shop.example.com']}"
    text = f"auth: {{sites: [{site}]}}\nnodes: [{{name: n1, http: '127.0.0.1:0'}}]"
    config = load_text(tmp_path, text)
    path = tmp_path / "shop.secret"
    assert config.auth.sites[0].secret_file == str(path)

    def mistake() -> str:
        with pytest.raises(ConfigError) as caught:
            read_site_secrets(config)
        return str(caught.value)

    key = f"auth.sites[0].secret_file: {path}"
    assert mistake() == f"{key}: cannot be read: No such file or directory"
    path.write_text("short\n")
    assert mistake() == f"{key}: expected at least 32 bytes, got 5"
    path.write_text("x" * 32 + "\n")
    assert read_site_secrets(config) == {"shop": b"x" * 32}
    assert "x" * 32 not in as_yaml(config) + as_json(config)


def test_site_secret_is_optional(tmp_path: Path) -> None:
    site = "{name: shop, origins: ['https://shop.example.com']}"
    text = f"auth: {{sites: [{site}]}}\nnodes: [{{name: n1, http: '127.0.0.1:0'}}]"
    config = load_text(tmp_path, text)
    assert config.auth.sites[0].secret_file is None
    assert read_site_secrets(config) == {}
    assert load_errors(tmp_path, text.replace("auth: {", "auth: {identity: required, ")) == [
        "auth.sites: a site must have a secret_file when auth.identity is 'required'"
    ]


def test_site_names_are_unique_and_required_identity_needs_a_site(tmp_path: Path) -> None:
    site = "{name: shop, secret_file: s}"
    nodes = "nodes: [{name: n1, http: '127.0.0.1:0'}]"
    assert load_errors(tmp_path, f"auth: {{sites: [{site}, {site}]}}\n{nodes}") == [
        "auth.sites[1].name: shop is already used by auth.sites[0].name"
    ]
    assert load_errors(tmp_path, f"auth: {{identity: required}}\n{nodes}") == [
        "auth.sites: a site must have a secret_file when auth.identity is 'required'"
    ]


def test_command_line_endpoint_is_validated() -> None:
    """The rules of the file apply, but a wildcard is allowed."""
    assert check_endpoint("--xsub", "tcp://127.0.0.1:0", insecure=False) == "tcp://127.0.0.1:0"
    assert check_endpoint("--xsub", "tcp://0.0.0.0:1", insecure=True) == "tcp://0.0.0.0:1"
    for text, mistake in {
        "5559": "--xsub: expected tcp://host:port, got 5559",
        "tcp://127.0.0.1:50000": "--xsub: expected a port below 32768, got 50000",
        "tcp://0.0.0.0:1": f"--xsub: 0.0.0.0:1 {EXPOSED}, or pass --keys-file or --insecure",
    }.items():
        with pytest.raises(ConfigError) as caught:
            check_endpoint("--xsub", text, insecure=False)
        assert str(caught.value) == mistake


@given(st.text(max_size=30))
def test_address_round_trip(text: str) -> None:
    address = parse_address(text)
    if address is not None:
        assert parse_address(str(address)) == address
