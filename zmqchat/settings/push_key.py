"""The private key that signs web push requests (VAPID); created on first use, stored encrypted.

A node that cannot decrypt the key may just have the wrong ``ZMQCHAT_SECRET``. It therefore adds
another key instead of replacing the one that all subscriptions depend on.
"""

from __future__ import annotations

import logging

from zmqchat.config.cards import CardId
from zmqchat.protocol import web_push
from zmqchat.settings.encryption import SecretCipher
from zmqchat.store import settings, shop_settings
from zmqchat.store.dialects.base import Database
from zmqchat.store.transactions import Transactions

log = logging.getLogger(__name__)


def get_or_create(transactions: Transactions, cipher: SecretCipher) -> str:
    """Return the key, re-encrypting it if it was stored before ``ZMQCHAT_SECRET`` was set."""
    _, key = _find_key(transactions.reader, cipher)
    if key:
        return key
    database = transactions.database
    with transactions.exclusive():
        slot, key = _find_key(database, cipher)
        if key is None:
            previous_secret = bytes.fromhex(settings.get(database, settings.CLUSTER_SECRET) or "")
            slot, key = _find_key(database, SecretCipher(previous_secret))
        if key is None and slot > 0:
            log.warning("cannot decrypt the push key, adding another: has ZMQCHAT_SECRET changed?")
        key = key or web_push.generate_key()
        shop_settings.set_secret(database, _card_id(slot), cipher.encrypt(key, str(_card_id(slot))))
        return key


def _find_key(database: Database, cipher: SecretCipher) -> tuple[int, str | None]:
    """Return (slot number, key) for the first decryptable key, or (next free slot, None)."""
    secrets, slot = shop_settings.read(database).secrets, 0
    while (name := str(_card_id(slot))) in secrets:
        if key := cipher.decrypt(secrets[name], name):
            return slot, key.decode()
        slot += 1
    return slot, None


def _card_id(slot: int) -> CardId:
    return CardId("push", f"vapid-{slot}")
