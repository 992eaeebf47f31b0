"""Parses mail in a separate process, so that no mail can stall or exhaust a node.

The process starts with the first mail and ends when it is idle. Both directions of its pipes carry
frames: a length of four bytes, then the data. Files have separate frames, so that the node reads
each of them without a copy, and without holding the GIL.
"""

import asyncio
import contextlib
import hashlib
import logging
import signal
from collections.abc import AsyncIterator, Sequence
from typing import IO, cast

import msgspec
from msgspec.structs import replace

from zmqchat.children import ChildProcess, start_child
from zmqchat.features.email.layout.records import LayoutSource, Presentation
from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.mail import (
    NO_GROUPS,
    Mail,
    MailKind,
    MailProblem,
    OwnGroups,
    ReplyContext,
)
from zmqchat.store.messages.spooled_bytes import PIECE_BYTES, SpooledBytes

log = logging.getLogger(__name__)

IDLE_S = 120.0
EXIT_NO_MEMORY = 70
_STALLED_S = 300.0  # the worker limits its own CPU time; this is for one that is not running
_MODULE = "zmqchat.features.email.reading.worker_process"

type RawMail = bytes | SpooledBytes  # with the latter, the node never holds the mail in memory


class ParseRequest(msgspec.Struct, frozen=True):
    """Precedes the bytes of a mail."""

    mask_cards: bool
    hosts: Sequence[str]
    cpu_s: float
    memory_bytes: int
    problem: MailProblem | None = None  # if set, only the headers are read
    context: ReplyContext | None = None  # if set, the bytes are a text that is only folded
    as_document: bool = False  # if set, the response's original is the mail as safe HTML
    as_layout: bool = False  # if set, the bytes are a `LayoutSource`
    language: str = ""
    groups: OwnGroups = NO_GROUPS


class MailParser:
    """Parses one mail at a time in the worker process."""

    def __init__(self) -> None:
        self._process: ChildProcess | None = None
        self._lock = asyncio.Lock()
        self._idle_task: asyncio.Task[None] | None = None

    @property
    def pid(self) -> int | None:
        """The worker's process id, while there is one."""
        return self._process.pid if self._process else None

    async def parse(
        self,
        raw: RawMail,
        *,
        mask_cards: bool = False,
        hosts: Sequence[str] = (),
        size: int = 0,
        language: str = "",
        groups: OwnGroups = NO_GROUPS,
    ) -> Mail:
        """Read a mail; a bad one gets a record with a problem.

        For a mail that is too large to fetch, pass its headers and its ``size``. ``hosts`` are the
        host names in our own links. Raises `OSError` if the worker cannot run: try again later.
        """
        request = ParseRequest(
            mask_cards,
            hosts,
            limits.MAX_PARSE_S,
            limits.MAX_WORKER_BYTES,
            language=language,
            groups=groups,
        )
        if max(size, len(raw)) > limits.MAX_MAIL_BYTES:
            request = replace(request, problem=MailProblem.TOO_LARGE)
            raw = await read_raw(raw, limits.MAX_HEADER_BYTES)
        async with self._in_use():
            return await self._parse(request, raw)

    async def fold_again(self, mail: Mail, context: ReplyContext) -> Mail:
        """Fold a reply with the texts that it may quote. On failure, return it."""
        is_reply = mail.kind in (MailKind.MESSAGE, MailKind.REPLY) and not mail.is_verbatim
        if not (is_reply and mail.body):
            return mail
        context = replace(context, is_reply=mail.kind is MailKind.REPLY or bool(context.sent))
        request = ParseRequest(
            False, (), limits.MAX_PARSE_S, limits.MAX_WORKER_BYTES, context=context
        )
        result = await self._try(request, mail.body.encode())
        if isinstance(result, Mail):
            return replace(mail, text=result.text, folded=result.folded, words=result.words)
        log.warning("cannot search an e-mail for quoted answers, they may stay visible: %s", result)
        return mail

    async def make_presentation(
        self, source: LayoutSource, *, mask_cards: bool, hosts: Sequence[str]
    ) -> Presentation | None:
        """Return None on any failure."""
        request = ParseRequest(
            mask_cards, hosts, limits.MAX_DOCUMENT_S, limits.MAX_WORKER_BYTES, as_layout=True
        )
        result = await self._try(request, msgspec.msgpack.encode(source))
        if isinstance(result, Mail):
            return result.presentation
        log.warning("cannot make the layout of an e-mail, it is shown as text: %s", result)
        return None

    async def _try(self, request: ParseRequest, raw: bytes) -> Mail | MailProblem | OSError:
        try:
            async with self._in_use():
                return await self._ask(request, raw)
        except OSError as error:
            return error

    async def make_document(self, raw: bytes, *, mask_cards: bool, language: str) -> bytes | None:
        """Return a stored original as safe HTML, or None if that exceeds a limit."""
        request = ParseRequest(
            mask_cards,
            (),
            limits.MAX_DOCUMENT_S,
            limits.MAX_WORKER_BYTES,
            as_document=True,
            language=language,
        )
        async with self._in_use():
            result = await self._ask(request, raw)
        return result.original if isinstance(result, Mail) else None

    @contextlib.asynccontextmanager
    async def _in_use(self) -> AsyncIterator[None]:
        async with self._lock:
            if self._idle_task is not None:
                self._idle_task.cancel()
            try:
                yield
            finally:
                self._idle_task = asyncio.create_task(self._stop_when_idle())

    async def close(self) -> None:
        async with self._lock:
            if self._idle_task is not None:
                self._idle_task.cancel()
            await self._stop()

    async def _parse(self, request: ParseRequest, raw: RawMail) -> Mail:
        result = await self._ask(request, raw)
        if result is MailProblem.UNREADABLE:  # the worker may have been killed from outside
            result = await self._ask(request, raw)
        if isinstance(result, Mail):
            return result
        problem = request.problem or result
        log.warning("cannot parse an e-mail of %d bytes, reading its headers: %s", len(raw), result)
        result = await self._ask(replace(request, problem=problem), raw)
        if isinstance(result, Mail):
            return result
        identity = await asyncio.to_thread(hashlib.sha256, await read_raw(raw, len(raw)))
        return Mail(identity=identity.hexdigest(), problem=problem)

    async def _ask(self, request: ParseRequest, raw: RawMail) -> Mail | MailProblem:
        """Return the worker's response, or the reason for which it ended."""
        try:
            async with asyncio.timeout(_STALLED_S):
                process = self._process or await self._start()
                with contextlib.suppress(EOFError, BrokenPipeError):
                    return await asyncio.to_thread(_exchange, process, request, raw)
                code = await asyncio.to_thread(process.wait)
        except BaseException as error:  # the next mail must not get this one's response
            await self._stop()
            if isinstance(error, TimeoutError):
                raise OSError("the process that parses e-mail does not respond") from None
            raise
        await self._stop()
        is_over_limit = code in (EXIT_NO_MEMORY, -signal.SIGPROF)
        return MailProblem.TOO_COMPLEX if is_over_limit else MailProblem.UNREADABLE

    async def _start(self) -> ChildProcess:
        self._process = process = start_child(_MODULE)
        try:
            await asyncio.to_thread(read_frame, _pipes(process)[1])
        except EOFError:
            raise OSError("the process that parses e-mail did not start; see the log") from None
        return process

    async def _stop_when_idle(self) -> None:
        await asyncio.sleep(IDLE_S)
        await self._stop()

    async def _stop(self) -> None:
        process, self._process = self._process, None
        if process is not None:
            process.kill()
            await asyncio.shield(asyncio.to_thread(_release, process))


def _pipes(process: ChildProcess) -> tuple[IO[bytes], IO[bytes]]:
    return cast("IO[bytes]", process.stdin), cast("IO[bytes]", process.stdout)


def _release(process: ChildProcess) -> None:
    process.wait()
    for pipe in _pipes(process):
        with contextlib.suppress(BrokenPipeError):
            pipe.close()


async def read_raw(raw: RawMail, size: int) -> bytes:
    """Return the first ``size`` bytes of a mail."""
    return (
        raw[:size] if isinstance(raw, bytes) else await asyncio.to_thread(raw.read_range, 0, size)
    )


def _exchange(process: ChildProcess, request: ParseRequest, raw: RawMail) -> Mail:
    requests, responses = _pipes(process)
    write_frame(requests, msgspec.msgpack.encode(request))
    requests.write(len(raw).to_bytes(4))
    requests.writelines([raw] if isinstance(raw, bytes) else raw.read_pieces())
    requests.flush()
    mail = msgspec.msgpack.decode(read_frame(responses), type=Mail)
    # The original waits on the disk until the worker has freed its copy, and those of the files.
    folder = None if isinstance(raw, bytes) else raw.folder
    with contextlib.closing(SpooledBytes(folder)) as original:
        size = int.from_bytes(_read_exactly(responses, 4))
        while len(original) < size:
            original.write(_read_exactly(responses, min(PIECE_BYTES, size - len(original))))
        files = tuple(replace(file, content=read_frame(responses)) for file in mail.attachments)
        read_frame(responses)
        return replace(mail, original=original.read(), attachments=files)


def write_frame(pipe: IO[bytes], data: bytes) -> None:
    pipe.write(len(data).to_bytes(4))
    pipe.write(data)
    pipe.flush()


def read_frame(pipe: IO[bytes]) -> bytes:
    """Read one frame; raise `EOFError` if the other process has ended."""
    return _read_exactly(pipe, int.from_bytes(_read_exactly(pipe, 4)))


def _read_exactly(pipe: IO[bytes], count: int) -> bytes:
    data = pipe.read(count)
    if len(data) < count:
        raise EOFError
    return data
