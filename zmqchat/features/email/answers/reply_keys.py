"""Reply keys: unguessable names of our e-mails, which replies and bounces repeat.

A key is in three headers, since each can be lost. Some services replace the Message-ID, some mail
programs drop References, and not every server delivers addresses with a plus sign.
"""

import re
from collections.abc import Callable, Iterable, Sequence

KEY_CHARS = 24
_MAX_LOCAL_CHARS = 64  # RFC 5321
_KEY = re.compile(rf"(?:^z[mr]\.|\+)([0-9a-f]{{{KEY_CHARS}}})@")
_KEY_IN_TEXT = re.compile(rf"(?:z[mr]\.|\+|%2b)[0-9a-f]{{{KEY_CHARS}}}(?=\s*@|%40)", re.IGNORECASE)


def make_key(keyed_hash: Callable[[str], str], identity: str) -> str:
    """Derive a key with the database's secret, so that a repeated e-mail has the same one."""
    return keyed_hash(f"reply key\n{identity}")[:KEY_CHARS]


def to_message_id(key: str) -> str:
    """Return the part of a Message-ID before the domain."""
    return f"zm.{key}"


def to_reference(key: str, sender: str) -> str:
    """Return an id for References. It is not the Message-ID: a mail must not refer to itself."""
    return f"zr.{key}@{sender.rpartition('@')[2]}"


def to_address(key: str, sender: str) -> str:
    """Return the sender's address with the key, or "" if it cannot hold one."""
    local, _, domain = sender.rpartition("@")
    fits = len(local) + 1 + len(key) <= _MAX_LOCAL_CHARS and '"' not in local
    return f"{local}+{key}@{domain}" if fits else ""


def rank_references(references: Sequence[str]) -> list[str]:
    """Sort the newest first, but a mail's own id before that of its parent, which follows it."""
    return sorted(references, key=lambda one: one.startswith("zr."))[::-1]


def remove_keys(text: str) -> str:
    return _KEY_IN_TEXT.sub("", text)


def find_keys(ids_and_addresses: Iterable[str]) -> list[str]:
    matches = (_KEY.search(text.lower()) for text in ids_and_addresses)
    return list(dict.fromkeys(match[1] for match in matches if match))
