"""Finds a field in a JSON body that its operation does not declare."""

import functools
from typing import Any

import msgspec
from msgspec import inspect

_KnownFields = dict[str, "_KnownFields | None"]  # None if the value has no declared fields

_decode = msgspec.json.Decoder(dict[str, msgspec.Raw] | list[msgspec.Raw]).decode


def find_unknown_field(body: bytes, request: Any, returned: Any = None) -> str | None:
    """Return the path of a field that neither type has, such as ``content.private``.

    Other faults of the body are left to the decoder of the type ``request``.
    """
    return _find(body, _get_known_fields(request, returned), "")


def _find(json: bytes | msgspec.Raw, known: _KnownFields, path: str) -> str | None:
    try:
        value = _decode(json)
    except ValueError, RecursionError:
        return None
    if isinstance(value, list):
        objects = (item for item in value if memoryview(item)[0] == ord("{"))
        return next(filter(None, (_find(item, known, path) for item in objects)), None)
    for name, item in value.items():
        if name not in known:
            return path + name
        nested = known[name]
        if nested is not None and (found := _find(item, nested, f"{path}{name}.")):
            return found
    return None


@functools.cache
def _get_known_fields(request: Any, returned: Any) -> _KnownFields:
    return _merge(_list_fields(inspect.type_info(request)), inspect.type_info(returned))


def _merge(declared: dict[str, inspect.Type], response: inspect.Type) -> _KnownFields:
    returned = _list_fields(response)
    known: _KnownFields = dict.fromkeys(returned)
    for name, kind in declared.items():
        nested = _list_fields(kind)
        known[name] = _merge(nested, returned.get(name, kind)) if nested else None
    return known


def _list_fields(kind: inspect.Type) -> dict[str, inspect.Type]:
    """Return the fields of a struct, also if it is optional or in a list."""
    match kind:
        case inspect.StructType():
            return {field.encode_name: field.type for field in kind.fields}
        case inspect.UnionType():
            return {name: one for part in kind.types for name, one in _list_fields(part).items()}
        case inspect.CollectionType():
            return _list_fields(kind.item_type)
        case inspect.Metadata():
            return _list_fields(kind.type)
    return {}
