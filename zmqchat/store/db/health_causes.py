"""Why a service failed: a text for people, and for some causes a code to branch on."""

import dataclasses
import enum

_SIGN_IN_STATUSES = (530, 534, 535)  # RFC 4954, section 6


class CauseCode(enum.StrEnum):
    """The stored codes. A messenger stores the code of its `AccountProblem` instead."""

    SIGN_IN_REFUSED = "sign_in_refused"
    SENDING_LIMIT = "sending_limit"
    REFUSED = "refused"  # any other refusal by a mail server
    DISK_FULL = "disk_full"
    SENDER_QUOTA = "sender_quota"
    DATABASE_VANISHED = "database_vanished"
    RESTORE_UNCONFIRMED = "restore_unconfirmed"  # any failure of `daily-backup` in that state


@dataclasses.dataclass(frozen=True)
class CodedCause:
    """The text of a failure with its code, which may be empty."""

    text: str
    code: str

    def __str__(self) -> str:
        return self.text


Cause = str | CodedCause


def smtp_cause_code(status: int | None) -> str:
    """Return the code for a mail server's reply, or "" if it is no refusal."""
    if status in _SIGN_IN_STATUSES:
        return CauseCode.SIGN_IN_REFUSED
    return CauseCode.REFUSED if status and 400 <= status < 600 else ""
