"""A person who is being erased, and helpers that find their rows; see `declarations`."""

import functools
import operator
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

import msgspec
from peewee import fn

from zmqchat.protocol.customer_profile import is_email
from zmqchat.protocol.mentions import (
    find_mention_starts,
    fold_name,
    list_full_names,
    parse_mentions,
)
from zmqchat.protocol.search_text import drop_optional_spaces, fold
from zmqchat.protocol.signs import fold_signs
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import addresses
from zmqchat.store.db.audit_log import ENDED_BY
from zmqchat.store.db.bulk import scan
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import ConversationTable, UserTable, fetch_rows
from zmqchat.store.models.customer_records import CustomerRecordTable

MIN_PREFIX_CHARS = 4  # a shorter search could be for anybody
MIN_NUMBER_DIGITS = 5  # a custom field with this many digits is a phone or customer number
LOCAL_DIGITS = 8  # the end of a phone number, which is the same with any prefix

_WORD = re.compile(r"[^\W_]+")
_NOT_DIGITS = re.compile("[^0-9]+")
_WITHOUT_SPACES = re.compile("[\u0e00-\u0e7f\u3040-\u30ff\u3400-\u9fff\uac00-\ud7af]{2}")


class Identifiers:
    """Recognises a person in free text, by name, e-mail address, phone number or handle.

    Texts are compared as in search, so case, accents and character width are ignored. Create this
    before the person's account is deleted. ``address`` stands in for that of a conversation.
    """

    def __init__(self, database: Database, name: str, address: str = "") -> None:
        account = accounts.find(database, name)
        details, edits = customer_profile.find_with_edits(database, name)
        self._name = name
        self._display_name = account.display_name if account else name
        self.is_staff = account is not None and account.role.is_agent
        staff = accounts.list_agents(database, disabled=True) if self.is_staff else []
        self._staff: Mapping[str, str] = {user.name: user.display_name for user in staff}
        channel = addresses.find_by_customer(database, name)
        address, handle = (channel.address, channel.handle) if channel else (address, "")
        emails = {details.email, details.said.email, details.proven.email}
        emails.update(filter(is_email, (address, handle)))
        emails = (emails | {account.email if account else ""}) - {""}
        fields = [*map(str, (*details.said.fields.values(), *details.proven.fields.values()))]
        fields += _read_record_fields(database, name, address)
        fields += (text for text in (address, handle) if not any(map(str.isalpha, text)))
        numbers = {text for text in fields if sum(map(str.isdigit, text)) >= MIN_NUMBER_DIGITS}
        names = {name, self._display_name, edits.replaced_name, handle, handle.lstrip("@")} - {""}
        terms = {fold(text) for text in (*names, *emails, *numbers)}
        terms |= set(map(drop_optional_spaces, terms))
        # An account name such as "shop:42" counts only as a whole, and so does an outside id.
        self._terms = terms | ({fold(address)} - {""})
        has_name = self._display_name != name
        self._name_words = _WORD.findall(fold(self._display_name)) if has_name else []
        self._prefixed_terms = terms - {fold(name)}
        self._numbers = {_NOT_DIGITS.sub("", fold(text)) for text in numbers}
        self._logins = {fold(text) for text in (name, *emails)} if self.is_staff else set()
        self._any_term = _whole_words(term for term in self._terms if len(term) > 2)
        self._distinctive_term = _whole_words(filter(_is_distinctive, self._terms))
        # Errors quote account names. An unquoted one may be an ordinary word, such as "admin".
        self._email = _whole_words(emails)
        self._quoted_name = repr(name)
        # `replace_in_log` changes no text that has none of these.
        self.log_markers = [self._quoted_name, ENDED_BY + name, *(["@"] if emails else [])]

    def is_searched_by(self, query: str) -> bool:
        """Whether a search was for the person, even if it was only partly typed."""
        text = fold(query).strip(' "')
        if text in self._terms or text in self._name_words:
            return True
        if self._any_term.search(text) or self._distinctive_term.search(text):
            return True
        if len(text) < MIN_PREFIX_CHARS and not _WITHOUT_SPACES.match(text):
            return False
        words = _WORD.findall(text)
        if any(word in self._name_words for word in words if len(word) >= MIN_PREFIX_CHARS):
            return True
        digits = _NOT_DIGITS.sub("", text).lstrip("0")  # a national prefix
        if len(digits) >= MIN_NUMBER_DIGITS and any(
            digits in own or (len(own) > LOCAL_DIGITS and own[-LOCAL_DIGITS:] in digits)
            for own in self._numbers
        ):
            return True
        return any(term.startswith(text) for term in self._prefixed_terms) or (
            bool(words)
            and all(any(own.startswith(word) for own in self._name_words) for word in words)
        )

    def is_login(self, typed: str) -> bool:
        """Whether a team member would have typed this to sign in."""
        return fold(typed) in self._logins

    def is_named_in(self, text: str) -> bool:
        """Whether a text names the person. A single word, such as a first name, does not count."""
        return self._distinctive_term.search(fold(text)) is not None

    def replace_in_log(self, text: str, pseudonym: str) -> str:
        """Replace the account name and the e-mail addresses."""
        if text == ENDED_BY + self._name:
            return ENDED_BY + pseudonym
        return self._email.sub(pseudonym, text.replace(self._quoted_name, repr(pseudonym)))

    def replace_mentions(self, note: str, pseudonym: str) -> str:
        """Replace the @mentions of a team member."""
        for at in reversed(find_mention_starts(note)):
            if (end := self._end_of_name(note, at)) is None:
                continue
            # What follows may make it a colleague's longer name.
            context = note[at - 1 : end + len(fold_signs(note[end:]).partition("@")[0])]
            if self._name in parse_mentions(context, self._staff).recipients:
                note = note[:at] + pseudonym + note[end:]
        return note

    def _end_of_name(self, note: str, start: int) -> int | None:
        names = (*list_full_names(self._name, self._display_name), *self._display_name.split()[:1])
        rest = fold_name(note[start:])
        for name in sorted(map(fold_name, names), key=len, reverse=True):
            if rest.startswith(name):  # folding changes the length
                ends = range(min(len(note), start + 2 * len(name)), start, -1)
                return next((end for end in ends if fold_name(note[start:end]) == name), None)
        return None


def _read_record_fields(database: Database, name: str, address: str) -> Iterator[str]:
    table = CustomerRecordTable
    is_own = table.customer.in_([name, ""]) & table.address.in_([address, ""])
    for (fields,) in fetch_rows(database, table.select(table.fields_json).where(is_own)):
        yield from msgspec.json.decode(fields).values()


def _is_distinctive(term: str) -> bool:
    return bool(_WITHOUT_SPACES.search(term)) or (len(term) > 4 and not term.isalpha())


def _whole_words(terms: Iterable[str]) -> re.Pattern[str]:
    """Match any of the terms, except within a longer Latin word or number."""
    choices = "|".join(map(re.escape, sorted(terms, key=len, reverse=True))) or "(?!)"
    return re.compile(f"(?<![0-9a-z])(?:{choices})(?![0-9a-z])", re.IGNORECASE)


class Person(NamedTuple):
    """A person who is being erased."""

    name: str
    pseudonym: str  # replaces the name in rows that must remain
    identifiers: Identifiers
    since_ms: int = 0  # older rows have been searched already
    address: str = ""  # set if only this e-mail address is erased; no row has ``name`` then
    addresses: tuple[str, ...] = ()  # only the data of these e-mail addresses is erased
    shared_addresses: tuple[str, ...] = ()  # verified too, but they may be another person's


def in_own_conversation(database: Database, person: Person, model: Any) -> Any:
    """Match the rows whose ``conversation`` refers to the person's own conversation."""
    query = ConversationTable.select(ConversationTable.id).where(
        ConversationTable.customer == person.name
    )
    return model.conversation.in_([row_id for (row_id,) in fetch_rows(database, query)])


def scan_since(
    database: Database, person: Person, time: Any, columns: Sequence[Any], where: Any
) -> Iterator[Any]:
    """Yield the id and the columns of the matching rows that have not been searched yet.

    ``time`` is the indexed column with a row's time.
    """
    if not person.since_ms:
        return scan(database, columns, where)
    recent = time.model.select(time.model.id, *columns).where(time >= person.since_ms, where)
    return iter(fetch_rows(database, recent))


def contains_any(column: Any, texts: Iterable[str]) -> Any:
    """Match the rows whose column contains one of these texts, in the same case."""
    return functools.reduce(operator.or_, (fn.INSTR(column, text) > 0 for text in texts))


def eraser_by_name(column: Any) -> Callable[[Database, Person], int]:
    """Return a function that deletes the rows in which ``column`` holds the person's name."""

    def erase(database: Database, person: Person) -> int:
        return int(column.model.delete().where(column == person.name).execute(database))

    return erase


def eraser_by_owner(model: Any) -> Callable[[Database, Person], int]:
    """Return a function that deletes the rows whose owner is the person's account."""

    def erase(database: Database, person: Person) -> int:
        account = UserTable.select(UserTable.id).where(UserTable.name == person.name)
        return int(model.delete().where(model.owner.in_(account)).execute(database))

    return erase
