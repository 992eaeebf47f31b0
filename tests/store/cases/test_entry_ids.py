"""With teams, entry ids do not count the entries of other conversations."""

from tests.store.stores import draft, opened, store_draft
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, teams
from zmqchat.store.cases import cases, entry_ids
from zmqchat.store.cases.case_state import Author

NOW_MS = 1_800_000_000_000


async def test_ids_depend_on_the_time_and_survive_collisions(db, monkeypatch):
    async def note(customer):
        _, entry = await store.write(cases.add_note, customer, Author("anna", "Anna"), "note", None)
        return entry.id

    async with opened(db) as store:
        for customer in ("mine", "hidden"):
            await store_draft(store, draft(customer, "hello"))
        assert await note("mine") == 1
        await store.write(accounts.add_user, "anna", role=Role.AGENT, password=None)
        await store.write(teams.set_member, "sales", "anna")
        await store.write(lambda writing: monkeypatch.setattr(writing, "_clock", lambda _: NOW_MS))
        digits = iter([7, 7, 500, 0])
        monkeypatch.setattr(entry_ids.secrets, "randbelow", lambda _: next(digits))
        ids = [await note(customer) for customer in ("mine", "hidden", "mine")]
    assert [number - NOW_MS * 1000 for number in ids] == [7, 500, 8]
