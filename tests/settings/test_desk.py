"""The desk's settings apply without a restart."""

from tests.settings.admin import admin_node
from tests.store.stores import draft, store_draft
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.cases.case_state import Author


async def test_admin_lets_every_message_reopen_a_case(tmp_path):
    async with admin_node(tmp_path) as admin:
        await store_draft(admin.store, draft("zoe", "hello"))
        await admin.store.write(cases.act, "zoe", Close(Author("anna", "Anna")))
        assert (await store_draft(admin.store, draft("zoe", "thanks"))).case.status == "done"
        await admin.change("desk/-", {"keep_done_on_thanks": False})
        assert (await store_draft(admin.store, draft("zoe", "thanks"))).case.status == "open"
