"""Recognizes a person's mail that a program passed on: a contact form, group or inbox rule."""

import re

from zmqchat.features.email.reading.headers import read_addresses
from zmqchat.features.email.reading.mail import MailAddress, OwnGroups
from zmqchat.features.email.reading.mime import Part

_NO_REPLY = re.compile(
    r"(?:^|[._+-])(?:(?:no|do[-_.]?not|dont)[-_.]?reply|ne[-_.]?pas[-_.]?repondre"
    r"|n(?:o|ao)[-_.]?respond(?:er|a)|nicht[-_.]?antworten)[\w.+-]{0,64}@"
)
_WEBSITE = re.compile(
    r"(?:wordpress|www(?:-data)?|apache|web(?:site|master)?|mailer"
    r"|(?:web|[ck]onta[ck]t)?[-_.]?form(?:s|ular|ulaire|ulario)?)@"
)
_ROLE = re.compile(r"(?:admin|[ck]onta[ck]t|hello|info|mail|office|sales|service|shop|support)@")
_FORM_SERVICE = re.compile(
    r"[@.](?:formspree\.io|formsubmit\.co|getform\.io|squarespace\.info|tally\.so|(?:jotform"
    r"|netlify|typeform|usebasin|web3forms|webflow|wix|wix-?forms|wufoo)\.com)$"
)
_FORM_WORDS = re.compile(
    r"\b(?:contact|web|[ei]nquiry)[ -]?form|\bform (?:submission|entry|response)|kontaktform"
    r"|new (?:submission|entry|[ei]nquiry|customer message)|contact request|kontaktanfrage"
    r"|formul(?:aire|[aá]rio) de conta|modulo (?:di )?contatt|formularz\w* kontakt"
    r"|форм\w обратной связи|联系表单|在线留言|問い?合わ?せフォーム",
    re.IGNORECASE,
)
_MESSAGE_FIELD = re.compile(
    r"^\W{0,3}(?:your |ihre |votre )?(?:message|nachricht|mensaje|mensagem|messaggio|bericht"
    r"|сообщение|留言)(?: body)?\W{0,3}?(?:[:：|]|$)",
    re.IGNORECASE | re.MULTILINE,
)
# Shops and blogs name the buyer or the author in Reply-To of these.
_NOTIFICATION_SUBJECT = re.compile(
    r"(?:new (?:customer )?order|neue (?:kunden)?bestellung|nouvelle commande|nuevo pedido)"
    r"\W+n?°?\d"
    r"|order \S+ (?:placed|has (?:failed|been cancell?ed))|\] (?:comment|please moderate):"
    r"|new user registration",
    re.IGNORECASE,
)
_MAX_FORM_CHARS = 10_000
_VIA = " via "  # as in "Ann Lee via Support", the name in a From that a group has replaced


def is_no_reply(address: str) -> bool:
    return bool(_NO_REPLY.search(address))


def is_website(address: str) -> bool:
    return bool(_WEBSITE.match(address))


def is_role(address: str) -> bool:
    return is_website(address) or bool(_ROLE.match(address))


def read_address(value: str) -> str:
    """Return the address in a header, or "" unless it has exactly one."""
    found = read_addresses(value)
    return found[0].address if len(found) == 1 else ""


def names_person(mail: Part) -> bool:
    """Whether Reply-To is one address, outside the sender's domain, that accepts replies."""
    person, sender = read_address(mail.get("reply-to")), read_address(read_author(mail))
    return bool(person) and not is_no_reply(person) and not _share_domain(person, sender)


def names_other(mail: Part) -> bool:
    """Whether Reply-To is one address, and not the sender's."""
    return read_address(mail.get("reply-to")) not in ("", read_address(read_author(mail)))


def is_internal(mail: Part) -> bool:
    """Whether the sender is in the domain of a recipient."""
    sender = read_address(read_author(mail))
    return any(_share_domain(sender, one.address) for one in read_addresses(mail.get("to")))


def is_from_role(mail: Part) -> bool:
    """Whether the sender is an impersonal address in the domain of a recipient."""
    sender = read_address(read_author(mail))
    return is_role(sender) and is_internal(mail)


def is_sent_for_person(mail: Part) -> bool:
    """Whether the recipient's website or a form service names an outsider in Reply-To."""
    is_service = bool(_FORM_SERVICE.search(read_address(read_author(mail))))
    return (is_service or is_internal(mail)) and names_person(mail)


def has_form_fields(subject: str, body: str) -> bool:
    return bool(_FORM_WORDS.search(subject) or _MESSAGE_FIELD.search(body[:_MAX_FORM_CHARS]))


def looks_like_form(mail: Part, subject: str, body: str, *, is_marked: bool) -> bool:
    """Whether a website sent this for the person in Reply-To.

    File shares and invitations have the same addresses. The words of a form are therefore needed,
    unless the shop's own website sent the mail without marking it as automatic.
    """
    sender = read_address(read_author(mail))
    is_service = bool(_FORM_SERVICE.search(sender))
    if not (is_service or is_no_reply(sender) or is_website(sender)) or not names_person(mail):
        return False
    if mail.has("in-reply-to") or _NOTIFICATION_SUBJECT.search(subject):
        return False
    text = body[:_MAX_FORM_CHARS]
    has_words, has_field = _FORM_WORDS.search(text), _MESSAGE_FIELD.search(text)
    if _FORM_WORDS.search(subject):
        return True
    is_own_site = is_internal(mail)
    if is_own_site or is_service or not is_no_reply(sender):
        return bool(has_words or has_field) or (is_own_site and not is_marked)
    return bool(has_words and has_field)


def find_own_group(mail: Part, groups: OwnGroups) -> str:
    """Return the address of the shop's group or list that passed the mail on, or ""."""
    posting = re.search(r"<mailto:([^<>?]{1,254})", mail.get("list-post"))
    group = read_address(posting[1] if posting else mail.get("x-beenthere"))
    members = map(read_address, mail.get_all("delivered-to"))
    has_member = any(one != group and _share_domain(one, group) for one in members)
    is_delivered = groups.by_delivery and has_member and mail.has("x-google-group-id")
    return group if group in groups or is_delivered else ""


def may_be_signed_by_group(mail: Part) -> bool:
    """Whether From is in the domain of the shop's group, which passes DMARC for any sender."""
    return bool(mail.own_group) and _share_domain(read_address(mail.get("from")), mail.own_group)


def is_redirected(mail: Part) -> bool:
    """Whether an inbox rule of Exchange passed on another's mail, which it marks as generated."""
    owners = read_addresses(",".join(mail.get_all("x-ms-exchange-inbox-rules-loop")))
    sender = read_address(read_author(mail))
    return bool(owners) and mail.has("resent-from") and all(one.address != sender for one in owners)


def read_author(mail: Part) -> str:
    """Return From as it was sent. A group replaces it if the sender has a strict DMARC policy."""
    shown = ",".join(mail.get_all("from"))
    if not mail.own_group or read_address(shown) != mail.own_group:
        return shown
    # Mailman writes no X-Original header, but passes on one that the poster wrote.
    is_mailman = mail.has("x-mailman-version")
    if not is_mailman and read_address(original := mail.get("x-original-from")):
        return original
    name = read_addresses(shown)[0].name
    if moved := _find_moved_author(mail, name):
        escaped = re.sub(r'["\\]', r"\\\g<0>", moved.name)
        return f'"{escaped}" <{moved.address}>'
    # Without "via", the shop wrote from the group's address, and this names only its account.
    sender = mail.get("x-original-sender")
    return sender if _VIA in name and not is_mailman and read_address(sender) else shown


def _find_moved_author(mail: Part, shown_name: str) -> MailAddress | None:
    """Find the author whom Mailman has appended to Reply-To, or to Cc if replies go elsewhere.

    From then has her name or local part, followed by the list's name in the list's language.
    """
    reply_to = read_addresses(mail.get("reply-to"))
    people = [one for one in reply_to if one.address != mail.own_group]
    copies = read_addresses(",".join(mail.get_all("cc")))
    is_to_list = len(people) < len(reply_to)
    for candidates in [(*people, *copies)] if is_to_list else [tuple(people), copies]:
        if named := [one for one in candidates if _is_named(one, shown_name)]:
            return max(reversed(named), key=lambda one: len(one.name))
    return people[0] if len(reply_to) == len(people) == 1 and _VIA in shown_name else None


def _is_named(person: MailAddress, shown_name: str) -> bool:
    name = re.escape(person.name or person.address.partition("@")[0])
    return bool(re.match(rf"'?{name}(?:'|---|@\S+)? \S+ \S", shown_name, re.IGNORECASE))


def _share_domain(first: str, second: str) -> bool:
    """Whether the domains of two addresses are equal, or one is within the other."""
    short, long = sorted((f".{one.rpartition('@')[2]}" for one in (first, second)), key=len)
    return long.endswith(short)
