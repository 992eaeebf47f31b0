"""`zmqchat bundle`: collects diagnostics for troubleshooting."""

import io
import os
import re
import tarfile
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

import click
import msgspec

from zmqchat import __version__, config
from zmqchat.cli.common import config_option, load_config
from zmqchat.cli.diagnosis.checks import read_merged_settings
from zmqchat.cli.diagnosis.doctor import run_checks
from zmqchat.cli.diagnosis.nodes import query_nodes
from zmqchat.cli.diagnosis.ops import fetch_status
from zmqchat.cli.terminal import echo
from zmqchat.config.environment import FILE_SUFFIX, SECRET_VARIABLES
from zmqchat.config.formats import HTTP_URL
from zmqchat.config.secrets import list_secret_files
from zmqchat.config.sections.messengers import parse_secrets
from zmqchat.config.text_file import read_limited, strip_secret
from zmqchat.errors import ConfigError, StartError
from zmqchat.file_access import describe_os_error

if TYPE_CHECKING:
    from zmqchat.settings.merging import MergedSettings

REDACTED = b"(a secret)"
_SECRET_PATTERNS = (
    re.compile(rb"(?<=#link=)[^\s\"]+"),  # one-time sign-in links; `zmqchat up` prints one
    re.compile(rb"[0-9A-Fa-f]{64}"),  # mesh keys, and the cluster secret
)
_URL_WITH_PATH = re.compile(rb"https?://[^\s\"/?#]+[/?#][^\s\"]+")
MIN_REDACTED_BYTES = 6  # shorter secrets would match unrelated text
METRICS_TIMEOUT_S = 5.0
MAX_LOG_BYTES = 50_000_000  # only the tail of a longer log is included


@click.command()
@config_option
@click.argument("target", metavar="FILE", required=False, type=click.Path(path_type=Path))
@click.option(
    "--log",
    "logs",
    multiple=True,
    type=click.Path(path_type=Path, exists=True, dir_okay=False),
    metavar="FILE",
    help="Log file to include; may be repeated.",
)
def bundle(file: Path | None, target: Path | None, logs: Sequence[Path]) -> None:
    """Collect diagnostics in the archive FILE.

    The archive contains the output of zmqchat doctor, the configuration, each node's status and
    metrics, and logs. Secrets and message texts are omitted; logs may contain account names and
    addresses.
    """
    target = target or Path(f"zmqchat-{time.strftime('%Y%m%d-%H%M%S')}.tar.gz")
    contents, merged = dict(_collect_files(file, logs)), _try_read_merged_settings(file)
    if merged is not None:
        contents["effective-config.yaml"] = config.as_yaml(merged.config).encode()
    # Longest first, since one secret may contain another.
    secrets = sorted(_collect_secrets(file, merged), key=len, reverse=True)
    # If the settings are unreadable, the webhook URLs are unknown, so redact every URL with a path.
    patterns = _SECRET_PATTERNS if merged is not None else (_URL_WITH_PATH, *_SECRET_PATTERNS)
    try:
        # Owner-only permissions: even a redacted archive reveals a lot about the cluster.
        descriptor = os.open(target, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    except OSError as error:
        raise click.ClickException(
            f"{target}: cannot be written: {describe_os_error(error)}"
        ) from error
    try:
        with (
            os.fdopen(descriptor, "wb") as output,
            tarfile.open(fileobj=output, mode="w:gz") as tar,
        ):
            for name, content in contents.items():
                _add_redacted(tar, name, content, secrets, patterns)
    except BaseException as error:
        target.unlink(missing_ok=True)  # an incomplete archive is useless
        if not isinstance(error, OSError):
            raise
        raise click.ClickException(
            f"{target}: cannot be written: {describe_os_error(error)}"
        ) from error
    echo(f"wrote {target} ({', '.join(contents)})")


def _add_redacted(
    tar: tarfile.TarFile,
    name: str,
    content: bytes,
    secrets: Sequence[bytes],
    patterns: Sequence[re.Pattern[bytes]],
) -> None:
    for secret in secrets:
        content = content.replace(secret, REDACTED)
    for pattern in patterns:
        content = pattern.sub(REDACTED, content)
    entry = tarfile.TarInfo(f"zmqchat/{name}")
    entry.size, entry.mtime, entry.mode = len(content), int(time.time()), 0o600
    tar.addfile(entry, io.BytesIO(content))


def _collect_files(file: Path | None, logs: Sequence[Path]) -> Iterator[tuple[str, bytes]]:
    yield "version.txt", f"{__version__}\n".encode()
    yield "doctor.json", msgspec.json.format(msgspec.json.encode(run_checks(file)), indent=2)
    with suppress(ConfigError):  # the error is already in doctor.json
        cfg = load_config(file)
        yield "config.yaml", config.as_yaml(cfg).encode()
        yield from _collect_node_reports(cfg)
    for number, log in enumerate(logs, 1):
        with log.open("rb") as stream:
            stream.seek(max(0, log.stat().st_size - MAX_LOG_BYTES))
            yield f"logs/{number}-{log.name}", stream.read()


def _collect_node_reports(cfg: config.Config) -> Iterator[tuple[str, bytes]]:
    yield "status.json", msgspec.json.format(msgspec.json.encode(fetch_status(cfg)), indent=2)
    # If the database is hanging, a node waits 2 s before returning its metrics.
    for response in query_nodes(cfg, "/metrics", timeout_s=METRICS_TIMEOUT_S):
        yield f"metrics/{response.node.name}.txt", (response.problem or response.data).encode()


def _try_read_merged_settings(file: Path | None) -> MergedSettings | None:
    try:
        return read_merged_settings(load_config(file))
    except ConfigError, StartError:  # the error is already in doctor.json
        return None


def _collect_secrets(file: Path | None, merged: MergedSettings | None) -> Iterator[bytes]:
    """Yield all known secrets, to remove them from the archive."""
    for text in (
        *_collect_file_secrets(file),
        *(_collect_stored_secrets(merged) if merged else ()),
    ):
        if len(secret := text.strip()) >= MIN_REDACTED_BYTES:
            yield secret


def _collect_stored_secrets(merged: MergedSettings) -> Iterator[bytes]:
    """Yield the secrets of each card (a group of settings, such as a site or a webhook)."""
    for card in merged.cards.values():
        yield card.secret or b""
        if isinstance(card.config, config.Webhook):
            yield _secret_url_part(card.config.url)
        yield from card.section.secret_parts(card)
    for group_chat in merged.group_chat_secrets.values():
        yield from (_secret_url_part(group_chat.url), group_chat.signing_secret.encode())


def _messenger_secrets(content: bytes) -> list[bytes]:
    return [secret.encode() for secret in parse_secrets(strip_secret(content)).values()]


def _secret_url_parts(values: dict[str, str]) -> list[bytes]:
    return [_secret_url_part(value) for value in values.values() if HTTP_URL.is_valid(value)]


def _secret_url_part(url: str) -> bytes:
    """Return the part of a webhook's URL that may be a secret."""
    return urlsplit(url)._replace(scheme="", netloc="").geturl().encode()


def _collect_file_secrets(file: Path | None) -> Iterator[bytes]:
    for variable in (*SECRET_VARIABLES, config.KEYS_VARIABLE):
        yield os.fsencode(os.environ.get(variable, ""))
        if secret_file := os.environ.get(variable + FILE_SUFFIX):
            with suppress(OSError):
                yield strip_secret(read_limited(Path(secret_file)))
    with suppress(ConfigError):
        cfg = load_config(file)
        yield from (_secret_url_part(webhook.url) for webhook in cfg.webhooks)
        for _, path in list_secret_files(cfg):
            with suppress(OSError):
                yield path.read_bytes()
        yield from _secret_url_parts(cfg.messenger_urls)
        for account in cfg.messengers:
            yield from _secret_url_parts(account.options)
            with suppress(OSError, ValueError):
                if account.secrets_file:
                    yield from _messenger_secrets(Path(account.secrets_file).read_bytes())
        for group_chat in cfg.group_chats:
            with suppress(OSError, ValueError):
                url, *signing_secret = Path(group_chat.secret_file).read_bytes().split()
                yield from (*signing_secret, url)
                yield _secret_url_part(url.decode())
