"""Recognizes newsletters and mailing lists.

Relays add List-Unsubscribe or ``Precedence: bulk`` to any mail, so neither is enough by itself.
"""

import re

from zmqchat.features.email.reading import relays
from zmqchat.features.email.reading.headers import read_addresses, read_keyword
from zmqchat.features.email.reading.mime import Part

_LIST_HEADERS = ("list-id", "list-post", "list-help", "mailing-list", "x-mlserver", "x-ml-name")
_CAMPAIGN_HEADERS = ("x-campaign", "x-campaignid", "x-campaign-id", "x-mailin-campaign")
_POSTING_ADDRESS = re.compile(r"(?:<mailto:|^list )([^<>?;\s]{1,254})", re.IGNORECASE)
_NEWS_SENDER = re.compile(r"(?:^|[@._-])(?:news(?:letters?)?|marketing|offers|promo(?:tions)?)[@.]")
# Marketplaces, payment services and carriers send these with the headers of their newsletters.
_REQUEST_SUBJECT = re.compile(
    r"(?:message|question|[ei]nquiry) (?:from|about|regarding)|sent (?:you )?a (?:message|question)"
    r"|\bnew message\b|(?:action|response) (?:needed|required)|(?:return|refund) request"
    r"|disput[ea]|chargeback|guarantee claim|konflikt|rückbuchung|käuferschutz|litige|reclamación"
    r"|contesta(?:tion|zione|ção)|geschil|conversation with|(?:nachricht|frage) gesendet"
    r"|(?:nachricht|frage) (?:von|zu)|neue nachricht|nouveau message|nuevo mensaje|nuovo messaggio",
    re.IGNORECASE,
)


def is_campaign(mail: Part) -> bool:
    return mail.has(*_CAMPAIGN_HEADERS)


def has_list_headers(mail: Part) -> bool:
    return mail.has("list-unsubscribe", *_LIST_HEADERS, *_CAMPAIGN_HEADERS)


def is_bulk(mail: Part) -> bool:
    precedence = read_keyword(mail.get("precedence"))
    return precedence in ("bulk", "junk") or (precedence == "list" and not mail.own_group)


def read_list_addresses(mail: Part) -> tuple[str, ...]:
    """Return the addresses that reach all members of the lists that a mail has passed."""
    values = (*mail.get_all("list-post"), *mail.get_all("mailing-list"))
    named = [address for value in values for address in _POSTING_ADDRESS.findall(value)]
    named += (*mail.get_all("x-beenthere"), *mail.get_all("x-mailing-list"))
    list_id = mail.get("list-id").rpartition("<")[2].strip("> ").lower()
    reply_to = relays.read_address(mail.get("reply-to"))
    is_recipient = any(one.address == reply_to for one in read_addresses(mail.get("to")))
    if reply_to.replace("@", ".") == list_id or (is_recipient and mail.has(*_LIST_HEADERS)):
        named.append(reply_to)
    return tuple(one.address for one in read_addresses(",".join(named)))


def is_from_list(mail: Part, subject: str, *, is_reply: bool, has_form_fields: bool) -> bool:
    if mail.own_group:  # it has replaced the list headers of a newsletter
        return is_campaign(mail)
    if mail.has("list-post", "mailing-list"):
        return True
    if is_reply or (has_form_fields and relays.names_other(mail)):
        return False
    if is_campaign(mail):
        return mail.has("list-unsubscribe", *_LIST_HEADERS) or is_bulk(mail)
    if has_form_fields or relays.is_sent_for_person(mail) or _REQUEST_SUBJECT.search(subject):
        return False
    is_news = bool(_NEWS_SENDER.search(relays.read_address(mail.get("from"))))
    signs = (mail.has("list-unsubscribe"), is_bulk(mail), is_news)
    return mail.has(*_LIST_HEADERS) or sum(signs) >= 2
