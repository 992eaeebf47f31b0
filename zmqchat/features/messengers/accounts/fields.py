"""Validates an account's options and secrets by the fields of its kind."""

import re
import secrets
import string
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from zmqchat.config import Config, formats
from zmqchat.config.sections.messengers import MAX_VALUE_CHARS, VALUE, parse_secrets
from zmqchat.features.messengers.interface.kinds import MessengerKind, SetupField
from zmqchat.protocol.signs import fold_signs
from zmqchat.settings.editing import INTERNAL_ADDRESS_MESSAGE, is_internal
from zmqchat.settings.sections import Card

MIN_CHOSEN_CHARS = 16  # of a secret that is entered instead of generated
_MIN_EXTRACTED_CHARS = 15  # shorter words match by chance, such as part of a phone number
_ALPHABET = string.ascii_letters + string.digits


class FieldProblem(NamedTuple):
    """Why a value cannot be used. The text never quotes it."""

    name: str
    reason: str
    text: str


def generate(field: SetupField) -> str:
    return field.prefix + "".join(secrets.choice(_ALPHABET) for _ in range(field.random_chars))


def extract_value(field: SetupField, pasted: str) -> str:
    """Drop the text around a value, if exactly one long word has the field's format."""
    text = (fold_signs(pasted) if field.type == "number" else pasted).strip()
    if not field.pattern or re.fullmatch(field.pattern, text, re.ASCII):
        return text
    words = {word for word in text.split() if len(word) >= _MIN_EXTRACTED_CHARS}
    matches = [word for word in words if re.fullmatch(field.pattern, word, re.ASCII)]
    return matches[0] if len(matches) == 1 else text


def read_values(kind: MessengerKind, card: Card) -> dict[str, str]:
    """Return a value for each field: the card's, or the default, or an empty one."""
    options, stored = card.config.options, parse_secrets(card.secret or b"")
    return {
        field.name: (stored if field.is_secret else options).get(field.name) or field.default or ""
        for field in kind.fields
    }


def trusted_origins(kind: MessengerKind, card: Card, config: Config) -> frozenset[str]:
    """Return the origins that nodes.yaml names for an account."""
    urls = [config.messenger_urls.get(kind.name, "")]
    if card.in_file:
        urls += [card.config.options.get(one.name, "") for one in kind.fields if one.type == "url"]
    return frozenset(filter(None, map(formats.origin_of, urls)))


def find_problems(
    kind: MessengerKind, values: Mapping[str, str], trusted: frozenset[str]
) -> Iterator[FieldProblem]:
    groups = {field.group for field in kind.fields if field.group and values[field.name]}
    for field in kind.fields:
        value = values[field.name]
        is_checked = value != field.default or field.group in groups
        if is_checked and (problem := next(_check(field, value, trusted), None)):
            yield FieldProblem(field.name, *problem)


def _check(field: SetupField, value: str, trusted: frozenset[str]) -> Iterator[tuple[str, str]]:
    if not value:
        yield "required", "must not be empty"
    if not VALUE.is_valid(value):
        yield (
            "too_long" if len(value) > MAX_VALUE_CHARS else "invalid",
            f"expected {VALUE.expected}",
        )
    if field.is_secret and not value.isascii():
        yield "invalid", "expected only ASCII characters"
    if field.type == "switch" and value not in ("true", "false"):
        yield "invalid", "expected true or false"
    if field.type == "number" and not (
        re.fullmatch("[0-9]+", value) and int(value) <= field.maximum
    ):
        yield "invalid", f"expected a whole number from 0 to {field.maximum:,}"
    if field.type == "prose" and "{{" in value:
        yield "invalid", "expected a text without variables such as {{1}}"
    if field.type == "url":
        yield from _check_url(value, trusted)
    if field.pattern and not re.fullmatch(field.pattern, value, re.ASCII):
        yield "invalid", f"expected the form {field.pattern}"
    if len(value) < (minimum := min(field.random_chars, MIN_CHOSEN_CHARS)):
        yield "invalid", f"expected at least {minimum} characters"


def _check_url(url: str, trusted: frozenset[str]) -> Iterator[tuple[str, str]]:
    if not formats.HTTP_URL.is_valid(url):
        yield "invalid", f"expected {formats.HTTP_URL.expected}"
    elif formats.origin_of(url) in trusted:
        return
    elif is_internal(url):
        yield "internal_address", INTERNAL_ADDRESS_MESSAGE
    elif not url.startswith("https:"):
        yield "https_required", "expected https://"
