"""Validates Bot API calls with aiogram's types, which are generated from Telegram's reference."""

from typing import Any

from aiogram import enums, methods, types
from pydantic import BaseModel

from tests.support.messengers.service import MockFile


def validate(name: str, fields: dict[str, Any], result: Any) -> None:
    """Fail on a missing, mistyped, unknown or deprecated field of a request or its result."""
    method = getattr(methods, name[0].upper() + name[1:])
    assert method.__api_method__ == name
    files = {
        field: types.BufferedInputFile(value.content, value.name)
        for field, value in fields.items()
        if isinstance(value, MockFile)
    }
    _check_names(method.model_validate(fields | files, strict=True))
    assert set(fields.get("allowed_updates", ())) <= {one.value for one in enums.UpdateType}
    if result is not None:
        _check_names(methods.Response[method.__returning__](ok=True, result=result))


def _check_names(value: Any) -> None:
    """Check what aiogram tolerates, for the sake of newer servers."""
    if isinstance(value, list):
        for item in value:
            _check_names(item)
    elif isinstance(value, BaseModel):
        assert not value.model_extra, f"unknown in {type(value).__name__}: {value.model_extra}"
        for name in value.model_fields_set:
            assert "deprecated" not in (type(value).model_fields[name].json_schema_extra or ())
            _check_names(getattr(value, name))
    if isinstance(value, types.MessageEntity):
        enums.MessageEntityType(value.type)
