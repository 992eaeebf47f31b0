"""Measures what takes the space in a database, without reading the files."""

import msgspec
import peewee
from peewee import fn

from zmqchat.store.db.dialects.base import Database, Dialect, as_start_error
from zmqchat.store.models import FileTable
from zmqchat.store.models.incoming_mail import MailChunkTable


class DatabaseSpace(msgspec.Struct, frozen=True):
    """Sizes in bytes. Those from a database server are its estimates."""

    files: int
    originals: int  # of e-mails
    other: int
    unused: int  # inside the database, and used before it grows
    room: int | None  # the free disk space and ``unused``; None for a server


def measure(dialect: Dialect) -> DatabaseSpace:
    database = dialect.database(for_writing=False, no_timeout=True)
    with as_start_error(dialect), database.connection_context():
        unmoved = FileTable.select(fn.SUM(FileTable.bytes)).where(FileTable.object.is_null())
        files = int(unmoved.scalar(database) or 0)
        if isinstance(database, peewee.MySQLDatabase):
            return _measure_server(database, files)
        length = fn.SUM(fn.LENGTH(MailChunkTable.data)).coerce(False)
        originals = int(MailChunkTable.select(length).scalar(database) or 0)
        query = "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size"
        (total,), unused = database.execute_sql(query).fetchone(), dialect.unused_bytes(database)
        other = max(0, total - files - originals - unused)
        return DatabaseSpace(files, originals, other, unused, dialect.free_bytes(database))


def _measure_server(database: Database, files: int) -> DatabaseSpace:
    rows = database.execute_sql(
        "SELECT table_name, data_length + index_length, data_free FROM information_schema.tables"
        " WHERE table_schema = DATABASE()"
    ).fetchall()
    sizes = {name: int(size or 0) for name, size, _ in rows if name != "file_chunk"}
    originals, unused = sizes.pop("mail_chunk"), sum(int(free or 0) for *_, free in rows)
    return DatabaseSpace(files, originals, sum(sizes.values()), unused, None)
