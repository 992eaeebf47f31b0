"""The base class of all models."""

from __future__ import annotations

import re
from typing import Any

import peewee


def _table_name(model: type) -> str:
    return re.sub(r"\B(?=[A-Z])", "_", model.__name__.removesuffix("Table")).lower()


class Table(peewee.Model):
    """The direct base class of every model. By default, ``SearchTextTable`` is ``search_text``."""

    class Meta:
        legacy_table_names = False  # index names start with the table name
        table_function = _table_name


def tables() -> list[type[Table]]:
    """Return all models, each after those that its foreign keys refer to."""
    return Table.__subclasses__()


def fetch_rows(database: Any, query: Any) -> list[tuple[Any, ...]]:
    return list(query.tuples().bind(database))
