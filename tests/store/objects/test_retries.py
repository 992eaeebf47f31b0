"""The patience of a long command."""

from types import SimpleNamespace

from zmqchat.store.objects import retries
from zmqchat.store.objects.failures import BucketBusyError


def test_a_transfer_that_fails_late_is_repeated(monkeypatch):
    elapsed = []
    clock = SimpleNamespace(sleep=elapsed.append, monotonic=lambda: sum(elapsed))
    monkeypatch.setattr(retries, "time", clock)

    def stall_once():
        if not elapsed:
            elapsed.append(retries.PATIENCE_S + 1)
            raise BucketBusyError("timeout")
        return "stored"

    assert retries.BucketRetries(retries.PATIENCE_S).run(stall_once) == "stored"
