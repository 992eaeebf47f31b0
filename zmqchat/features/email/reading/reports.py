"""Reads bounces, delay notices and complaints: who was not reached, and by which mail."""

import re
from collections.abc import Iterator

from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.charsets import decode_text
from zmqchat.features.email.reading.headers import (
    normalize_address,
    read_addresses,
    read_ids,
    read_keyword,
)
from zmqchat.features.email.reading.mail import (
    ATTEMPT_HEADER,
    FailedRecipient,
    Mail,
    MailKind,
    MailReport,
)
from zmqchat.features.email.reading.mime import Part, read_head
from zmqchat.protocol import team_mail
from zmqchat.protocol.names import one_line

STATUS_TYPES = frozenset({"message/delivery-status", "message/global-delivery-status"})

_HEADER_TYPES = ("text/rfc822-header", "message/global-headers", "message/rfc822-headers")
_HARMLESS_FEEDBACK = ("auth-failure", "not-spam")  # RFC 6591 and RFC 6430
_MAX_NOTICE_CHARS = 4000
_MAX_DIAGNOSTIC_CHARS = 300
_FIELD = re.compile(r"^([\w-]{1,40}) ?:(.*(?:\n[ \t].*){0,20})", re.MULTILINE | re.ASCII)
_RETURNED_MAIL = re.compile(
    r"^[> ]{0,4}(?:received|return-path|message-id|dkim-signature|mime-version):",
    re.MULTILINE | re.IGNORECASE,
)
_TEAM_HEADER = re.compile(
    rb"\bx-zmqchat-mail:\s{0,8}team\b|\breferences:[\s>]{0,16}<%b[^\s>]{1,400}>(?![\s>,]{0,16}<)"
    % re.escape(team_mail.REFERENCE_PREFIX).encode(),
    re.IGNORECASE,
)
_STATUS = re.compile(r"(?<![\d.])[45]\.\d{1,3}\.\d{1,3}(?!\.?\d)", re.ASCII)
_LISTED_ADDRESS = re.compile(r"^[ \t>*-]{0,12}[<\"]?([\w.+=-]{1,64}@[\w.-]{1,200}\w)", re.MULTILINE)


def read_notice(body: str) -> str:
    """Return the server's own words, without the copy of the returned mail."""
    return _RETURNED_MAIL.split(body[:_MAX_NOTICE_CHARS], maxsplit=1)[0]


def read_actions(mail: Part) -> set[str]:
    return {_read_action(fields) for fields in _read_status_fields(mail) if "action" in fields}


def is_team_mail(mail: Part, record: Mail, text: bytes) -> bool:
    """Whether we sent this mail to the team, or it is automatic and returns such a mail."""
    is_automatic = record.kind.is_automatic or record.is_generated
    parts = list(mail.walk()) if is_automatic else [mail]
    if any(read_keyword(part.get("x-zmqchat-mail")) == "team" for part in parts):
        return True
    if any(map(_has_team_reference, parts)):
        return True
    copies = (text, *(part.content for part in parts))
    return is_automatic and any(map(_TEAM_HEADER.search, copies))


def _has_team_reference(part: Part) -> bool:
    """A reply may copy References unchanged, and name our mail only in In-Reply-To."""
    references = read_ids(part.get("references"))
    is_reply = any(one not in references for one in read_ids(part.get("in-reply-to")))
    return bool(team_mail.find_key(references)) and not is_reply


def read_report(mail: Part, kind: MailKind, body: str) -> MailReport:
    notice = read_notice(body)
    action = "delayed" if kind is MailKind.DELAYED else "failed"
    recipients = [
        recipient
        for fields in _read_status_fields(mail)
        if _read_action(fields) in (action, "") and (recipient := _read_recipient(fields))
    ]
    status = next((one.status for one in recipients if one.status), _find_status(notice))
    if not recipients and kind is not MailKind.COMPLAINT:
        named = ",".join(mail.get_all("x-failed-recipients") or _LISTED_ADDRESS.findall(notice))
        recipients = [FailedRecipient(one.address, status) for one in read_addresses(named)]
    returned = _find_returned_mail(mail, body)
    reply_to = read_addresses(f"{returned.get('reply-to')},{returned.get('return-path')}")
    delivered_to = read_addresses(",".join(returned.get_all("delivered-to")))
    attempt = returned.get(ATTEMPT_HEADER.lower()).strip()
    return MailReport(
        recipients=tuple(recipients[: limits.MAX_ADDRESSES]),
        status=status,
        message_id=next(iter(read_ids(returned.get("message-id"))), ""),
        references=read_ids(f"{returned.get('references')} {returned.get('in-reply-to')}"),
        reply_to=tuple(one.address for one in reply_to),
        sender=next((one.address for one in read_addresses(returned.get("from"))), ""),
        delivered_to=tuple(one.address for one in delivered_to),
        attempt=int(attempt) if re.fullmatch(r"[0-9]{1,9}", attempt) else None,
        is_harmless=any(
            read_keyword(fields.get("feedback-type", "")) in _HARMLESS_FEEDBACK
            for fields in _read_status_fields(mail)
        ),
    )


def _read_status_fields(mail: Part) -> Iterator[dict[str, str]]:
    """Yield the groups of fields in the machine-readable parts."""
    for part in mail.walk(attached_mails=False):
        if part.mime in STATUS_TYPES or part.mime == "message/feedback-report":
            text = decode_text(part.content[: limits.MAX_HEADER_BYTES]).replace("\r", "")
            for group in text.split("\n\n"):
                fields: dict[str, str] = {}
                for name, value in _FIELD.findall(group):
                    if name.lower() in fields:  # the next recipient, without a blank line
                        yield fields
                        fields = {}
                    fields[name.lower()] = value.strip()
                yield fields


def _read_action(fields: dict[str, str]) -> str:
    action = read_keyword(fields.get("action", ""))
    return "failed" if action in ("failure", "expired") else action


def _read_recipient(fields: dict[str, str]) -> FailedRecipient | None:
    # The original recipient is the address that we wrote to; the final one may be an alias's.
    for name in ("original-recipient", "final-recipient", "original-rcpt-to"):
        if address := normalize_address(fields.get(name, "").rpartition(";")[2].strip("<> \t\n")):
            diagnostic = one_line(fields.get("diagnostic-code", "").split(";", 1)[-1])
            status = _find_status(f"{fields.get('status', '')} {diagnostic}")
            return FailedRecipient(address, status, diagnostic[:_MAX_DIAGNOSTIC_CHARS])
    return None


def _find_status(text: str) -> str:
    status = _STATUS.search(text)
    return status[0] if status else ""


def _find_returned_mail(mail: Part, body: str) -> Part:
    """Return the headers of the returned mail, which is attached or is a part of the text."""
    for part in mail.walk(attached_mails=False):
        if part.children and not part.is_multipart:
            return part.children[0]
        if part.mime.startswith(_HEADER_TYPES):
            return read_head(part.content)
    start = _RETURNED_MAIL.search(body)
    if start is None:
        return Part([])
    paragraph = body.rfind("\n\n", 0, start.start()) + 1
    copy = re.sub(r"(?m)^> ?", "", body[paragraph : paragraph + limits.MAX_HEADER_BYTES])
    return Part([(name, value.encode()) for name, value in _FIELD.findall(copy)])
