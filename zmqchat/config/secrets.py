"""Reads secrets: mesh keys, the cluster secret, and site, webhook, group chat and mail secrets.

A mesh key is the secret half of a CURVE key pair, shared by all nodes and forwarders. It is written
as 64 hexadecimal digits, because ZeroMQ's Z85 encoding uses characters that are special in shells,
unit files and YAML. A second key is needed only during key rotation.

Errors never contain a secret, since they are logged. Signing secrets are not part of `Config`, so
that printing it cannot reveal them.
"""

import functools
import hashlib
import os
import re
import secrets
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

import msgspec

from zmqchat.config import text_file
from zmqchat.config.environment import (
    KEYS_FILE_VARIABLE,
    KEYS_VARIABLE,
    PREVIOUS_SECRET_VARIABLE,
    SECRET_VARIABLE,
    read_secret_variable,
)
from zmqchat.config.formats import MESH_KEY
from zmqchat.config.schema import Config
from zmqchat.config.sections.data import STORE_VARIABLES
from zmqchat.config.sections.group_chats import GroupChatSecret, GroupChatSecretError
from zmqchat.config.sections.messengers import parse_secrets
from zmqchat.config.sections.network import Mesh
from zmqchat.errors import ConfigError
from zmqchat.file_access import describe_os_error

MIN_SECRET_BYTES = 32
MAX_KEYS = 2  # the current key, plus the previous or next key during a rotation
_SECRET_FILE_KEYS = ("secret_file", "secrets_file", "password_file")


def resolve_mesh_keys(
    mesh: Mesh,
    directory: Path,
    environ: Mapping[str, str] = os.environ,
    *,
    file_option: str = "mesh.keys_file",
) -> list[str]:
    """Return the effective mesh keys, the current one first; raise `ConfigError` for invalid ones.

    The environment takes precedence over a key file or nodes.yaml. Paths are relative to
    ``directory``. ``file_option`` is the option name to use in error messages.
    """
    if text := environ.get(KEYS_VARIABLE, ""):
        return _validate_keys(KEYS_VARIABLE, text.replace(",", " ").split())
    if (file := environ.get(KEYS_FILE_VARIABLE, "").strip()) not in ("", "null"):
        keys = _read_key_file(KEYS_FILE_VARIABLE, directory / file)
        return _validate_keys(KEYS_FILE_VARIABLE, keys)
    if mesh.keys_file is None:
        return _validate_keys("mesh.keys", mesh.keys) if mesh.keys else []
    if mesh.keys:
        raise ConfigError(f"{file_option}: cannot be combined with mesh.keys")
    path = directory / mesh.keys_file
    source = f"{file_option}: {path}"
    return _validate_keys(source, _read_key_file(source, path))


def new_key() -> str:
    return secrets.token_hex(32)


def fingerprint(key: str) -> str:
    """Return eight hexadecimal digits that identify a key without revealing it."""
    digest = hashlib.blake2b(bytes.fromhex(key), digest_size=4, person=b"mesh key")
    return digest.hexdigest()


def append_key(path: Path, key: str) -> None:
    """Append a key to a key file; a new file is readable only by its owner.

    Raise `ConfigError` if the file cannot be written, or would have more than two keys.
    """
    existing = _read_key_file(f"--file: {path}", path) if path.exists() else []
    _validate_keys(f"--file: {path}", [*existing, key])
    try:
        path.touch(mode=0o600)
        text = path.read_text()
        with path.open("a") as file:
            file.write(f"{key}\n" if text.endswith("\n") or not text else f"\n{key}\n")
    except OSError as error:
        raise ConfigError(
            f"--file: {path}: cannot be written: {describe_os_error(error)}"
        ) from error


def _read_key_file(source: str, path: Path) -> list[str]:
    try:
        lines = text_file.decode(text_file.read_limited(path)).splitlines()
    except OSError as error:
        raise ConfigError(f"{source}: cannot be read: {describe_os_error(error)}") from error
    except ValueError as error:
        raise ConfigError(f"{source}: {error}") from error
    return [line.strip() for line in lines if line.strip() and not line.lstrip().startswith("#")]


def _validate_keys(source: str, keys: list[str]) -> list[str]:
    if errors := list(_key_errors(source, keys)):
        raise ConfigError("\n".join(errors))
    return [key.lower() for key in keys]


def _key_errors(source: str, keys: list[str]) -> Iterator[str]:
    if not 1 <= len(keys) <= MAX_KEYS:
        yield f"{source}: expected 1 or {MAX_KEYS} keys, got {len(keys) or 'none'}"
    for number, key in enumerate(keys, 1):
        if not MESH_KEY.is_valid(key):
            actual = f"{len(key)} characters"
            yield f"{source}: key {number}: expected {MESH_KEY.expected}, got {actual}"
    if len({key.lower() for key in keys}) < len(keys):
        yield f"{source}: the same key is listed twice"


def read_site_secrets(config: Config) -> dict[str, bytes]:
    """Read the secret of each site that has one. Raises `ConfigError` on failure.

    White space and a byte-order mark around a secret are ignored, since editors add them.
    """
    if config.auth.identity == "off":
        return {}
    return {
        site.name: _read_secret(f"auth.sites[{index}].secret_file", Path(site.secret_file))
        for index, site in enumerate(config.auth.sites)
        if site.secret_file is not None
    }


def read_webhook_secrets(config: Config) -> list[bytes]:
    """Read the secret of each webhook, as `read_site_secrets` does."""
    return [
        _read_secret(f"webhooks[{index}].secret_file", Path(webhook.secret_file))
        for index, webhook in enumerate(config.webhooks)
    ]


def read_group_chat_secrets(config: Config) -> dict[str, bytes]:
    """Read and validate the secret of each group chat, by id. Raises `ConfigError` on failure."""
    secrets_by_id = {}
    for group_chat in config.group_chats:
        key = f"group chat {group_chat.id}: secret_file"
        secrets_by_id[group_chat.id] = _read_file(key, Path(group_chat.secret_file))
        try:
            GroupChatSecret.parse(secrets_by_id[group_chat.id], internal=group_chat.internal)
        except GroupChatSecretError as error:
            raise ConfigError(f"{key}: {group_chat.secret_file}: {error}") from None
    return secrets_by_id


def list_secret_files(section: msgspec.Struct, prefix: str = "") -> Iterator[tuple[str, Path]]:
    """Yield the key and the path of each file with a card's secret, in or below a section."""
    for name, value in msgspec.structs.asdict(section).items():
        if name in _SECRET_FILE_KEYS and value:
            yield prefix + name, Path(value)
        elif isinstance(value, msgspec.Struct):
            yield from list_secret_files(value, f"{prefix}{name}.")
        elif isinstance(value, list):
            for index, item in enumerate(value):
                if isinstance(item, msgspec.Struct):
                    yield from list_secret_files(item, f"{prefix}{name}[{index}].")


def read_secret_file(section: msgspec.Struct) -> bytes | None:
    """Read a card's secret file, if it has one. Raises `ConfigError` on failure."""
    return next((_read_file(key, path) for key, path in list_secret_files(section)), None)


def read_messenger_secrets(config: Config) -> dict[str, bytes]:
    """Read the secrets file of each messenger account, by id. Raises `ConfigError` on failure."""
    contents = {}
    for index, account in enumerate(config.messengers):
        if account.secrets_file is None:
            continue
        key = f"messengers[{index}].secrets_file"
        contents[account.id] = _read_file(key, Path(account.secrets_file))
        try:
            parse_secrets(contents[account.id])
        except ValueError as error:
            raise ConfigError(f"{key}: {account.secrets_file}: {error}") from None
    return contents


def read_store_credentials(environ: Mapping[str, str] = os.environ) -> tuple[str, str]:
    """Read the access key of ``files.store``: its id and its secret. Raises `ConfigError`."""
    key_id, secret = (_read_credential(name, environ) for name in STORE_VARIABLES)
    return key_id, secret


def _read_credential(name: str, environ: Mapping[str, str]) -> str:
    value = (read_secret_variable(name, environ) or "").strip()
    if not value:
        raise ConfigError(f"{name}: missing; required when files.store is set")
    if not re.fullmatch(r"[ -~]{1,1024}", value):
        raise ConfigError(f"{name}: expected one line of up to 1,024 ASCII characters")
    return value


def check_secrets(config: Config) -> None:
    """Check that all secrets can be read; raise one `ConfigError` that lists all errors."""
    _read_all(
        read_cluster_secret,
        read_previous_secret,
        lambda: config.files.store and read_store_credentials(),
        lambda: check_secret_files(config),
    )


def check_secret_files(config: Config) -> None:
    """Like `check_secrets`, but only for the files of cards."""
    # The files of these sections have a format, which their readers check.
    readers: dict[str, Callable[[Config], object]] = {
        "auth": read_site_secrets,
        "webhooks": read_webhook_secrets,
        "group_chats": read_group_chat_secrets,
        "messengers": read_messenger_secrets,
    }
    others = list_secret_files(msgspec.structs.replace(config, **dict.fromkeys(readers)))
    _read_all(
        *(functools.partial(read, config) for read in readers.values()),
        *(functools.partial(_read_file, key, path) for key, path in others),
    )


def check_files(config: Config) -> None:
    """Like `check_secrets`, but also check that the TLS files are readable."""
    files = {f"tls.{key}": getattr(config.tls, key) for key in ("cert", "key", "ca")}
    certificates = [
        functools.partial(_read_file, key, Path(path))
        for key, path in files.items()
        if path is not None
    ]
    _read_all(lambda: check_secrets(config), *certificates)


def _read_all(*readers: Callable[[], object]) -> None:
    errors = []
    for read in readers:
        try:
            read()
        except ConfigError as error:
            errors.append(str(error))
    if errors:
        raise ConfigError("\n".join(errors))


def _read_secret(key: str, path: Path) -> bytes:
    return _check_length(f"{key}: {path}", _read_file(key, path))


def _read_file(key: str, path: Path) -> bytes:
    try:
        return text_file.strip_secret(text_file.read_limited(path))
    except OSError as error:
        raise ConfigError(f"{key}: {path}: cannot be read: {describe_os_error(error)}") from error


def read_cluster_secret(environ: Mapping[str, str] = os.environ) -> bytes | None:
    """Read the cluster secret from the environment, or return None if it is not set.

    The secret is kept out of nodes.yaml so that it is never printed with the configuration.
    White space in the variable is not stripped, because that would invalidate existing visitor
    identities, which last a year. Raises `ConfigError` if the secret is too short.
    """
    return _read_variable(SECRET_VARIABLE, environ)


def read_previous_secret(environ: Mapping[str, str] = os.environ) -> bytes | None:
    """Read the second cluster secret, which nodes accept during a rotation but never sign with."""
    return _read_variable(PREVIOUS_SECRET_VARIABLE, environ)


def _read_variable(name: str, environ: Mapping[str, str]) -> bytes | None:
    secret = os.fsencode(read_secret_variable(name, environ) or "")
    return _check_length(name, secret) if secret else None


def _check_length(source: str, secret: bytes) -> bytes:
    if len(secret) < MIN_SECRET_BYTES:
        raise ConfigError(
            f"{source}: expected at least {MIN_SECRET_BYTES} bytes, got {len(secret)}"
        )
    return secret
