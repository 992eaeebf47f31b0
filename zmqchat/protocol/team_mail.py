"""The marks of an e-mail to the team, which a mailbox that receives it must not store.

Microsoft Graph can drop custom headers and replace the Message-ID, so References has a mark too.
"""

from collections.abc import Sequence
from email.message import EmailMessage

REFERENCE_PREFIX = "zmqchat-team."


def mark(mail: EmailMessage, key: str, sender: str) -> None:
    """Each mail needs its own ``key``, or mail programs would show them as one thread."""
    mail["X-Zmqchat-Mail"] = "team"
    mail.set_raw("References", f"<{REFERENCE_PREFIX}{key}@{sender.rpartition('@')[2]}>")


def find_key(references: Sequence[str]) -> str:
    """Return the key of a marked mail, or "". A reply repeats the mark, but adds another id."""
    if len(references) != 1 or not references[0].startswith(REFERENCE_PREFIX):
        return ""
    return references[0].removeprefix(REFERENCE_PREFIX).partition("@")[0]
