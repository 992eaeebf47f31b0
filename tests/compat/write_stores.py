"""Writes the last release's data into ``stores``, using its code from git, and loads stored data.

    python -m tests.compat.write_stores

A database is a dump with one SQL statement per line. A ``.tar.xz`` has the backup or archive
``saved``, and the database ``chat.db`` from which it was made.
"""

import contextlib
import functools
import lzma
import os
import subprocess
import sys
import tarfile
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from tests.cli.runner import NODES
from tests.store.stores import TempDatabase, TempMysql, TempSqlite
from tests.support.buckets import Garage, running_garage
from tests.support.databases import MariaServer
from tests.support.releases import LAST, RELEASES, run, unpack

STORES = Path(__file__).parent / "stores"
OBJECTS = STORES / "objects"  # the encrypted moved files of all stores, in hexadecimal
# From 0.4 on, a release continues the database of the one before, as an upgraded installation does.
UPGRADED_FROM = dict(zip(RELEASES[3:], RELEASES[2:], strict=False))
# The stores have an unfinished download, which a node would request from the real WhatsApp.
NO_MESSENGERS = {"whatsapp": "http://127.0.0.1:1"}


def restore(db: TempDatabase, release: str, scene: str = "") -> None:
    """Fill an empty database with what a release has written: everything, or a special scene."""
    kind = "sqlite" if isinstance(db, TempSqlite) else "server"
    if scene:
        dump = lzma.decompress((STORES / f"{release}.{scene}.{kind}.sql.xz").read_bytes())
    else:
        dump = (STORES / f"{release}.{kind}.sql").read_bytes()
    statements = dump.decode().splitlines()
    statements.append("UPDATE node SET http = '';")  # another program may have their ports now
    if release in RELEASES[5:]:  # its drafts would expire as the stored database ages
        statements.append(f"UPDATE letter SET updated_at = {time.time_ns() // 1_000_000};")
    if release in RELEASES[6:]:  # so would its personal token
        expiry = time.time_ns() // 1_000_000 + 86_400_000
        statements.append(f"UPDATE scoped_token SET expires_at = {expiry} WHERE expires_at > 0;")
    if isinstance(db, TempSqlite):
        with db._connection() as connection:
            connection.executescript("\n".join(["BEGIN;", *statements, "COMMIT;"]))
        return
    assert isinstance(db, TempMysql)
    with db.server.connection(db.name) as connection, connection.cursor() as cursor:
        for statement in statements:
            cursor.execute(statement)


def extract(name: str, folder: Path) -> tuple[TempSqlite, Path]:
    """Return a release's database, and the backup or archive that it has made of it."""
    with tarfile.open(STORES / f"{name}.tar.xz") as files:
        files.extractall(folder)
    return TempSqlite(folder), folder / "saved"


def restore_bucket(garage: Garage, objects: Path = OBJECTS) -> dict[str, Any]:
    """Upload the moved files. Return the section ``files`` that a store needs from 0.7 on."""
    for file in objects.iterdir():
        garage.bucket.upload(file.name, bytes.fromhex(file.read_text()))
    return garage.files


def _dump_sqlite(db: TempSqlite) -> Iterator[str]:
    made = db.run(
        "SELECT type, name, sql FROM sqlite_master WHERE sql IS NOT NULL AND name NOT LIKE"
        " 'sqlite_%' AND name NOT LIKE 'searching_%' AND name NOT LIKE 'search_index_%'"
    )
    yield from (f"{_one_line(sql)};" for _, _, sql in made)
    if any(name == "search_index" for _, name, _ in made):
        for key, value in db.run("SELECT k, v FROM search_index_config WHERE k <> 'version'"):
            yield f"INSERT INTO search_index (search_index, rank) VALUES ('{key}', {value});"
    tables = [name for kind, name, sql in made if kind == "table" and "VIRTUAL" not in sql]
    for table in [*tables, "sqlite_sequence"]:
        if not db.run(f"SELECT * FROM sqlite_master WHERE name = '{table}'"):
            continue
        yield f'DELETE FROM "{table}";'  # earlier inserts fill sqlite_sequence
        columns = [row[1] for row in db.run(f"PRAGMA table_info({table})")]
        quoted = ", ".join(f'quote("{column}")' for column in columns)
        for row in db.run(f'SELECT {quoted} FROM "{table}"'):
            values = ", ".join(row).replace("\n", "' || char(10) || '")
            yield f'INSERT INTO "{table}" ({", ".join(columns)}) VALUES ({values});'


def _dump_server(db: TempMysql) -> Iterator[str]:
    yield "SET foreign_key_checks = 0"
    with db.server.connection(db.name) as connection:

        def quoted(value: Any) -> str:
            if isinstance(value, bytes):
                return f"x'{value.hex()}'"
            return str(connection.escape(value))

        for (table,) in db.run("SHOW TABLES"):
            yield _one_line(db.run(f"SHOW CREATE TABLE `{table}`")[0][1])
            columns = ", ".join(f"`{row[0]}`" for row in db.run(f"SHOW COLUMNS FROM `{table}`"))
            for row in db.run(f"SELECT * FROM `{table}`"):
                yield f"INSERT INTO `{table}` ({columns}) VALUES ({', '.join(map(quoted, row))})"


def _one_line(sql: str) -> str:
    return " ".join(sql.split())


def fill(db: TempDatabase, objects: Path) -> None:
    """Have the last release write its new records, with its own package and test helpers."""
    objects.mkdir(exist_ok=True)
    script = Path(__file__).with_name("fill.py")
    with tempfile.TemporaryDirectory() as source:
        unpack(Path(source), ".")
        env = {**os.environ, "PYTHONPATH": source}
        subprocess.run([sys.executable, script, db.url, objects], env=env, cwd=source, check=True)


def _write(db: TempDatabase, kind: str, dump: Callable[[Any], Iterator[str]]) -> None:
    restore(db, UPGRADED_FROM[LAST])
    fill(db, OBJECTS)
    (STORES / f"{LAST}.{kind}.sql").write_text("\n".join([*dump(db), ""]), encoding="utf-8")


@contextlib.contextmanager
def _packed(kind: str, files: dict[str, Any]) -> Iterator[tuple[TempSqlite, Callable[..., str]]]:
    """Yield the release's database and its command. Then store the database, and ``saved``."""
    with tempfile.TemporaryDirectory() as scratch:
        unpack(folder := Path(scratch))
        restore(db := TempSqlite(folder), LAST)
        (folder / "nodes.yaml").write_text(f"{NODES}database: {db.url}\nfiles: {files}\n")
        yield db, functools.partial(run, folder, "-m", "zmqchat")
        with tarfile.open(STORES / f"{LAST}.{kind}.tar.xz", "w:xz") as packed:
            for name in (db.path.name, "saved"):
                packed.add(folder / name, name)


def write_backup() -> None:
    with _packed("backup", {}) as (_, zmqchat):
        zmqchat("token", "create", "courier")
        zmqchat("backup", "saved", "--without-moved-files")


def write_archive(garage: Garage) -> None:
    os.environ.update(garage.variables)
    with _packed("archive", restore_bucket(garage)) as (db, zmqchat):
        # Its picture would not pass the checks of an upload, so make it a text of the same size.
        db.run("UPDATE file_chunk SET data = CAST(SUBSTR(HEX(data), 1, LENGTH(data)) AS BLOB)")
        db.run("UPDATE file SET name = REPLACE(name, 'png', 'txt'), type = 'text/plain'")
        db.run("UPDATE message SET file = REPLACE(file, 'image/png', 'text/plain')")
        db.run("UPDATE message SET file = REPLACE(file, 'png', 'txt')")
        zmqchat("export", "--all", "--output=saved")


def main() -> None:
    """Write a database of each kind, a backup and an archive."""
    with tempfile.TemporaryDirectory() as folder:
        with MariaServer(Path(folder)) as server:
            _write(TempSqlite(Path(folder)), "sqlite", _dump_sqlite)
            _write(TempMysql(server), "server", _dump_server)
        write_backup()
        with running_garage(Path(folder, "garage")) as garage:
            write_archive(garage)


if __name__ == "__main__":
    main()
