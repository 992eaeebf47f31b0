"""Pictures and profiles in the store: clean-up, export, erasure and reset limits."""

import importlib

import pytest

from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, pictures, profiles
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import open_database
from zmqchat.store.models import ShopSettingTable, WebhookDeliveryTable

PICTURE = pictures.Picture("image/png", b"\x00\xff")
EMAIL = "anna@shop.example"


@pytest.fixture
def transactions(db):
    with open_database(db.url, may_create=True) as opened:
        accounts.add_user(opened, "anna", role=Role.ADMIN, password="long enough", email=EMAIL)
        yield opened


def test_pictures_are_cleaned_up_exported_and_erased(db, transactions):
    database = transactions.database
    face, logo, in_file, _ = urls = [pictures.add(transactions, PICTURE, "anna") for _ in range(4)]

    def stored():
        return [url for url in urls if pictures.find(database, pictures.key_from_url(url))]

    profiles.update(transactions, "anna", by="anna", picture_url=face)
    card = {"section": "site", "item": "shop", "value": f'{{"look.logo": "{logo}"}}'}
    ShopSettingTable.insert(**card, version=1, changed_at=0, changed_by="anna").execute(database)
    delivery = {"receiver": "r", "at": 0, "kind": "message", "duration_ms": 1}
    WebhookDeliveryTable.insert(**delivery, response="got anna's reply").execute(database)
    assert pictures.delete_unused(transactions) == 0
    db.run("UPDATE picture SET created_at = 0")
    assert pictures.delete_unused(transactions, [in_file, None]) == 1
    assert stored() == [face, logo, in_file]

    records = {record["kind"]: record for record in privacy.export(transactions, DATA, "anna")}
    assert records["account"]["email"] == EMAIL
    assert records["picture"]["base64"] == "AP8="
    assert records["setting"]["item"] == "shop"

    privacy.erase(transactions, DATA, "anna", desk="desk")
    assert stored() == [logo]
    assert not any(privacy.count_remaining(transactions, "anna").values())
    assert WebhookDeliveryTable.select().bind(database).get().response == ""


def test_the_migration_confirms_only_the_addresses_that_it_finds(transactions):
    migration = importlib.import_module("zmqchat.store.migrations.0080_confirmed_addresses")
    database = transactions.database
    for column in ("confirmed_email", "confirmation_sent_to"):
        database.execute_sql(f"ALTER TABLE user DROP COLUMN {column}")
    migration.up(None, database)
    accounts.add_user(transactions, "ben", role=Role.AGENT, password=None, email="b@shop.example")
    migration.up(None, database)
    assert [accounts.get(database, name).confirmed_email for name in ("anna", "ben")] == [EMAIL, ""]


def test_resets_are_limited_and_only_for_active_accounts(db, transactions):
    entry = AuditEntry("password_reset_requested", "?", "anna")
    granted = [profiles.record_link_request(transactions, entry) for _ in range(4)]
    assert granted == [True, True, True, False]
    db.run("UPDATE audit SET at = at - 3600000")
    assert profiles.record_link_request(transactions, entry)

    accounts.add_user(transactions, "invited", role=Role.AGENT, password=None)
    db.run(f"UPDATE user SET email = '{EMAIL}'")  # stored data may have shared addresses
    database = transactions.database
    assert profiles.find_for_reset(database, EMAIL) == []
    assert profiles.find_by_name_or_email(database, EMAIL).name == "anna"
    db.run("UPDATE user SET confirmed_email = email")
    assert [one.name for one in profiles.find_for_reset(database, EMAIL)] == ["anna", "invited"]
    assert profiles.find_by_name_or_email(database, EMAIL).name == "anna"
    accounts.disable_user(transactions, "anna")
    db.run("UPDATE user SET sso_issuer = 'https://id.example' WHERE name = 'invited'")
    assert profiles.find_for_reset(database, EMAIL) == []
