"""Where CLI commands find the configuration when --config is omitted.

1. ``nodes.yaml`` in the current directory
2. ``/etc/zmqchat/nodes.yaml``, which the services use
3. only the environment variables, if ZMQCHAT_NODES or ZMQCHAT_JOIN_ENABLED is set
4. in the container image, its own defaults
5. the defaults, with the database that `zmqchat up` created in the current directory

Variables missing from the environment are read from the ``environment`` file next to nodes.yaml.
This gives shells and cron jobs the same variables as the services.
"""

import contextlib
import os
import sys
from collections.abc import Mapping
from fnmatch import fnmatchcase
from pathlib import Path

import click
import msgspec

from zmqchat import config
from zmqchat.cli.environment_file import parse_variables
from zmqchat.cli.terminal import echo
from zmqchat.config import image
from zmqchat.config.environment import FILE_SUFFIX, NODES_VARIABLE, overridden_keys, replaces_file
from zmqchat.config.secrets import list_secret_files
from zmqchat.config.text_file import decode, read_limited
from zmqchat.errors import ConfigError, StartError
from zmqchat.file_access import describe_os_error
from zmqchat.service_account import find_controlling_account, rights_of

DEFAULT_FILE = Path("nodes.yaml")
SERVICE_FILE = Path("/etc/zmqchat/nodes.yaml")
DEFAULT_PORT = 8001  # as in the examples

SYSTEMD_FOLDER = Path("/run/systemd/system")  # exists if systemd runs

# What root takes from the services' file. Others, such as LD_PRELOAD, could make it run any code.
_ROOT_VARIABLES = ("ZMQCHAT_*", "TZ", "SSL_CERT_*", "HF_*", "HTTPS_PROXY", "https_proxy")


def find_file() -> Path | None:
    """Return the configuration file to use, or None if there is none."""
    if has_local_file():
        return DEFAULT_FILE
    return SERVICE_FILE if os.path.exists(SERVICE_FILE) else None  # noqa: PTH110


def has_local_file() -> bool:
    """Whether to use this directory's file. For root, no node may hide that of the services."""
    # Unlike pathlib, os.path treats a file in an inaccessible directory as missing.
    if not os.path.exists(DEFAULT_FILE):  # noqa: PTH110
        return False
    if find_controlling_account(DEFAULT_FILE) and SERVICE_FILE.exists():
        return SERVICE_FILE.parent.samefile(".")
    return True


def describe_source(file: Path | None) -> str:
    """Name the configuration that has chosen the database."""
    source = f"configuration: {file.absolute()}" if file else "no configuration file"
    variable = overridden_keys(os.environ).get("database")
    return f"{source}; set by {variable}" if variable else source


def is_unconfigured_image() -> bool:
    return image.is_in_image() and find_file() is None and not image.variables_define_cluster()


def warn_if_ambiguous() -> None:
    """Say which file is used if both this directory and the services have one."""
    with contextlib.suppress(OSError):  # one of the files is missing
        if DEFAULT_FILE.samefile(SERVICE_FILE):
            return
        if not has_local_file():
            reason = "which the services can change"
            echo(f"note: using {SERVICE_FILE}, not ./{DEFAULT_FILE}, {reason}", err=True)
        elif sys.stderr.isatty():
            echo(f"note: using ./{DEFAULT_FILE}, not {SERVICE_FILE}", err=True)


def check_named_paths(file: Path, cfg: config.Config, variables: Mapping[str, str]) -> None:
    """Refuse a configuration by which the service account would make root use other files."""
    environment = file.with_name("environment")
    if not (account := find_controlling_account(file) or find_controlling_account(environment)):
        return
    written = [config.sqlite_path(cfg.database), cfg.acme.folder, cfg.suggestions.model_dir]
    read = [
        *(cfg.tls.cert, cfg.tls.key, cfg.mesh.keys_file and file.parent / cfg.mesh.keys_file),
        *(path for _, path in list_secret_files(cfg)),
        *(path for name, path in variables.items() if fnmatchcase(name, f"ZMQCHAT_*{FILE_SUFFIX}")),
    ]
    for path in map(Path, filter(None, [*written, *read])):
        if find_controlling_account(path):  # every access to it is limited
            continue
        is_database = str(path) == written[0]
        exists = path.exists()
        with rights_of(account):
            is_allowed = os.access(path, os.W_OK if is_database else os.R_OK, effective_ids=True)
        if not is_allowed and (exists or str(path) in written):
            raise ConfigError(
                f"{file}: the account {account.pw_name} can change this configuration, but cannot"
                f' use {path}, so root does not; see "Who owns what" in docs/operators/deploy.md'
            )


def default_config(
    warnings: list[str] | None = None,
    *,
    read_keys: bool = True,
    may_be_new: bool = False,
    sources: dict[str, str] | None = None,
) -> config.Config:
    """Return the configuration that `zmqchat up` uses in this directory when there is no file.

    Its database must exist, unless ``may_be_new`` is set or variables replace the file.
    """
    if is_unconfigured_image() and not _has_other_nodes():
        return image.load_defaults(warnings, read_keys=read_keys, sources=sources)
    address = f"127.0.0.1:{DEFAULT_PORT}"
    cfg = config.default_config(address, warnings=warnings, read_keys=read_keys, sources=sources)
    if replaces_file(os.environ):
        return cfg
    database = config.sqlite_path(cfg.database)
    if database is not None and not os.path.exists(database):  # noqa: PTH110
        try:
            with contextlib.suppress(FileNotFoundError):
                SERVICE_FILE.stat()
        except PermissionError as error:
            raise ConfigError(
                f"{SERVICE_FILE}: cannot be read: {describe_os_error(error)}"
            ) from error
        if may_be_new:
            return cfg
        raise click.UsageError(
            f"no --config given, no {DEFAULT_FILE} in this directory, and no {SERVICE_FILE}:"
            f" change to its folder, or set {NODES_VARIABLE}; for a new installation,"
            " run zmqchat init",
            click.get_current_context(silent=True),
        )
    registered, name = _registered_addresses(cfg), cfg.nodes[0].name
    if registered and name not in registered:  # the nodes were started with --name and --http
        return msgspec.structs.replace(cfg, nodes=[])
    return config.default_config(registered.get(name) or address, read_keys=read_keys)


def _has_other_nodes() -> bool:
    """Whether the container was started with `up` or `node --http`, instead of its own node."""
    registered = _registered_addresses(config.Config(nodes=[]))
    return any(registered.values()) and registered.get("n1") != f"[::]:{image.PORT}"


def _registered_addresses(cfg: config.Config) -> dict[str, str]:
    """Return the nodes' addresses by name, since `zmqchat up` may use a fallback port."""
    from zmqchat.store.db import nodes
    from zmqchat.store.db.transactions import open_database

    try:
        with open_database(cfg.database) as transactions:
            records = nodes.list_registered(transactions.database)
    except StartError:  # the command itself reports this if it needs the database
        return {}
    return {node.name: node.http for node in records}


# -- variables ----------------------------------------------------------------------------------


def load_environment(file: Path, warnings: list[str] | None = None) -> None:
    """Load environment variables from a file, without overriding existing ones.

    Services only check the file: their supervisor has already read it, and it may be root-only.
    Without a list for ``warnings``, commands print them.
    """
    # os.path ignores an inaccessible directory; the error is reported when nodes.yaml is read.
    if not os.path.isfile(file):  # noqa: PTH113
        return
    if "NOTIFY_SOCKET" in os.environ:
        with contextlib.suppress(OSError, ValueError, ConfigError):
            parse_variables(file, decode(read_limited(file)), warnings)
        return
    try:
        text = decode(read_limited(file))
    except PermissionError as error:
        echo(f"zmqchat: ignoring {file}: {describe_os_error(error)}", err=True)
        return
    except OSError as error:
        raise ConfigError(f"{file}: cannot be read: {describe_os_error(error)}") from error
    except ValueError as error:
        raise ConfigError(f"{file}: {error}") from error
    is_for_services = file.parent.resolve() == SERVICE_FILE.parent.resolve()
    is_limited = os.geteuid() == 0 and (is_for_services or find_controlling_account(file))
    allow_export = not (is_for_services and SYSTEMD_FOLDER.is_dir())
    found = [] if warnings is None else warnings
    for name, value in parse_variables(file, text, found, allow_export=allow_export).items():
        if not is_limited or any(fnmatchcase(name, allowed) for allowed in _ROOT_VARIABLES):
            os.environ.setdefault(name, value)
    if warnings is None:
        for warning in found:
            echo(f"warning: {warning}", err=True)
