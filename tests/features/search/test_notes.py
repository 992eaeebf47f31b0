"""Finding internal notes."""

from unittest import mock

from tests.features.search.searching import index_customers, search_of
from tests.store.outbound.queued_events import ANNA
from tests.store.stores import draft, opened, store_draft
from tests.store.transfers import SALES, transfer
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy, purge
from zmqchat.features.search import notes as note_search
from zmqchat.features.search import word_index
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.db.transactions import open_database


async def add_notes(store, customer, *texts):
    await store_draft(store, draft(customer, "hello"))
    for text in texts:
        await store.write(cases.add_note, customer, ANNA, text, None)


async def found(store, q, *viewer):
    notes, _ = await search_of(store).notes(q, 10, *viewer)
    return [note.msg for note in notes]


async def test_results_are_the_same_before_and_after_indexing(db, monkeypatch):
    call, ship = "@Zoë call +41 44 123 45 67", "在上海的仓库 call Lieferadressenänderung A99087"
    expected = {
        "CALL": [ship, call],
        "cal zoe": [call],
        "44 123": [call],
        "上海": [ship],
        "库": [ship],
        "99087": [ship],
        "lieferadressenand": [ship],
        "lieferadressenliste": [],
        "adressen": [],
        "zoe 上海": [],
    }
    async with opened(db) as store:
        await add_notes(store, "u1", call, ship)
        await store.write(cases.act, "u1", Close(ANNA))
        await store.write(cases.rate, "u1", Rating.GOOD, "a good call, but not a note")
        assert {q: await found(store, q) for q in expected} == expected
        monkeypatch.setattr(word_index, "BATCH_WORDS", 2)
        await index_customers(store)
        (newest,), has_more = await search_of(store).notes("call", 1)
        assert (newest.msg, has_more) == (ship, True)
        monkeypatch.setattr(note_search, "NEWEST_ENTRIES", 0)
        assert {q: await found(store, q) for q in expected} == expected


async def test_the_end_of_the_longest_note_is_found(db, monkeypatch):
    monkeypatch.setattr(note_search, "NEWEST_ENTRIES", 0)
    trace = "".join(f"at Worker{number}.run\n" for number in range(4000))
    note = f"{trace[: MAX_MESSAGE_BYTES - 8]} timeout"
    async with opened(db) as store:
        await add_notes(store, "u1", note)
        await index_customers(store)
        assert await found(store, "timeout") == [note]


async def test_hidden_notes_are_neither_found_nor_counted(db, monkeypatch):
    monkeypatch.setattr(note_search, "MAX_CANDIDATES", 2)
    async with opened(db) as store:
        await add_notes(store, "u1", "refund visible")
        await add_notes(store, "u2", *["refund hidden"] * 3)
        await transfer(store, "u2", "support")
        assert await found(store, "refund", SALES) == ["refund visible"]
        await index_customers(store)
        monkeypatch.setattr(note_search, "NEWEST_ENTRIES", 0)
        assert await found(store, "refund", SALES) == ["refund visible"]
        assert await search_of(store).notes("hidden", 1, SALES) == ([], False)


async def test_erasure_and_purge_delete_the_indexed_words(db):
    async with opened(db) as store:
        await add_notes(store, "u1", "erased")
        await add_notes(store, "u2", "purged", "recent")
        await index_customers(store)
        db.run("UPDATE case_entry SET create_time = 1 WHERE msg = 'purged'")
        with open_database(db.url) as transactions:
            privacy.erase(transactions, DATA, "u1", desk="super_admin")
            purge.purge(transactions, DATA, days=1)
        assert db.run("SELECT word FROM note_word") == [("recent",)]


async def test_a_recent_note_is_checked_again_only_if_it_has_changed(db, monkeypatch):
    monkeypatch.setattr(word_index, "LOOK_BACK_MS", 3_600_000)
    async with opened(db) as store:
        await add_notes(store, "u1", "first")
        await index_customers(store)
        with mock.patch.object(word_index.WordIndexer, "_stored_words") as read:
            await index_customers(store)
        read.assert_not_called()
        db.run("UPDATE case_entry SET msg = 'second'")
        await index_customers(store)
        assert db.run("SELECT word FROM note_word") == [("second",)]
