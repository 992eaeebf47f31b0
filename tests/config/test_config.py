"""Loading, validation and printing of the configuration."""

import json
from pathlib import Path

import msgspec
import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from tests.config.loading import (
    ADDRESS,
    DATABASE,
    ENDPOINT,
    EXPOSED,
    IDENTIFIER,
    ORIGIN,
    SERVER,
    UNLESS,
    config_with,
    load_errors,
    load_text,
)
from zmqchat.config import (
    Config,
    Node,
    as_json,
    as_yaml,
    default_yaml,
    load,
    read_cluster_secret,
)
from zmqchat.config.key_specs import section_keys
from zmqchat.errors import ConfigError
from zmqchat.protocol.client_events import Role

ROOT = Path(__file__).parents[2]


def test_example_config_loads() -> None:
    config = load(ROOT / "nodes.yaml", {})
    assert [node.name for node in config.nodes] == ["n1", "n2", "n3"]
    assert config.mesh.topology == "forwarder"


ACCOUNT = "expected a name of 1 to 64 characters, without control characters"
NETWORK = "expected an IP address or a network, such as 192.0.2.7, 10.0.0.0/8 or 2001:db8::/32"
REACHABLE = "expected an address that nodes can connect to"

# A path in the valid configuration, a value to put there, and the expected error.
REFUSED: list[tuple[str, object, str]] = [
    ("sessions.agent", "two", "expected auto, many or one, got two"),
    ("auth.identity", "yes", "expected off, optional or required, got yes"),
    ("nodes[1].http", 8001, f"{ADDRESS}, got 8001"),
    ("nodes[1].http", "127.0.0.1", f"{ADDRESS}, got 127.0.0.1"),
    ("nodes[1].http", "127.0.0.1:65536", f"{ADDRESS}, got 127.0.0.1:65536"),
    ("nodes[1].http", "127.0.0.300:80", f"{ADDRESS}, got 127.0.0.300:80"),
    ("nodes[1].http", "::1:80", f"{ADDRESS}, got ::1:80"),
    ("nodes[1].http", "a b:80", f"{ADDRESS}, got a b:80"),
    ("nodes[1].http", None, f"{ADDRESS}, got nothing"),
    ("nodes[1].http", "", f"{ADDRESS}, got ''"),
    ("nodes[1].http", ["a:80"], f"{ADDRESS}, got a list"),
    ("nodes[1].http", "localhost:8001", "127.0.0.1:8001 is already used by nodes[0].http"),
    ("nodes[1].http", "127.0.0.1:7002", "127.0.0.1:7002 is already used by nodes[1].mesh"),
    ("nodes[0].mesh", 7001, f"{ENDPOINT}, got 7001"),
    ("nodes[0].mesh", "udp://127.0.0.1:1", f"{ENDPOINT}, got udp://127.0.0.1:1"),
    ("nodes[0].mesh", "tcp://::1:7001", f"{ENDPOINT}, got tcp://::1:7001"),
    ("nodes[0].mesh", "tcp://10.0.0.1:7001", f"10.0.0.1:7001 {EXPOSED}, {UNLESS}"),
    ("nodes[0].mesh", "tcp://0.0.0.0:7001", f"{REACHABLE}, got 0.0.0.0:7001"),
    ("nodes[0].mesh", "tcp://127.0.0.1:40000", "expected a port below 32768, got 40000"),
    (
        "nodes[0].mesh",
        "tcp://127.0.0.1:5559",
        "127.0.0.1:5559 is already used by forwarders[0].xsub",
    ),
    ("forwarders[0].xpub", "tcp://f.example:1", f"f.example:1 {EXPOSED}, {UNLESS}"),
    ("forwarders[0].xsub", "tcp://127.0.0.1:0", "expected a port that nodes can connect to, got 0"),
    (
        "limits.file_bytes_per_conversation",
        5,
        "expected at least limits.file_bytes, which is 10485760, got 5",
    ),
    ("forwarders", [], "at least one is required when mesh.topology is 'forwarder'"),
    ("forwarders", None, "expected a list, got nothing"),
    ("nodes", [], "expected 1 to 1,023 nodes, got none"),
    ("nodes", {"n1": 1}, "expected a list, got a mapping"),
    ("nodes[0]", "n1", "expected the keys name, http, mesh, url, internal_url, got n1"),
    ("nodes[1].name", "n1", "n1 is already used by nodes[0].name"),
    ("nodes[1].name", "f1", "f1 is already used by forwarders[0].name"),
    ("nodes[1].name", "n 1", f"{IDENTIFIER}, got n 1"),
    ("nodes[1].name", "n/1", f"{IDENTIFIER}, got n/1"),
    ("nodes[1].name", "n\x1b[31m", f"{IDENTIFIER}, got 'n\\x1b[31m'"),
    ("nodes[1].name", "n" * 65, f"{IDENTIFIER}, got {'n' * 65}"),
    ("cluster", "n" * 99, f"{IDENTIFIER}, got {'n' * 80}…"),
    ("nodes[0].htp", "a:80", "unknown key; did you mean http?"),
    ("nodes[0].2", 3, "unknown key; expected one of name, http, mesh, url, internal_url"),
    ("mash", "direct", "unknown key; did you mean mesh?"),
    ("mesh.topology", "star", "expected direct or forwarder, got star"),
    ("mesh.insecure", "maybe", "expected true or false, got maybe"),
    ("mesh.insecure", 1, "expected true or false, got 1"),
    ("mesh", "direct", "expected the keys topology, insecure, keys, keys_file, got direct"),
    ("auth.mode", "closed", "expected accounts or open, got closed"),
    ("support.account", None, f"{ACCOUNT}, got nothing"),
    ("nodes[0].url", "chat.example.com", f"{ORIGIN}, got chat.example.com"),
    ("nodes[0].url", "https://a.example/chat", f"{ORIGIN}, got https://a.example/chat"),
    ("nodes[0].url", "https://a.example:0", f"{ORIGIN}, got https://a.example:0"),
    ("allowed_origins", "http://a", "expected a list, got http://a"),
    ("allowed_origins[0]", "null", f"{ORIGIN}, got null"),
    ("allowed_origins[0]", "*", f"{ORIGIN}, got *"),
    ("database", "postgres://me:secret@db/chat", f"{DATABASE}, got 28 characters"),
    (
        "database",
        "mysql://me:secret@db/chat",
        "the URL must not contain the password; set ZMQCHAT_DB_PASSWORD instead",
    ),
    ("database", "mysql://me:sec/ret@db/chat", f"expected {SERVER}; invalid host or port"),
    ("database", "mysql://db/chat", f"expected {SERVER}; user, host or name is missing or invalid"),
    ("database", "mysql://me@db", f"expected {SERVER}; user, host or name is missing or invalid"),
    ("database", "mysql:chat", f"expected {SERVER}; user, host or name is missing or invalid"),
    ("database", "mysql://me@db/c\nd", f"expected {SERVER}, without control characters"),
    (
        "database",
        "mysql://me@db/chat?tls=1",
        "unknown option tls; expected one of socket, ssl_ca, ssl_cert, ssl_key,"
        " ssl_verify_identity, multi_statements",
    ),
    ("database", "mysql://me@db/chat?ssl_ca=ca", "ssl_ca: expected an absolute path, got ca"),
    ("database", "mysql://me@db/chat?ssl_ca=", "ssl_ca: expected an absolute path, got nothing"),
    (
        "database",
        "mysql://me@db/chat?ssl_cert=/c&ssl_key=/k",
        "ssl_ca is missing; it is required to verify the server certificate",
    ),
    ("database", "mysql://me@db/chat?ssl_key=/k", "ssl_cert and ssl_key must be set together"),
    (
        "database",
        "mysql://me@db/chat?ssl_ca=/c&ssl_verify_identity=no",
        "ssl_verify_identity: expected true or false, got no",
    ),
    ("database", "sqlite:///", f"{DATABASE}, got 10 characters"),
    ("database", "sqlite:///:memory:", f"{DATABASE}, got 18 characters"),
    ("database", "sqlite:///a.db?timeout=1", f"{DATABASE}, got 24 characters"),
    ("tls.cert", " ", "expected a file path, got ''"),
    ("trusted_proxies", "10.0.0.1", "expected a list, got 10.0.0.1"),
    ("trusted_proxies[0]", "10.0.0.1/8", f"{NETWORK}, got 10.0.0.1/8"),
    ("trusted_proxies[0]", "proxy.example", f"{NETWORK}, got proxy.example"),
    ("trusted_proxies[0]", "::/0", "must not match every address, got ::/0"),
    ("operators[0]", "", f"{NETWORK}, got ''"),
    ("limits.message_bytes", 65_537, "expected a whole number from 1 to 65,536, got 65537"),
    ("limits.message_bytes", 0, "expected a whole number from 1 to 65,536, got 0"),
    ("limits.message_bytes", 1.5, "expected a whole number from 1 to 65,536, got 1.5"),
    ("limits.message_bytes", "1 kB", "expected a whole number from 1 to 65,536, got 1 kB"),
    ("limits.handshakes_per_s", True, "expected a number from 1 to 1,000,000, got true"),
    ("limits.handshakes_per_s", None, "expected a number from 1 to 1,000,000, got nothing"),
    ("limits.header_timeout_s", 0, "expected a number from 0.1 to 3,600, got 0"),
    (
        "limits.customer.connections_per_user",
        1,
        "expected a whole number from 2 to 1,000,000, got 1",
    ),
    (
        "limits.agent",
        20,
        "expected the keys messages_per_s, message_burst, connections_per_user,"
        " scheduled_messages, got 20",
    ),
    ("limits.customer.message_brust", 9, "unknown key; did you mean message_burst?"),
]


@pytest.mark.parametrize(("path", "value", "mistake"), REFUSED)
@pytest.mark.long
def test_error_is_one_line_with_path(
    tmp_path: Path, path: str, value: object, mistake: str
) -> None:
    assert load_errors(tmp_path, config_with(path, value)) == [f"{path}: {mistake}"]


@pytest.mark.parametrize("http", ["0.0.0.0:8001", "[::]:8001", "*:8001"])
def test_wildcard_address_requires_url(tmp_path: Path, http: str) -> None:
    assert load_errors(tmp_path, config_with("nodes[0].http", http)) == [
        f"nodes[0].url: missing; browsers cannot connect to {http}"
    ]


@pytest.mark.parametrize(
    ("path", "value"),
    [
        ("nodes[0].url", "https://chat.example.com:8443"),
        ("nodes[0].url", "http://[2001:db8::1]"),
        ("nodes[0].http", "[::1]:8001"),
        ("nodes[0].mesh", "tcp://[::1]:7001"),
        ("nodes[0].http", "chat.example.com:8001"),
        ("nodes[0].http", "127.0.0.1:0"),
        ("nodes[0].mesh", "tcp://localhost:0"),
        ("allowed_origins", ["https://shop.example.com"]),
        ("support.account", "客服"),
        ("database", "sqlite:///data/chat room.db"),
        ("trusted_proxies", ["127.0.0.1", "10.0.0.0/8", "2001:db8::/64"]),
        ("operators", ["0.0.0.0/0"]),
        ("operators", []),
        ("limits.agent", {"messages_per_s": 0.5, "message_burst": 1}),
        ("limits.header_timeout_s", 10),
    ],
)
def test_valid_values_are_accepted(tmp_path: Path, path: str, value: object) -> None:
    load_text(tmp_path, config_with(path, value))


@pytest.mark.parametrize(("given", "missing"), [("cert", "key"), ("key", "cert")])
def test_certificate_and_key_require_each_other(tmp_path: Path, given: str, missing: str) -> None:
    assert load_errors(tmp_path, config_with("tls", {given: "a.pem"})) == [
        f"tls.{missing}: missing; it must be set together with tls.{given}"
    ]


def test_tls_resolves_paths_and_requires_https_urls(tmp_path: Path) -> None:
    text = config_with("tls", {"cert": "a.pem", "key": "/etc/a.key"})
    tls = load_text(tmp_path, text).tls
    assert (tls.cert, tls.key, tls.is_enabled) == (f"{tmp_path}/a.pem", "/etc/a.key", True)
    assert not load_text(tmp_path, config_with("tls", {})).tls.is_enabled
    changed = json.loads(text)
    changed["nodes"][0]["url"] = "http://a.example"
    assert load_errors(tmp_path, json.dumps(changed)) == [
        "nodes[0].url: must use https:// when tls is set, got http://a.example"
    ]


def test_port_zero_may_be_repeated(tmp_path: Path) -> None:
    load_text(
        tmp_path,
        """
        nodes:
          - {name: n1, http: "127.0.0.1:0"}
          - {name: n2, http: "127.0.0.1:0"}
        """,
    )


def test_all_errors_are_reported_together(tmp_path: Path) -> None:
    assert load_errors(
        tmp_path,
        """
        clusterr: x
        mesh: {topology: star}
        nodes:
          - {name: n1}
          - {htp: "127.0.0.1:1", name: n2}
          - {http: "127.0.0.1:1"}
        """,
    ) == [
        "clusterr: unknown key; did you mean cluster?",
        "mesh.topology: expected direct or forwarder, got star",
        "nodes[0].http: missing; expected host:port",
        "nodes[1].htp: unknown key; did you mean http?",
        f"nodes[2].name: missing; {IDENTIFIER}",
    ]


def test_a_dotted_key_gets_its_nested_form(tmp_path: Path) -> None:
    text = "nodes: [{name: n1, http: '127.0.0.1:1'}]\nassist.internal: true\nlimits.a.b: sesame"
    assert load_errors(tmp_path, text) == [
        "assist.internal: unknown key; write it as assist: {internal: true}",
        "limits.a.b: unknown key; write it as limits: {a: {b: ...}}",
    ]


def test_node_count_is_limited(tmp_path: Path) -> None:
    """Message ids can distinguish 1,023 nodes."""
    nodes = [{"name": f"n{i}", "http": "127.0.0.1:0"} for i in range(1024)]
    assert load_errors(tmp_path, json.dumps({"nodes": nodes})) == [
        "nodes: expected 1 to 1,023 nodes, got 1024"
    ]


@pytest.mark.parametrize(
    ("text", "mistake"),
    [
        ("", "the file is empty; expected at least the key nodes"),
        ("# nothing\n", "the file is empty; expected at least the key nodes"),
        ("- a\n", "expected keys such as nodes, got a list"),
        ("nodes: [\n", "line 1 or 2: while parsing a flow node, expected the node content"),
        ("a: 1\nb: x: y\n", "line 2, column 5: mapping values are not allowed here"),
        (
            "a: 1\nb:\n  c: 1\n  c: 2\n",
            "line 4, column 3: duplicate key c, first defined on line 3",
        ),
        ("a: 1\n'a': 2\n", "line 2, column 1: duplicate key a, first defined on line 1"),
        ("a:\n  - b: 1\n   c: 2\n", "line 3, column 4: unexpected text; check the indentation"),
        ("{a: 1, a: 2}\n", "line 1, column 8: duplicate key a, first defined on line 1"),
        ("? [a]\n: 1\n", "line 1, column 3: while constructing a mapping, found unhashable key"),
        ("a: !!python/object:os.system x", "line 1, column 4: could not determine a constructor"),
        ("a: 1\n---\nb: 2\n", "line 2, column 1: expected a single document"),
        ("a: *b\n", "line 1, column 4: found undefined alias"),
        ("a: \x00", "not YAML: "),
        ('a: "\\UFFFFFFFF"', "not YAML: "),
    ],
)
def test_yaml_error_has_line_and_column(tmp_path: Path, text: str, mistake: str) -> None:
    (line,) = load_errors(tmp_path, text)
    assert line.startswith(f"{tmp_path}/nodes.yaml: ")
    assert mistake in line


def test_unreadable_file_is_reported(tmp_path: Path) -> None:
    with pytest.raises(ConfigError, match=r"none\.yaml: cannot be read: No such file or directory"):
        load(tmp_path / "none.yaml", {})
    with pytest.raises(ConfigError, match="cannot be read: Is a directory"):
        load(tmp_path, {})


def test_non_utf8_file_is_rejected(tmp_path: Path) -> None:
    file = tmp_path / "nodes.yaml"
    file.write_bytes(b"cluster: \xff\xfe\n")
    with pytest.raises(ConfigError) as caught:
        load(file, {})
    assert len(str(caught.value).splitlines()) == 1


@given(
    st.recursive(
        st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False) | st.text(),
        lambda inner: (
            st.lists(inner, max_size=4)
            | st.dictionaries(
                st.sampled_from(sorted(section_keys(Config))) | st.text(), inner, max_size=6
            )
        ),
        max_leaves=20,
    )
)
@pytest.mark.long
def test_any_content_loads_or_raises_config_error(
    tmp_path_factory: pytest.TempPathFactory, content: object
) -> None:
    file = tmp_path_factory.getbasetemp() / "any.yaml"
    file.write_text(yaml.safe_dump(content))
    mistakes = []
    try:
        load(file, {})
    except ConfigError as error:
        mistakes = str(error).split("\n")
    assert all(line and line.isprintable() for line in mistakes)


# -- documentation ------------------------------------------------------------------------------


def all_keys(section: type[msgspec.Struct] = Config, path: str = "") -> list[tuple[str, str]]:
    """List the path and description of every key."""
    found = []
    for name, key in section_keys(section).items():
        found.append((path + name, key.description))
        below = key.item_spec or key
        if below.is_section:
            found += all_keys(below.value_type, f"{path}{name}.")
    return found


def test_every_key_is_documented() -> None:
    words = " ".join(default_yaml().replace("#", " ").split())
    for path, description in all_keys():
        assert description.endswith("."), path
        assert description in words, path
        assert f"{path.rpartition('.')[2]}:" in words, path


def test_printed_defaults_match_schema(tmp_path: Path) -> None:
    loaded = load_text(tmp_path, default_yaml())
    expected = Config(nodes=loaded.nodes, database=f"sqlite:///{tmp_path}/zmqchat.db")
    assert loaded == expected
    assert loaded.nodes == [Node(name="n1", http="127.0.0.1:8001")]


def test_printed_forwarder_example_loads(tmp_path: Path) -> None:
    before, _, after = default_yaml().partition("forwarders: []\n")
    example, _, rest = after.partition("\n\n")
    example = "\n".join(line.removeprefix("# ") for line in example.splitlines())
    text = f"{before}forwarders:\n{example}\n\n{rest}"
    assert [one.name for one in load_text(tmp_path, text).forwarders] == ["f1"]


def test_printed_config_round_trip(tmp_path: Path) -> None:
    config = load_text(tmp_path, config_with("support.account", "客服"))
    assert load_text(tmp_path, as_yaml(config)) == config
    assert load_text(tmp_path, as_json(config)) == config


def test_cluster_secret_is_read_from_environment_and_never_printed() -> None:
    assert read_cluster_secret({}) is None
    assert read_cluster_secret({"ZMQCHAT_SECRET": "s" * 32}) == b"s" * 32
    with pytest.raises(ConfigError) as caught:
        read_cluster_secret({"ZMQCHAT_SECRET": "hidden"})
    assert str(caught.value) == "ZMQCHAT_SECRET: expected at least 32 bytes, got 6"


@pytest.mark.parametrize(
    ("text", "limited"),
    [
        ("", {"bot"}),
        ("auth: {mode: open}", {"agent", "admin", "bot"}),
        ("sessions: {agent: one}", {"agent", "admin", "bot"}),
        ("sessions: {customer: one, agent: many}", {"customer"}),
    ],
)
def test_sessions_by_role(tmp_path: Path, text: str, limited: set[str]) -> None:
    loaded = load_text(tmp_path, f"nodes: [{{name: n1, http: 127.0.0.1:8001}}]\n{text}")
    assert set(filter(loaded.has_single_session, Role)) == limited


@pytest.mark.parametrize("limit", [None, 104_857_600, 20_000_000])
def test_a_chosen_file_limit_is_known_also_after_printing(tmp_path, limit):
    text = "nodes: [{name: n1, http: '127.0.0.1:8001'}]\n"
    text += f"limits: {{file_bytes_per_conversation: {limit}}}" if limit else ""
    printed = as_yaml(load_text(tmp_path, text))
    assert load_text(tmp_path, printed).limits.file_bytes_per_conversation == limit
