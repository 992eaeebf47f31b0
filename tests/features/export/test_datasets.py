"""The queries behind the full export and transcripts."""

import re
from pathlib import Path

from tests.features.privacy.persons import store_personal_data
from tests.store.messages.uploading import CHUNK, upload, with_file
from tests.store.stores import draft, opened, store_draft
from zmqchat.features.export import datasets, transcripts
from zmqchat.features.installed import DATA
from zmqchat.store.declarations import Dataset

TABLES = {one.name: one for one in (*datasets.DATASETS, *DATA.datasets) if isinstance(one, Dataset)}


def test_every_field_is_documented():
    manual = (Path(__file__).parents[3] / "docs/reference/archive.md").read_text()
    rows = dict(re.findall(r"^\| `([\w-]+)` \|(.*)", manual, re.MULTILINE))
    for name, dataset in TABLES.items():
        assert name in rows, "add a row to docs/reference/archive.md"
        added = {"customer-details": {"unsubscribed"}, "waits": {"countedSince"}}.get(name, set())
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
        contents = await transcripts.read_files(store.open_files(), messages, small.bytes)
        assert contents == {small.id: CHUNK * 2}
        assert list(await transcripts.read_files(store.open_files(), messages, large.bytes)) == [
            large.id
        ]
