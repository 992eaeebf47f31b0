"""Loads and validates nodes.yaml, and reports all errors with their paths, one per line.

Command-line options for an unlisted node are validated by the same rules.
"""

from __future__ import annotations

import datetime
import difflib
import os
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Literal, TypeVar, get_args, get_origin

import msgspec

from zmqchat.config import database_url
from zmqchat.config.channels import ChannelConfig
from zmqchat.config.formats import DATABASE, LANGUAGE, sqlite_path
from zmqchat.config.key_specs import KeySpec, section_keys
from zmqchat.config.log import Log
from zmqchat.config.network import Node, Tls
from zmqchat.config.outbound import Webhook
from zmqchat.config.rules import rule_violations
from zmqchat.config.schema import Config
from zmqchat.config.secrets import resolve_mesh_keys
from zmqchat.config.shop import Site
from zmqchat.config.yaml_file import read_yaml
from zmqchat.errors import ConfigError

NODE_VARIABLE = "ZMQCHAT_NODE"  # the node name, if --name is omitted
DATABASE_VARIABLE = "ZMQCHAT_DATABASE"  # overrides the `database` key
LOG_VARIABLES = {"level": "ZMQCHAT_LOG_LEVEL", "format": "ZMQCHAT_LOG_FORMAT"}

_MAX_SHOWN_CHARS = 80
# Matches URL credentials and mesh keys.
_SECRET = re.compile(r"(?<=://)[^/]*(?=@)|[0-9A-Fa-f]{64}")

_LANGUAGE_TAG = KeySpec(str, LANGUAGE)

_HasSecretFile = TypeVar("_HasSecretFile", Site, Webhook, ChannelConfig)


def load(path: str | Path, environ: Mapping[str, str] = os.environ) -> Config:
    """Load and validate a configuration file.

    In the result, all paths are absolute and the mesh keys are resolved. Raise `ConfigError` with
    one line per error.
    """
    raw = read_yaml(Path(path))
    if raw is None:
        raise ConfigError(f"{path}: the file is empty; expected at least the key nodes")
    if not isinstance(raw, dict):
        raise ConfigError(f"{path}: expected keys such as nodes, got {_format_value(raw)}")
    return _build_config(raw, Path(path), environ)


def default_config(http: str, environ: Mapping[str, str] = os.environ) -> Config:
    """Return the default single-node configuration, with paths in the current directory."""
    return _build_config({"nodes": [{"name": "n1", "http": http}]}, Path("nodes.yaml"), environ)


def _build_config(raw: object, path: Path, environ: Mapping[str, str]) -> Config:
    raw = normalize(raw, KeySpec(Config))
    _raise_if_any(find_errors(raw, KeySpec(Config), ""))
    config = msgspec.convert(raw, Config)
    effective_keys = resolve_mesh_keys(config.mesh, path.parent, environ)
    mesh = msgspec.structs.replace(config.mesh, keys=effective_keys)
    tls = Tls(
        *(_resolve_path(path, file) for file in (config.tls.cert, config.tls.key, config.tls.ca))
    )
    sites = _resolve_secret_files(path, config.auth.sites)
    auth = msgspec.structs.replace(config.auth, sites=sites)
    webhooks = _resolve_secret_files(path, config.webhooks)
    channels = _resolve_secret_files(path, config.channels)
    password_file = _resolve_path(path, config.mail.password_file)
    mail = msgspec.structs.replace(config.mail, password_file=password_file)
    secret_file = _resolve_path(path, config.sso.secret_file)
    sso = msgspec.structs.replace(config.sso, secret_file=secret_file)
    log = effective_log(config.log, environ)
    config = msgspec.structs.replace(
        config,
        mesh=mesh,
        tls=tls,
        auth=auth,
        webhooks=webhooks,
        channels=channels,
        mail=mail,
        sso=sso,
        log=log,
    )
    _raise_if_any(rule_violations(config))
    key, url = "database", config.database
    if override := environ.get(DATABASE_VARIABLE):
        key, url = DATABASE_VARIABLE, override.strip()
    return msgspec.structs.replace(config, database=_resolve_database(key, url, path))


def effective_log(log: Log, environ: Mapping[str, str] = os.environ) -> Log:
    """Return the log settings with environment overrides applied.

    Raises `ConfigError` if an override is invalid.
    """
    options = {
        key: normalize(environ[name], section_keys(Log)[key])
        for key, name in LOG_VARIABLES.items()
        if environ.get(name)
    }
    for key, value in options.items():
        _raise_if_any(find_errors(value, section_keys(Log)[key], LOG_VARIABLES[key]))
    return msgspec.structs.replace(log, **options)


def _resolve_secret_files(file: Path, entries: Sequence[_HasSecretFile]) -> list[_HasSecretFile]:
    return [
        msgspec.structs.replace(entry, secret_file=_resolve_path(file, entry.secret_file))
        for entry in entries
    ]


def _resolve_path(file: Path, path: str | None) -> str | None:
    """Resolve a path relative to the directory that contains ``file``."""
    return None if path is None else str(file.resolve().parent / path)


def _raise_if_any(errors: Iterator[str]) -> None:
    if lines := list(errors):
        raise ConfigError("\n".join(lines))


def _resolve_database(key: str, url: str, file: Path) -> str:
    if database_url.is_server_url(url):
        try:
            database_url.parse(url)
        except ValueError as error:
            raise ConfigError(f"{key}: {error}") from None
        return url
    if (database := sqlite_path(url)) is None:
        raise ConfigError(f"{key}: expected {DATABASE.expected}, got {_format_value(url)}")
    # The path begins after the third slash, so an absolute path results in four slashes.
    absolute = f"sqlite:///{file.resolve().parent / database}"
    if sqlite_path(absolute) is None:
        raise ConfigError(f"{key}: expected a path without ? and #, got {absolute}")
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


# -- values -------------------------------------------------------------------------------------


def normalize(value: Any, key: KeySpec) -> Any:
    """Normalize a value, and any nested values, according to the key's definition.

    Invalid values are not changed; `find_errors` reports them.
    """
    if key.is_section and isinstance(value, dict):
        specs = section_keys(key.value_type)
        return {
            name: normalize(item, specs[name]) if name in specs else item
            for name, item in value.items()
        }
    if key.item_spec is not None and isinstance(value, list):
        return [normalize(item, key.item_spec) for item in value]
    if key.is_translated and isinstance(value, dict):
        texts = {
            # YAML parses `no`, the language tag for Norwegian, as false.
            normalize("no" if tag is False else tag, _LANGUAGE_TAG): normalize(
                text, key.translation_spec
            )
            for tag, text in value.items()
        }
        return {tag: text for tag, text in texts.items() if text != ""}
    if get_origin(key.value_type) is Literal:
        # YAML parses `off` as false.
        word = "off" if value is False else value.strip().lower() if isinstance(value, str) else ""
        return next(
            (option for option in get_args(key.value_type) if option.lower() == word), value
        )
    if key.value_format is None:
        return value
    if isinstance(value, datetime.date):  # YAML parses unquoted dates
        value = value.isoformat()
    return key.value_format.normalize(value) if isinstance(value, str) else value


def find_errors(value: object, key: KeySpec, path: str) -> Iterator[str]:
    """Yield the errors in a key's value, including any nested values."""
    if key.is_section and isinstance(value, dict):
        yield from _section_errors(value, section_keys(key.value_type), f"{path}." if path else "")
    elif key.item_spec is not None and isinstance(value, list):
        for index, item in enumerate(value):
            yield from find_errors(item, key.item_spec, f"{path}[{index}]")
    elif key.is_translated and isinstance(value, dict):
        for tag, text in value.items():
            yield from find_errors(tag, _LANGUAGE_TAG, path)
            yield from find_errors(text, key.translation_spec, f"{path}.{_format_value(tag)}")
    elif not _is_valid(value, key):
        advice = _quoting_hint(value, key)
        # Also hide a secret that was given as a single value where a list is expected.
        value_format = (key.item_spec or key).value_format
        is_secret = (
            value_format is not None and value_format.secret and isinstance(value, str | int)
        )
        actual = f"{len(str(value))} characters" if is_secret else _format_value(value)
        yield f"{path}: expected {key.expected}, got {actual}{advice}"


def _quoting_hint(value: object, key: KeySpec) -> str:
    if not isinstance(value, str) and _is_valid(str(value), key):
        return "; put it in quotes"
    if isinstance(value, str) and key.range is not None and value.isdecimal():
        return "; remove the quotes"
    return ""


def _section_errors(
    values: dict[Any, Any], specs: dict[str, KeySpec], prefix: str
) -> Iterator[str]:
    suggested = set()
    for name, value in values.items():
        if name in specs:
            yield from find_errors(value, specs[name], f"{prefix}{name}")
            continue
        matches = difflib.get_close_matches(str(name), specs, n=1, cutoff=0.7)
        suggested.update(matches)
        advice = f"did you mean {matches[0]}?" if matches else f"expected one of {', '.join(specs)}"
        yield f"{prefix}{_format_value(name)}: unknown key; {advice}"
    for name, key in specs.items():
        if key.required and name not in values and name not in suggested:
            yield f"{prefix}{name}: missing; expected {key.expected}"


def _is_valid(value: object, key: KeySpec) -> bool:
    if key.is_section or key.item_spec is not None:
        return False
    try:
        msgspec.convert(value, key.value_type, strict=True)
    except msgspec.ValidationError:
        return False
    if key.range is not None and isinstance(value, int | float):
        return key.range[0] <= value <= key.range[1]  # false for NaN
    return (
        key.value_format is None or not isinstance(value, str) or key.value_format.is_valid(value)
    )


def _format_value(value: object) -> str:
    """Format a value for an error: one short line, without secrets."""
    if isinstance(value, dict | list):
        return "a list" if isinstance(value, list) else "a mapping"
    if value is None or isinstance(value, bool):
        return {None: "nothing", True: "true", False: "false"}[value]
    text = _SECRET.sub("***", str(value))
    if len(text) > _MAX_SHOWN_CHARS:
        text = f"{text[:_MAX_SHOWN_CHARS]}…"
    return text if text == text.strip() != "" and text.isprintable() else repr(text)
