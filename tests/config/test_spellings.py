"""Spellings, typos and encodings in nodes.yaml and secret files."""

import codecs
from pathlib import Path

import pytest

from tests.config.loading import config_with, load_errors, load_text
from zmqchat.config import load, read_cluster_secret
from zmqchat.config.secrets import resolve_mesh_keys
from zmqchat.config.sections.network import Mesh
from zmqchat.config.text_file import strip_secret
from zmqchat.errors import ConfigError

SMALL = "cluster: shop\nnodes: [{name: n1, http: '127.0.0.1:0'}]\n"
SITE = {"name": "shop"}


@pytest.mark.parametrize(
    ("path", "typed", "meant"),
    [
        ("nodes[0].url", "https://Shop.example:443/", "https://shop.example"),
        ("allowed_origins", ["https://müller.example"], ["https://xn--mller-kva.example"]),
        ("allowed_origins", ["http://shop.example:8080"], ["http://shop.example:8080"]),
        ("database", "sqlite:////chat.db ", "sqlite:////chat.db"),
        ("support.account", " Zoe\u0308 ", "Zoë"),
        ("support.hours", {"time_zone": "europe/berlin"}, "Europe/Berlin"),
        ("support.hours", {"time_zone": "America/New York"}, "America/New_York"),
        ("support.hours", {"closed": ["25.12.2026", "2026/1/6"]}, ["2026-12-25", "2026-01-06"]),
        ("log.level", "INFO", "info"),
        ("auth.identity", "Off", "off"),
        ("auth.sites", [SITE | {"look": {"colour": "#2F6"}}], "#22ff66"),
        ("auth.sites", [SITE | {"look": {"colour": "2f6b3a"}}], "#2f6b3a"),
        ("auth.sites", [SITE | {"look": {"colour": "Green"}}], "#008000"),
    ],
)
def test_unambiguous_spellings_are_normalized(tmp_path, path, typed, meant):
    config = load_text(tmp_path, config_with(path, typed))
    values = {
        "nodes[0].url": config.nodes[0].url,
        "allowed_origins": config.allowed_origins,
        "database": config.database,
        "support.account": config.support.account,
        "log.level": config.log.level,
        "auth.identity": config.auth.identity,
        "support.hours": (config.support.hours.time_zone, config.support.hours.closed),
        "auth.sites": [site.look.colour for site in config.auth.sites],
    }
    value = values[path]
    assert value == meant or meant in value


def test_dates_and_off_need_no_quotes(tmp_path):
    text = f"{SMALL}auth: {{identity: off}}\nsupport: {{hours: {{closed: [2026-12-25]}}}}"
    config = load_text(tmp_path, text)
    assert config.auth.identity == "off"
    assert config.support.hours.closed == ["2026-12-25"]


def test_ambiguous_date_is_rejected(tmp_path):
    text = f"{SMALL}support: {{hours: {{closed: ['1/2/2026']}}}}"
    (line,) = load_errors(tmp_path, text)
    assert line.startswith("support.hours.closed[0]: expected a date such as 2026-12-25")
    assert line.endswith("got 1/2/2026")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_byte_order_mark_is_accepted(tmp_path, encoding):
    """Notepad and PowerShell write one."""
    file = tmp_path / "nodes.yaml"
    file.write_bytes(f"{SMALL}support: {{account: Zoë}}\r\n".encode(encoding))
    assert load(file, {}).support.account == "Zoë"


def test_legacy_encoding_is_accepted_only_in_comments(tmp_path):
    file = tmp_path / "nodes.yaml"
    file.write_bytes(f"# für uns\n{SMALL}".encode("cp1252"))
    assert load(file, {}).cluster == "shop"
    file.write_bytes(f"{SMALL}support: {{account: für uns}}".encode("cp1252"))
    with pytest.raises(ConfigError, match=r"line 3, column 20: .*save the file as UTF-8"):
        load(file, {})


@pytest.mark.parametrize(
    ("first", "mistake"),
    [
        ("cluster：shop", "line 1, column 8: found a full-width colon"),
        ("cluster:shop", "line 1, column 9: no space after the colon"),
        ("cluster:\u00a0shop", "line 1, column 9: found a no-break space"),
        ("log:\n\tlevel: info", "line 2, column 1: found a tab; indent with spaces"),
        ("```yaml", "line 1, column 1: found a Markdown fence"),
        ("cluster: “shop”: x", "line 1, column 10: found a typographic quote"),
        ("log: " + "[" * 5_000, "nested more than 20 levels deep"),
    ],
)
def test_typo_is_reported_with_its_line(tmp_path, first, mistake):
    (line,) = load_errors(tmp_path, f"{first}\nnodes:\n  - {{name: n1, http: '127.0.0.1:0'}}\n")
    assert mistake in line


def test_apparent_typo_does_not_hide_real_error(tmp_path):
    """A greeting may have a colon without a space; here a brace is missing."""
    text = (
        "support:\n  greeting: |\n    Hi:) how are you?\nnodes: [{name: n1, http: '127.0.0.1:0']\n"
    )
    (line,) = load_errors(tmp_path, text)
    assert "line 3, column 8: no space after the colon; or line 4, column " in line


SECRET = "s" * 32


@pytest.mark.parametrize(
    "saved",
    [
        SECRET.encode() + b"\r\n",
        SECRET.encode("utf-8-sig"),
        f"{SECRET}\r\n".encode("utf-16"),
        codecs.BOM_UTF16_BE + SECRET.encode("utf-16-be"),
    ],
)
def test_secret_ignores_encoding_and_whitespace(tmp_path, saved):
    assert strip_secret(saved) == SECRET.encode()
    doubled = (SECRET * 2).replace("s", "a")
    (tmp_path / "keys").write_bytes(doubled.encode("utf-16"))
    assert resolve_mesh_keys(Mesh(keys_file="keys"), tmp_path, {}) == [doubled]


def test_binary_secret_starting_with_bom_is_not_decoded():
    for start in (codecs.BOM_UTF8, codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE):
        random = start + bytes(range(128, 160))
        assert strip_secret(random) == random


def test_environment_secret_is_not_stripped():
    """Other nodes also sign with the trailing newline that Kubernetes passes on."""
    assert read_cluster_secret({"ZMQCHAT_SECRET": f"{SECRET}\n"}) == f"{SECRET}\n".encode()


@pytest.mark.parametrize(
    ("text", "where"),
    [
        ("nodes:\n  - {name: n1\n  - {name: n2}\n", "line 2 or 3: "),
        ("nodes: []\nauth:\n  mode open\n  sites: []\n", "line 3 or 4: "),
        ("nodes: []\ncluster shop\nauth: {}\n", "line 2: "),
    ],
)
def test_unfinished_line_is_reported(tmp_path: Path, text: str, where: str) -> None:
    """YAML only notices the error in the next line."""
    (tmp_path / "nodes.yaml").write_text(text)
    with pytest.raises(ConfigError, match=f"nodes.yaml: {where}"):
        load(tmp_path / "nodes.yaml")
