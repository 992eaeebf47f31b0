"""Reads the verdicts of spam filters. A score alone is none: its threshold is unknown."""

import re

from zmqchat.features.email.reading.mime import Part

_YES = r"^\s*(?:yes|true)\b"
_VERDICTS = {
    "x-spam-flag": _YES,  # SpamAssassin, and many providers
    "x-spam-status": _YES,
    "x-spam": _YES,  # Rspamd
    "x-rspamd-action": r"^\s*(?:add.header|rewrite.subject|reject)",
    "x-spamd-result": r"^\s*default: true",
    "x-ms-exchange-organization-scl": r"^\s*[5-9]\b",
    "x-forefront-antispam-report": r"\bSFV:(?:SPM|SKS|SKB|BLK)\b|\bSCL:[5-9]\b",
    "x-gm-spam": r"^\s*1\b",  # Google Workspace
    "x-ses-spam-verdict": r"^\s*fail",
    "x-mailgun-sflag": _YES,
    "x-bogosity": r"^\s*(?:spam|yes)\b",
    "x-dspam-result": r"^\s*spam\b",
}
_SUBJECT_TAG = re.compile(r"\*{2,9} ?spam ?\*{2,9}|\[spam\]", re.IGNORECASE)
_PREFIXES = re.compile(rf"\A(?:(?:\w{{1,8}}:|{_SUBJECT_TAG.pattern}) *)+", re.IGNORECASE)
_SPACED_TAG = re.compile(rf"(?:{_SUBJECT_TAG.pattern}) *", re.IGNORECASE)


def remove_spam_tags(subject: str) -> str:
    """Remove filters' tags from the start of a subject, also behind prefixes such as ``Re:``."""
    return _PREFIXES.sub(lambda prefixes: _SPACED_TAG.sub("", prefixes[0]), subject)


def is_marked_as_spam(mail: Part, subject: str) -> bool:
    return bool(_SUBJECT_TAG.match(subject)) or any(
        re.search(verdict, value, re.IGNORECASE)
        for name, verdict in _VERDICTS.items()
        for value in mail.get_all(name)
    )
