"""The away reply and the greeting, for any channel. Both are interim: they answer nothing.

A channel stores them in the transaction of the message that causes them. That transaction also
records a key for the closed period, so neither a crash nor another node can repeat an away reply.
"""

import datetime
import zoneinfo
from collections.abc import Callable
from typing import NamedTuple

from msgspec.structs import replace

from zmqchat.config import Config
from zmqchat.config.sections.sites import Site
from zmqchat.config.site_hours import get_hours_site, site_hours, site_open_periods
from zmqchat.i18n.catalogues import choose_text
from zmqchat.i18n.translator import ChatTranslator
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.client_events import Message
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.channels import receipts
from zmqchat.store.channels.addresses import ChannelAddress
from zmqchat.store.channels.allowance import Allowance, get_allowance
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Draft
from zmqchat.store.messages import customer_profile

_AWAY_PREFIX = "away:"  # of a client id; the time of the opening follows
_NO_OPENING = 2**53


def find_opening(config: Config, customer: str, now_ms: int) -> int | None:
    """Return when the closed period ends; None while the shop is open, or if it has no hours."""
    site = get_hours_site(config, customer)
    if not any(site_hours(config, site).week):
        return None
    opens_at = next((start for start, _ in site_open_periods(config, site, now_ms)), _NO_OPENING)
    return opens_at if opens_at > now_ms else None


def get_announced_opening(message: Message) -> int | None:
    """Return the opening that an away reply announces; None for any other message."""
    client_id = message.client_id or ""
    is_away_reply = message.interim and message.agent is None and client_id.startswith(_AWAY_PREFIX)
    return int(client_id.removeprefix(_AWAY_PREFIX)) if is_away_reply else None


def get_away_allowance(
    capabilities: Capabilities, address: ChannelAddress, at_ms: int
) -> Allowance:
    """An away reply is an automatic message with a separate switch."""
    return get_allowance(replace(capabilities, automatic=True), address, at_ms, is_automatic=True)


def describe_opening(t: ChatTranslator, time_zone: str, now_ms: int, opens_at: int) -> str:
    """Return the text of an away reply. It names the time zone, as the customer's is unknown."""
    back = t("availability.soon")
    if opens_at != _NO_OPENING:
        zone = zoneinfo.ZoneInfo(time_zone)
        now, then = (datetime.datetime.fromtimestamp(ms / 1000, zone) for ms in (now_ms, opens_at))
        key = "availability.today" if then.date() == now.date() else "availability.later"
        back = t(key, day=t.format_day(then.date(), now.date()), time=t.format_clock(then))
    return t("availability.received", back=back)


class AutomaticReplies(NamedTuple):
    """Makes the drafts, in an open transaction that must also store them."""

    database: Database
    config: Config
    name_hash: Callable[[str], str]
    now_ms: int

    def make_greeting(self, customer: str, language: str) -> Draft:
        tags = self._list_languages(customer, language)
        own = choose_text(self._find_site(customer).look.greeting, tags)
        text = own or ChatTranslator(*tags, custom=self.config.phrases)("composer.greeting")
        return self._make_draft(customer, text, None)

    def claim_away_reply(self, customer: str, language: str, *, contact: str) -> Draft | None:
        """Return the reply to a stored message, unless ``contact`` has had one in this period."""
        database, config = self.database, self.config
        if (opens_at := find_opening(config, customer, self.now_ms)) is None:
            return None
        client_id = f"{_AWAY_PREFIX}{opens_at}"
        key = self.name_hash(f"{client_id}\n{contact}")
        if receipts.has_key(database, key) or not cases.needs_answer(database, customer):
            return None
        if not receipts.add_key(database, key):
            return None
        t = ChatTranslator(*self._list_languages(customer, language), custom=config.phrases)
        zone = site_hours(config, get_hours_site(config, customer)).time_zone
        text = describe_opening(t, zone, self.now_ms, opens_at)
        return self._make_draft(customer, text, client_id)

    def _find_site(self, customer: str) -> Site:
        return self.config.find_site(get_hours_site(self.config, customer)) or Site(name="")

    def _list_languages(self, customer: str, language: str) -> list[str]:
        known = customer_profile.find(self.database, customer).visit.used_language
        tags = (language, known, *self.config.site_languages(self._find_site(customer).name))
        return [tag for tag in tags if tag]

    def _make_draft(self, customer: str, text: str, client_id: str | None) -> Draft:
        return Draft(
            conversation=customer,
            author=SYSTEM_AUTHOR.account,
            by_desk=True,
            sender=self.config.support.account,
            receiver=customer,
            agent=None,
            msg=text,
            client_id=client_id,
            assigns_case=False,
            is_interim=True,
        )
