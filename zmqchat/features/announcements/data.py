"""When announcements expire."""

from typing import Any

from peewee import Select, fn

from zmqchat.store.declarations import FeatureData, PurgeRule
from zmqchat.store.models import AnnouncementTable


def _is_old_announcement(cutoff_ms: int) -> Any:
    """Match expired announcements, except the newest.

    If the newest row were deleted, SQLite would reuse its id, which nodes treat as already sent.
    """
    other = AnnouncementTable.alias()
    newest = other.select(fn.MAX(other.id).alias("id")).alias("newest")
    # MySQL lets a DELETE read its own table in a subquery only through a derived table.
    newest_id = Select([newest], [newest.c.id])
    return (AnnouncementTable.create_time < cutoff_ms) & (AnnouncementTable.id < newest_id)


DATA = FeatureData(
    purge_rules=[
        PurgeRule("announcements", AnnouncementTable, _is_old_announcement, after="case entries")
    ]
)
