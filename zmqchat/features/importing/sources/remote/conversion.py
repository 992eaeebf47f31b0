"""Builds the records that all help desks have in common."""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import datetime
from typing import Annotated, Any

import msgspec

from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.report import ImportReport, Skip
from zmqchat.features.replies.article_text import hide_code
from zmqchat.protocol.customer_profile import RawAttributes, check_attributes

UnixTime = Annotated[float, msgspec.Meta(ge=0, lt=2**35)]
GOOD_SCORE = 4  # of 5
MAX_PICTURES = 50  # in one text

_VARIABLE = re.compile(r"\{\{ *+([^{}|\n]{1,100}+)(\|[^{}\n]{0,200}+)?\}\}")
_FALLBACK = re.compile(r"""(?:fallback|default) *: *(["'])(.+?)\1""")
_PLACEHOLDERS = {
    **dict.fromkeys(("contact.name", "user.name", "name"), "name"),
    **dict.fromkeys(("contact.first_name", "user.first_name", "first_name"), "first name"),
    **dict.fromkeys(("agent.name", "agent.first_name", "teammate.name"), "agent"),
}


class AgentRoster:
    """Names agents by the address that they signed in with, or else by their id."""

    def __init__(self, service: str) -> None:
        self._prefix = service.lower()
        self._accounts: dict[str, records.Account] = {}
        self._used: dict[str, records.Account] = {}

    def add(self, key: str, name: str | None, email: str | None, *, is_bot: bool = False) -> str:
        """Return the account name. The first description of an agent counts."""
        if key not in self._accounts:
            email = email.lower() if email and not is_bot else None
            self._accounts[key] = records.Account(
                name=email or f"{self._prefix}-{key}",
                role="agent",
                display_name=name,
                email=email,
                bot=is_bot,
            )
        self._used[key] = self._accounts[key]
        return self._accounts[key].name

    def find(self, key: str) -> str | None:
        return self._accounts[key].name if key in self._accounts else None

    def take_used(self) -> list[records.Account]:
        """Return the agents that were added since the last call."""
        used, self._used = self._used, {}
        return list(used.values())


def to_time(unix_s: float) -> datetime:
    return records.from_ms(round(unix_s * 1000))


def join_texts(*texts: str | None) -> str:
    return "\n\n".join(text.strip() for text in texts if text and text.strip())


def to_note(
    message: records.Message, files: Sequence[records.File], report: ImportReport, place: str
) -> records.Entry:
    """A note has no attachments, so it only names them."""
    report.skip(Skip.UNSUPPORTED, f"{place}: attachment of a note", len(files))
    return records.Entry(
        id=message.id,
        author=message.author,
        agent=message.agent,
        create_time=message.create_time,
        msg=join_texts(message.msg, *(f"[{file.name}]" for file in files)),
    )


def choose_pictures(
    urls: Iterable[str], is_own: Callable[[str], bool], report: ImportReport, place: str
) -> list[str]:
    """Pictures on other servers are not fetched: in e-mails, they may track the reader."""
    distinct = dict.fromkeys(urls)
    own = list(filter(is_own, distinct))
    report.skip(Skip.UNSUPPORTED, f"{place}: external picture", len(distinct) - len(own))
    report.skip(Skip.LIMIT, f"{place}: pictures", len(own[MAX_PICTURES:]))
    return own[:MAX_PICTURES]


def to_rating_kind(score: int) -> str:
    return "good" if score >= GOOD_SCORE else "bad"


def to_details(
    account: records.Account, phone: str | None, fields: Mapping[str, Any], report: ImportReport
) -> dict[str, Any]:
    """Return the valid values, all as unverified."""
    given = RawAttributes(account.email, {"phone": phone or None, **fields})
    valid, problems = check_attributes(given)
    report.skip(Skip.LIMIT, f"{account.name}: attributes", len(problems))
    return {"email": valid.email, "said": {"fields": valid.fields}}


def convert_variables(text: str) -> str:
    """Turn the variables of a saved reply into our placeholders, or else into blanks.

    >>> convert_variables('Hi {{user.first_name|fallback:"there"}}: {{ order.number }}')
    'Hi {first name|there}: {?order.number}'
    >>> convert_variables("Code stays: `{{user.first_name}}`")
    'Code stays: `{{user.first_name}}`'
    """
    hidden = hide_code(text)

    def convert(variable: re.Match[str]) -> str:
        if hidden[variable.start()] == "`":
            return variable[0]
        if (name := _PLACEHOLDERS.get(variable[1].strip())) is None:
            return f"{{?{variable[1].strip()}}}"
        fallback = _FALLBACK.search(variable[2] or "")
        return f"{{{name}|{fallback[2]}}}" if fallback else f"{{{name}}}"

    return _VARIABLE.sub(convert, text)
