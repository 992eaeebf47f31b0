"""Stores visitors and senders of e-mail, with their conversations."""

import contextlib
import itertools

from tests.store.stores import draft, opened, store_draft
from zmqchat.features.installed import DATA
from zmqchat.features.persons import decisions, links, overview
from zmqchat.features.privacy import purge
from zmqchat.features.search.service import Search
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import addresses
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.messages import customer_profile

PAULA = "paula@example.com"


class Customers:
    """Acts on one store, as customers, the intake of mail and an agent do."""

    def __init__(self, store, search):
        self.store, self._search = store, search
        self._numbers = itertools.count()

    async def in_transaction(self, function, *args):
        def run(transactions):
            with transactions.write() as now_ms:
                return function(transactions, now_ms, *args)

        return await self.store.write(run)

    async def index(self):
        await self._search.index_batch()

    async def visitor(self, name, email=PAULA):
        await self.store.write(accounts.save_customer, name, name.title())
        await self.store.write(customer_profile.update, name, {"email": email})
        await store_draft(self.store, draft(name, "hello"))
        await self.index()
        return name

    async def sender(self, address=PAULA, channel="mailbox-shop", **more):
        contact = addresses.Contact("email", channel, address, "P. Sample", email=address, **more)
        name = await self.in_transaction(addresses.get_or_create, contact)
        await store_draft(self.store, draft(name, "hello"))
        return name

    async def threads(self, count, address=PAULA, **more):
        keys = [str(next(self._numbers)) for _ in range(count)]
        return [
            await self.sender(address, thread=one, subject=f"Tent {one}", **more) for one in keys
        ]

    async def verify_by_site(self, name, email=PAULA):
        proven = CustomerAttributes(email, is_email_verified=True)
        await self.store.write(customer_profile.update, name, {"proven": proven})
        await self.index()

    async def verify_by_link(self, name):
        hash_name = self.store.transactions.erased_names.hash_name
        key = customer_profile.entered_address_key(hash_name, PAULA)
        assert await self.store.write(customer_profile.verify_email, name, key)

    async def verify_by_mail(self, name, address=PAULA):
        await self.in_transaction(lambda own, _: addresses.mark_verified(own.database, name))
        await self.in_transaction(links.link_verified, name, address)

    async def decide(self, name, act, other):
        decision = decisions.LinkDecision(act, other)
        return await self.store.write(decisions.apply, name, decision, "anna", UNRESTRICTED)

    async def person(self, name):
        await self.store.write(links.add_missing, name)
        return await self.store.read(overview.read, name)

    async def related(self, name):
        """Return the linked and the offered conversations."""
        person = await self.person(name)
        return tuple({one.conversation for one in part} for part in (person.linked, person.offers))


def expire(db, name):
    own = f"(SELECT id FROM conversation WHERE customer = '{name}')"
    db.run(f"UPDATE message SET create_time = 1 WHERE conversation_id = {own}")
    db.run(
        f"UPDATE conversation SET updated_at = 1, waiting_since = NULL WHERE customer = '{name}'"
    )
    db.run(f"UPDATE user SET changed_at = 1 WHERE name = '{name}'")
    db.run(f"UPDATE customer_details SET changed_at = 1 WHERE customer = '{name}'")
    db.run(f"UPDATE channel_address SET created_at = 1 WHERE customer = '{name}'")
    with open_database(db.url) as transactions:
        purge.purge(transactions, DATA, days=1)


@contextlib.asynccontextmanager
async def customers(db):
    async with opened(db) as store:
        yield Customers(store, Search(store))
