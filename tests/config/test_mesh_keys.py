"""Mesh keys: sources, generation and redaction."""

import stat
from pathlib import Path

import pytest
from click.testing import CliRunner

from zmqchat import config
from zmqchat.cli.main import commands
from zmqchat.config import KEYS_VARIABLE, fingerprint, new_key, resolve_mesh_keys
from zmqchat.config.sections.network import Mesh
from zmqchat.errors import ConfigError

ONE, TWO, THREE = (digit * 64 for digit in "123")
NODES = "nodes: [{name: n1, http: '127.0.0.1:0'}]\n"


def test_key_source_precedence(
    tmp_path: Path,
) -> None:
    """The environment, then the key file, then nodes.yaml. Upper case is accepted."""
    (tmp_path / "keys").write_text(f"# ours\n\n{TWO}\n  {THREE}  \n")
    from_file = Mesh(keys_file="keys")
    assert resolve_mesh_keys(Mesh(), tmp_path, {}) == []
    assert resolve_mesh_keys(Mesh(keys=[ONE]), tmp_path, {}) == [ONE]
    assert resolve_mesh_keys(from_file, tmp_path, {}) == [TWO, THREE]
    both = {KEYS_VARIABLE: f"{ONE},{'A' * 64}"}
    assert resolve_mesh_keys(from_file, tmp_path, both) == [ONE, "a" * 64]


@pytest.mark.parametrize(
    ("mesh", "content", "environ", "expected"),
    [
        (Mesh(keys_file="k"), None, "", "mesh.keys_file: {folder}/k: cannot be read: No such"),
        (Mesh(keys_file="k"), "", "", "mesh.keys_file: {folder}/k: expected 1 or 2 keys, got none"),
        (Mesh(keys_file="k"), f"{ONE}\n{TWO}\n{THREE}", "", "expected 1 or 2 keys, got 3"),
        (Mesh(keys_file="k"), f"{ONE}\n{ONE}", "", "the same key is listed twice"),
        (Mesh(keys_file="k"), "secret", "", "key 1: expected 64 hexadecimal digits"),
        (Mesh(keys_file="k", keys=[ONE]), ONE, "", "cannot be combined with mesh.keys"),
        (Mesh(), None, "secret", f"{KEYS_VARIABLE}: key 1: expected 64 hexadecimal digits"),
    ],
)
def test_invalid_key_error_names_source_but_not_key(
    tmp_path: Path, mesh: Mesh, content: str | None, environ: str, expected: str
) -> None:
    if content is not None:
        (tmp_path / "k").write_text(content)
    with pytest.raises(ConfigError) as refused:
        resolve_mesh_keys(mesh, tmp_path, {KEYS_VARIABLE: environ})
    assert expected.format(folder=tmp_path) in str(refused.value)
    assert "secret" not in str(refused.value)


@pytest.mark.parametrize(
    ("mesh", "expected"),
    [
        (f"{{keys: {ONE}}}", "mesh.keys: expected a list, got 64 characters"),
        (f'"{ONE}"', "keys_file, got ***"),
        (f'{{"{ONE}": }}', "mesh.***: unknown key"),
    ],
)
def test_misplaced_key_is_redacted(tmp_path: Path, mesh: str, expected: str) -> None:
    """The error would be logged."""
    file = tmp_path / "nodes.yaml"
    file.write_text(f"{NODES}mesh: {mesh}\n")
    with pytest.raises(ConfigError) as refused:
        config.load(file)
    assert expected in str(refused.value)
    assert ONE not in str(refused.value)


def test_keygen_appends_up_to_two_keys_to_private_file(tmp_path: Path) -> None:
    file = tmp_path / "mesh.keys"
    for number in (1, 2):
        result = CliRunner().invoke(commands, ["keygen", "--file", str(file)])
        assert result.exit_code == 0
        keys = file.read_text().split()
        assert len(keys) == number
        assert result.output == (
            f"added a key to {file}; its fingerprint is {fingerprint(keys[-1])}\n"
        )
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    refused = CliRunner().invoke(commands, ["keygen", "--file", str(file)])
    assert isinstance(refused.exception, ConfigError)
    assert f"--file: {file}: expected 1 or 2 keys, got 3" in str(refused.exception)
    assert file.read_text().split() == keys


def test_keygen_prints_new_key_each_time() -> None:
    made = {CliRunner().invoke(commands, ["keygen"]).output for _ in range(5)}
    assert len(made) == 5
    assert all(len(key.strip()) == 64 and int(key, 16) for key in made)


def test_printed_config_has_fingerprints_instead_of_keys(tmp_path: Path) -> None:
    key = new_key()
    file = tmp_path / "nodes.yaml"
    file.write_text(f"{NODES}mesh: {{keys: ['{key}']}}\n")
    for form in ([], ["--json"]):
        shown = CliRunner().invoke(commands, ["config", "show", "--config", str(file), *form])
        assert shown.exit_code == 0, shown.output
        assert key not in shown.output
        assert fingerprint(key) in shown.output
    assert config.load(file).mesh.keys == [key]
