"""The model's own record of whose turn it is, after docs/developers/bots.md."""

import dataclasses

GRACE_MS = 2500
TAKE_MS = 30_000
MAX_WORK_MS = 120_000
AFTER_ANSWER_MS = 86_400_000


@dataclasses.dataclass
class Turn:
    """Between ``is_persons`` and ``may_be_persons``, the product may choose."""

    is_persons: bool = False
    may_be_persons: bool = False  # a person has had something to do with the topic
    answered_ms: int = 0  # when an agent last answered, in any topic
    bot_until_ms: int = 0  # no bot may hold the customer for longer

    def give_to_person(self) -> None:
        self.is_persons = self.may_be_persons = True

    def answer_by_agent(self, now_ms: int, *, is_done: bool) -> None:
        self.answered_ms, self.may_be_persons = now_ms, True
        self.is_persons |= not is_done

    def begin_topic(self, now_ms: int) -> None:
        self.is_persons = self.may_be_persons = now_ms < self.answered_ms + AFTER_ANSWER_MS

    def allow_bot(self, until_ms: int) -> None:
        self.bot_until_ms = max(self.bot_until_ms, until_ms)

    def end_topic(self) -> None:
        self.is_persons, self.bot_until_ms = False, 0
