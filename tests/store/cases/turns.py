"""Plays stories between a customer, two agents and two bots, one word for each step."""

import contextlib
import itertools

from msgspec.structs import replace

from tests.store.stores import change_rules, draft, opened, store_draft
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, bots
from zmqchat.store.cases import bot_work, case_entries, cases, topics
from zmqchat.store.cases import case_events as events
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import edits, scheduled, scheduled_answers

ANNA, BOT, OTHER_BOT = Author("anna", "Anna"), Author("faq", "FAQ"), Author("gpt", "GPT")
DAY_MS = 86_400_000
_BY_ANNA = {"author": "anna", "by_desk": True, "agent": "Anna"}
_BY_BOT = {"author": "faq", "by_desk": True, "agent": "FAQ", "assigns_case": False, "by_bot": True}
MESSAGES = {
    "ask": {"msg": "Where is it?"},
    "person": {"msg": "Talk to a person", "wants_person": True},
    "reply": {"msg": "And the bill?", "replies_to_person": True},
    "thanks": {"msg": "Thanks!"},
    "solved": {"msg": "That solved it"},
    "answer": {"msg": "On its way.", **_BY_ANNA},
    "template": {"msg": "We are open.", "is_interim": True, **_BY_ANNA},
    "bot": {"msg": "See our FAQ.", **_BY_BOT},
    "shall": {"msg": "Shall I cancel it?", **_BY_BOT},
    "notice": {"msg": "It has shipped.", "is_interim": True, **_BY_BOT},
}
# Anna's actions. With the prefix "bot_", they are the bot's.
ACTIONS = {
    "take": events.Take,
    "give": lambda by: events.Give(by, "ben"),
    "give_bot": lambda by: events.Give(by, "faq"),
    "give_other_bot": lambda by: events.Give(by, "gpt"),
    "give_team": lambda by: events.Give(by, team="sales"),
    "give_back": events.GiveBack,
    "done": events.Close,
    "reopen": events.Reopen,
    "wait": events.MarkUnanswered,
    "guarded_wait": lambda by: events.MarkUnanswered(by, is_guarded=True),
    "urgent": events.MarkUrgent,
    "snooze": events.Snooze,
    "unsnooze": events.Unsnooze,
    "block": events.Block,
    "spam": events.BlockSpam,
    "note": lambda by: events.AddNote(by, "A VIP"),
}


class Turns:
    """Each step takes a millisecond, and ``+n`` takes n. ``x:n`` refers to message n."""

    def __init__(self, now_ms):
        self.store, self.now_ms, self.name, self.stored = None, now_ms, "", None
        self._names = (f"u{number}" for number in itertools.count(1))

    async def play(self, story):
        """Begin a new conversation, and return its case."""
        self.name = next(self._names)
        return await self.go_on(story)

    async def go_on(self, story):
        for word in story.split():
            self.now_ms += int(word) if word.startswith("+") else 1
            verb, _, seq = word.partition(":")
            if verb in MESSAGES:
                await self.say(self.draft(verb, reply_to=int(seq) if seq else None))
            elif (name := verb.removeprefix("bot_")) in ACTIONS:
                await self.act(ACTIONS[name](ANNA if name == verb else BOT))
            elif not word.startswith("+"):
                await getattr(self, f"_{verb}")(*map(int, seq.split()))
        return await self.store.read(case_entries.read_case, self.name)

    def draft(self, kind, **fields):
        message = draft(self.name, "", agent=MESSAGES[kind].get("author"))
        return replace(message, **MESSAGES[kind] | fields)

    async def say(self, message):
        self.stored = await store_draft(self.store, message)
        if self.stored.is_confirmation:
            await self.store.write(bot_work.close_confirmed, self.name)
        return self.stored.message

    async def act(self, action):
        if "seen" in action.__struct_fields__:
            action = replace(action, seen=(await self.row()).assignee)
        return await self.store.write(cases.act, self.name, action)

    async def row(self):
        return await self.store.read(topics.find_conversation, self.name)

    async def entries(self):
        return await self.store.read(case_entries.list_entries, self.name)

    async def _assign(self):
        version = (await self.row()).case_version
        await self.store.write(
            cases.handle, self.name, events.Reassign(version, "ben", "available")
        )

    async def _share(self):
        event = events.Reassign((await self.row()).case_version, "ben", None, ANNA)
        await self.store.write(cases.handle, self.name, event)

    async def _wake(self):
        self.now_ms += DAY_MS
        await self.store.write(cases.handle, self.name, events.SnoozeDue())

    async def _type(self):
        await self.store.write(cases.record_typing, self.name)

    async def _bot_withdraw(self, seq):
        await self.store.write(edits.change, self.name, seq, "faq", None)

    async def _schedule(self, quoted=None, kind="answer"):
        self._later = self.draft(kind, client_id=f"later-{self.name}", reply_to=quoted)
        options = {"is_held": False, "node": 1, "max_scheduled": 99}
        await self.store.write(scheduled.add, self._later, 2**42, **options)

    async def _bot_schedule(self, quoted=None):
        await self._schedule(quoted, "bot")

    async def _send(self):
        due = await self.store.write(scheduled.release, self._later.author, self._later.client_id)
        await self.store.write(scheduled_answers.confirm, due, (await self.say(due.draft)).seq)


@contextlib.asynccontextmanager
async def open_turns(db, now_ms=10**12):
    turns = Turns(now_ms)
    async with opened(db, clock=lambda: turns.now_ms) as store:
        turns.store = store
        for name in ("anna", "ben"):
            await store.write(accounts.add_user, name, role=Role.AGENT, password=None)
        for bot in (BOT, OTHER_BOT):
            await store.write(bots.renew, *bot)
        viewers = {name: Viewer(name, is_bot=True) for name, _ in (BOT, OTHER_BOT)}
        change_rules(store, viewers=viewers, bots_answer_until_ms=2**62, keep_done_on_thanks=True)
        yield turns
