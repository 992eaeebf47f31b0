"""REST API for suggested replies and their examples. For agents only."""

from itertools import takewhile
from typing import Literal, override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.replies import queries as replies
from zmqchat.features.replies.library import Library
from zmqchat.features.replies.records import Reply
from zmqchat.features.suggestions import examples, questions
from zmqchat.features.suggestions.examples import LearnedExamples
from zmqchat.features.suggestions.question_text import essence
from zmqchat.features.suggestions.questions import NO_REPLY, AskedQuestion
from zmqchat.features.suggestions.reply_text import choose_language
from zmqchat.features.suggestions.suggester import Suggester
from zmqchat.protocol.client_events import Number, Seq
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.cases import topics
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import customer_profile
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import HEX_ID, operation
from zmqchat.web.server.http import MAX_MESSAGE_BODY_BYTES


class SuggestedReply(msgspec.Struct):
    """A reply that fits the message ``seq``. Scores are comparable only within one response."""

    name: str
    key: str
    title: str
    text: str
    language: str
    score: float
    seq: int


class SuggestionFeedback(msgspec.Struct, forbid_unknown_fields=True):
    """The reply ``name`` was used for the last question up to ``seq``, or none fitted."""

    act: Literal["used", "none"]
    name: str | None = None
    seq: Seq | None = None


class ExampleRemoval(msgspec.Struct, forbid_unknown_fields=True):
    """The id of an example to remove."""

    remove: Number


class SuggestionsHandler(ApiHandler):
    """The suggestions for a conversation."""

    @override
    @operation(
        "/api/conversations/{user}/suggestions",
        Right.AGENT,
        "Suggest up to three replies for the customer's open question, best first",
        response=list[SuggestedReply],
    )
    async def get(self, user: str) -> None:
        """Without the model, replies are matched by their words."""
        customer, services = await self.checked_conversation(user), self.services
        among = await services.component(Library).read()
        asked = await services.store.read(questions.read_open, customer) if among else []
        unrejected = takewhile(lambda question: question.reply != NO_REPLY, reversed(asked))
        texts = [question.text for question in unrejected][::-1]
        scored = await services.component(Suggester).for_desk(texts, among, self.viewer)
        self.respond(await services.store.read(_describe, asked[-1], scored) if scored else [])

    @override
    @operation(
        "/api/conversations/{user}/suggestions",
        Right.AGENT,
        "Report that a reply was used, or that no suggestion fits",
        request=SuggestionFeedback,
        response=None,
    )
    async def post(self, user: str) -> None:
        """`act` is `used`, with the reply's `name`, or `none`. The question becomes an example."""
        customer, store = await self.checked_conversation(user), self.services.store
        body = self.parse_body(SuggestionFeedback)
        if (body.act == "used") != (body.name is not None):
            raise Refused(ErrorCode.BAD_ARGUMENT, "expected `name` with `used`, and only with it")
        if await store.read(topics.find_conversation, customer) is None:
            raise Refused(ErrorCode.NOT_FOUND, f"there is no conversation with {customer!r}")
        reply = None if body.name is None else await _find_reply(self, "name", body.name)
        if reply:
            await store.write(replies.count_use, reply.key)
        if asked := await store.read(questions.read_last, customer, body.seq):
            await self.services.component(Suggester).learn(asked, reply, self.viewer)
        self.respond(None)


class ReplyExamplesHandler(ApiHandler):
    """The learned examples of a reply."""

    @override
    @operation(
        "/api/replies/{id}/examples",
        Right.AGENT,
        "List the newest 50 questions that were answered with a reply",
        response=LearnedExamples,
        params={"id": HEX_ID},
    )
    async def get(self, key: str) -> None:
        """`id` is the reply's `key`."""
        reply = await _find_reply(self, "key", key)
        found = await self.services.store.read(examples.list_for_reply, key, self.viewer)
        if found.examples:
            await self.log_read(ReadKind.SEARCHED, detail=f"/{reply.name}")
        await self.respond_large(found)

    @override
    @operation(
        "/api/replies/{id}/examples",
        Right.AGENT,
        "Remove a learned example, and list the others",
        request=ExampleRemoval,
        response=LearnedExamples,
        params={"id": HEX_ID},
        max_body=MAX_MESSAGE_BODY_BYTES,
    )
    async def post(self, key: str) -> None:
        body = self.parse_body(ExampleRemoval)
        await self.services.store.write(examples.remove, key, body.remove, self.viewer)
        await self.get(key)


async def _find_reply(handler: ApiHandler, field: Literal["name", "key"], value: str) -> Reply:
    for reply in await handler.services.component(Library).read():
        if getattr(reply, field) == value:
            return reply
    raise Refused(ErrorCode.NOT_FOUND, f"there is no reply with the {field} {value[:64]!r}")


def _describe(
    database: Database, question: AskedQuestion, scored: list[tuple[Reply, float]]
) -> list[SuggestedReply]:
    visit, found = customer_profile.find(database, question.customer).visit, []
    for reply, score in scored:
        tag = choose_language(reply, essence(question.text), visit.chat_language or visit.language)
        title, text = reply.title(tag), reply.texts[tag]
        found.append(
            SuggestedReply(reply.name, reply.key, title, text, tag, round(score, 3), question.seq)
        )
    return found
