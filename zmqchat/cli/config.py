"""`zmqchat config`: validates and prints the configuration."""

import os
from collections.abc import Iterator
from pathlib import Path

import click

from zmqchat import config
from zmqchat.cli.common import config_option, load_config
from zmqchat.cli.config_file import find_file
from zmqchat.cli.counts import format_count
from zmqchat.cli.diagnosis.checks import find_messenger_errors, require_store_client
from zmqchat.cli.terminal import echo
from zmqchat.config.environment import overridden_keys
from zmqchat.config.printing import as_yaml_with_sources
from zmqchat.errors import ConfigError, StartError
from zmqchat.i18n.catalogues import find_problems


@click.group("config")
def config_commands() -> None:
    """Validate and print the configuration."""


@config_commands.command("check")
@config_option
@click.option(
    "--skip-secrets",
    is_flag=True,
    help="Do not read secret, key and certificate files, for a check on another machine.",
)
def config_check(file: Path | None, skip_secrets: bool) -> None:
    """Validate the configuration file and list every error."""
    warnings: list[str] = []
    cfg = load_config(file, warnings, read_keys=not skip_secrets, may_lack_nodes=True)
    if not skip_secrets:
        config.check_files(cfg)
        require_store_client(cfg)
        warnings += _find_missing_driver(cfg)
    if errors := find_messenger_errors(cfg, read_secrets=not skip_secrets):
        raise ConfigError("\n".join(errors))
    # Warnings do not fail the check, since a failure could prevent a service from starting.
    for problem in [*warnings, *find_problems()]:
        echo(f"warning: {problem}", err=True)
    source = file or find_file() or ("variables" if overridden_keys(os.environ) else "defaults")
    echo(f"OK: {source}: {summarize(cfg)}")


def _find_missing_driver(cfg: config.Config) -> Iterator[str]:
    if config.sqlite_path(cfg.database) is None:
        from zmqchat.store.db.dialects import dialect_from_url

        try:
            dialect_from_url(cfg.database)  # does not connect
        except StartError as error:
            yield f"database: {error}"


def summarize(cfg: config.Config) -> str:
    if cfg.is_only_for_forwarders:
        return f"{format_count(len(cfg.forwarders), 'forwarder')} and no nodes"
    nodes = "nodes join by themselves" if cfg.join.enabled else format_count(len(cfg.nodes), "node")
    return (
        f"cluster {cfg.cluster}, {nodes},"
        f" {format_count(len(cfg.forwarders), 'forwarder')}, topology {cfg.mesh.topology}"
    )


@config_commands.command("show")
@config_option
@click.option("--json", "json", is_flag=True, help="Write JSON instead of YAML.")
def config_show(file: Path | None, json: bool) -> None:
    """Print the effective configuration.

    It combines the defaults, the file and environment variables; in YAML, comments name the source
    of each value. For the settings configured in the browser, run zmqchat settings export.
    """
    sources: dict[str, str] = {}
    cfg = load_config(file, sources=sources)
    if cfg.mesh.keys_file is not None and not os.environ.get(config.KEYS_VARIABLE):
        sources["mesh.keys"] = cfg.mesh.keys_file
    echo(config.as_json(cfg) if json else as_yaml_with_sources(cfg, sources), nl=False)


@config_commands.command("default")
def config_default() -> None:
    """Print every key with its default and description."""
    echo(config.default_yaml(), nl=False)
