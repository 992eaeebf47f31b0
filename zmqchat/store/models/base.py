"""The base class of all models."""

from __future__ import annotations

import re
from typing import Any

import peewee


def _table_name(model: type) -> str:
    return re.sub(r"\B(?=[A-Z])", "_", model.__name__.removesuffix("Table")).lower()


class Table(peewee.Model):
    """The direct base class of every model. ``SearchTextTable`` maps to table ``search_text``."""

    class Meta:
        legacy_table_names = False  # index names start with the table name
        table_function = _table_name


def tables() -> list[type[Table]]:
    """Return all models in dependency order: referenced tables come first."""
    return Table.__subclasses__()


def fetch_rows(database: Any, query: Any) -> list[tuple[Any, ...]]:
    return list(query.tuples().bind(database))
