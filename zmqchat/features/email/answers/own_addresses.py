"""The addresses that get no answer: invalid ones, and the shop's own, which would start a loop."""

from __future__ import annotations

import re

from zmqchat.config import Config
from zmqchat.protocol.customer_profile import clean_email, is_email


def can_send_to(address: str) -> bool:
    """Normalizing a name that is not ASCII could turn it into another person's."""
    return address.rpartition("@")[0].isascii() and is_email(address)


def to_stored(address: str) -> str:
    """Spell an address, which may be encoded for SMTP, as a parsed `Mail` does."""
    plain = address.replace('"', "").lower()
    return clean_email(plain) if is_email(plain) else plain


def is_own_address(config: Config, address: str) -> bool:
    """Whether mail to an address arrives in one of the mailboxes, also with a ``+suffix``."""
    stored = to_stored(address)
    spellings = {stored, re.sub(r"\+[^@]*@", "@", stored), re.sub(r"\+[^+@]*@", "@", stored)}
    return any(to_stored(mailbox.address) in spellings for mailbox in config.mailboxes)
