"""The mock of the Bot API."""

import importlib

import pytest

from tests.support.messengers.telegram import MockTelegram


@pytest.fixture
def telegram(pytestconfig):
    """With the long tests, aiogram validates all traffic. It takes seconds to import."""
    is_strict = pytestconfig.getoption("--long") or pytestconfig.getoption("--all")
    if is_strict:
        importlib.import_module("tests.support.messengers.telegram_types")
    with MockTelegram(is_strict=is_strict) as mock:
        yield mock
