"""With a site, a contact's history goes to the user whose id it has."""

import asyncio
import functools

import pytest

from tests.features.importing.loading.histories import counts
from tests.features.importing.sources.archive import archives
from tests.features.importing.sources.remote.reading import source_of
from tests.features.persons.customers import customers, expire
from tests.features.privacy import copies
from tests.store.stores import TempSqlite, draft, opened, store_draft
from tests.support.template_database import copy_template
from zmqchat.config import Config
from zmqchat.features.importing.loading import builder
from zmqchat.features.importing.loading.load import load
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import ownership, privacy
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.accounts import returns
from zmqchat.store.db.records import Returning
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import customer_profile

USER = "shop:42"


@pytest.fixture
def lite(tmp_path):
    database = TempSqlite(tmp_path)
    copy_template(database.path)
    return database


def run_import(db, desk, site="shop", **options):
    with open_database(db.url) as transactions:
        config = Config(nodes=[], database=db.url)
        return load(transactions, config, source_of(desk, site=site), **options)


def preview_and_import(db, desk):
    """Return the report, after checking that a dry run predicts it and a repeat adds nothing."""
    before = read_state(db)
    preview = run_import(db, desk, dry_run=True)
    assert read_state(db) == before
    report = run_import(db, desk)
    assert (report.added, report.warnings) == (preview.added, preview.warnings)
    assert "newer_messages" not in report.skipped
    after = read_state(db)
    for site in ("shop", ""):
        assert run_import(db, desk, site).added == type(report.added)()
    assert read_state(db) == after
    return report


def groups(report):
    return report.added.site_users, report.added.linked


def read_state(db):
    return read_texts(db), db.run("SELECT customer, other, state FROM person_link ORDER BY id")


def read_texts(db):
    texts = {}
    join = "message JOIN conversation ON conversation.id = conversation_id"
    for name, seq, text in db.run(f"SELECT customer, seq, msg FROM {join} ORDER BY 1, 2"):
        texts.setdefault(name, []).append(text)
        assert seq == len(texts[name])
    return texts


def list_proven(db, name=USER):
    with open_database(db.url) as transactions:
        return ownership.find(transactions.database, [name]).proven


def read_linked(db, name=USER):
    return sorted(read_texts(db)[one] for one in list_proven(db, name))


def write_here(db, text, name=USER, **fields):
    async def write():
        async with opened(db) as store:
            await store_draft(store, draft(name, text, **fields))

    asyncio.run(write())


def start(desk, text, contact=1, user_id="42"):
    desk.user_ids[contact] = user_id
    return desk.start(contact, text)


def test_contacts_with_ids_become_users(lite, desk):
    ids = ["42", 43, "007", "a:b@c", None, "", "x" * 60, "a\nb", "42 ", "Mu\u0308ller"]
    for contact, user_id in enumerate(ids, 1):
        start(desk, f"text {contact}", contact, user_id)
    report = preview_and_import(lite, desk)
    assert (report.added.customers, groups(report)) == (10, (4, 0))
    assert counts(report.warnings) == {"invalid_user_id": 4}
    users = {name: texts for name, texts in read_texts(lite).items() if not name.startswith("v-")}
    assert users == {f"shop:{one}": [f"text {n}"] for n, one in enumerate(ids[:4], 1)}


def test_without_a_site_or_for_a_lead_an_id_is_only_a_field(lite, intercom):
    start(intercom, "Hello")
    assert groups(run_import(lite, intercom, site="")) == (0, 0)
    intercom.leads.add(1)
    assert groups(run_import(lite, intercom)) == (0, 0)
    assert USER not in str(read_state(lite))
    intercom.leads.clear()  # she signs up, which changes no conversation
    assert groups(preview_and_import(lite, intercom)) == (0, 1)


async def test_the_address_from_her_site_outranks_the_imported_one(lite, chatwoot):
    start(chatwoot, "Hello")
    await asyncio.to_thread(run_import, lite, chatwoot)
    async with opened(lite) as store:

        async def read_address():
            return (await store.read(customer_profile.find_with_edits, USER))[0].preferred_email

        assert await read_address() == "customer1@example.com"
        await store.write(customer_profile.update, USER, {"proven": CustomerAttributes("new@x.de")})
        assert await read_address() == "new@x.de"


def test_a_user_with_newer_messages_gets_a_linked_history(db, desk):
    write_here(db, "New")
    desk.answer(start(desk, "Old"), "Answer")
    assert groups(preview_and_import(db, desk)) == (0, 1)
    (history,) = list_proven(db)
    assert read_texts(db) == {USER: ["New"], history: ["Old", "Answer"]}
    assert list_proven(db, history) == [USER]


def test_a_user_with_only_older_messages_gets_the_history_herself(lite, chatwoot):
    write_here(lite, "Older")
    lite.run("UPDATE message SET create_time = 1000")
    start(chatwoot, "Old")
    assert groups(preview_and_import(lite, chatwoot)) == (1, 0)
    assert read_texts(lite) == {USER: ["Older", "Old"]}


def test_an_earlier_import_without_a_site_is_linked(lite, desk):
    start(desk, "Old")
    run_import(lite, desk, site="")
    before = read_texts(lite)
    report = preview_and_import(lite, desk)
    assert (groups(report), report.added.messages, report.known_messages) == ((0, 1), 0, 1)
    assert (read_texts(lite), list_proven(lite)) == (before, list(before))
    desk.requests.clear()
    run_import(lite, desk)
    assert not any("/contacts/" in request.path for request in desk.requests)


def test_a_later_run_puts_what_no_longer_fits_into_further_conversations(db, desk):
    first = start(desk, "A1")
    desk.note(first, "Note 1")
    run_import(db, desk)
    desk.answer(first, "A2")
    desk.note(first, "Note 2")
    desk.resolve(first)
    second = desk.start(1, "B1", ("bug",))
    write_here(db, "New")
    assert counts(run_import(db, desk, site="").skipped)["newer_messages"] == 3
    report = preview_and_import(db, desk)
    assert (groups(report), report.known_messages, report.added.topics) == ((0, 1), 1, 2)
    assert (read_texts(db)[USER], read_linked(db)) == (["A1", "New"], [["A2", "B1"]])
    notes = db.run("SELECT msg FROM case_entry WHERE kind = 'note' ORDER BY id")
    assert list(notes) == [("Note 1",), ("Note 2",)]

    desk.answer(second, "B2")
    preview_and_import(db, desk)
    (history,) = list_proven(db)
    write_here(db, "Here", history, agent="anna")
    desk.write(second, "B3")
    preview_and_import(db, desk)
    assert read_linked(db) == [["A2", "B1", "B2", "Here"], ["B3"]]
    assert list_proven(db, history)[0] == USER
    assert len(list_proven(db, history)) == 2


def test_two_contacts_with_one_id_are_one_person(lite, desk):
    start(desk, "First")
    start(desk, "Second", contact=2)
    assert groups(preview_and_import(lite, desk)) == (1, 1)
    assert sorted([read_texts(lite)[USER], *read_linked(lite)]) == [["First"], ["Second"]]


@pytest.mark.parametrize("was_linked", [False, True])
def test_a_changed_id_joins_no_two_users(lite, chatwoot, was_linked):
    conversation = start(chatwoot, "Hers")
    if was_linked:
        run_import(lite, chatwoot, site="")
    run_import(lite, chatwoot)
    before = read_state(lite)
    chatwoot.conversations[conversation]["meta"]["sender"]["identifier"] = "43"
    assert counts(preview_and_import(lite, chatwoot).warnings) == {"other_user": 1}
    assert read_state(lite) == before
    chatwoot.write(conversation, "His")
    assert counts(preview_and_import(lite, chatwoot).warnings) == {"other_user": 1}
    assert read_linked(lite, "shop:43") == [["His"]]
    assert read_linked(lite) == ([["Hers"]] if was_linked else [])


@pytest.mark.parametrize("stored", [0, 2])
@pytest.mark.parametrize("is_interrupted", [False, True])
def test_a_user_who_writes_during_the_import_loses_nothing(
    lite, chatwoot, monkeypatch, stored, is_interrupted
):
    monkeypatch.setattr(builder, "PART_ROWS", 2)
    old = [f"Old {number}" for number in range(7)]
    conversation = start(chatwoot, old[0])
    for text in old[1:]:
        chatwoot.write(conversation, text)
    take, parts = builder.PartBuilder.take, []

    def write_meanwhile(self):
        parts.append(take(self))
        if len(parts) == 1 + stored // 2:
            write_here(lite, "New")
            if is_interrupted:
                raise KeyboardInterrupt
        return parts[-1]

    monkeypatch.setattr(builder.PartBuilder, "take", write_meanwhile)
    if is_interrupted:
        with pytest.raises(KeyboardInterrupt):
            run_import(lite, chatwoot)
    assert not run_import(lite, chatwoot).skipped
    assert (read_texts(lite)[USER], read_linked(lite)) == ([*old[:stored], "New"], [old[stored:]])


@pytest.mark.parametrize("has_returned", [False, True])
@pytest.mark.parametrize("was_imported", [False, True])
def test_an_erased_user_stays_erased(lite, desk, has_returned, was_imported):
    conversation = start(desk, "Old")
    if was_imported:
        run_import(lite, desk, site="")
    write_here(lite, "Erase me")
    copies.erase(lite, USER)
    if has_returned:
        with open_database(lite.url) as transactions, transactions.write() as now_ms:
            name_hash, returning = transactions.erased_names.hash_name(USER), Returning("Z", 2**50)
            assert returns.readmit(transactions.database, now_ms, USER, name_hash, returning)
        write_here(lite, "Back")
    desk.write(conversation, "More")
    before = read_state(lite)
    (example,) = run_import(lite, desk).skipped["erased"].examples
    assert read_state(lite) == before
    assert ("erase it too" in example) == was_imported


def test_a_user_who_is_erased_during_the_import_gets_no_history(lite, chatwoot, monkeypatch):
    write_here(lite, "Erase me")
    start(chatwoot, "Old")
    take = builder.PartBuilder.take
    erase_once = functools.cache(lambda: copies.erase(lite, USER))
    monkeypatch.setattr(builder.PartBuilder, "take", lambda self: (erase_once(), take(self))[1])
    assert counts(run_import(lite, chatwoot).skipped) == {"erased": 1}
    assert read_state(lite) == ({}, [])


def test_an_interrupted_erasure_still_finds_the_history(lite, chatwoot, monkeypatch):
    write_here(lite, "New")
    start(chatwoot, "Old")
    run_import(lite, chatwoot)
    (history,) = list_proven(lite)

    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr(ownership, "list_shared", interrupt)  # before the last transaction
    with open_database(lite.url) as transactions, pytest.raises(KeyboardInterrupt):
        privacy.erase(transactions, DATA, history, desk=copies.DESK)
    assert list_proven(lite) == [history]


async def test_agents_see_the_proof_and_can_undo_it(lite, chatwoot):
    conversation = start(chatwoot, "Old")
    await asyncio.to_thread(run_import, lite, chatwoot, site="")
    (history,) = read_texts(lite)
    async with customers(lite) as people:
        await people.visitor(USER, "")
        await people.decide(USER, "link", history)
        await people.decide(USER, "link", await people.visitor("typist", ""))
        assert not list_proven(lite)
        await asyncio.to_thread(run_import, lite, chatwoot)
        linked = (await people.person(USER)).linked
        proofs = {one.conversation: (one.proven, one.same_user) for one in linked}
        assert proofs == {history: (True, True), "typist": (False, False)}
        assert list_proven(lite) == [history]

        await people.decide(USER, "unlink", history)
        chatwoot.write(conversation, "More")
        report = await asyncio.to_thread(run_import, lite, chatwoot)
        assert (groups(report), counts(report.warnings)) == ((0, 0), {"other_user": 1})
        assert (await people.related(USER), list_proven(lite)) == (({"typist"}, set()), [])


def test_the_link_expires_only_with_both_conversations(db, chatwoot):
    start(chatwoot, "Old")
    run_import(db, chatwoot, site="")
    run_import(db, chatwoot)
    (history,) = list_proven(db)
    db.run(f"UPDATE conversation SET updated_at = {2**50}")
    expire(db, USER)  # she has never written here
    assert list_proven(db) == [history]
    expire(db, history)
    assert not list_proven(db)


@pytest.mark.parametrize("case", ["has written", "has not written", "is erased there"])
def test_an_archive_keeps_the_link(lite, chatwoot, tmp_path_factory, case):
    start(chatwoot, "Old")
    run_import(lite, chatwoot, site="")
    run_import(lite, chatwoot)
    if case == "has written":
        write_here(lite, "New")
    folder = tmp_path_factory.mktemp("new")
    archive, new = asyncio.run(archives.export_archive(lite, folder / "a.zip")), TempSqlite(folder)
    copy_template(new.path)
    if case == "is erased there":
        write_here(new, "Erase me")
        copies.erase(new, USER)
    for _ in range(2):
        archives.import_archive(new, archive)
        assert read_state(new) == (({}, []) if case == "is erased there" else read_state(lite))


def test_an_archive_cannot_prove_two_users_to_be_one(lite, tmp_path):
    names = ("shop:1", "shop:2")
    messages = [archives.message(conversation=name, author=name) for name in names]
    link = {"conversation": names[0], "other": names[1], "state": "proven", "time": archives.TIME}
    path = archives.write_archive(tmp_path, messages=messages, links=[link])
    assert counts(archives.import_archive(lite, path).skipped) == {"invalid": 1}
    assert not read_state(lite)[1]
