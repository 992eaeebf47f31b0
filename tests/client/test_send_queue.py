"""The rules of `SendQueue`: order, retries, and waiting for the queue to empty."""

import asyncio
import gc

import pytest

from tests.support.client import DESK, until
from tests.support.processes import PATIENCE_S
from zmqchat.client import ErrorCode, Refused, Unanswered, Unreachable, outbox
from zmqchat.protocol.client_events import Send

BUSY, LIMITED = Refused(ErrorCode.BUSY), Refused(ErrorCode.RATE_LIMITED)
FINAL = Refused(ErrorCode.EMPTY_MESSAGE)


class Attempts:
    """A queue with two retries, whose attempts end when the test provides ``results``."""

    def __init__(self, *results):
        self.sent, self.results = [], asyncio.Queue()
        self.queue = outbox.SendQueue(self._attempt, retries=2, timeout_s=PATIENCE_S)
        self.end(*results)

    async def _attempt(self, request, _schedule):
        self.sent.append(request.msg)
        if isinstance(result := await self.results.get(), Exception):
            raise result
        return result

    def put(self, text, to="u1", client_id="c1"):
        return self.queue.put(to, Send(text, DESK, to, client_id), None)

    def end(self, *results):
        for result in results:
            self.results.put_nowait(result)

    async def have_sent(self, *texts):
        await until(f"{texts}", lambda: self.sent == list(texts), lambda: self.sent)


@pytest.fixture(autouse=True)
def _no_delays(monkeypatch):
    monkeypatch.setattr(outbox, "retry_delay_s", lambda _failures: 0)
    monkeypatch.setattr(outbox, "RATE_LIMIT_DELAY_S", 0)


async def test_finish_waits_for_the_queue_or_for_its_timeout():
    attempts = Attempts()
    await attempts.queue.finish()
    outcomes = [attempts.put("one"), attempts.put("two")]
    await attempts.queue.finish(0.01)
    assert not any(outcome.done() for outcome in outcomes)
    attempts.end(1, 2)
    await attempts.queue.finish()
    assert [outcome.result() for outcome in outcomes] == [1, 2]


async def test_message_waits_for_its_conversation_and_for_its_client_id():
    attempts = Attempts()
    attempts.put("first")
    attempts.put("same conversation", client_id="c2")
    attempts.put("same id", to="u2")
    attempts.put("unrelated", to="u3", client_id="c3")
    await attempts.have_sent("first", "unrelated")
    attempts.end(1, 2, 3, 4)
    await attempts.queue.finish()
    assert len(attempts.sent) == 4


@pytest.mark.parametrize("result", [1, FINAL])
async def test_cancelled_messages_neither_start_nor_stop_the_queue(result):
    attempts = Attempts()
    running, waiting, last = (attempts.put(text) for text in ("running", "waiting", "last"))
    await attempts.have_sent("running")
    running.cancel()
    waiting.cancel()
    attempts.end(result, 2)
    assert await asyncio.wait_for(last, PATIENCE_S) == 2
    assert attempts.sent == ["running", "last"]


@pytest.mark.parametrize(
    ("results", "expected"),
    [
        ([FINAL], Refused),
        ([ValueError()], ValueError),
        ([BUSY, LIMITED, BUSY], Refused),
        ([TimeoutError(), FINAL], Refused),
        ([TimeoutError(), BUSY, BUSY], Unanswered),
        ([BUSY, Unreachable("gone"), BUSY], Unanswered),
    ],
)
async def test_only_temporary_failures_are_retried(results, expected):
    attempts = Attempts(*results, "too late")
    with pytest.raises(expected):
        await attempts.put("one")
    assert len(attempts.sent) == len(results)


async def test_only_a_rate_limit_adds_its_delay(monkeypatch):
    delays, sleep = [], asyncio.sleep
    monkeypatch.setattr(outbox, "RATE_LIMIT_DELAY_S", 7)
    with monkeypatch.context() as clock:
        clock.setattr(asyncio, "sleep", lambda delay_s: delays.append(delay_s) or sleep(0))
        assert await Attempts(BUSY, LIMITED, 1).put("one") == 1
    assert delays == [0, 0, 7]


async def test_message_without_an_id_is_sent_once():
    attempts = Attempts(None, BUSY, 1)
    sent, refused = (attempts.put(text, client_id=None) for text in ("sent", "refused"))
    with pytest.raises(Refused):
        await refused
    assert sent.cancelled()


async def test_failure_that_is_never_awaited_is_not_reported():
    reports = []
    asyncio.get_running_loop().set_exception_handler(lambda _, report: reports.append(report))
    attempts = Attempts(ValueError())
    attempts.put("one")
    await attempts.queue.finish()
    assert attempts.sent == ["one"]
    gc.collect()
    assert reports == []
