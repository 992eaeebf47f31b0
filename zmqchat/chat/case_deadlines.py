"""Adds the deadline to CASE events, on the node that sends them to its agents."""

import logging
from collections.abc import Callable
from typing import Any

import msgspec
from msgspec.structs import replace

from zmqchat.errors import StoreUnavailable
from zmqchat.protocol.cases import Case
from zmqchat.store.database import Store
from zmqchat.store.queue.deadlines import (
    may_have_other_start,
    may_have_window,
    plain_deadline,
    with_deadlines,
)
from zmqchat.tasks import Tasks

log = logging.getLogger(__name__)


class CaseDeadlines:
    """Passes each event on to ``send``, in order within its conversation.

    An event waits for the database only if a reply window or a wait's marks may set its deadline.
    """

    def __init__(self, store: Store, tasks: Tasks, send: Callable[[str, bytes], None]) -> None:
        self._store = store
        self._tasks = tasks
        self._send = send
        self._pending: dict[str, list[tuple[Any, Case]]] = {}

    def is_waiting(self) -> bool:
        return bool(self._pending)

    def add(self, conversation: str, body: bytes) -> None:
        try:
            event = msgspec.json.decode(body)  # untyped, to keep the fields of a newer release
            case = msgspec.convert(event["data"]["case"], Case)
            deadline = plain_deadline(self._store.deadline_rules, conversation, case)
        except msgspec.DecodeError, KeyError, TypeError, ValueError:
            # An event in an unknown format is passed on unchanged, like any other mesh frame.
            self._send(conversation, body)
            return
        has_window = may_have_window(self._store, conversation)
        if has_window or may_have_other_start(conversation, case) or conversation in self._pending:
            is_idle = not self._pending
            events = self._pending.setdefault(conversation, [])
            events.append((event, replace(case, deadline=deadline)))
            if is_idle:
                self._tasks.spawn(self._complete_pending())
        else:
            self._complete(conversation, event, deadline)

    async def _complete_pending(self) -> None:
        while self._pending:
            cases = {name: events[0][1] for name, events in self._pending.items()}
            try:
                cases = await with_deadlines(self._store, cases)
            except StoreUnavailable as error:
                log.warning("cannot read the details of deadlines, sending plain ones: %s", error)
            except Exception:  # ending this task would hold back all later events
                log.exception("cannot compute deadlines, sending plain ones")
            for name, case in cases.items():
                event, _ = self._pending[name].pop(0)
                if not self._pending[name]:
                    del self._pending[name]
                self._complete(name, event, case.deadline)

    def _complete(self, conversation: str, event: Any, deadline: str | None) -> None:
        event["data"]["case"]["deadline"] = deadline
        self._send(conversation, msgspec.json.encode(event))
