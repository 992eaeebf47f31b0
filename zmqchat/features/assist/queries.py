"""Stores what all nodes share: the result of the test, and the day's number of actions."""

import hashlib

import msgspec

from zmqchat.config.sections.assist import AssistConfig
from zmqchat.features.assist.completions import EndpointProfile
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions

_PROFILE = "assist_profile"  # the endpoint's fingerprint, a space, and JSON
_USAGE = "assist_usage"  # the day, a space, and the count
_DAY_MS = 86_400_000


def fingerprint(config: AssistConfig) -> str:
    return hashlib.sha256(f"{config.url} {config.model}".encode()).hexdigest()[:16]


def read_profile(database: Database, config: AssistConfig) -> EndpointProfile | None:
    """Return None unless the last successful test was of this address and model."""
    tested, _, profile = (key_values.get(database, _PROFILE) or "").partition(" ")
    if tested != fingerprint(config):
        return None
    return msgspec.json.decode(profile, type=EndpointProfile)


def save_profile(
    transactions: Transactions, config: AssistConfig, profile: EndpointProfile
) -> None:
    value = f"{fingerprint(config)} {msgspec.json.encode(profile).decode()}"
    with transactions.write():
        key_values.put(transactions.database, _PROFILE, value)


def read_usage(database: Database, now_ms: int) -> int:
    day, _, count = (key_values.get(database, _USAGE) or "").partition(" ")
    return int(count) if day == str(now_ms // _DAY_MS) else 0


def add_usage(transactions: Transactions, change: int, limit: int) -> bool:
    """Change today's count; return False if it would fall below 0, or rise above ``limit``."""
    database = transactions.database
    with transactions.write() as now_ms:
        key_values.lock(database, _USAGE, "")
        count = read_usage(database, now_ms) + change
        if is_allowed := count >= 0 and (change < 0 or count <= limit):
            key_values.put(database, _USAGE, f"{now_ms // _DAY_MS} {count}")
        return is_allowed
