"""Loads and validates nodes.yaml, and reports all errors with their paths, one per line.

Command-line options for an unlisted node are validated by the same rules.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import TypeVar

import msgspec

from zmqchat.config import database_url
from zmqchat.config.formats import DATABASE, sqlite_path
from zmqchat.config.key_specs import KeySpec, section_keys
from zmqchat.config.rules import find_warnings, rule_violations
from zmqchat.config.scalars import read_document
from zmqchat.config.schema import Config
from zmqchat.config.secrets import resolve_mesh_keys
from zmqchat.config.sections import group_chats
from zmqchat.config.sections.group_chats import GroupChatConfig
from zmqchat.config.sections.log import Log
from zmqchat.config.sections.network import Node, Tls
from zmqchat.config.sections.outbound import Webhook
from zmqchat.config.sections.sites import Site
from zmqchat.config.values import find_errors, format_value, normalize
from zmqchat.errors import ConfigError

NODE_VARIABLE = "ZMQCHAT_NODE"  # the node name, if --name is omitted
DATABASE_VARIABLE = "ZMQCHAT_DATABASE"  # overrides the `database` key
LOG_VARIABLES = {"level": "ZMQCHAT_LOG_LEVEL", "format": "ZMQCHAT_LOG_FORMAT"}

_HasSecretFile = TypeVar("_HasSecretFile", Site, Webhook, GroupChatConfig)


def load(
    path: str | Path,
    environ: Mapping[str, str] = os.environ,
    warnings: list[str] | None = None,
    *,
    read_keys: bool = True,
) -> Config:
    """Load and validate a configuration file, and append any warnings to ``warnings``.

    In the result, all paths are absolute and the mesh keys are resolved. Without ``read_keys``,
    ``mesh.keys_file`` is not opened. Raise `ConfigError` with one line per error.
    """
    raw, misread = read_document(Path(path))
    if raw is None:
        raise ConfigError(f"{path}: the file is empty; expected at least the key nodes")
    if not isinstance(raw, dict):
        raise ConfigError(f"{path}: expected keys such as nodes, got {format_value(raw)}")
    written_key = group_chats.find_key(raw)
    raw = {group_chats.KEY if key == written_key else key: value for key, value in raw.items()}
    try:
        config = _build_config(raw, Path(path), environ, read_keys=read_keys)
    except ConfigError as error:  # a misread value may be the cause
        errors = re.sub(rf"\b{group_chats.KEY}(?=\[|:)", written_key, str(error))
        raise ConfigError("\n".join([errors, *misread])) from None
    if warnings is not None:
        warnings += [*misread, *find_warnings(config)]
    return config


def default_config(http: str, environ: Mapping[str, str] = os.environ) -> Config:
    """Return the default single-node configuration, with paths in the current directory."""
    return _build_config({"nodes": [{"name": "n1", "http": http}]}, Path("nodes.yaml"), environ)


def _build_config(
    raw: object, path: Path, environ: Mapping[str, str], *, read_keys: bool = True
) -> Config:
    raw = normalize(raw, KeySpec(Config))
    _raise_if_any(find_errors(raw, KeySpec(Config), ""))
    config = msgspec.convert(raw, Config)
    mesh = config.mesh
    if read_keys or mesh.keys or mesh.keys_file is None:
        mesh = msgspec.structs.replace(mesh, keys=resolve_mesh_keys(mesh, path.parent, environ))
    tls = Tls(
        *(_resolve_path(path, file) for file in (config.tls.cert, config.tls.key, config.tls.ca))
    )
    sites = _resolve_secret_files(path, config.auth.sites)
    auth = msgspec.structs.replace(config.auth, sites=sites)
    webhooks = _resolve_secret_files(path, config.webhooks)
    password_file = _resolve_path(path, config.mail.password_file)
    mail = msgspec.structs.replace(config.mail, password_file=password_file)
    mailboxes = [
        msgspec.structs.replace(mailbox, password_file=_resolve_path(path, mailbox.password_file))
        for mailbox in config.mailboxes
    ]
    messengers = [
        msgspec.structs.replace(account, secrets_file=_resolve_path(path, account.secrets_file))
        for account in config.messengers
    ]
    secret_file = _resolve_path(path, config.sso.secret_file)
    sso = msgspec.structs.replace(config.sso, secret_file=secret_file)
    model_dir = _resolve_path(path, config.suggestions.model_dir)
    log = effective_log(config.log, environ)
    config = msgspec.structs.replace(
        config,
        mesh=mesh,
        tls=tls,
        auth=auth,
        webhooks=webhooks,
        group_chats=_resolve_secret_files(path, config.group_chats),
        mail=mail,
        mailboxes=mailboxes,
        messengers=messengers,
        sso=sso,
        suggestions=msgspec.structs.replace(config.suggestions, model_dir=model_dir),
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
        raise ConfigError(f"{key}: expected {DATABASE.expected}, got {format_value(url)}")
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
