"""Order and limits of the writer's queue."""

import threading
import time

from tests.support.processes import PATIENCE_S
from zmqchat.store.db.queue import Job, JobQueue, ReadMarkJob
from zmqchat.store.db.records import Side


def job(seq: int, size: int = 10) -> ReadMarkJob:
    """Return a job that is identified by its seq."""
    return ReadMarkJob("u1", Side.DESK, seq, print, size)


def seqs(jobs: list[Job]) -> list[int]:
    return [each.seq for each in jobs if isinstance(each, ReadMarkJob)]


def test_jobs_are_taken_in_order_and_in_batches() -> None:
    """A batch ends at its number of jobs, or with the job that fills up its bytes."""
    queue = JobQueue(max_jobs=100, max_bytes=10_000)
    for seq in range(7):
        assert queue.put(job(seq))
    assert seqs(queue.take(3, 1000)) == [0, 1, 2]
    assert seqs(queue.take(100, 15)) == [3, 4]
    assert seqs(queue.take(100, 1000)) == [5, 6]


def test_taken_jobs_count_until_finished() -> None:
    queue = JobQueue(max_jobs=2, max_bytes=1000)
    assert [queue.put(job(seq)) for seq in range(3)] == [True, True, False]
    taken = queue.take(1, 1000)
    assert not queue.put(job(3))
    queue.mark_finished(taken)
    assert len(queue) == 1
    assert queue.put(job(4))


def test_queue_is_bounded_in_bytes() -> None:
    queue = JobQueue(max_jobs=100, max_bytes=100)
    assert queue.put(job(1, size=60))
    assert not queue.put(job(2, size=41))
    assert queue.put(job(3, size=40))


def test_closed_queue_can_be_drained() -> None:
    queue = JobQueue(max_jobs=100, max_bytes=1000)
    queue.put(job(1))
    queue.close()
    queue.close()
    assert not queue.put(job(2))
    assert seqs(queue.take(100, 1000)) == [1]
    assert queue.take(100, 1000) == []
    assert queue.take(100, 1000) == []


def test_take_blocks_until_job_or_close() -> None:
    queue = JobQueue(max_jobs=100, max_bytes=1000)
    taken: list[list[Job]] = []
    thread = threading.Thread(target=lambda: taken.extend(iter(lambda: queue.take(100, 1000), [])))
    thread.start()
    for seq in range(50):
        queue.put(job(seq))
        queue.wake()
    while len(taken) == 0 or seqs(taken[-1])[-1] < 49:
        assert thread.is_alive()
        time.sleep(0.001)
    queue.close()
    thread.join(PATIENCE_S)
    assert not thread.is_alive()
    assert [seq for jobs in taken for seq in seqs(jobs)] == list(range(50))
