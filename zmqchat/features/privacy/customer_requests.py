"""Runs the exports and erasures that admins request from a node.

Both can take minutes. Each runs in a separate thread with its own database connection, like a
command, so it neither occupies the node's database threads nor has their query timeout.
"""

import asyncio
import contextlib
import contextvars
import functools
import logging
from collections.abc import AsyncGenerator, Collection, Generator, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

import msgspec

from zmqchat.errors import ErrorCode, Refused, StartError, StoreUnavailable
from zmqchat.features.persons import graph
from zmqchat.features.privacy import ownership, person_export, privacy, server_logs
from zmqchat.features.privacy.ownership import Ownership
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.transactions import Transactions, open_database
from zmqchat.store.declarations import FeatureData
from zmqchat.store.messages.files import FetchChunk
from zmqchat.store.models import ConversationTable, FileTable, MessageTable
from zmqchat.timeouts import scaled
from zmqchat.web.rest.services import Services

log = logging.getLogger(__name__)

CHUNK_BYTES = 256 * 1024
ERASURE_WAIT_S = scaled(2.0)  # shorter than the time after which pages try another node
RESULT_LIFETIME_S = 3600  # a later request is no repeat, and must erase again


class ErasurePreview(msgspec.Struct, rename="camel"):
    """What an export or erasure includes; one person can have many conversations."""

    messages: int
    files: int
    conversations: int
    proven: list[str]  # the other conversations that are included
    unproven: list[str]  # those that are not
    addresses: list[str]  # the person's own, whose e-mails and other data are included
    user_problem: str | None  # why no customer can have this name


class ErasureProgress(msgspec.Struct, rename="camel"):
    """Whether an erasure is complete, and what it includes; see `ErasurePreview`."""

    done: bool
    proven: list[str]
    unproven: list[str]
    addresses: list[str]
    user_problem: str | None


class _RunningErasure(NamedTuple):
    task: asyncio.Task[None]
    found: Ownership  # it cannot be found again once the erasure has begun


def check_is_customer(database: Database, name: str) -> None:
    """Refuse team members, bots and the desk's account."""
    if not ownership.is_customer(database, name):
        raise Refused(ErrorCode.FORBIDDEN, f"{name!r} is not a customer")


def preview(
    database: Database, name: str, address: str = "", sites: Collection[str] | None = None
) -> ErasurePreview:
    check_is_customer(database, name)
    found = ownership.find(database, [name], address)
    has_chat = ConversationTable.select().where(ConversationTable.customer == name).exists(database)
    size = _measure(database, [name, *found.proven] if has_chat or not address else found.proven)
    problem = ownership.find_name_problem(database, name, sites)
    return ErasurePreview(*size, found.proven, found.unproven, found.addresses, problem)


def _measure(database: Database, customers: list[str]) -> tuple[int, int, int]:
    """Count the messages, files and conversations."""
    messages = MessageTable.select().join(ConversationTable)
    files = FileTable.select().where(FileTable.message.is_null(False))
    names = set(customers).union(*(privacy.list_erased_with(database, one) for one in customers))

    def count(query: Any, column: Any) -> int:
        return sum(query.where(column.in_(one)).bind(database).count() for one in batched(names))

    message_count = count(messages, ConversationTable.customer)
    return message_count, count(files, FileTable.conversation), len(names)


class CustomerRequests:
    """Exports and erases customers on behalf of admins."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._erasures: dict[tuple[str, str], _RunningErasure] = {}  # by name and address
        self._one_erasure = asyncio.Lock()
        # An export writes, and holds a connection between its chunks, so `SlowWorker` does not fit.
        self._one_export = asyncio.Lock()

    async def export(
        self, names: list[str], address: str, addresses: list[str], admin: str
    ) -> AsyncGenerator[bytes]:
        """Yield the data of a customer, who is named first, as JSON Lines."""
        fetch = self._services.store.moved_chunks.make_thread_fetch()
        chunks = self._read_chunks(names, address, addresses, admin, fetch)
        loop = asyncio.get_running_loop()
        thread = ThreadPoolExecutor(1, "export")  # a connection belongs to one thread
        context = contextvars.copy_context()  # for `audit_log.acting_token`
        await self._one_export.acquire()
        try:
            while chunk := await loop.run_in_executor(
                thread, context.run, lambda: next(chunks, b"")
            ):
                yield chunk
        finally:
            # After a cancellation, the thread may still be reading a chunk.
            closed = loop.run_in_executor(thread, chunks.close)
            closed.add_done_callback(lambda _: self._one_export.release())
            thread.shutdown(wait=False)

    def _read_chunks(
        self, names: list[str], address: str, addresses: list[str], admin: str, fetch: FetchChunk
    ) -> Generator[bytes]:
        data, chunk = self._services.component(FeatureData), bytearray()
        with self._open(names[0]) as transactions:
            records = person_export.export(
                transactions, data, names, address, addresses=addresses, by=admin, fetch=fetch
            )
            for record in records:
                chunk += msgspec.json.encode(record) + b"\n"
                if len(chunk) >= CHUNK_BYTES:
                    yield bytes(chunk)
                    chunk.clear()
        yield bytes(chunk)

    async def erase(self, name: str, address: str, admin: str) -> ErasureProgress:
        """Start erasing a person unless that is running, and wait a moment for its end."""
        store, key = self._services.store, (name, address)
        await store.read(check_is_customer, name)
        problem = await store.read(ownership.find_name_problem, name, store.site_names)
        task, found = self._erasures.get(key) or await self._start(key, admin)
        await asyncio.wait([task], timeout=ERASURE_WAIT_S)
        if is_done := task.done():
            self._forget(key, task)  # a result or failure is kept until a request has reported it
            task.result()
            # Data may have been added since the erasure began.
            is_done = not await store.exports.read(ownership.needs_erasure, name, address)
        return ErasureProgress(is_done, found.proven, found.unproven, found.addresses, problem)

    async def _start(self, key: tuple[str, str], admin: str) -> _RunningErasure:
        name, address = key
        found = await self._services.store.exports.read(ownership.find, [name], address)
        if key not in self._erasures:  # another request may have started it meanwhile
            task = asyncio.create_task(self._erase_in_turn(key, found, admin))
            task.add_done_callback(_log_failure)
            self._erasures[key] = _RunningErasure(task, found)
        return self._erasures[key]

    def _forget(self, key: tuple[str, str], task: asyncio.Task[None]) -> None:
        if key in self._erasures and self._erasures[key].task is task:
            del self._erasures[key]

    async def _erase_in_turn(self, key: tuple[str, str], found: Ownership, admin: str) -> None:
        name, address = key
        async with self._one_erasure:
            await asyncio.to_thread(self._erase, name, address, found, admin)
        loop = asyncio.get_running_loop()
        loop.call_later(RESULT_LIFETIME_S, self._forget, key, self._erasures[key].task)

    def _erase(self, name: str, address: str, found: Ownership, admin: str) -> None:
        data, desk = self._services.component(FeatureData), self._services.config.support.account
        with self._open(name) as transactions:
            database = transactions.database
            has_history = bool(graph.find_proven(database, name))
            erase = functools.partial(
                privacy.erase, transactions, data, desk=desk, addresses=found.addresses, by=admin
            )
            for other in reversed(found.proven):  # after an interruption, the rest is still proven
                with contextlib.suppress(Refused):  # another request has erased it meanwhile
                    erase(other)
            try:
                is_erased = transactions.erased_names.is_erased(database, name)
                if not is_erased or ownership.needs_erasure(database, name):
                    erase(name, may_be_empty=has_history)
            except Refused as refused:
                if not address or refused.code is not ErrorCode.NOT_FOUND:
                    raise
            if address:
                privacy.erase_address(transactions, data, address, by=admin)
            if warning := server_logs.empty_sqlite_log(database):
                log.warning("%s", warning)

    @contextlib.contextmanager
    def _open(self, name: str) -> Iterator[Transactions]:
        try:
            with open_database(self._services.config.database) as transactions:
                transactions.node = self._services.store.transactions.node
                check_is_customer(transactions.database, name)
                yield transactions
        except StartError as error:
            raise StoreUnavailable(str(error)) from error


def _log_failure(task: asyncio.Task[None]) -> None:
    error = None if task.cancelled() else task.exception()
    if error is not None and not isinstance(error, Refused):
        log.error("an erasure failed, and must be started again: %s", error)
