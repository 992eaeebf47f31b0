"""The search of a store, and its index."""

from typing import Any

from tests.store.stores import draft, store_draft
from zmqchat.features.search.service import Search
from zmqchat.store.accounts import accounts
from zmqchat.store.database import Store
from zmqchat.store.messages import customer_profile


def search_of(store: Store) -> Search:
    """Return the same search for each call, since the indexer remembers its progress."""
    if not hasattr(store, "search_of_tests"):
        store.search_of_tests = Search(store)
    return store.search_of_tests


async def step(store: Store) -> bool:
    """Index some messages."""
    return await store._threads.run(search_of(store).indexer.step)


async def index(store: Store) -> int:
    """Index until nothing is left; return in how many steps."""
    steps = 1
    while await step(store):
        steps += 1
    return steps


async def texts(store: Store, q: str, limit: int = 100) -> list[str]:
    """Return the texts of the hits."""
    page = await search_of(store).messages(q, None, limit)
    assert (page.complete, page.next) == (True, None)
    return [hit.message.msg for hit in page.hits]


async def index_customers(store: Store) -> None:
    """Index names, addresses and notes until nothing is left."""
    while await store._threads.run(search_of(store).indexer.step_words):
        pass


async def add_customer(store: Store, name: str, shown: str, **parts: Any) -> None:
    """Create a customer with a name, optional details and one message."""
    await store.write(accounts.save_customer, name, shown)
    if parts:
        await store.write(customer_profile.update, name, parts)
    await store_draft(store, draft(name, "hello"))
