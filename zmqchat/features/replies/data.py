"""Saved replies in the full export."""

from zmqchat.features.replies import queries
from zmqchat.features.replies.records import DETAILS
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.declarations import ComputedDataset, FeatureData, Record


def _export(database: Database) -> list[Record]:
    fields = ("name", "texts", "key", *DETAILS, "uses", "updated")
    return [{field: getattr(reply, field) for field in fields} for reply in queries.read(database)]


def _export_sections(database: Database) -> list[Record]:
    return [{"key": one.key, "titles": one.titles} for one in queries.read_sections(database)]


DATA = FeatureData(
    datasets=[
        ComputedDataset("saved-replies", _export, after="audit-log"),
        ComputedDataset("reply-sections", _export_sections, after="audit-log"),
    ]
)
