"""Writes, exports, imports and compares archives."""

import contextlib
import json
import zipfile

import msgspec

from zmqchat.config import Config
from zmqchat.features.export.archive import ArchiveWriter
from zmqchat.features.importing.format.report import ImportReport
from zmqchat.features.importing.loading.load import load
from zmqchat.features.importing.sources.archive.source import ArchiveSource
from zmqchat.features.installed import DATA
from zmqchat.protocol.customer_profile import Details
from zmqchat.settings.merging import read_settings
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages.file_reader import FileReader

TIME = "2019-03-01T09:30:00Z"
MANIFEST = {"formatVersion": 1}
TEAMS = [{"id": "sales", "name": "Sales"}, {"id": "repairs", "name": "Repairs"}]


def make_config(**keys):
    return msgspec.convert({"nodes": [], **keys}, Config)


def message(number=1, **fields):
    common = {"conversation": "mia", "author": "mia", "createTime": TIME}
    return {"id": number, "msg": f"text {number}", **common, **fields}


def encode(content):
    if isinstance(content, list):
        return b"".join(encode(record) + b"\n" for record in content)
    return content if isinstance(content, bytes) else json.dumps(content).encode()


def write_zip(path, members, method=zipfile.ZIP_DEFLATED):
    with zipfile.ZipFile(path, "w", method) as archive:
        for name, content in members.items():
            archive.writestr(name, encode(content))
    return path


def write_archive(folder, members=(), manifest=(), **datasets):
    named = {f"{name.replace('_', '-')}.jsonl": records for name, records in datasets.items()}
    defaults = {"manifest.json": MANIFEST | dict(manifest), "messages.jsonl": [message()]}
    return write_zip(folder / "in.zip", defaults | named | dict(members))


@contextlib.contextmanager
def scanned(path, report=None):
    with contextlib.closing(ArchiveSource(path)) as source:
        source.scan(report or ImportReport(), lambda *_: None)
        yield source


def import_archive(db, path, *, dry_run=False, **keys):
    config = make_config(database=db.url, **keys)
    with open_database(db.url, may_create=True) as transactions:
        return load(transactions, config, ArchiveSource(path), dry_run=dry_run)


async def export_archive(db, path):
    async def send(data):
        file.write(data)

    with open_database(db.url) as transactions, path.open("wb") as file:
        settings = read_settings(transactions, make_config())
        files = FileReader.blocking(transactions.database)
        await ArchiveWriter(files, send, transactions.now_ms()).write(DATA, settings)
    return path


def read_datasets(path):
    """Read an archive, with row ids resolved, and each file's content in place of its id."""
    with zipfile.ZipFile(path) as archive:
        members = {name.partition(".")[0]: archive.read(name) for name in archive.namelist()}
    names = json.loads(members["manifest"])["records"]
    data = {name: [json.loads(line) for line in members[name].splitlines()] for name in names}
    for file in filter(None, (one["file"] for one in data["messages"])):
        file["id"] = members[f"files/{file['id']}"]
    for customer in data["customer-details"]:
        customer["details"] = msgspec.convert(customer["details"], Details)
    labels = {one.pop("id"): one["name"] for one in data["labels"]}
    for topic in data["topics"]:
        pairs = [one for one in data["topic-labels"] if one["topic"] == topic["id"]]
        topic["labels"] = sorted(labels[one["label"]] for one in pairs)
    for record in data["topics"] + data["entries"]:
        del record["id"]
    for records in data.values():
        records.sort(key=lambda one: one.get("conversation") or one.get("customer") or "")
    return data
