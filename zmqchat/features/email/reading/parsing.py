"""Turns the bytes of a mail into its record. A node runs this in a worker process."""

import hashlib
import re
from collections.abc import Sequence

import msgspec
from msgspec.structs import replace

from zmqchat.features.email.reading import automatic, headers, limits, lists, relays
from zmqchat.features.email.reading.automatic import REPLY_SUBJECT
from zmqchat.features.email.reading.charsets import Decoder, decode_key, decode_text
from zmqchat.features.email.reading.cleaning import Cleaner
from zmqchat.features.email.reading.contents import (
    list_files,
    read_attached,
    read_body,
    read_reaction,
)
from zmqchat.features.email.reading.mail import (
    NO_GROUPS,
    Mail,
    MailKind,
    MailProblem,
    OwnGroups,
    SenderCheck,
)
from zmqchat.features.email.reading.markup import read_markup
from zmqchat.features.email.reading.mime import (
    MailError,
    Part,
    is_mail,
    read_head,
    split_mail,
    write_mail,
)
from zmqchat.features.email.reading.reports import is_team_mail, read_report
from zmqchat.features.email.reading.sender_check import find_sender_check
from zmqchat.features.email.reading.spam import is_marked_as_spam
from zmqchat.features.email.reading.unwrapping import unwrap
from zmqchat.features.email.text.folding import Folded, fold
from zmqchat.features.email.text.forwards import is_forward_subject, quotes_third_party
from zmqchat.features.email.text.html import split_hidden
from zmqchat.protocol.names import one_line

_DELIVERY_HEADERS = ("delivered-to", "x-original-to", "envelope-to", "x-envelope-to")
_REPORTS = (MailKind.BOUNCE, MailKind.DELAYED, MailKind.COMPLAINT)
_THREAD_INDEX = re.compile(rf"[A-Za-z0-9+/=]{{1,{limits.MAX_ID_CHARS}}}")
_SIGNATURE_ONLY = re.compile(r"\s*--[ \t]*\n(?!.*\n>)", re.DOTALL)


def parse_mail(
    raw: bytes,
    *,
    mask_cards: bool = False,
    hosts: Sequence[str] = (),
    language: str = "",
    groups: OwnGroups = NO_GROUPS,
) -> Mail:
    """Read a mail. One that exceeds a limit, or is no mail, gets a record with a problem.

    ``hosts`` are the host names in our own links; see `remove_links`. ``language`` is the one in
    which most mail is expected; see `Part.set_language`.
    """
    try:
        if len(raw) > limits.MAX_MAIL_BYTES:
            return describe_unread(raw, MailProblem.TOO_LARGE, mask_cards=mask_cards, groups=groups)
        root = split_mail(raw if b"\n" in raw else raw.replace(b"\r", b"\n"))
    except MailError as error:
        return describe_unread(raw, error.problem, mask_cards=mask_cards, groups=groups)
    if not is_mail(root):
        return describe_unread(raw, MailProblem.UNREADABLE, mask_cards=mask_cards)
    del raw  # frees its memory in the worker

    identity = _make_identity(root, [_hash_content(part) for part in root.walk() if part.content])
    unwrap(root)
    root.set_language(language)
    cleaner = Cleaner(mask_cards=mask_cards, hosts=hosts)
    cleaner.clean(root)
    root.own_group = relays.find_own_group(root, groups)
    mail = _read_headers(root, identity)
    # A link can continue in the next part.
    body = cleaner.clean_text(read_body(root, cleaner.texts)[: limits.MAX_BODY_CHARS + 10])
    body = body or next(filter(None, map(read_reaction, root.walk(attached_mails=False))), "")
    visible, hidden = split_hidden(body)
    mail = _classify(root, mail, visible)
    folded = fold(visible, forward=_is_forward(root, mail, visible), is_reply=_is_reply(mail))
    if mail.is_form or (mail.is_verbatim and not folded.forward):
        folded = Folded(visible)
    kind = mail.kind
    if not kind.is_automatic:
        kind = MailKind.FORWARD if folded.forward else _classify_personal(mail, folded.folded)
    text = folded.text
    is_first = kind in (MailKind.MESSAGE, MailKind.FORWARD)
    if is_first and (attached := cleaner.clean_text(read_attached(root, cleaner.texts))):
        body, text = (f"{one}\n\n{attached}".lstrip("\n") for one in (body, text))
    files = tuple(list_files(root))
    return replace(
        mail,
        kind=kind,
        is_team_mail=is_team_mail(root, mail, visible.encode()),
        body=body,
        text=text,
        folded="\n\n".join(filter(None, (folded.folded, hidden))),
        attachments=files,
        markup=read_markup(root, files),
        original=write_mail(root),
        links=tuple(cleaner.links.found),
        had_token=cleaner.had_token,
    )


def describe_unread(
    raw: bytes, problem: MailProblem, *, mask_cards: bool = False, groups: OwnGroups = NO_GROUPS
) -> Mail:
    """Return the record of a mail of which only the headers are read."""
    head = read_head(raw)
    if problem is MailProblem.TOO_LARGE:  # only its headers may have been fetched
        content = [] if head.has("message-id", "date") else head.get_all("received", decode_key)
    else:
        blank_line = re.search(rb"\n\r?\n", raw) if is_mail(head) else None
        content = [_hash(raw[blank_line.end() if blank_line else 0 :].replace(b"\r\n", b"\n"))]
    identity = _make_identity(head, content)
    cleaner = Cleaner(mask_cards=mask_cards, hosts=())
    cleaner.clean_headers(head)
    head.own_group = relays.find_own_group(head, groups)
    mail = _classify(head, _read_headers(head, identity), "")
    is_for_team = is_team_mail(head, mail, raw)
    return replace(mail, problem=problem, is_team_mail=is_for_team, had_token=cleaner.had_token)


def _classify(root: Part, mail: Mail, body: str) -> Mail:
    subject = mail.subject
    kind = automatic.classify_automatic(root, subject, body)
    is_form = not kind and automatic.is_form(root, subject, body)
    return replace(
        mail,
        kind=kind or _classify_personal(mail, ""),
        report=read_report(root, kind, body) if kind and kind in _REPORTS else None,
        is_form=is_form,
        has_form_fields=not kind and automatic.has_form_fields(root, subject, body),
        is_verbatim=is_form or automatic.may_be_form(root, subject, body),
        is_generated=automatic.is_generated(root),
        is_automated=bool(kind) or automatic.is_automated(root),
        stops_bots=bool(kind) or (not is_form and automatic.is_from_program(root, subject)),
        is_campaign=lists.is_campaign(root),
        is_spam=is_marked_as_spam(root, subject),
        list_addresses=lists.read_list_addresses(root),
    )


def _read_headers(root: Part, identity: str) -> Mail:
    author = relays.read_author(root)
    senders = headers.read_addresses(author)
    delivered = (
        root.decode(value) for key, value in root.headers if key.lower() in _DELIVERY_HEADERS
    )
    thread_index = "".join(root.get("thread-index").split())
    subject, former = (
        _read_subject(root, decode)[: limits.MAX_SUBJECT_CHARS]
        for decode in (decode_text, decode_key)
    )
    return Mail(
        identity=identity,
        sender=senders[0] if senders else headers.read_unbracketed(author),
        reply_to=headers.read_addresses(root.get("reply-to")),
        to=headers.read_addresses(",".join(root.get_all("to"))),
        cc=headers.read_addresses(",".join(root.get_all("cc"))),
        delivered_to=tuple(one.address for one in headers.read_addresses(",".join(delivered))),
        subject=subject,
        former_subject="" if former == subject else former,
        date_ms=headers.read_date_ms(root.get("date")),
        message_id=next(iter(headers.read_ids(root.get("message-id"))), ""),
        in_reply_to=headers.read_ids(root.get("in-reply-to")),
        references=headers.read_ids(" ".join(root.get_all("references"))),
        thread_index=thread_index if _THREAD_INDEX.fullmatch(thread_index) else "",
        sender_check=_read_check(root),
    )


def _read_check(root: Part) -> SenderCheck | None:
    """Read the result for the visible From. Behind a group, only a failure is the author's."""
    shown = ",".join(root.get_all("from"))
    senders = headers.read_addresses(shown)
    # With several senders, the server may have checked another address.
    is_single = len(senders) == 1 and shown == root.get("from")
    check = find_sender_check(root, senders[0].address if is_single else "")
    if check and check.dmarc == "pass" and relays.may_be_signed_by_group(root):
        return replace(check, dmarc="")
    return check


def _read_subject(root: Part, decode: Decoder) -> str:
    return one_line(headers.decode_words(root.get("subject", decode), decode))


def _is_forward(root: Part, mail: Mail, body: str) -> bool:
    return is_forward_subject(mail.subject) or quotes_third_party(
        body,
        mail.sender.address if mail.sender else "",
        [*(one.address for one in mail.to + mail.cc), *mail.delivered_to],
        is_reply=bool(REPLY_SUBJECT.match(mail.subject)),
        is_delivered=root.has("received"),
    )


def _classify_personal(mail: Mail, folded: str) -> MailKind:
    has_quote = folded and not _SIGNATURE_ONLY.match(folded)
    return MailKind.REPLY if _is_reply(mail) or has_quote else MailKind.MESSAGE


def _is_reply(mail: Mail) -> bool:
    return bool(mail.in_reply_to or mail.references or REPLY_SUBJECT.match(mail.subject))


def _make_identity(root: Part, content: Sequence[str]) -> str:
    """Hash what no server on the way changes. Stored keys depend on this: do not change it."""
    senders = [one.address for one in headers.read_addresses(root.get("from", decode_key))]
    ids = headers.read_ids(root.get("message-id", decode_key))
    date_ms = headers.read_date_ms(root.get("date", decode_key))
    subject = _read_subject(root, decode_key)
    return _hash(msgspec.json.encode([ids, senders, date_ms, subject, content]))


def _hash_content(part: Part) -> str:
    is_text = part.mime.startswith(("text/", "message/"))
    return _hash(part.content.replace(b"\r\n", b"\n").rstrip() if is_text else part.content)


def _hash(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()
