"""Offered articles on every kind of database."""

from tests.features.privacy.copies import erase, places
from tests.store.stores import draft, opened, store_draft
from zmqchat.features.self_service import queries
from zmqchat.store.cases import cases

TITLE = "Returning yarn 🧶"


async def test_an_article_ends_a_wait_and_its_notes_are_erased_with_the_customer(db):
    async with opened(db) as store:
        await store_draft(store, draft("zoe", "Can I send it back?"))
        asked = await store.read(queries.read_questions, "zoe")
        assert await store.write(queries.record_offer, "zoe", asked, [TITLE])
        assert not await store.write(queries.record_offer, "zoe", asked, [TITLE])
        assert await store.read(cases.needs_answer, "zoe")
        await store.write(queries.record_help, "zoe", TITLE, asked)
        assert not await store.read(cases.needs_answer, "zoe")
    assert places(db, TITLE)
    erase(db, "zoe")
    assert not places(db, TITLE)
