"""Loads and validates nodes.yaml and the variables that override it; reports one error per line.

Command-line options for an unlisted node are validated by the same rules.
"""

import os
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import msgspec

from zmqchat.config import database_url, environment
from zmqchat.config.formats import DATABASE, FILE, sqlite_path
from zmqchat.config.joining import find_join_errors
from zmqchat.config.key_specs import KeySpec, leaf_keys, section_keys
from zmqchat.config.rules import find_warnings, rule_violations
from zmqchat.config.scalars import read_document
from zmqchat.config.schema import Config
from zmqchat.config.secrets import resolve_mesh_keys
from zmqchat.config.sections.data import with_implied_other_types
from zmqchat.config.sections.limits import with_implied_mail_file_limit
from zmqchat.config.sections.log import Log
from zmqchat.config.sections.network import Node
from zmqchat.config.values import find_errors, format_value, normalize
from zmqchat.errors import ConfigError

_FORWARDER_KEYS = frozenset({"forwarders", "mesh", "log", "cluster"})


def load(
    path: str | Path,
    environ: Mapping[str, str] = os.environ,
    warnings: list[str] | None = None,
    *,
    read_keys: bool = True,
    sources: dict[str, str] | None = None,
    may_lack_nodes: bool = False,
) -> Config:
    """Load and validate a configuration file, and append any warnings to ``warnings``.

    In the result, all paths are absolute and the mesh keys are resolved. Without ``read_keys``,
    no key or secret file is opened. ``sources`` receives the name of the file or variable for the
    dotted path of each key that is set. With ``may_lack_nodes``, the file may have only a
    forwarder's keys. Raise `ConfigError` with one line per error.
    """
    raw, misread = read_document(Path(path))
    if raw is None:
        raise ConfigError(f"{path}: the file is empty; expected at least the key nodes")
    if not isinstance(raw, dict):
        raise ConfigError(f"{path}: expected keys such as nodes, got {format_value(raw)}")
    needs_nodes = not (may_lack_nodes and raw.get("forwarders") and raw.keys() <= _FORWARDER_KEYS)
    found: list[str] = []
    try:
        config, used = _build_with_variables(
            raw, Path(path), environ, found, read_keys=read_keys, needs_nodes=needs_nodes
        )
    except ConfigError as error:  # a misread value may be the cause
        raise ConfigError("\n".join([str(error), *misread])) from None
    if warnings is not None:
        warnings += [*misread, *found]
    if sources is not None:
        sources |= {key: str(path) for key in leaf_keys(Config) if _has_key(raw, key)} | used
    return config


def _has_key(section: dict[str, Any], path: str) -> bool:
    name, _, rest = path.partition(".")
    return name in section and (not rest or _has_key(section[name], rest))


def default_config(
    http: str,
    environ: Mapping[str, str] = os.environ,
    warnings: list[str] | None = None,
    *,
    read_keys: bool = True,
    sources: dict[str, str] | None = None,
) -> Config:
    """Like `load`, for a file in the current directory that only lists one node."""
    raw = {"nodes": [] if environment.enables_join(environ) else [{"name": "n1", "http": http}]}
    config, used = _build_with_variables(
        raw, Path("nodes.yaml"), environ, warnings, read_keys=read_keys
    )
    if sources is not None:
        sources |= used
    return config


def _build_with_variables(
    raw: dict[str, Any],
    path: Path,
    environ: Mapping[str, str],
    warnings: list[str] | None,
    *,
    read_keys: bool,
    needs_nodes: bool = True,
) -> tuple[Config, dict[str, str]]:
    """Return the configuration, and the names of the variables that it uses, by dotted path."""
    hints: list[str] = []
    try:
        content, hints = environment.apply_variables(raw, environ)
        config = _build_config(content, path, environ, read_keys=read_keys, needs_nodes=needs_nodes)
    except ConfigError as error:  # a mistyped variable may be the cause
        errors = environment.paths_to_variables(str(error), environ)
        raise ConfigError("\n".join([errors, *hints])) from None
    if read_keys:  # fail at the start, not when a secret is first used
        for name in environment.SECRET_VARIABLES:
            environment.read_secret_variable(name, environ)
    if warnings is not None:
        warnings += [*hints, *find_warnings(config)]
    return config, environment.overridden_keys(environ)


def _build_config(
    raw: dict[str, Any],
    path: Path,
    environ: Mapping[str, str],
    *,
    read_keys: bool,
    needs_nodes: bool,
) -> Config:
    raw = normalize(raw, KeySpec(Config))
    if not needs_nodes or (isinstance(join := raw.get("join"), dict) and join.get("enabled")):
        raw = {"nodes": []} | raw
    _raise_if_any(find_errors(raw, KeySpec(Config), ""))
    limits = with_implied_mail_file_limit(raw.get("limits", {}))
    files = with_implied_other_types(raw.get("files", {}))
    config = msgspec.convert(raw | {"limits": limits, "files": files}, Config)
    mesh = config.mesh
    if read_keys or mesh.keys or mesh.keys_file is None:
        mesh = msgspec.structs.replace(mesh, keys=resolve_mesh_keys(mesh, path.parent, environ))
    config = msgspec.structs.replace(_resolve_files(path, config), mesh=mesh)
    _raise_if_any(rule_violations(config, needs_nodes=needs_nodes))
    config = msgspec.structs.replace(config, database=_resolve_database(config.database, path))
    _raise_if_any(find_join_errors(config))
    return config


def default_log(environ: Mapping[str, str] = os.environ) -> Log:
    """Return the log settings of a process that reads no other keys; may raise `ConfigError`."""
    options = {}
    for key, spec in section_keys(Log).items():
        if text := environ.get(name := environment.variable_name(f"log.{key}")):
            options[key] = normalize(text, spec)
            _raise_if_any(find_errors(options[key], spec, name))
    return Log(**options)


def _resolve_files[Section: msgspec.Struct](file: Path, section: Section) -> Section:
    """Resolve each key with the format `FILE`, in a section and in everything below it."""
    values: dict[str, object] = {}
    for name, key in section_keys(type(section)).items():
        value = getattr(section, name)
        if key.value_format is FILE:
            values[name] = _resolve_path(file, value)
        elif key.is_section:
            values[name] = _resolve_files(file, value)
        elif key.item_spec is not None and key.item_spec.is_section:
            values[name] = [_resolve_files(file, item) for item in value]
    return msgspec.structs.replace(section, **values)


def _resolve_path(file: Path, path: str | None) -> str | None:
    """Resolve a path relative to the directory that contains ``file``."""
    return None if path is None else str(file.resolve().parent / path)


def _raise_if_any(errors: Iterator[str]) -> None:
    if lines := list(errors):
        raise ConfigError("\n".join(lines))


def _resolve_database(url: str, file: Path) -> str:
    if database_url.is_server_url(url):
        try:
            database_url.parse(url)
        except ValueError as error:
            raise ConfigError(f"database: {error}") from None
        return url
    if (database := sqlite_path(url)) is None:
        raise ConfigError(f"database: expected {DATABASE.expected}")
    # The path begins after the third slash, so an absolute path results in four slashes.
    absolute = f"sqlite:///{file.resolve().parent / database}"
    if sqlite_path(absolute) is None:
        raise ConfigError(f"database: expected a path without ? and #, got {absolute}")
    return absolute


def add_node(
    config: Config, name: str | None, *, http: str, url: str | None = None, mesh: str | None = None
) -> tuple[Config, Node]:
    """Add a node to a loaded configuration. Return the new configuration and the node.

    Raise `ConfigError` with one line per error. A name that is already in the file is rejected,
    so that options never override the file.
    """
    if name is not None and any(node.name == name for node in config.nodes):
        raise ConfigError(f"--http: the file already lists {name} and its address")
    options = {"name": name, "http": http, "url": url, "mesh": mesh}
    raw = normalize(
        {key: value for key, value in options.items() if value is not None}, KeySpec(Node)
    )
    path = f"nodes[{len(config.nodes)}]"
    _raise_if_any(_paths_to_options(path, find_errors(raw, KeySpec(Node), path)))
    node = msgspec.convert(raw, Node)
    extended = msgspec.structs.replace(config, nodes=[*config.nodes, node])
    _raise_if_any(_paths_to_options(path, rule_violations(extended)))
    return extended, node


def _paths_to_options(path: str, errors: Iterator[str]) -> Iterator[str]:
    """Rewrite key paths such as ``nodes[2].http`` as command-line options (``--http``)."""
    return (line.replace(f"{path}.", "--") for line in errors)
