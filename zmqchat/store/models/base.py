"""The base class of all models, and the marks that say what a text column holds."""

import re
from typing import Any, ClassVar

import peewee


def _table_name(model: type) -> str:
    return re.sub(r"\B(?=[A-Z])", "_", model.__name__.removesuffix("Table")).lower()


class Table(peewee.Model):
    """The direct base class of every model. ``SearchTextTable`` maps to table ``search_text``."""

    is_derived: ClassVar[bool] = False  # nodes rebuild its rows, so a backup may omit them

    class Meta:
        legacy_table_names = False  # index names start with the table name
        table_function = _table_name


def tables() -> list[type[Table]]:
    """Return all models in dependency order: referenced tables come first."""
    return Table.__subclasses__()


def table_name(model: Any) -> str:
    return str(model._meta.table_name)  # noqa: SLF001 - public in peewee


def no_names(field: Any) -> Any:
    """Mark a text column that holds no account names, although a value may equal one by chance.

    Unmarked text columns are searched for the name of an erased person.
    """
    field.holds_names = False
    return field


def free_text(field: Any, *, may_be_name: bool = False) -> Any:
    """Mark a column in which people can write about others; an erasure counts the mentions."""
    field.is_free_text = True
    return field if may_be_name else no_names(field)


def columns_with_names(model: type[Table]) -> list[peewee.Field]:
    """Return the columns of a table that may contain account names."""
    return [field for field in _text_columns(model) if getattr(field, "holds_names", True)]


def free_text_columns(model: type[Table]) -> list[peewee.Field]:
    return [field for field in _text_columns(model) if hasattr(field, "is_free_text")]


def _text_columns(model: type[Table]) -> list[peewee.Field]:
    fields = model._meta.sorted_fields  # noqa: SLF001 - public in peewee
    return [field for field in fields if isinstance(field, peewee.CharField | peewee.TextField)]


def fetch_rows(database: Any, query: Any) -> list[tuple[Any, ...]]:
    return list(query.tuples().bind(database))
