"""Request bodies that have the declared shape, and typical or odd values."""

import functools
import json
from typing import Any

import msgspec
from hypothesis import strategies as st

from tests.fuzz.hostile import json_values, odd_numbers, texts

CUSTOMER = "<customer>"  # stands for a customer's name, which differs between runs
TYPICAL_TEXTS = (CUSTOMER, "anna", "en", "1", "ann@home.example")
TIMES = ("2024-02-29T12:00:00Z", "0001-01-01T00:00:00+23:59", "9999-12-31T23:59:59-23:59")


@functools.cache
def declared_bodies(kind: Any) -> st.SearchStrategy[bytes]:
    """Draw bodies for an operation's ``request`` type. Most of them can be decoded."""
    if kind in (None, bytes):
        return st.binary(max_size=100)
    return declared_json(kind).map(lambda value: json.dumps(value).encode())


def declared_json(kind: Any) -> st.SearchStrategy[Any]:
    schema = msgspec.json.schema(kind)
    return _values(schema, schema.get("$defs", {}))


def _values(schema: dict[str, Any], definitions: dict[str, Any]) -> st.SearchStrategy[Any]:
    def nested(part: dict[str, Any]) -> st.SearchStrategy[Any]:
        return _values(part, definitions)

    match schema:
        case {"$ref": reference}:
            return nested(definitions[reference.rpartition("/")[2]])
        case {"anyOf": choices}:
            return st.one_of([nested(choice) for choice in choices])
        case {"type": [*types]}:
            return st.one_of([nested(schema | {"type": one}) for one in types])
        case {"properties": properties}:
            optional = {name: nested(part) for name, part in properties.items()}
            required = {name: optional.pop(name) for name in schema.get("required", ())}
            return st.fixed_dictionaries(required, optional=optional)
        case {"type": "object"}:
            values = nested(schema.get("additionalProperties", {}))
            return st.dictionaries(nested({"type": "string"}), values, max_size=2)
        case {"prefixItems": items}:
            return st.tuples(*map(nested, items))
        case {"type": "array"}:
            least = schema.get("minItems", 0)
            return st.lists(nested(schema.get("items") or {}), min_size=least, max_size=least + 2)
    return _scalars(schema)


def _scalars(schema: dict[str, Any]) -> st.SearchStrategy[Any]:
    match schema:
        case {"enum": choices}:
            return st.sampled_from(choices)
        case {"format": "date-time"}:
            return st.sampled_from(TIMES)
        case {"pattern": pattern}:
            return st.from_regex(pattern)
        case {"type": "string"}:
            fitting = texts.map(lambda text: text[: schema.get("maxLength")])
            return st.sampled_from(TYPICAL_TEXTS + TIMES) | fitting
        case {"type": "integer" | "number"}:
            return (st.just(1) | odd_numbers).map(
                lambda n: max(schema.get("minimum", n), min(n, schema.get("maximum", n)))
            )
    return {"boolean": st.booleans(), "null": st.none()}.get(schema.get("type"), json_values)
