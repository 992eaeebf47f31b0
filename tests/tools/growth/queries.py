"""Times the queries of the desk's list, from the request to the response with the first rows."""

import asyncio
import contextlib
import sqlite3
import statistics
import tempfile
import time
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from tests.support import accounts
from tests.support.cluster_processes import NO_LIMITS
from tests.support.jobs import running
from tests.tools.bench.texts import english
from tests.tools.growth import history
from zmqchat.config import load
from zmqchat.store.db import migrate
from zmqchat.store.db.dialects import dialect_from_url

AGENT = "ben"  # sees only one team
FAILED = "failed"
PATH = "/api/conversation-search"
PALETTE = {"limit": 8, "rows": 8}
_TABLES = (
    *("setting", "user", "team_member", "label", "customer_details", "channel_address"),
    *("conversation", "message", "case_entry", "delivery_state"),
    *("search_text", "search_mark", "user_word", "details_word", "note_word"),
)


class Timing(NamedTuple):
    """The result of one query."""

    name: str
    median_ms: float
    cpu_ms: float  # the mean, of node and client; it includes SQLite, but no database server
    count: str  # ends with "+" if there is a cursor


def list_queries(*, with_typing: bool = True) -> Iterator[tuple[str, dict[str, Any]]]:
    words, now_ms = english(), time.time_ns() // 1_000_000
    texts = {
        "common word": "order",
        "1,000th word": words[999],
        "two words": f"{words[49]} {words[59]}",
        "no hit": "reordering",
        "Chinese": "订单",
        "word in notes": "warehouse",
        "name and word": "buyer order",
        "address and word": f"{history.REGULAR} order",
        "huge domain": "@post.example",
        "huge domain and word": "@post.example order",
    }
    month = {"since": now_ms - 60 * history.DAY_MS, "until": now_ms - 30 * history.DAY_MS}
    scopes = {
        "": {},
        ", last month": month,
        ", done e-mail": {"filters": ["status:done", "channel:email"]},
        ", rare label": {"filters": [f"label:{len(history.LABELS)}"]},
    }
    yield "last month", month
    for name, q in texts.items():
        for suffix, scope in scopes.items():
            yield name + suffix, {"q": q, **scope}
    if not with_typing:
        return
    typed = ("or", "ord", "reg", "regular bu", "1004", "100482", "100482 please", "0151 0000001")
    for name, q in (texts | {q: q for q in typed}).items():
        yield f"typing: {name}", {"q": q, **PALETTE}


async def measure(database_url: str, runs: int, *, with_typing: bool = True) -> list[Timing]:
    bodies = list_queries(with_typing=with_typing)
    async with _run_node(database_url) as url:
        agent = await accounts.sign_in(url, AGENT)
        return [await _time(url, agent, name, body, runs) for name, body in bodies]


async def _time(url: str, agent: accounts.Person, name: str, body: object, runs: int) -> Timing:
    took_ms, headers = [], {"X-XSRF-Token": agent.xsrf}
    cpu_before = time.process_time()
    for _ in range(runs):
        started = time.perf_counter()
        response = await accounts.ask(url + PATH, agent, body, **headers)
        took_ms.append(1000 * (time.perf_counter() - started))
        if response.code != 200:
            return Timing(name, took_ms[-1], 0, FAILED)
    cpu_ms = 1000 * (time.process_time() - cpu_before) / runs
    page = accounts.data_of(response)
    count = f"{len(page['matches'])}{'+' if page['next'] else ''}"
    return Timing(name, statistics.median(took_ms), cpu_ms, count)


@contextlib.asynccontextmanager
async def _run_node(database_url: str) -> AsyncIterator[str]:
    settings = history.settings(smtp_port=0) | {
        "nodes": [{"name": "n1", "http": "127.0.0.1:0"}],
        "database": database_url,
        "limits": NO_LIMITS,
        "mailboxes": [],
    }
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "nodes.yaml")
        await asyncio.to_thread(file.write_text, yaml.safe_dump(settings))
        config = load(file, {})
        async with running(config, config.nodes[0], None) as node:
            await node.join()
            yield node.record.url


def copy_to_server(path: Path, url: str, *more_tables: str) -> None:
    """Copy the tables that a query reads into a database, in place of their rows."""
    dialect, tables = dialect_from_url(url), (*_TABLES, *more_tables)
    migrate.migrate(dialect)
    server = dialect.database(for_writing=True, no_timeout=True)
    with contextlib.closing(server), contextlib.closing(sqlite3.connect(path)) as source:
        server.execute_sql("SET foreign_key_checks = 0")
        server.execute_sql("DROP INDEX search_text_tokens ON search_text")  # faster afterwards
        for table in tables:
            server.execute_sql(f"DELETE FROM {table}")
            rows = source.execute(f"SELECT * FROM {table}")
            columns = ", ".join(f"`{name}`" for name, *_ in rows.description)
            values = ", ".join("%s" for _ in rows.description)
            statement = f"REPLACE INTO {table} ({columns}) VALUES ({values})"
            while batch := rows.fetchmany(20_000):
                with server.atomic():
                    server.cursor().executemany(statement, batch)
        server.execute_sql("CREATE FULLTEXT INDEX search_text_tokens ON search_text (tokens)")
        server.execute_sql(f"ANALYZE TABLE {', '.join(tables)}")
