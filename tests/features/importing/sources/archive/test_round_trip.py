"""Export, import and export again."""

import ast

import msgspec
import pytest

from tests.features.importing.sources.archive.archives import (
    TIME,
    export_archive,
    import_archive,
    message,
    read_datasets,
    write_archive,
)
from tests.features.privacy.copies import TEXT, erase, places
from tests.store.stores import TempSqlite, draft, opened, store_draft
from tests.support.processes import ROOT
from tests.support.template_database import copy_template
from tests.web.uploads.real_pictures import PNG
from zmqchat.features.customer_records import queries as customer_records
from zmqchat.features.email.intake.records import Envelope
from zmqchat.features.export.datasets import DATASETS
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.format.report import ImportCounts
from zmqchat.features.importing.sources.archive import datasets
from zmqchat.features.installed import DATA
from zmqchat.features.labels import queries as labels
from zmqchat.features.notices import sending
from zmqchat.features.notices.recipients import Notice
from zmqchat.features.persons import graph
from zmqchat.features.replies import queries as replies
from zmqchat.features.replies import sections
from zmqchat.features.replies.records import ReplyFields, SectionChange
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.client_events import File, Role
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.protocol.names import DESK
from zmqchat.store.accounts import accounts, pictures
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.cases.case_state import Author
from zmqchat.store.channels import addresses, routes
from zmqchat.store.db.records import Draft
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer
from zmqchat.store.messages import customer_profile, delivery_states, edits, files
from zmqchat.store.messages.delivery_states import DeliveryResult
from zmqchat.store.models import MessageTable
from zmqchat.store.models.incoming_mail import IncomingMailTable
from zmqchat.web.api.pictures import read_picture

ANNA = Author("anna", "Anna")
ADDRESS = "mia@mail.example"
ENVELOPE = {
    "sender": {"address": ADDRESS},
    "to": [],
    "cc": [],
    "subject": TEXT,
    "kind": "message",
    "verified": None,
    "sentTime": None,
    "problem": None,
    "originalBytes": 9,
}
EQUAL = datasets.BY_NAME.keys() - {"accounts", "scheduled-messages", "topic-labels"}
SKIPPED = {"audit-log", "read-log", "reply-examples", "sender-rules", "sent-mails", "team-members"}
DECLARED_FIELDS = {one.name: getattr(one, "fields", ()) for one in (*DATASETS, *DATA.datasets)}
# Exported fields that the importer leaves out on purpose.
IGNORED_FIELDS = {
    "accounts": {"auditor", "picture", "public"},  # the team arrives as disabled agents
    "customer-records": {"address"},  # found through the customer
    "messages": {"receiver", "sender"},  # derived from the author
    "pictures": {"type"},  # detected from the content
    "received-mails": {"seq", "setAside"},  # a mail follows its message, or is skipped
    "saved-replies": {"key", "updated", "uses"},
}


@pytest.fixture
def old(tmp_path_factory):
    database = TempSqlite(tmp_path_factory.mktemp("old"))
    copy_template(database.path)
    return database


async def say(store, customer, text, agent=None, **fields):
    await store_draft(store, msgspec.structs.replace(draft(customer, text, agent=agent), **fields))


async def chat(store):
    await store.write(accounts.save_customer, "shop:42", "Mia Müller")
    await store.write(customer_profile.update, "shop:42", {"email": "mia@home.example"})
    upload = await store.write(files.begin_upload, "shop:42", "shop:42")
    await store.add_chunk(upload, 0, b"one lamp")
    await store.write(files.finish_upload, upload, File(upload.id, "图.txt", "text/plain", 8))
    await say(store, "shop:42", " Hello 👋\n\u2028你好 ", file=upload.id)
    await say(store, "shop:42", "Wrong customer", "anna")
    await store.write(edits.change, "shop:42", 2, "anna", None)
    await say(store, "shop:42", "**Yes**", "anna", reply_to=1, formatted=True, generated=True)
    await store.write(cases.add_note, "shop:42", ANNA, "A regular", None)
    await store.write(labels.apply, "shop:42", [(await store.write(labels.create, "Stock", 3)).id])
    await store.write(cases.act, "shop:42", Close(ANNA))
    await store.write(cases.rate, "shop:42", Rating.GOOD, "Quick")
    await say(store, "shop:42", "And in blue?")
    draft = Draft("shop:42", "anna", True, DESK, "shop:42", "Anna", "We have restocked.", "n1")
    await store.write(sending.send, store, Notice(UNRESTRICTED, "anna", "n1"), [draft])


def add_mail_customer(transactions):
    with transactions.write() as now_ms:
        contact = addresses.Contact("email", "inbox", ADDRESS, "Mia", email=ADDRESS)
        return addresses.get_or_create(transactions, now_ms, contact)


def add_mail(transactions, name):
    database = transactions.database
    with transactions.write() as now_ms:
        route = ReplyRoute("inbox", ADDRESS, subject=TEXT, first_seq=1, question_seqs=(1,))
        routes.add(database, now_ms, name, 1, route)
        graph.put(database, now_ms, (name, "shop:42"), graph.PairState.LINKED, by_agent=True)
        IncomingMailTable.insert(
            {"key": "k", "mailbox": "inbox", "customer": name, "address": ADDRESS, "at": now_ms},
            message=MessageTable.select(MessageTable.id).where(MessageTable.author == name),
            envelope=msgspec.json.encode(msgspec.convert(ENVELOPE, Envelope)).decode(),
            seq=1,
            last_seq=1,
            body=TEXT,
            folded="> earlier",
        ).execute(database)


async def fill(db):
    """Store something in every imported dataset; return the customer who writes by e-mail."""
    async with opened(db) as store:
        write = store.write
        await write(accounts.ensure_desk_account, "super_admin", "Support")
        await write(accounts.add_user, "anna", role=Role.ADMIN, display_name="Anna", password=None)
        await chat(store)
        name = await write(add_mail_customer)
        await say(store, name, TEXT)
        await write(edits.change, name, 1, name, "Is it in stock?")
        await write(add_mail, name)
        await write(customer_records.set_note, name, Viewer("anna"), TEXT, None)
        await write(customer_records.set_fields, "shop:42", Viewer("anna"), {"Plan": "pro"})
        await say(store, name, "It is.", "anna")
        failure = DeliveryResult(2, DeliveryState.FAILED, "mailbox_full")
        await write(delivery_states.record, name, "email", [failure])
        await write(sections.save, SectionChange(titles={"en": "Orders"}))
        url = await write(pictures.add, read_picture(PNG, 10**6), "anna")
        texts = {"en": f"See:\n![Lamp]({url})"}
        await write(replies.save, "Lamps", texts, public=True, section="orders")
    return name


def assert_equal(first, second):
    before, after = read_datasets(first), read_datasets(second)
    assert before.keys() - datasets.BY_NAME.keys() == {*SKIPPED, datasets.REDUNDANT}
    for reply in before["saved-replies"] + after["saved-replies"]:
        del reply["key"], reply["updated"]
    for name in sorted(EQUAL):
        assert after[name] == before[name], name


async def test_round_trip_and_second_run(old, db, tmp_path):
    await fill(old)
    first = await export_archive(old, tmp_path / "first.zip")
    assert {name for name, records in read_datasets(first).items() if records} >= EQUAL
    planned, report = import_archive(db, first, dry_run=True), import_archive(db, first)
    assert (planned.added, planned.skipped) == (report.added, report.skipped)
    assert (list(report.skipped), report.warnings) == (["unsupported"], {})
    assert import_archive(db, first).added == ImportCounts()
    assert_equal(first, await export_archive(db, tmp_path / "second.zip"))
    assert db.run("SELECT role FROM user WHERE name = 'anna' AND disabled_at > 0") == [("agent",)]

    async with opened(old) as store:
        await say(store, "shop:42", "Also in blue.", "anna", reply_to=4)
        await store.write(cases.act, "shop:42", Close(ANNA))
    assert import_archive(db, await export_archive(old, first)).added.messages == 1
    assert_equal(first, await export_archive(db, tmp_path / "second.zip"))


def list_attributes_used_by_importer():
    """Goes by name only, so it cannot tell which record's attribute is read."""
    folder = ROOT / "zmqchat/features/importing"
    paths = [*folder.glob("loading/*.py"), *folder.glob("sources/archive/*.py")]
    nodes = (node for path in paths for node in ast.walk(ast.parse(path.read_bytes())))
    names = {node.attr for node in nodes if isinstance(node, ast.Attribute)}
    return names | set(ReplyFields.__struct_fields__)  # these are copied in a loop


async def test_every_exported_field_is_imported_or_ignored(old, tmp_path):
    """A round trip alone misses a new field, which has its default in both archives."""
    await fill(old)
    exported = read_datasets(await export_archive(old, tmp_path / "first.zip"))
    used = list_attributes_used_by_importer()
    for name, dataset in datasets.BY_NAME.items():
        if dataset is datasets.SCHEDULED:  # it only marks conversations as waiting
            continue
        assert exported[name], f"store a record of {name} in fill()"
        fields = set(DECLARED_FIELDS.get(name, ())).union(*exported[name])
        decoded = msgspec.structs.fields(dataset.record_type)
        read = {field.encode_name for field in decoded if field.name in used} | {dataset.group}
        ignored = IGNORED_FIELDS.get(name, set())
        assert ignored <= fields, f"{name}: an ignored field is not exported"
        dropped = sorted(fields - read - ignored)
        assert not dropped, (
            f"{name}: add {dropped} to {dataset.record_type} and store it in the importer,"
            " or list it in IGNORED_FIELDS"
        )


async def test_a_case_that_started_as_done_gains_no_closing(old, db, tmp_path):
    async with opened(old) as store:
        await say(store, "shop:42", "It has shipped.", "crm", is_interim=True, start_done=True)
    first, second = tmp_path / "first.zip", tmp_path / "second.zip"
    import_archive(db, await export_archive(old, first))
    assert db.run("SELECT is_done FROM conversation") == [(1,)]
    assert not db.run("SELECT kind FROM case_entry")
    assert import_archive(db, first).added == ImportCounts()

    async with opened(old) as store:
        await say(store, "shop:42", "When does it arrive?")
        await store.write(cases.act, "shop:42", Close(ANNA))
    import_archive(db, await export_archive(old, first))
    await export_archive(db, second)
    assert read_datasets(second)["topics"] == read_datasets(first)["topics"]


async def test_round_trip_after_deletions(old, db, tmp_path):
    await fill(old)
    erase(old, "anna")
    old.run("DELETE FROM message WHERE seq = 1 AND author = 'shop:42'")
    import_archive(db, first := await export_archive(old, tmp_path / "first.zip"))
    assert_equal(first, await export_archive(db, tmp_path / "second.zip"))


async def test_own_archive_adds_nothing(db, tmp_path):
    await fill(db)
    first = await export_archive(db, tmp_path / "first.zip")
    assert import_archive(db, first).added == ImportCounts()
    assert read_datasets(await export_archive(db, tmp_path / "second.zip")) == read_datasets(first)


async def test_erased_customer_leaves_no_copy_and_never_returns(old, db, tmp_path):
    name = await fill(old)
    import_archive(db, path := await export_archive(old, tmp_path / "first.zip"))
    assert {"message_edit.msg", "incoming_mail.body", "reply_route.route"} <= places(db, TEXT)
    erase(db, name)
    assert import_archive(db, path).skipped["erased"].count == 1
    assert places(db, TEXT, ADDRESS, name) == set()


async def test_link_that_an_agent_removed_stays_removed(old, db, tmp_path):
    await fill(old)
    import_archive(db, path := await export_archive(old, tmp_path / "first.zip"))
    db.run("UPDATE person_link SET state = 'separate'")
    import_archive(db, path)
    assert db.run("SELECT state FROM person_link") == [("separate",)]


def test_extras_are_masked_and_nothing_stays_queued(db, tmp_path):
    card = "4111 1111 1111 1111"
    about = {"conversation": "mia", "message": 1, "createTime": TIME}
    mail = {"mailbox": "inbox", "envelope": ENVELOPE | {"subject": card}, "text": card}
    path = write_archive(
        tmp_path,
        messages=[message(1, seq=1, version=1), message(2, seq=2, author="anna")],
        earlier_texts=[about | {"version": n, "msg": card, "replaceTime": TIME} for n in (0, 0, 1)],
        received_mails=[about | mail],
        reply_routes=[about | {"afterSeq": 0, "route": {"subject": card}}],
        delivery_states=[about | {"message": 2, "channel": "a", "state": "queued", "time": TIME}],
    )
    import_archive(db, path, masking={"card_numbers": True})
    assert places(db, card) == set()
    assert db.run("SELECT version FROM message_edit") == [(0,)]
    assert db.run("SELECT seq FROM reply_route") == [(0,)]
    assert db.run("SELECT state FROM delivery_state") == [("unknown",)]


def test_error_in_the_last_dataset_stores_nothing(db, tmp_path):
    with pytest.raises(BadImport, match=r"waits\.jsonl, line 1"):
        import_archive(db, write_archive(tmp_path, waits=[{"conversation": "mia"}]))
    assert places(db, "mia") == set()
