"""The exam that a model must pass before it answers customers.

One node holds a lease and asks the questions. It stores each choice, so that any node can continue
after an error, a crash, or the end of the day's limit.
"""

import asyncio
import functools
import secrets
import tomllib
from collections.abc import Sequence
from pathlib import Path
from typing import Literal

import msgspec

from zmqchat import backoff
from zmqchat.features.assist.endpoint import Charge, LanguageModel
from zmqchat.features.assist.failures import FailureReason, ModelFailure
from zmqchat.features.assist.queries import fingerprint
from zmqchat.features.assist.settings import is_connected
from zmqchat.features.first_answers import choosing
from zmqchat.features.replies.records import digest
from zmqchat.store.db import key_values
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs.leases import Lease
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

JOB_NAME = "examine the language model"
POLL_INTERVAL_S = 2.0
FIRST_RETRY_MS, LONGEST_RETRY_MS = 30_000, 3_600_000
_RENEW_INTERVAL_S = 1.0
_KEY = "first_answers_exam"  # of the lease, and the prefix of each model's record
# These cost no request, so their retries need not slow down.
_UNSENT = (FailureReason.DAILY_LIMIT, FailureReason.RESTORE_HOLD, FailureReason.BUSY)


class ExamQuestion(msgspec.Struct, frozen=True):
    """``answer`` is the title of the right passage, or None if the model must decline."""

    messages: list[str]
    answer: str | None = None


class ExamPaper(msgspec.Struct, frozen=True):
    """The contents of ``exam.toml``."""

    passages: dict[str, str]  # by title
    questions: list[ExamQuestion]


class FailedQuestion(msgspec.Struct):
    """A question of the exam, with the titles of the expected and the chosen passage, if any."""

    question: str
    expected: str | None
    chosen: str | None


class ExamResult(msgspec.Struct, rename="camel"):
    """The exam of the current endpoint and model.

    ``cause`` is the reason for a postponement, as in the errors of Assist.
    """

    state: Literal["none", "running", "postponed", "passed", "failed"]
    failed: list[FailedQuestion] = []
    cause: str = ""


class _ExamRecord(msgspec.Struct, array_like=True):
    """Fits into the 255 characters of a stored value. A choice is the index of a passage."""

    is_passed: bool = False  # it stays during a repeat
    is_open: bool = True
    choices: list[int | None] = []
    cause: str = ""
    retries: int = 0
    retry_ms: int = 0


@functools.cache
def load_paper() -> ExamPaper:
    text = Path(__file__).with_name("exam.toml").read_text(encoding="utf-8")
    return msgspec.convert(tomllib.loads(text), ExamPaper)


@functools.cache
def _paper_version() -> str:
    """Stored choices mean nothing for other questions."""
    return digest(repr(load_paper()))[:8]


def _list_failed(choices: Sequence[int | None]) -> list[FailedQuestion]:
    paper = load_paper()
    titles = (None if index is None else list(paper.passages)[index] for index in choices)
    return [
        FailedQuestion("\n".join(question.messages), question.answer, title)
        for question, title in zip(paper.questions, titles, strict=False)
        if title != question.answer
    ]


def _add_choice(record: _ExamRecord, choice: int | None) -> _ExamRecord:
    """The exam ends as soon as it is failed: by a wrong passage, or by declining most answers."""
    questions, choices = load_paper().questions, [*record.choices, choice]
    failed = _list_failed(choices)
    answerable = sum(one.answer is not None for one in questions)
    if any(one.chosen for one in failed) or len(failed) > answerable / 2:
        return _ExamRecord(is_passed=False, is_open=False, choices=choices)
    is_open = len(choices) < len(questions)
    return _ExamRecord(is_passed=record.is_passed or not is_open, is_open=is_open, choices=choices)


def _postpone(record: _ExamRecord, cause: FailureReason, now_ms: int) -> _ExamRecord:
    retries = 0 if cause in _UNSENT else record.retries
    retry_ms = now_ms + backoff.exponential(retries, FIRST_RETRY_MS, LONGEST_RETRY_MS)
    return msgspec.structs.replace(
        record, cause=cause.name.lower(), retries=retries + 1, retry_ms=retry_ms
    )


def _decode(value: str | None) -> _ExamRecord:
    return msgspec.json.decode(value, type=_ExamRecord) if value else _ExamRecord()


def _replace(transactions: Transactions, key: str, old: _ExamRecord, new: _ExamRecord) -> None:
    """Store ``new``, unless another node has changed the record."""
    with transactions.write():
        if _decode(key_values.lock(transactions.database, key, "")) == old:
            key_values.put(transactions.database, key, msgspec.json.encode(new).decode())


class Exam:
    """Every node runs ``task``, which also notices the results of other nodes."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._lease = Lease(services.store, _KEY, secrets.token_hex(8))
        self._passed_key = ""
        self.task = PeriodicTask(
            JOB_NAME, self._run, lambda: POLL_INTERVAL_S, is_needed=lambda: self._is_on
        )

    @property
    def is_passed(self) -> bool:
        """Whether the current endpoint and model have passed, as of this node's last poll."""
        return self._passed_key == self._key

    @property
    def _key(self) -> str:
        return f"{_KEY}_{_paper_version()}_{fingerprint(self._services.config.assist)}"

    @property
    def _is_on(self) -> bool:
        services = self._services
        is_off = services.config.assist.first_answers == "off"
        return not is_off and is_connected(services.settings.merged)

    async def read(self) -> ExamResult:
        """While first answers are off, an unfinished exam has the state ``none``."""
        record = await self._load(self._key)
        if not record.is_open:
            failed = [] if record.is_passed else _list_failed(record.choices)
            return ExamResult("passed" if record.is_passed else "failed", failed)
        if not self._is_on:
            return ExamResult("none")
        return ExamResult("postponed" if record.cause else "running", cause=record.cause)

    async def repeat(self) -> None:
        """Begin again, or continue a postponed exam now. It runs while first answers are on."""
        old = await self._load(key := self._key)
        new = _ExamRecord(is_passed=old.is_passed, choices=old.choices if old.is_open else [])
        await self._services.store.write(_replace, key, old, new)
        self.task.run_soon()

    async def _load(self, key: str) -> _ExamRecord:
        record = _decode(await self._services.store.read(key_values.get, key))
        if key == self._key:
            self._passed_key = key if record.is_passed else ""
        return record

    def _is_due(self, record: _ExamRecord) -> bool:
        wait_ms = record.retry_ms - self._services.clock.now_ms()
        return record.is_open and not 0 < wait_ms <= LONGEST_RETRY_MS  # the clock can be set back

    async def _run(self) -> None:
        key = self._key
        if not self._is_due(await self._load(key)) or not await self._lease.acquire_or_renew():
            return
        asking = asyncio.create_task(self._ask_all(key))
        try:
            while self._is_current(key) and await self._lease.acquire_or_renew():
                await asyncio.wait([asking], timeout=_RENEW_INTERVAL_S)
                if asking.done():
                    asking.result()
                    break
        finally:
            asking.cancel()
            await asyncio.gather(asking, return_exceptions=True)
        await self._lease.release()

    def _is_current(self, key: str) -> bool:
        return self._is_on and key == self._key

    async def _ask_all(self, key: str) -> None:
        services, paper = self._services, load_paper()
        passages = [f"{title}: {text}" for title, text in paper.passages.items()]
        while self._is_due(old := await self._load(key)) and self._is_current(key):
            question = choosing.write_question(paper.questions[len(old.choices)].messages)
            try:
                async with services.component(LanguageModel).session(Charge.OWNER) as model:
                    new = _add_choice(old, await choosing.ask(model, passages, question))
            except ModelFailure as failure:
                new = _postpone(old, failure.cause, services.clock.now_ms())
            await services.store.write(_replace, key, old, new)
