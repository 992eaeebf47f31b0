"""Parses the shop's response. Errors never quote it, since they go to the log and to health."""

import json
import re
from typing import Any

import msgspec

from zmqchat.protocol.names import one_line, without_controls

MAX_ITEMS = 20
MAX_FIELDS = 20
MAX_LABEL_CHARS = 100  # also for titles
MAX_VALUE_CHARS = 500
MAX_URL_CHARS = 2000

_LINK = re.compile(r"(?ai:https?)://[^\s/\\?#@]+(?:[/?#].*)?")
_PADDING = "\ufeff \t\r\n"  # PHP prints the byte order mark of each included file


class OrderField(msgspec.Struct, frozen=True):
    """One detail of an order, as plain text."""

    label: str
    value: str
    url: str | None


class OrderItem(msgspec.Struct, frozen=True):
    """An order, or anything else that the shop lists for a customer."""

    title: str
    url: str | None
    fields: list[OrderField]


class ShopResponseError(Exception):
    """The shop's response cannot be used."""


def parse_items(body: bytes) -> tuple[list[OrderItem], int]:
    """Return the first items, and the number of the others."""
    data = _decode(body)
    if _has_names(data):
        if "items" not in data:
            raise ShopResponseError('the response has no key "items"')
        data = data["items"]
    listed = _to_list(data, "items")
    items = [_to_item(one, f"items[{index}]") for index, one in enumerate(listed[:MAX_ITEMS])]
    return items, len(listed) - len(items)


def _decode(body: bytes) -> Any:
    try:
        text = body.decode().strip(_PADDING)
        # Numbers stay as they were written: 19.90 is a price.
        return json.loads(text, parse_int=str, parse_float=str, parse_constant=str)
    except UnicodeDecodeError as error:
        found = f"text that is not UTF-8 at byte {error.start}"
    except RecursionError:
        found = "too many levels of nesting"
    except json.JSONDecodeError as error:
        syntax = f"a syntax error in line {error.lineno}, column {error.colno}"
        found = {"": "an empty response", "<": "HTML or XML"}.get(error.doc[:1], syntax)
    raise ShopResponseError(f"expected JSON, got {found}")


def _has_names(value: Any) -> bool:
    """Whether it is a real object. PHP also encodes a list with gaps as an object."""
    return isinstance(value, dict) and not all(key.isdigit() for key in value)


def _to_list(value: Any, path: str) -> list[Any]:
    if _has_names(value) or not isinstance(value, list | dict | None):
        raise ShopResponseError(f"{path}: expected a list")
    return [one for one in (value.values() if isinstance(value, dict) else value or ()) if one]


def _to_item(item: Any, path: str) -> OrderItem:
    title = isinstance(item, dict) and _to_label(item.get("title"), f"{path}.title")
    if not title:
        raise ShopResponseError(f'{path}: expected an object with a "title"')
    listed = item.get("fields")
    if _has_names(listed):
        listed = [{"label": label, "value": value} for label, value in listed.items()]
    fields = (
        _to_field(one, f"{path}.fields[{index}]")
        for index, one in enumerate(_to_list(listed, f"{path}.fields")[:MAX_FIELDS])
    )
    return OrderItem(title, _to_link(item.get("url")), [one for one in fields if one.value])


def _to_field(field: Any, path: str) -> OrderField:
    if not isinstance(field, dict) or not field.keys() & {"label", "value"}:
        raise ShopResponseError(f'{path}: expected an object with "label" and "value"')
    return OrderField(
        _to_label(field.get("label"), f"{path}.label"),
        _to_text(field.get("value"), f"{path}.value", MAX_VALUE_CHARS),
        _to_link(field.get("url")),
    )


def _to_label(value: Any, path: str) -> str:
    return one_line(_to_text(value, path, MAX_LABEL_CHARS))


def _to_text(value: Any, path: str, max_chars: int) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    if value and not isinstance(value, str):
        raise ShopResponseError(f"{path}: expected text or a number")
    text = without_controls(value or "").strip()
    return text if len(text) <= max_chars else f"{text[: max_chars - 1]}…"


def _to_link(value: Any) -> str | None:
    """Drop an invalid link: one mistyped tracking URL must not hide the orders."""
    url = value.strip() if isinstance(value, str) else ""
    return url if len(url) <= MAX_URL_CHARS and url.isprintable() and _LINK.fullmatch(url) else None
