"""Decides which addresses are the shop's, and which mailbox continues the conversations."""

import itertools
from collections.abc import Collection, Sequence

from zmqchat.config import Config
from zmqchat.features.email.answers import imported
from zmqchat.features.email.answers.own_addresses import OwnAddresses, to_stored
from zmqchat.features.email.reading.headers import normalize_address
from zmqchat.features.email.reading.mail import OwnGroups
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.format.report import Caution, ImportReport
from zmqchat.features.importing.sources.mbox.index import MailIndex
from zmqchat.features.importing.sources.request import MAX_ADDRESSES

_MIN_WRITERS = 3  # to an address that nothing else shows to be the shop's


class ShopAddresses(OwnAddresses):
    """Also accepts a whole domain, as ``@shop.example``."""

    def __init__(self, addresses: Collection[str]) -> None:
        super().__init__(one for one in addresses if not one.startswith("@"))
        self._domains = tuple(one for one in addresses if one.startswith("@"))

    def __contains__(self, address: str) -> bool:
        return address.endswith(self._domains) or super().__contains__(address)


def parse_addresses(texts: Sequence[str]) -> list[str]:
    if len(texts) > MAX_ADDRESSES:
        raise BadImport(f"more than {MAX_ADDRESSES} addresses; name a domain, as @shop.example")
    return [_parse_address(text.strip()) for text in texts]


def _parse_address(text: str) -> str:
    if address := normalize_address(text) or (
        text[:1] == "@" and normalize_address(f"x{text}")[1:]
    ):
        return address
    raise BadImport(f"expected an address or a domain such as @shop.example, got {text!r}")


def find_groups(config: Config, given: Sequence[str]) -> OwnGroups:
    """Return where the shop's groups are, as far as that is known before any mail is read."""
    configured = (one for box in config.mailboxes for one in (box.address, *box.aliases))
    groups = OwnAddresses((*given, *configured, config.mail.sender or "")).to_groups()
    return OwnGroups(groups.addresses, groups.domains, by_delivery=True)


class MailboxOwner:
    """The shop's side of the mails in an index, which must not be empty."""

    def __init__(
        self, index: MailIndex, config: Config, given: Sequence[str], report: ImportReport
    ) -> None:
        mailboxes = {to_stored(one.address): one for one in config.mailboxes}
        configured = [*mailboxes, to_stored(config.mail.sender or "")]
        guessed = [] if given else _guess(index, configured)
        for address in guessed:
            report.warn(Caution.GUESSED_ADDRESS, address)
        self.addresses = ShopAddresses([*given, *configured, *guessed])
        ranked = (one for one, *_ in index.rank_addresses() if one in self.addresses)
        if not (used := list(itertools.islice(ranked, MAX_ADDRESSES))):
            raise BadImport(
                f"no e-mail is from or to {', '.join(given)}"
                if given
                else "cannot determine whose mailbox this is; name your own addresses (--address)"
            )
        self.mailbox = next((mailboxes[one] for one in (*given, *used) if one in mailboxes), None)
        main = next(one for one in (*given, *used) if not one.startswith("@"))
        self.channel = self.mailbox.channel if self.mailbox else imported.to_unclaimed_channel(main)


def _guess(index: MailIndex, configured: Sequence[str]) -> list[str]:
    """Return the senders of sent mail, and the recipient of most other mail."""
    found = list(itertools.islice(index.list_senders_of_sent_mail(), MAX_ADDRESSES))
    for address, mails, deliveries, writers in itertools.islice(index.rank_addresses(), 1):
        if 2 * mails > index.count and (deliveries or writers >= _MIN_WRITERS):
            found.insert(0, address)
    known = OwnAddresses(configured)
    return [one for one in dict.fromkeys(found) if one not in known]
