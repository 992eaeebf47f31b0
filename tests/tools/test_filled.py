"""A generated benchmark database is equivalent to one that nodes wrote."""

from pathlib import Path

import pytest

from tests.store.stores import TempSqlite, draft, opened, store_draft
from tests.tools.bench.filled import fill
from zmqchat.features.search.service import Search
from zmqchat.store.messages import conversations


@pytest.mark.large
async def test_store_can_read_search_and_extend_a_filled_database(tmp_path: Path) -> None:
    place = TempSqlite(tmp_path)
    fill(place.path, 1000, 20)
    async with opened(place) as store:
        page = await store.read(conversations.read_page, "old20", limit=100)
        assert [message.seq for message in page.messages] == list(range(1, 51))
        search = Search(store)
        while await search.index_batch() < 1:
            pass
        assert place.run("SELECT count(*) FROM search_text") == [(1000,)]
        found = await search.messages("order", None, 10)
        assert found.complete
        assert len(found.hits) == 10
        stored = await store_draft(store, draft("old20", "again", client_id="c"))
        assert stored.message.seq == 51
        assert stored.message.id > page.messages[-1].id
