"""Reads the definition of each configuration key from the annotations in `schema`."""

import enum
import functools
from types import UnionType
from typing import Annotated, Any, Literal, NamedTuple, Union, get_args, get_origin

import msgspec
from msgspec import Meta

from zmqchat.config.formats import (
    LANGUAGE,
    TEXT,
    ValueFormat,
)


class Scope(enum.Enum):
    """Where a key can be set."""

    FILE = "file"  # in nodes.yaml only
    EDITABLE = "editable"  # also in the browser; on a section, this applies to all its keys


EDITABLE = Scope.EDITABLE


class MapOf(NamedTuple):
    """Describes a map whose names are not fixed. The key's format applies to its values."""

    name_format: ValueFormat
    expected: str


_TRANSLATIONS = MapOf(LANGUAGE, "a map of language to text, such as {en: Hello, de: Hallo}")


class KeySpec(NamedTuple):
    """The definition of a key, or of the items of a list."""

    value_type: Any  # without annotations
    value_format: ValueFormat | None = None
    description: str = ""
    default: Any = msgspec.NODEFAULT
    meta: Meta = Meta()
    scope: Scope = Scope.FILE
    map_of: MapOf = _TRANSLATIONS

    @property
    def required(self) -> bool:
        return self.default is msgspec.NODEFAULT

    @property
    def range(self) -> tuple[float, float] | None:
        low, high = self.meta.ge, self.meta.le
        return None if low is None or high is None else (low, high)

    @property
    def is_section(self) -> bool:
        return isinstance(self.value_type, type) and issubclass(self.value_type, msgspec.Struct)

    @property
    def item_spec(self) -> KeySpec | None:
        """The definition of a list's items, or None if the key is not a list."""
        value_type = self.value_type
        if get_origin(value_type) is UnionType:  # an optional key
            value_type = get_args(value_type)[0]
        return key_spec(get_args(value_type)[0]) if get_origin(value_type) is list else None

    @property
    def is_map(self) -> bool:
        """Whether the value maps names, such as language tags, to texts."""
        return get_origin(self.value_type) is dict

    @property
    def name_spec(self) -> KeySpec:
        """The definition of a map's names."""
        return KeySpec(str, self.map_of.name_format)

    @property
    def entry_spec(self) -> KeySpec:
        """The definition of a map's values."""
        return KeySpec(str, self.value_format or TEXT)

    @property
    def expected(self) -> str:
        """A description of the valid values, for error messages and docs."""
        if self.is_map:
            return self.map_of.expected
        if self.value_format is not None:
            return self.value_format.expected
        if self.range is not None:
            low, high = self.range
            return (
                f"a {'whole ' if self.value_type in (int, int | None) else ''}number"
                f" from {low:,} to {high:,}"
            )
        if self.is_section:
            return f"the keys {', '.join(section_keys(self.value_type))}"
        if get_origin(self.value_type) is Literal:
            *others, last = get_args(self.value_type)
            return f"{', '.join(others)} or {last}"
        return "true or false" if self.value_type in (bool, bool | None) else "a list"


def key_spec(hint: Any, default: Any = msgspec.NODEFAULT) -> KeySpec:
    value_type, *extras = get_args(hint) if get_origin(hint) is Annotated else (hint,)
    # An optional key with a range must be written as ``Annotated[…] | None`` for msgspec.
    if get_origin(value_type) is Union and get_origin(get_args(value_type)[0]) is Annotated:
        inner, *constraints = get_args(get_args(value_type)[0])
        value_type, extras = inner | None, [*extras, *constraints]
    value_format = next((extra for extra in extras if isinstance(extra, ValueFormat)), None)
    description = next((extra for extra in extras if isinstance(extra, str)), "")
    meta = next((extra for extra in extras if isinstance(extra, Meta)), Meta())
    scope = EDITABLE if EDITABLE in extras else Scope.FILE
    map_of = next((extra for extra in extras if isinstance(extra, MapOf)), _TRANSLATIONS)
    key = KeySpec(value_type, value_format, description, default, meta, scope, map_of)
    if key.is_section and not description:
        return key._replace(description=" ".join(value_type.__doc__.split()))
    return key


@functools.cache
def section_keys(section: type[msgspec.Struct]) -> dict[str, KeySpec]:
    return {
        field.name: key_spec(
            field.type,
            field.default_factory() if callable(field.default_factory) else field.default,
        )
        for field in msgspec.structs.fields(section)
    }


@functools.cache
def leaf_keys(section: type[msgspec.Struct]) -> dict[str, KeySpec]:
    """Return the keys of a section and its subsections, by dotted path. A list is one key."""
    keys: dict[str, KeySpec] = {}
    for name, key in section_keys(section).items():
        if key.is_section:
            keys |= {f"{name}.{path}": leaf for path, leaf in leaf_keys(key.value_type).items()}
        else:
            keys[name] = key
    return keys
