"""Environment variables: one for each key of nodes.yaml, and those that hold secrets.

The name of a key's variable is derived from its path: ``mail.server`` is ZMQCHAT_MAIL_SERVER.
An empty variable counts as not set.
"""

import difflib
import functools
import os
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from zmqchat.config import text_file
from zmqchat.config.key_specs import leaf_keys
from zmqchat.config.scalars import Document, parse_variable
from zmqchat.config.schema import Config
from zmqchat.config.sections.data import STORE_VARIABLES
from zmqchat.config.sections.outbound import PROXY_PASSWORD_VARIABLE
from zmqchat.errors import ConfigError
from zmqchat.file_access import describe_os_error

PREFIX = "ZMQCHAT_"
FILE_SUFFIX = "_FILE"
NODE_VARIABLE = "ZMQCHAT_NODE"  # the node name, if --name is omitted
NODES_VARIABLE = "ZMQCHAT_NODES"  # the only required key, so no file is needed if this is set
JOIN_VARIABLE = "ZMQCHAT_JOIN_ENABLED"  # replaces that key
URL_VARIABLE = "ZMQCHAT_URL"
KEYS_VARIABLE = "ZMQCHAT_MESH_KEYS"
KEYS_FILE_VARIABLE = KEYS_VARIABLE + FILE_SUFFIX
SECRET_VARIABLE = "ZMQCHAT_SECRET"  # noqa: S105 - the name of the variable
PREVIOUS_SECRET_VARIABLE = "ZMQCHAT_PREVIOUS_SECRET"  # noqa: S105 - likewise
DB_PASSWORD_VARIABLE = "ZMQCHAT_DB_PASSWORD"  # noqa: S105 - likewise
HEARTBEAT_VARIABLE = "ZMQCHAT_HEARTBEAT_URL"
RECOVERY_KEY_VARIABLE = "ZMQCHAT_RECOVERY_KEY"  # makes zmqchat daily-backup use restic
OFFSITE_VARIABLE = "ZMQCHAT_OFFSITE_TARGET"
# The secrets that have no key in nodes.yaml.
SECRET_VARIABLES = (
    SECRET_VARIABLE,
    PREVIOUS_SECRET_VARIABLE,
    DB_PASSWORD_VARIABLE,
    PROXY_PASSWORD_VARIABLE,
    HEARTBEAT_VARIABLE,
    RECOVERY_KEY_VARIABLE,
    *STORE_VARIABLES,
)
SECRET_FILE_VARIABLES = tuple(name + FILE_SUFFIX for name in SECRET_VARIABLES)
# Variables that do not configure a node: those of zmqchat import, and those that Kubernetes sets
# for each service whose name starts with zmqchat.
UNRELATED_VARIABLE = re.compile(
    r"ZMQCHAT_IMPORT_\w+|\w+_(SERVICE_HOST|SERVICE_PORT\w*|PORT|PORT_[0-9]\w*)"
)


def variable_name(path: str) -> str:
    return PREFIX + path.replace(".", "_").upper()


def overridden_keys(environ: Mapping[str, str]) -> dict[str, str]:
    """Return the name of each variable that is set, by the dotted path of its key."""
    return {path: name for path in leaf_keys(Config) if environ.get(name := variable_name(path))}


def enables_join(environ: Mapping[str, str]) -> bool:
    value, _ = parse_variable(JOIN_VARIABLE, environ.get(JOIN_VARIABLE, ""), "join.enabled")
    return value is True


def replaces_file(environ: Mapping[str, str]) -> bool:
    """Whether the variables replace nodes.yaml."""
    return bool(environ.get(NODES_VARIABLE)) or enables_join(environ)


def apply_variables(content: dict[str, Any], environ: Mapping[str, str]) -> Document:
    """Return the content of nodes.yaml with the variables' values, which are not yet validated."""
    warnings = list(_find_typos(environ))
    warnings += (
        f"{name}{FILE_SUFFIX}: ignored, because {name} is set; unset one of them"
        for name in SECRET_VARIABLES
        if environ.get(name) and environ.get(name + FILE_SUFFIX)
    )
    for path, name in overridden_keys(environ).items():
        if name != KEYS_VARIABLE:  # `resolve_mesh_keys` reads it, also for forwarders
            value, misread = parse_variable(name, environ[name], path)
            content = _with_value(content, path, value)
            warnings += misread
    return Document(content, warnings)


def _with_value(section: object, path: str, value: object) -> Any:
    if not isinstance(section, dict):
        return section  # validation rejects it
    name, _, rest = path.partition(".")
    return section | {name: _with_value(section.get(name, {}), rest, value) if rest else value}


def paths_to_variables(errors: str, environ: Mapping[str, str]) -> str:
    """Start each error about an overridden key with the name of its variable."""
    for path, name in overridden_keys(environ).items():
        errors = re.sub(rf"^{re.escape(path)}(?=[:.\[])", name, errors, flags=re.MULTILINE)
    # The top-level url serves all nodes, and has a simpler variable.
    return re.sub(rf"{NODES_VARIABLE}\[\d+]\.url(?=: missing)", URL_VARIABLE, errors)


def _find_typos(environ: Mapping[str, str]) -> Iterator[str]:
    """Report unknown variables that resemble known ones; others may belong to other programs."""
    known = [
        *map(variable_name, leaf_keys(Config)),
        NODE_VARIABLE,
        OFFSITE_VARIABLE,
        *SECRET_VARIABLES,
        *SECRET_FILE_VARIABLES,
    ]
    suffixes = [name.removeprefix(PREFIX) for name in known]
    for name in sorted(environ):
        if not name.startswith(PREFIX) or name in known or UNRELATED_VARIABLE.fullmatch(name):
            continue
        suffix = name.removeprefix(PREFIX).upper()
        similar = difflib.get_close_matches(suffix, suffixes, n=1, cutoff=0.75) or [
            other
            for other in suffixes
            if other.startswith(f"{suffix}_") or suffix.startswith(f"{other}_")
        ]
        if similar:
            yield f"{name}: unknown variable, ignored; did you mean {PREFIX}{similar[0]}?"


def read_secret_variable(name: str, environ: Mapping[str, str] = os.environ) -> str | None:
    """Return the variable ``name``, or else the content of the file that NAME_FILE specifies.

    Raise `ConfigError` if the file is unreadable or empty.
    """
    file_variable = name + FILE_SUFFIX
    if environ.get(name) or not (path := environ.get(file_variable)):
        return environ.get(name)
    return _read_secret_file(file_variable, path)


@functools.cache  # like a variable, the secret stays the same until the process restarts
def _read_secret_file(variable: str, path: str) -> str:
    """Errors omit the path, because the variable may contain the secret itself by mistake."""
    try:
        secret = text_file.strip_secret(text_file.read_limited(Path(path)))
    except OSError as error:
        raise ConfigError(f"{variable}: cannot be read: {describe_os_error(error)}") from None
    if not secret:
        raise ConfigError(f"{variable}: the file is empty; write the secret into it")
    return os.fsdecode(secret)
