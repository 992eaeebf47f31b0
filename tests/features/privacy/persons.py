"""Stores, exports and erases the data of a person."""

import json
from typing import Any

from tests.store.stores import TempDatabase, draft, log_in, store_draft
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_state import Author
from zmqchat.store.database import Store
from zmqchat.store.db import audit_log
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import customer_profile

DESK = "super_admin"


def exported(db: TempDatabase, name: str) -> list[dict[str, Any]]:
    """Export a person, as it would be written."""
    with open_database(db.url) as transactions:
        return [json.loads(json.dumps(one)) for one in privacy.export(transactions, DATA, name)]


def erase(db: TempDatabase, name: str) -> dict[str, int]:
    """Erase a person as a command does."""
    with open_database(db.url) as transactions:
        return privacy.erase(transactions, DATA, name, desk=DESK)


def left(db: TempDatabase, name: str) -> dict[str, int]:
    """Count the rows that contain a name, by table."""
    with open_database(db.url) as transactions:
        found = privacy.count_remaining(transactions, name)
    return {table: count for table, count in found.items() if count}


async def store_personal_data(store: Store, db: TempDatabase) -> None:
    """Store every kind of data about the customer ``u1`` and the agent ``Ann``."""
    with open_database(db.url) as transactions:
        accounts.add_user(transactions, "Ann", role=Role.AGENT, display_name="A.", password=None)
    await store.write(accounts.save_customer, "u1", "Zoe")
    await store.write(customer_profile.update, "u1", {"email": "zoe@example.com"})
    await store.write(audit_log.record, AuditEntry("sign_in", "Ann", address="10.0.0.1"))
    await log_in(store, "Ann", "s1")
    await log_in(store, "u1", "s1")
    for name in ("u1", "u2"):
        await store_draft(store, draft(name, f"I am {name}", client_id="c1"))
        await store_draft(store, draft(name, "hello", agent="Ann", client_id="c1"))
    await store.write(cases.add_note, "u1", Author("Ann", "A."), "a regular", None)
