"""The mock of each kind of messenger. The contract suite runs with all of them."""

from collections.abc import Iterable
from typing import Any

from tests.support.messengers.api import MockBridge
from tests.support.messengers.telegram import MockTelegram
from tests.support.messengers.wechat import MockWeChat
from tests.support.messengers.whatsapp import MockWhatsApp

MOCKS = {mock.kind: mock for mock in (MockBridge, MockTelegram, MockWhatsApp, MockWeChat)}


def merge_settings(parts: Iterable[dict[str, Any]]) -> dict[str, Any]:
    """Join the lists and mappings of nodes.yaml for several accounts."""
    merged: dict[str, Any] = {}
    for part in parts:
        for key, value in part.items():
            if isinstance(value, list):
                merged.setdefault(key, []).extend(value)
            else:
                merged.setdefault(key, {}).update(value)
    return merged
