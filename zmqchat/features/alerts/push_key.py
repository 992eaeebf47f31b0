"""The private key that signs web push requests (VAPID); created on first use, stored encrypted.

A node that cannot decrypt the key may just have the wrong ``ZMQCHAT_SECRET``. It therefore adds
another key instead of replacing the one that all subscriptions depend on.
"""

import itertools
import logging
from collections.abc import Container

from zmqchat.config.cards import CardId
from zmqchat.protocol import web_push
from zmqchat.settings.encryption import SecretCipher
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.settings import stored_settings

log = logging.getLogger(__name__)


def get_or_create(transactions: Transactions, cipher: SecretCipher) -> str:
    _, key = _find_key(transactions.reader, cipher)
    if key:
        return key
    database = transactions.database
    with transactions.serialized():
        slot, key = _find_key(database, cipher)
        if key:
            return key
        if slot > 0:
            log.warning("cannot decrypt the push key, adding another: has ZMQCHAT_SECRET changed?")
        key = web_push.generate_key()
        stored_settings.set_secret(
            database, _card_id(slot), cipher.encrypt(key, str(_card_id(slot)))
        )
        return key


def _find_key(database: Database, cipher: SecretCipher) -> tuple[int, str | None]:
    """Return (slot number, key) for the first decryptable key, or (next free slot, None)."""
    secrets = stored_settings.read(database).secrets
    slots = _list_slots(secrets)
    for number, name in enumerate(map(str, slots)):
        if key := cipher.decrypt(secrets[name], name):
            return number, key.decode()
    return len(slots), None


def _list_slots(secret_names: Container[str]) -> list[CardId]:
    """List the stored keys. Each is encrypted with its own name as the purpose."""
    slots = map(_card_id, itertools.count())
    return list(itertools.takewhile(lambda slot: str(slot) in secret_names, slots))


def _card_id(slot: int) -> CardId:
    return CardId("push", f"vapid-{slot}")
