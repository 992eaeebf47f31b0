"""Environment variables override the keys of nodes.yaml, and files supply secrets."""

import json
import operator

import msgspec
import pytest

from tests.config.loading import load_errors, load_text
from zmqchat import config
from zmqchat.config import environment
from zmqchat.config.key_specs import leaf_keys
from zmqchat.errors import ConfigError

NODES = "nodes: [{name: n1, http: '127.0.0.1:0'}]\n"
WITHOUT_FILE = {"ZMQCHAT_NODES": NODES.removeprefix("nodes: ")}
KEYS = leaf_keys(config.Config)
SECRET = "correct horse battery staple, twice over"
FOREIGN = [
    f"ZMQCHAT_{name}"
    for names in (
        "MODEL_SEED PATIENCE_S REQUIRE_ALL SKIPPED TOKEN IMPORT_TOKEN IMPORT_PASSWORD_FILE",
        "PORT SERVICE_HOST SERVICE_PORT_HTTP PORT_8000_TCP_ADDR DATABASE_PORT MAIL_SERVICE_HOST",
    )
    for name in names.split()
]


def warnings_for(environ):
    warnings = []
    config.default_config("127.0.0.1:0", environ, warnings)
    return warnings


def test_names_do_not_collide():
    names = [
        *map(environment.variable_name, KEYS),
        environment.NODE_VARIABLE,
        *environment.SECRET_VARIABLES,
        *environment.SECRET_FILE_VARIABLES,
    ]
    assert len({*names, *FOREIGN}) == len(names) + len(FOREIGN)
    assert list(filter(environment.UNRELATED_VARIABLE.fullmatch, names)) == []
    assert warnings_for(dict.fromkeys(FOREIGN, "tcp://10.0.0.1:8000")) == []


def test_every_variable_is_read():
    for name in map(environment.variable_name, KEYS):
        with pytest.raises(ConfigError, match=rf"^{name}\b"):
            config.default_config("127.0.0.1:0", WITHOUT_FILE | {name: "[\udcff"})


def test_every_default_can_be_written_as_a_variable():
    defaults = config.default_config("127.0.0.1:0", {})
    values = {path: msgspec.to_builtins(operator.attrgetter(path)(defaults)) for path in KEYS}
    environ = {
        environment.variable_name(path): value if isinstance(value, str) else json.dumps(value)
        for path, value in values.items()
        if path != "mesh.keys"  # never YAML
    }
    assert config.default_config("127.0.0.1:1", environ) == defaults


@pytest.mark.parametrize(
    ("path", "text", "expected"),
    [
        ("cluster", "007", "007"),
        ("mail.name", "Shop: #1", "Shop: #1"),
        ("mail.internal", "Yes", True),
        ("auth.identity", "off", "off"),
        ("limits.customer.messages_per_s", "2.5", 2.5),
        ("retention.files_days", "030", 30),
        ("retention.files_days", "null", None),
        ("retention.files_days", "", 90),
        ("operators", "10.0.0.5, ::1,", ["10.0.0.5", "::1"]),
        ("operators", "- 10.0.0.5\n- 10.0.0.6", ["10.0.0.5", "10.0.0.6"]),
        ("operators", "[]", []),
        ("desk.auto_close.reminder", "{no: Hei}", {"no": "Hei"}),
    ],
)
def test_variable_overrides_only_its_key(tmp_path, path, text, expected):
    file = NODES + "retention: {files_days: 90, audit_days: 400}"
    loaded = load_text(tmp_path, file, **{environment.variable_name(path): text})
    assert operator.attrgetter(path)(loaded) == expected
    assert loaded.retention.audit_days == 400


@pytest.mark.parametrize(
    ("name", "text", "problem"),
    [
        ("ZMQCHAT_MAIL_INTERNAL", "maybe", ": expected true or false, got maybe"),
        ("ZMQCHAT_NODES", "[{name: n1}]", "[0].http: missing"),
        ("ZMQCHAT_NODES", "[{name: n1", ": line 1"),
        ("ZMQCHAT_TRUSTED_PROXIES", "0.0.0.0/0", "[0]: must not match every address"),
        ("ZMQCHAT_WEBHOOKS", "https://example.com/hunter2", ": expected a list in YAML or JSON"),
        ("ZMQCHAT_DATABASE", "mysql://me:hunter2@db/chat", ": "),
        ("ZMQCHAT_OUTGOING_PROXY_URL", "http://me:hunter2@proxy:3128", ": expected"),
        ("ZMQCHAT_PROXY_PASSWORD_FILE", "hunter2", ": cannot be read: No such file"),
        ("ZMQCHAT_MESH_KEYS_FILE", "hunter2", ": cannot be read: No such file"),
        ("ZMQCHAT_SECRET_FILE", "/dev/null", ": the file is empty"),
        ("ZMQCHAT_SECRET_FILE", "/dev/zero", ": cannot be read: larger than 10 MiB"),
    ],
)
def test_errors_name_the_variable_but_no_secret(tmp_path, name, text, problem):
    (error,) = load_errors(tmp_path, NODES, **WITHOUT_FILE | {name: text})
    assert error.startswith(name + problem)
    assert "hunter2" not in error


@pytest.mark.parametrize(
    ("typo", "meant"),
    [
        ("ACME_ENABLE", "ACME_ENABLED"),
        ("ACME", "ACME_ENABLED"),
        ("MAIL_PASSWORD", "MAIL_PASSWORD_FILE"),
        ("NODES_0_HTTP", "NODES"),
        ("url", "URL"),
    ],
)
def test_typos_get_a_hint(typo, meant):
    assert warnings_for({f"ZMQCHAT_{typo}": SECRET}) == [
        f"ZMQCHAT_{typo}: unknown variable, ignored; did you mean ZMQCHAT_{meant}?"
    ]


def test_secret_comes_from_a_file_or_the_variable(tmp_path):
    (tmp_path / "secret").write_text(f"{SECRET}\n")
    environ = {"ZMQCHAT_SECRET_FILE": str(tmp_path / "secret")}
    assert config.read_cluster_secret(environ) == SECRET.encode()
    environ["ZMQCHAT_SECRET"] = SECRET.upper()
    assert config.read_cluster_secret(environ) == SECRET.upper().encode()
    assert warnings_for(environ) == [
        "ZMQCHAT_SECRET_FILE: ignored, because ZMQCHAT_SECRET is set; unset one of them"
    ]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("ZMQCHAT_MAIL_SERVER", "no server"),
        ("ZMQCHAT_URL", "http://127.0.0.1:8001/api"),
        ("ZMQCHAT_TRUSTED_PROXIES", "0.0.0.0/0"),
        ("ZMQCHAT_NODES", "n1,n2"),
        ("ZMQCHAT_WEBHOOKS", "https://example.com/hunter2"),
        ("ZMQCHAT_ROUTING_VISIBILITY", "teem"),
        ("ZMQCHAT_AUTH_IDENTITY", "requierd"),
        ("ZMQCHAT_MAILBOXES", "[{id: a, adress: a@shop.example}]"),
    ],
)
def test_an_invalid_variable_is_an_error(tmp_path, name, text):
    errors = load_errors(tmp_path, NODES, **{name: text})
    assert errors[0].startswith(name)
    assert "hunter2" not in str(errors)


@pytest.mark.parametrize("name", ["ZMQCHAT_SECRET_FILE", "ZMQCHAT_MESH_KEYS_FILE"])
def test_unreadable_secret_is_never_ignored(tmp_path, name):
    (error,) = load_errors(tmp_path, NODES, **{name: str(tmp_path / "missing")})
    assert error.startswith(f"{name}: cannot be read")


def test_key_file_variable_overrides_listed_keys(tmp_path):
    config.append_key(tmp_path / "keys", key := config.new_key())
    file = NODES + f"mesh: {{keys: ['{config.new_key()}']}}"
    assert load_text(tmp_path, file, ZMQCHAT_MESH_KEYS_FILE="keys").mesh.keys == [key]
