"""What people have decided, here or in the source, still holds after an import."""

import pytest

from tests.features.importing.sources.archive.archives import (
    TIME,
    export_archive,
    import_archive,
    message,
    read_datasets,
    write_archive,
)
from tests.features.privacy.copies import erase, places
from zmqchat.config.sections.data import Masking
from zmqchat.features.backup import backup
from zmqchat.features.installed import DATA
from zmqchat.features.replies import queries as replies
from zmqchat.features.replies.records import COMMAND_LINE
from zmqchat.protocol.client_events import WITHDRAWN_TEXT
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.protocol.names import VISITOR_PREFIX
from zmqchat.protocol.tokens import LinkAccess
from zmqchat.store.accounts import link_access
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import customer_profile

ADDRESS = "Mia@bücher.example"
DETAILS = {"customer": "mia", "details": {"email": ADDRESS}}
FILE = {"id": "f", "name": "a.txt"}


async def test_unsubscriptions_come_along_also_in_a_second_run(db, tmp_path):
    async def exported():
        datasets = read_datasets(await export_archive(db, tmp_path / "out.zip"))
        return datasets["customer-details"][0]["unsubscribed"]

    import_archive(db, write_archive(tmp_path, customer_details=[DETAILS]))
    path = write_archive(tmp_path, customer_details=[DETAILS | {"unsubscribed": [ADDRESS, "?"]}])
    import_archive(db, path, dry_run=True)
    assert await exported() == []
    import_archive(db, path)
    assert len(await exported()) == 1
    with open_database(db.url) as transactions:
        key = customer_profile.entered_address_key(transactions.erased_names.hash_name, ADDRESS)
        assert customer_profile.is_unsubscribed(transactions.database, key)


def test_a_second_run_applies_edits_and_withdrawals(db, tmp_path):
    first = [message(1), message(2, author="anna", msg="wrong", file=FILE), message(3)]
    changed = [
        message(1, msg="better", version=2, editTime=TIME),
        message(2, author="anna", msg="wrong", withdrawn=True),
        message(3, msg="expired", version=1),
    ]
    for messages in (first, changed, changed, first):
        import_archive(db, write_archive(tmp_path, {"files/f": b"invoice"}, messages=messages))
        db.run("DELETE FROM message WHERE seq = 3")
    rows = db.run("SELECT msg, version, file FROM message ORDER BY seq")
    assert rows == [("better", 2, None), (WITHDRAWN_TEXT, 1, None)]
    assert places(db, "wrong", "expired") == {"message_edit.msg"}
    assert db.run("SELECT id FROM file") == db.run("SELECT id FROM event") == []


@pytest.mark.parametrize("text", ["meant for another customer", ""])
def test_a_withdrawn_message_never_shows_its_text(db, tmp_path, text):
    import_archive(db, write_archive(tmp_path, messages=[message(msg=text, withdrawn=True)]))
    assert db.run("SELECT msg FROM message") == [(WITHDRAWN_TEXT,)]


def test_access_from_revoked_links_stays_ended(db, tmp_path):
    details = DETAILS | {"edits": {"linksRevokedAt": 5000}}
    exported = {"zmqchatVersion": "0.3.0"}
    import_archive(db, write_archive(tmp_path, manifest=exported, customer_details=[details]))
    with open_database(db.url) as transactions:
        ended = link_access.read(transactions.database, "mia")
    assert [ended.covers(LinkAccess("a", after_ms)) for after_ms in (0, 5000)] == [True, False]


def test_a_forgotten_chat_stays_closed(db, tmp_path):
    account = {"name": "v-1", "forgottenAt": "2024-05-01T10:00:00.000Z"}
    said = message(conversation="v-1", sender="v-1")
    exported = {"zmqchatVersion": "0.3.0"}
    path = write_archive(tmp_path, manifest=exported, accounts=[account], messages=[said])
    import_archive(db, path)
    with open_database(db.url) as transactions:
        ended = link_access.read(transactions.database, "v-1")
    assert [ended.covers(one) for one in (None, LinkAccess("a", 0))] == [True, True]


def test_a_deleted_section_stays_deleted(db, tmp_path):
    path = write_archive(tmp_path, reply_sections=[{"key": "orders", "titles": {"en": "Orders"}}])
    for expected in (["orders"], []):
        import_archive(db, path)
        with open_database(db.url) as one, replies.editing(one, COMMAND_LINE) as edit:
            assert list(edit.sections) == expected
        db.run("DELETE FROM reply_section")


def test_a_dry_run_counts_a_missing_file_like_the_import(db, tmp_path):
    path = write_archive(tmp_path, messages=[message(file=FILE)])
    planned, report = import_archive(db, path, dry_run=True), import_archive(db, path)
    assert (planned.added, planned.skipped) == (report.added, report.skipped)


def test_an_erased_address_stays_blocked_after_a_restore(db, tmp_path):
    with open_database(db.url, masking=Masking()) as transactions:
        backup.save(db.url, tmp_path / "backup")
        customer_profile.update(transactions, "visitor", {"proven": CustomerAttributes(ADDRESS)})
    erase(db, "visitor")
    backup.restore(db.url, DATA, tmp_path / "backup", desk="super_admin")
    report = import_archive(db, write_archive(tmp_path, customer_details=[DETAILS]))
    assert (report.added.messages, list(report.skipped)) == (0, ["erased"])


def test_the_reply_window_and_the_quota_follow_the_messages(db, tmp_path):
    name, messages = f"{VISITOR_PREFIX}wechat-0123456789abcdef", []
    address = {"customer": name, "channel": "wechat:shop", "address": "wm1"}
    for authors, second, sent in [((name, "ann"), 0, 1), (("ann",), 0, 2), ((name,), 3, 0)]:
        for number, author in enumerate(authors, len(messages)):
            time = f"2019-03-01T09:30:0{number}Z"
            messages.append(message(number, conversation=name, author=author, createTime=time))
        import_archive(db, write_archive(tmp_path, messages=messages, channel_addresses=[address]))
        (row,) = db.run("SELECT last_received_at, sent_count FROM channel_address")
        assert row == ((1_551_432_600 + second) * 1000, sent)


@pytest.mark.parametrize(("name", "other"), [("zo\xeb", "zoe\u0308"), ("zoe\u0308", "zo\xeb")])
def test_a_name_may_have_two_unicode_spellings(db, tmp_path, name, other):
    messages = [message(conversation=name, author=other, file={"id": name, "name": "a.txt"})]
    accounts = [{"name": other, "displayName": "Zoe Lee"}]
    path = write_archive(
        tmp_path, {f"files/{other}": b"text"}, messages=messages, accounts=accounts
    )
    added = import_archive(db, path).added
    assert (added.customers, added.agents, added.files) == (1, 0, 1)
    assert places(db, "Zoe Lee")
    assert import_archive(db, path).added.messages == 0


def test_messages_and_notes_are_numbered_separately(db, tmp_path):
    notes = [message(number, author="anna") for number in (1, 2)]
    first = import_archive(db, write_archive(tmp_path, entries=notes)).added
    path = write_archive(tmp_path, messages=[message(1), message(2)], entries=notes)
    second = import_archive(db, path).added
    assert [(one.messages, one.notes) for one in (first, second)] == [(1, 2), (1, 0)]


async def test_addresses_still_get_no_notices(db, tmp_path):
    contact = {"customer": "mia", "channel": "email:shop", "address": "mia@work.example"}
    archive = write_archive(
        tmp_path,
        customer_details=[DETAILS | {"noticeObstacles": {ADDRESS: ["unsubscribed", "?"]}}],
        channel_addresses=[contact | {"noticeObstacles": ["complained"]}],
    )
    import_archive(db, archive)
    datasets = read_datasets(await export_archive(db, tmp_path / "out.zip"))
    assert [*datasets["customer-details"][0]["noticeObstacles"].values()] == [["unsubscribed"]]
    assert datasets["channel-addresses"][0]["noticeObstacles"] == ["complained"]
