"""Values that YAML would misread, and files that would exhaust the memory."""

import json
import operator
from pathlib import Path

import pytest

from zmqchat.config import load
from zmqchat.config.scalars import parse_variable, read_document
from zmqchat.config.text_file import MAX_FILE_BYTES
from zmqchat.errors import ConfigError

NODES = "nodes: [{name: n1, http: '127.0.0.1:0'}]\n"
LOOK = "auth:\n  sites:\n  - name: shop\n    look:\n      "


@pytest.fixture
def read(tmp_path):
    """Load a file that starts with `NODES`; return the value at a path, and the warnings."""

    def load_value(text, path="cluster"):
        file, warnings = tmp_path / "nodes.yaml", []
        file.write_text(NODES + text, encoding="utf-8")
        config = load(file, {}, warnings)
        root = [*config.teams, *config.auth.sites, config][0]
        return operator.attrgetter(path)(root), [w.removeprefix(f"{file}: ") for w in warnings]

    return load_value


@pytest.mark.parametrize(
    "text",
    ["no", "On", "true", "007", "1.10", "1e3", "0x1F", "9:00", "1_000", ".inf", "2024-13-32", "=",
     "123456789012345678", "2026-12-25"],
)  # fmt: skip
def test_text_is_taken_as_written(read, text):
    assert read(f"sso:\n  client_id: {text}", "sso.client_id") == (text, [])
    assert read(f"{LOOK}greeting: {{en: {text}}}", "look.greeting") == ({"en": text}, [])


@pytest.mark.parametrize(
    ("text", "path", "value"),
    [
        ("teams: [{id: 01, name: Norge, languages: [no]}]", "languages", ["no"]),
        ("teams: [{id: 01, name: Norge}]", "id", "01"),
        (f"{LOOK}greeting: {{no: Hei}}", "look.greeting", {"no": "Hei"}),
        (f"{LOOK}greeting: {{false: Hei}}", "look.greeting", {"no": "Hei"}),
        (f"{LOOK}greeting: {json.dumps({'en': '👋'})}", "look.greeting", {"en": "👋"}),
        (f"{LOOK}name: Café\u00a0!", "look.name", "Café\u00a0!"),
        (f"{LOOK}colour: 001100", "look.colour", "#001100"),
        (f"{LOOK}name: Shop  # the first", "look.name", "Shop"),
        (f"{LOOK}name: 'Shop #1' #sic", "look.name", "Shop #1"),
        (f"{LOOK}colour:  # none yet", "look.colour", None),
        ("retention: {files_days: 030}", "retention.files_days", 30),
        ("retention: {files_days: 0_30}", "retention.files_days", 30),
        ("mail: {after_s: 060}", "mail.after_s", 60),
        ("mail: {after_s: 1_000.5}", "mail.after_s", 1000.5),
        ("mail: {after_s: 60.}", "mail.after_s", 60),
        ("mail: {after_s: 1.5e+3}", "mail.after_s", 1500),
        ("retention: {files_days: 090}", "retention.files_days", 90),
        ("retention: {files_days: 007}", "retention.files_days", 7),
        ("retention: {files_days: '030'}", "retention.files_days", 30),
        ("retention: {files_days: 1_000}", "retention.files_days", 1000),
        ("retention:\n  files_days: 30 #month", "retention.files_days", 30),
        ("mail: {after_s: '1.5'}", "mail.after_s", 1.5),
        ("mesh: {insecure: 'False'}", "mesh.insecure", False),
        ("mesh: {insecure: yes}", "mesh.insecure", True),
        ("auth: {identity: no}", "auth.identity", "off"),
        (
            "limits: {agent: &a {message_burst: 5}, customer: {<<: *a, message_burst: 6}}",
            "limits.customer.message_burst",
            6,
        ),
    ],
)
def test_value_is_converted_by_the_schema(read, text, path, value):
    assert read(text, path) == (value, [])


@pytest.mark.parametrize(
    ("text", "path", "value", "warning"),
    [
        (
            f"{LOOK}colour: #2f6b3a", "look.colour", None,
            "line 6: auth.sites[0].look.colour: #2f6b3a is ignored as a comment; put the whole",
        ),
        (f"{LOOK}name: Shop #1\r\n", "look.name", "Shop", "look.name: #1 is ignored as a comment"),
        (
            f"{LOOK}greeting:\n        en: We are #1", "look.greeting", {"en": "We are"},
            "line 7: auth.sites[0].look.greeting.en: #1 is ignored",
        ),
        (
            f"{LOOK}greeting:\n        pt-br: Oi\n        pt_BR: Olá", "look.greeting",
            {"pt-br": "Olá"}, "line 8: auth.sites[0].look.greeting.pt-br: replaces the text on",
        ),
        (f'{LOOK}name: "A\\nB"', "look.name", "A B", r"look.name: 'A\nB' is read as A B"),
    ],
)  # fmt: skip
def test_surprising_value_is_accepted_with_a_warning(read, text, path, value, warning):
    actual, (line,) = read(text, path)
    assert actual == value
    assert warning in line


def test_number_in_a_variable_with_yaml_is_decimal():
    teams = parse_variable("ZMQCHAT_TEAMS", "[{id: 030, targets: {chat_s: 060}}]", "teams")
    assert teams == ([{"id": "030", "targets": {"chat_s": 60}}], [])


def test_import_ignores_leading_zeros(tmp_path):
    file = tmp_path / "settings.yaml"
    file.write_text("retention: {files_days: 030, audit_days: null}\nalerts: {team.after_s: 060}")
    expected = {"retention": {"files_days": 30, "audit_days": None}, "alerts": {"team.after_s": 60}}
    assert read_document(file, is_import=True) == (expected, [])


def nested_aliases(first, repeat):
    levels = [f"a{n}: &a{n} {repeat.replace('*', f'*a{n - 1}')}" for n in range(1, 30)]
    return "\n".join([f"a0: &a0 {first}", *levels])


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("alerts:\n  team:\n    after_s:\u00a01800", "line 4: found a no-break space"),
        ("mail:\n  name: {name} has news", "line 3, column 9: put a text that starts with {"),
        ("mail:\n  name: {name}", "got a mapping; put it in quotes"),
        ("mail: {colour: #2f6b3a}", "line 2, column 16: put a value that starts with #"),
        ("join:\n  http: *:8001", "line 3, column 9: put a value that starts with * in quotes"),
        ("join: {http: *:8001}", "line 2, column 14: put a value that starts with * in quotes"),
        ("join:\n  http: [::]:8001", "line 3, column 9: put a value that starts with [ in quotes"),
        ("join: {http: [::1]:8001}", "line 2, column 14: put a value that starts with ["),
        ("origins: [a, *.example.com]", "line 2, column 14: put a value that starts with *"),
        ("origins:\n- *", "line 3, column 3: put a value that starts with *"),
        ("mail:\n  name: @shop", "line 3, column 9: put a value that starts with @"),
        ("mail: *shared", "undefined alias"),
        ("sso:\n  admin_groups:\n  - #admins", "line 4: sso.admin_groups[0]: #admins is ignored"),
        ("support: {hours: {mon: 9:00}}", "got 9:00"),
        ('mail: {name: "\\ud83d"}', "line 2, column 14: a character is not UTF-8"),
        ("routing:\n  reaction_s: 1:30", "got 1:30"),
        ("mail:\n  after_s: 1:30.5", "got 1:30.5"),
        ("retention: {files_days: 0x1E}", "got 0x1E"),
        ("retention: {files_days: 0b11}", "got 0b11"),
        ("mail: {after_s: !!bool x}", "expected a number"),
        (nested_aliases("x", "[*, *, *, *, *]"), "more than 100,000 keys and values"),
        (nested_aliases("{k: 1}", "{<<: [*, *, *, *, *]}"), "more than 100,000 keys and values"),
        (nested_aliases("x" * 10_000, "[*, *, *, *, *]"), "characters, counting aliases"),
        (nested_aliases("x", "[*]"), "line 22, column 12: nested more than 20 levels deep"),
        ("teams: &a [*a]", "the alias *a contains itself"),
    ],
    ids=lambda value: value[:30],
)
def test_error_names_the_cause(read, text, error):
    with pytest.raises(ConfigError) as caught:
        read(text)
    assert error in str(caught.value)


def test_endless_file_is_rejected():
    with pytest.raises(ConfigError, match=f"larger than {MAX_FILE_BYTES // 2**20} MiB"):
        read_document(Path("/dev/zero"))
