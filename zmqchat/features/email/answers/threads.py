"""The headers by which mail programs show a reply together with the mail that it answers."""

import base64
import re
import secrets
from collections.abc import Sequence
from email.message import EmailMessage

from zmqchat.features.email.reading.spam import remove_spam_tags
from zmqchat.protocol.channels import ReplyRoute

AWAY_PREFIX = "Auto: "  # of the subject of an away reply (RFC 3834)
MAX_REFERENCES = 20  # the first and the newest
_MAX_VALUE_CHARS = 900  # a line may have 998
_ID = re.compile(rf"[!-;=?-~]{{1,{_MAX_VALUE_CHARS}}}")
_INDEX_HEAD_BYTES, _INDEX_STEP_BYTES = 22, 5
_MS_FROM_1601_TO_1970 = 11_644_473_600_000


def to_subject(route: ReplyRoute) -> str:
    if route.letter and route.letter.subject:
        return route.letter.subject
    subject = remove_spam_tags(route.subject)
    needs_prefix = route.references and not subject.lower().startswith("re:")
    return f"Re: {subject}".strip() if needs_prefix else subject


def is_away_subject(subject: str) -> bool:
    """Whether a reply has the subject of our away reply, which is not that of its thread."""
    return bool(re.search(rf"(?:^|[:：\]] ?){AWAY_PREFIX}", subject))


def list_references(route: ReplyRoute) -> list[str]:
    """Return those of the sender's ids that are safe in a header."""
    ids = [one for one in route.references if _ID.fullmatch(one)]
    return ids[:1] + ids[1:][1 - MAX_REFERENCES :]


def set_references(mail: EmailMessage, thread: Sequence[str], own_id: str) -> None:
    """Set References. The answered mail stays last, where programs look for the parent."""
    ids = (*thread[:-1], own_id, *thread[-1:])
    mail.set_raw("References", "\r\n ".join(f"<{one}>" for one in ids))


def set_parent(mail: EmailMessage, route: ReplyRoute, now_ms: int) -> None:
    for parent in list_references(route)[-1:]:
        mail.set_raw("In-Reply-To", f"<{parent}>")
    if index := _extend_index(route.thread, now_ms):
        mail.set_raw("Thread-Index", index)


def _extend_index(index: str, now_ms: int) -> str:
    """Return the Thread-Index of a reply, or "". Outlook needs one more step (MS-OXOMSG)."""
    try:
        parent = base64.b64decode(index)
    except ValueError:
        return ""
    steps, rest = divmod(len(parent) - _INDEX_HEAD_BYTES, _INDEX_STEP_BYTES)
    if steps < 0 or rest or len(index) > _MAX_VALUE_CHARS:
        return ""
    started = int.from_bytes(parent[:6]) << 16  # in units of 100 ns since 1601
    elapsed = max(0, (now_ms + _MS_FROM_1601_TO_1970) * 10_000 - started)
    time = elapsed >> 18 if elapsed < 2**49 else 2**31 | (elapsed >> 23) % 2**31
    return base64.b64encode(parent + time.to_bytes(4) + secrets.token_bytes(1)).decode()
