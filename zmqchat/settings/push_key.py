"""The cluster's private VAPID key, which is created on first use and stored encrypted."""

from __future__ import annotations

import logging

from zmqchat.config.cards import CardId
from zmqchat.protocol import web_push
from zmqchat.settings.encryption import SecretCipher
from zmqchat.store import devices, settings, shop_settings
from zmqchat.store.dialects.base import Database
from zmqchat.store.transactions import Transactions

log = logging.getLogger(__name__)

_NAME = CardId("push", "vapid")


def find(database: Database, cipher: SecretCipher) -> str | None:
    """Return the key, or None if it is missing or cannot be decrypted."""
    key = cipher.decrypt(shop_settings.read(database).secrets.get(str(_NAME), ""), str(_NAME))
    return None if key is None else key.decode()


def get_or_create(transactions: Transactions, cipher: SecretCipher) -> str:
    """Return the key. If ``ZMQCHAT_SECRET`` was set after it was stored, re-encrypt it."""
    if key := find(transactions.reader, cipher):
        return key
    database = transactions.database
    with transactions.exclusive():
        previous = bytes.fromhex(settings.get(database, settings.CLUSTER_SECRET) or "")
        key = find(database, cipher) or find(database, SecretCipher(previous)) or _create(database)
        shop_settings.set_secret(database, _NAME, cipher.encrypt(key, str(_NAME)))
        return key


def _create(database: Database) -> str:
    if str(_NAME) in shop_settings.read(database).secrets:
        log.warning("ZMQCHAT_SECRET has changed: replacing the push key; devices must resubscribe")
        devices.unsubscribe_all(database)
    return web_push.generate_key()
