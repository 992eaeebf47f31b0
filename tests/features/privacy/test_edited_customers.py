"""The name that an agent has replaced is still personal data."""

from tests.store.stores import TempDatabase, opened
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.messages import customer_edits


async def test_replaced_name_is_exported_and_recognised(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store.write(accounts.save_customer, "u1", "Zoe Maiden")
        edit = customer_edits.CustomerEdit("anna", UNRESTRICTED, "Zoe Married", "zoe@example.com")
        assert await store.write(customer_edits.apply, "u1", edit)
    with open_database(db.url) as transactions:
        records = {record["kind"]: record for record in privacy.export(transactions, DATA, "u1")}
        assert records["details"]["edits"]["replacedName"] == "Zoe Maiden"
        assert privacy.identify(transactions, "u1").identifiers.is_searched_by("zoe maiden")
