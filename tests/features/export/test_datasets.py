"""The queries behind the full export and transcripts."""

import re
from pathlib import Path

from tests.features.privacy.persons import store_personal_data
from tests.store.messages.uploading import CHUNK, upload, with_file
from tests.store.stores import draft, opened, store_draft
from zmqchat.features.export import datasets, transcripts
from zmqchat.features.installed import DATA
from zmqchat.store.declarations import Dataset
from zmqchat.store.outbound.notice_addresses import NoticeObstacle

TABLES = {one.name: one for one in (*datasets.DATASETS, *DATA.datasets) if isinstance(one, Dataset)}
# The columns that an archive leaves out, apart from row ids.
OMITTED = {
    "delivery-states": {"recipient_hash", "further_addresses", "version"},
    "channel-addresses": {
        "created_at",
        "last_received_at",
        "sent_count",
        "is_blocked",
        "block_changed_at",
    },
    "messages": {"client_id", "audience"},
    "scheduled-messages": {
        "client_id",
        "sender",
        "agent",
        "node",
        "after_seq",
        "written_at",
        "hold_if_answered",
        "letter",
    },
    "files": {"object", "secret"},
    "entries": {"client_id", "added_reason", "by_program"},
    "topics": {"entry"},
    "conversations": {
        "case_version",
        "entries",
        "waited_since",
        "team_source",
        "labels",
        "is_topic_ended",
        "snoozed_at",
        "snoozed_until",
        "reminder",
        "woken_at",
        "promised_until",
        "was_promised_until",
        "typed_at",
        "person_asked_at",
        *("is_for_person", "person_answered_at", "bot", "bot_until"),  # an import derives the turn
        "imported_seq",
    },
    "customer-details": {"changed_at"},
    "accounts": {
        "password_hash",
        "password_version",
        "link_hash",
        "link_expires_at",
        "away_at",
        "changed_at",
        "confirmed_email",  # an imported agent is invited again
        "confirmation_sent_to",
        "sso_issuer",
        "sso_subject",
        "link_access_ended_at",  # an import takes it from `linksRevokedAt`
        "link_access_kept",
    },
    "pictures": {"uploader", "created_at"},
    "reply-examples": {"version", "revision"},
    "received-mails": {
        "key",
        "key_hash",
        "expires_at",
        "sender_hash",
        "writer_hash",
        "quota_bytes",
    },
    "sent-mails": {"reply_key"},
    "labels": {"folded_name"},
}


def test_every_column_is_exported_or_omitted_on_purpose():
    for name, dataset in TABLES.items():
        exported = {spec if isinstance(spec, str) else spec[0] for spec in dataset.fields.values()}
        omitted = set(dataset.table._meta.fields) - exported - {"id"}
        assert omitted == OMITTED.get(name, set()), f"add it to the dataset {name}, or to OMITTED"


def test_every_field_is_documented():
    manual = (Path(__file__).parents[3] / "docs/reference/archive.md").read_text()
    rows = dict(re.findall(r"^\| `([\w-]+)` \|(.*)", manual, re.MULTILINE))
    for name, dataset in TABLES.items():
        assert name in rows, "add a row to docs/reference/archive.md"
        added = {
            "channel-addresses": {"noticeObstacles", *NoticeObstacle},
            "customer-details": {"unsubscribed", "noticeObstacles"},
            "waits": {"countedSince"},
        }.get(name, set())
        assert set(re.findall(r"`(\w+)`", rows[name])) == set(dataset.fields) | added, name


async def test_datasets_and_transcript(db):
    async with opened(db) as store:
        await store_personal_data(store, db)
        large, small = await upload(store, "u1", chunks=3), await upload(store, "u1", chunks=2)
        for file in (large, small):
            await store_draft(store, with_file(draft("u1", "look"), file))

        found = {}
        for name, dataset in TABLES.items():
            last = await store.read(datasets.last_id, dataset)
            found[name] = list((await store.read(datasets.read_page, dataset, 0, last)).values())
        assert [one["conversation"] for one in found["messages"]].count("u2") == 2
        assert found["customer-details"][0]["details"] == {"email": "zoe@example.com"}
        assert found["files"][-1]["message"] == found["messages"][-1]["id"]

        transcript, last_seq = await store.read(transcripts.read, "u1", 0, internal=True)
        assert transcript.entries[-1].msg == "a regular"
        messages, _ = await store.read(transcripts.read_page, transcript, 1, last_seq)
        for file in (small, large):
            embedded = await store.read(transcripts.find_files, messages, file.bytes)
            assert [one.file.id for one in embedded] == [file.id]
        assert await store.open_files().read_whole("u1", small.id) == CHUNK * 2
