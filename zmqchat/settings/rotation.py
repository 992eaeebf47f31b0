"""Moves the stored secrets to a new cluster secret, and stores rotated refresh tokens."""

from zmqchat.config.cards import CardId
from zmqchat.settings.encryption import SecretCipher
from zmqchat.settings.mail_accounts import MAIL_ACCOUNT_SECTION, MailAccount
from zmqchat.settings.merging import MergedSettings, SettingsSources
from zmqchat.store.accounts import factors
from zmqchat.store.db import key_values, secret_fingerprints
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.settings import stored_settings


def adopt_secret(transactions: Transactions, sources: SettingsSources) -> bool:
    """Re-encrypt the stored secrets; return False if the cluster's earlier tokens are lost."""
    reencrypt_secrets(transactions, sources)
    return secret_fingerprints.adopt(transactions, sources.cipher.fingerprints)


def _earlier_ciphers(transactions: Transactions, cipher: SecretCipher) -> list[SecretCipher]:
    """Return those of the previous secret, and of the one that ``ZMQCHAT_SECRET`` has replaced."""
    stored = key_values.get(transactions.reader, key_values.CLUSTER_SECRET)
    candidates = (cipher.previous, SecretCipher(bytes.fromhex(stored)) if stored else None)
    return [other for other in candidates if other and other.fingerprint() != cipher.fingerprint()]


def reencrypt_secrets(transactions: Transactions, sources: SettingsSources) -> None:
    """Re-encrypt the secrets of cards, authenticator apps and push that use an earlier secret."""
    if not (earlier := _earlier_ciphers(transactions, sources.cipher)):
        return

    def convert(encrypted: str, purpose: str) -> str | None:
        secret = next(filter(None, (other.decrypt(encrypted, purpose) for other in earlier)), None)
        return sources.cipher.encrypt(secret.decode(), purpose) if secret else None

    factors.reencrypt(transactions, convert)
    if not stored_settings.read(transactions.reader).secrets:
        return
    with transactions.serialized():
        stored = stored_settings.read(transactions.database)
        cards = MergedSettings(sources, stored).cards.values()
        purposes = {str(card.id): card.secret_purpose for card in cards}
        for name, encrypted in stored.secrets.items():
            # A secret without a card, such as the push key, has its name as its purpose.
            if reencrypted := convert(encrypted, purposes.get(name, name)):
                stored_settings.set_secret(
                    transactions.database, CardId(*name.split("/", 1)), reencrypted
                )


def store_refresh_token(
    transactions: Transactions, sources: SettingsSources, account: MailAccount, token: str
) -> None:
    """Replace a mailbox's refresh token, unless an admin has replaced or deleted it meanwhile."""
    card_id = CardId(MAIL_ACCOUNT_SECTION, account.config.id)
    with transactions.serialized():
        merged = MergedSettings(sources, stored_settings.read(transactions.database))
        current = merged.mail_accounts.get(card_id.item_id)
        if current is not None and current.secret_id == account.secret_id:
            purpose = merged.cards[card_id].secret_purpose
            encrypted = sources.cipher.encrypt(account.with_rotated_token(token), purpose)
            stored_settings.set_secret(transactions.database, card_id, encrypted)
