"""Runs the exports and erasures that admins request from a node.

Both can take minutes. Each runs in a separate thread with its own database connection, like a
command, so it neither occupies the node's database threads nor has their query timeout.
"""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import logging
from collections.abc import AsyncGenerator, Collection, Generator, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import msgspec

from zmqchat.errors import ErrorCode, Refused, StartError, StoreUnavailable
from zmqchat.features.email.corrections import merged_senders
from zmqchat.features.privacy import ownership, privacy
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
RESULT_LIFETIME_S = 3600  # a later request is no repeat, and must erase the address again


class ErasurePreview(msgspec.Struct, rename="camel"):
    """The size of a customer's conversations; an e-mail contact can have many."""

    messages: int
    files: int
    conversations: int | msgspec.UnsetType = msgspec.UNSET  # without `email`, omitted if it is 1
    # With `email`: the other conversations that are included, and those that are not.
    proven: list[str] | msgspec.UnsetType = msgspec.UNSET
    unproven: list[str] | msgspec.UnsetType = msgspec.UNSET
    # With `email`: why no customer can have this name, or null.
    user_problem: str | msgspec.UnsetType | None = msgspec.UNSET


class ErasureProgress(msgspec.Struct, rename="camel"):
    """Whether an erasure is complete."""

    done: bool
    unproven: list[str] | msgspec.UnsetType = msgspec.UNSET  # with `email`; they are not erased
    # With `email`: why no customer can have this name, or null.
    user_problem: str | msgspec.UnsetType | None = msgspec.UNSET


def check_is_customer(database: Database, name: str) -> None:
    """Refuse team members, bots and the desk's account."""
    if not ownership.is_customer(database, name):
        raise Refused(ErrorCode.FORBIDDEN, f"{name!r} is not a customer")


def preview(
    database: Database, name: str, address: str = "", sites: Collection[str] | None = None
) -> ErasurePreview:
    check_is_customer(database, name)
    if not address:
        size = _measure(database, [name])
        return ErasurePreview(size.messages, size.files) if size.conversations == 1 else size
    proven, unproven, _ = ownership.find(database, [name], address)
    has_chat = ConversationTable.select().where(ConversationTable.customer == name).exists(database)
    size = _measure(database, [name, *proven] if has_chat else proven)
    problem = ownership.find_name_problem(database, name, sites)
    return msgspec.structs.replace(size, proven=proven, unproven=unproven, user_problem=problem)


def _measure(database: Database, customers: list[str]) -> ErasurePreview:
    messages = MessageTable.select().join(ConversationTable)
    files = FileTable.select().where(FileTable.message.is_null(False))
    names = set(customers).union(*(privacy.list_erased_with(database, one) for one in customers))

    def count(query: Any, column: Any) -> int:
        return sum(query.where(column.in_(one)).bind(database).count() for one in batched(names))

    return ErasurePreview(
        count(messages, ConversationTable.customer),
        count(files, FileTable.conversation),
        len(names),
    )


class CustomerRequests:
    """Exports and erases customers on behalf of admins."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._erasures: dict[tuple[str, str], asyncio.Task[None]] = {}  # by name and address
        self._one_erasure = asyncio.Lock()
        # An export writes, and holds a connection between its chunks, so `SlowWorker` does not fit.
        self._one_export = asyncio.Lock()

    async def export(self, name: str, admin: str) -> AsyncGenerator[bytes]:
        """Yield the customer's data as JSON Lines."""
        fetch = self._services.store.moved_chunks.make_thread_fetch()
        loop, chunks = asyncio.get_running_loop(), self._read_chunks(name, admin, fetch)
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

    def _read_chunks(self, name: str, admin: str, fetch: FetchChunk) -> Generator[bytes]:
        data, chunk = self._services.component(FeatureData), bytearray()
        with self._open(name) as transactions:
            for record in privacy.export(transactions, data, name, by=admin, fetch=fetch):
                chunk += msgspec.json.encode(record) + b"\n"
                if len(chunk) >= CHUNK_BYTES:
                    yield bytes(chunk)
                    chunk.clear()
        yield bytes(chunk)

    async def erase_person(self, name: str, address: str, admin: str) -> ErasureProgress:
        """Erase an account, if it exists, and all that an address owns."""
        store = self._services.store
        problem = await store.read(ownership.find_name_problem, name, store.site_names)
        await merged_senders.repair_on_node(store)  # or a buyer would own a shared address
        found = await store.exports.read(ownership.find, [name], address)
        is_done = await self.erase(name, admin, address, found.proven)
        if is_done:  # data may have been added since the erasure began
            is_done = not await store.exports.read(ownership.needs_erasure, name, address)
        return ErasureProgress(is_done, found.unproven, problem)

    async def erase(
        self, name: str, admin: str, address: str = "", proven: Sequence[str] = ()
    ) -> bool:
        """Start an erasure unless it is running, and return whether it ends within a moment."""
        key = (name, address)
        if (task := self._erasures.get(key)) is None:
            task = self._erasures[key] = asyncio.create_task(
                self._erase_in_turn(key, proven, admin)
            )
            task.add_done_callback(_log_failure)
        await asyncio.wait([task], timeout=ERASURE_WAIT_S)
        if not task.done():
            return False
        self._forget(key, task)  # a failure is kept until a request has reported it
        task.result()
        return True

    def _forget(self, key: tuple[str, str], task: asyncio.Task[None]) -> None:
        if self._erasures.get(key) is task:
            del self._erasures[key]

    async def _erase_in_turn(self, key: tuple[str, str], proven: Sequence[str], admin: str) -> None:
        name, address = key
        async with self._one_erasure:
            await asyncio.to_thread(self._erase, name, address, proven, admin)
        if address:  # every run scans tables, so a repeat that ran again might never be done
            loop = asyncio.get_running_loop()
            loop.call_later(RESULT_LIFETIME_S, self._forget, key, self._erasures[key])
        else:
            del self._erasures[key]

    def _erase(self, name: str, address: str, proven: Sequence[str], admin: str) -> None:
        data, desk = self._services.component(FeatureData), self._services.config.support.account
        with self._open(name) as transactions:
            for other in proven:
                with contextlib.suppress(Refused):  # another request has erased it meanwhile
                    privacy.erase(transactions, data, other, desk=desk, by=admin)
            try:
                if not transactions.erased_names.is_erased(transactions.database, name):
                    privacy.erase(transactions, data, name, desk=desk, by=admin)
            except Refused as refused:
                if not address or refused.code is not ErrorCode.NOT_FOUND:
                    raise
            if address:
                privacy.erase_address(transactions, data, address, by=admin)

    @contextlib.contextmanager
    def _open(self, name: str) -> Iterator[Transactions]:
        try:
            with open_database(self._services.config.database) as transactions:
                transactions.node = self._services.store.transactions.node
                check_is_customer(transactions.database, name)
                merged_senders.repair_all(transactions)  # its job may not have run yet
                yield transactions
        except StartError as error:
            raise StoreUnavailable(str(error)) from error


def _log_failure(task: asyncio.Task[None]) -> None:
    error = None if task.cancelled() else task.exception()
    if error is not None and not isinstance(error, Refused):
        log.error("an erasure failed, and must be started again: %s", error)
