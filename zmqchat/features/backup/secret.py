"""Compares this machine's cluster secret with the one that a backup depends on."""

import time
from pathlib import Path

from zmqchat.config.environment import SECRET_VARIABLE
from zmqchat.config.secrets import read_cluster_secret, read_previous_secret
from zmqchat.errors import ConfigError
from zmqchat.settings.encryption import SecretCipher
from zmqchat.store.db import key_values, secret_fingerprints
from zmqchat.store.db.dialects.sqlite import SqliteDialect


def describe_wrong_secret(copy: Path) -> str:
    """Return a warning if nodes would lose the secret of this working copy, otherwise ""."""
    database = SqliteDialect(str(copy)).database(for_writing=False)
    with database.connection_context():
        expected = secret_fingerprints.get_expected(database, time.time_ns() // 1_000_000)
        stored = bytes.fromhex(key_values.get(database, key_values.CLUSTER_SECRET) or "")
    try:
        own, previous = read_cluster_secret(), read_previous_secret()
    except ConfigError as error:
        return f"cannot check the secret: {error}"
    if expected is None or expected in SecretCipher(own or stored, previous).fingerprints:
        return ""
    if expected == SecretCipher(stored).fingerprint():
        return (
            f"the backup was made without {SECRET_VARIABLE}, but it is set here. Unset it before"
            " you start a node, or visitors lose their conversations, and bot tokens stop working"
        )
    state = (
        "differs from the secret of the backup" if own else "is not set, but the backup needs it"
    )
    return (
        f"{SECRET_VARIABLE} {state}. Copy it from the old machine's /etc/zmqchat/environment"
        " before you start a node, or visitors lose their conversations, and bot tokens,"
        " authenticator apps and stored secrets, such as mailbox passwords, stop working"
    )
