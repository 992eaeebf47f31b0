"""The addresses that get no answer: invalid ones, and the shop's own, which would start a loop."""

import re
from collections.abc import Iterable

from zmqchat.config import MailboxConfig
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.reading.mail import OwnGroups
from zmqchat.protocol.customer_profile import clean_email, is_email
from zmqchat.store.channels.address_tags import list_untagged
from zmqchat.web.rest.services import Services

# Providers whose domain a shop shares with strangers.
_SHARED_DOMAIN = re.compile(
    r"(?:gmail|googlemail|outlook|hotmail|live|msn|yahoo|ymail|aol|icloud|me|mac|gmx|web|mail"
    r"|t-online|freenet|posteo|mailbox|proton(?:mail)?|pm|fastmail|zoho(?:mail)?|yandex|orange|free"
    r"|laposte|libero|wp|onet|seznam|qq|foxmail|163|126|yeah|sina|naver|daum|comcast|btinternet)"
    r"(?:\.com?)?\.[a-z]{2,3}"
)


def can_send_to(address: str) -> bool:
    """Normalizing a name that is not ASCII could turn it into another person's."""
    return address.rpartition("@")[0].isascii() and is_email(address)


def to_stored(address: str) -> str:
    """Spell an address, which may be encoded for SMTP, as a parsed `Mail` does."""
    plain = address.replace('"', "").lower()
    return clean_email(plain) if is_email(plain) else plain


class OwnAddresses:
    """The shop's addresses, also with a ``+`` and any text before the ``@``."""

    def __init__(self, addresses: Iterable[str]) -> None:
        self._addresses = {to_stored(address) for address in addresses if address}

    def __contains__(self, address: str) -> bool:
        """``address`` is spelled as in a parsed `Mail`."""
        return not self._addresses.isdisjoint((address, *list_untagged(address)))

    def has_domain(self, address: str) -> bool:
        """Whether an address is at one of the shop's own domains, or at a subdomain."""
        domain = f".{address.rpartition('@')[2]}"
        domains = (one.rpartition("@")[2] for one in self._addresses)
        return any(
            domain.endswith(f".{one}") and not _SHARED_DOMAIN.fullmatch(one) for one in domains
        )

    def to_groups(self) -> OwnGroups:
        domains = (one.rpartition("@")[2] for one in self._addresses if self.has_domain(one))
        return OwnGroups(frozenset(self._addresses), frozenset(domains))


def find_alias(mailbox: MailboxConfig, recipients: Iterable[str]) -> str:
    """Return the first of a mailbox's addresses that a mail names, or "" if that is no alias."""
    own = {one: OwnAddresses([one]) for one in (*mailbox.aliases, mailbox.address)}
    first = next((one for to in recipients for one, names in own.items() if to in names), "")
    return "" if first == mailbox.address else first


def get_own_addresses(services: Services, *others: str) -> OwnAddresses:
    """Return the addresses of all mailboxes, including paused ones, and ``others``."""
    mailboxes = services.component(MailAccounts).list_all()
    own = (address for one in mailboxes for address in (one.address, *one.aliases))
    return OwnAddresses((*own, *others))


def is_own_address(services: Services, address: str) -> bool:
    return to_stored(address) in get_own_addresses(services)
