"""REST API for translations, drafts and summaries. Closing a request cancels it."""

from collections.abc import Awaitable, Callable
from typing import override

import msgspec

from zmqchat.config.formats import LANGUAGE
from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.features.assist import actions, context, sources
from zmqchat.features.assist.endpoint import LanguageModel, ModelSession
from zmqchat.features.assist.translation import check_length
from zmqchat.i18n.language_files import normalize_tag
from zmqchat.protocol.client_events import Seq
from zmqchat.protocol.names import get_customer_site
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.cancelling import CancellingHandler
from zmqchat.web.rest.operations import operation


class OutputLanguage(msgspec.Struct, forbid_unknown_fields=True):
    """The tag of the language to write in."""

    language: str


class MessageToTranslate(OutputLanguage):
    """A message, and the language to translate it into."""

    seq: Seq


class TextToTranslate(OutputLanguage):
    """A text, and the language to translate it into."""

    text: str


class AnswerToTranslate(msgspec.Struct, forbid_unknown_fields=True, rename="camel"):
    """An unsent answer. ``language`` is the customer's."""

    text: str
    agent_language: str
    language: str | None = None


class _ActionHandler(CancellingHandler):
    async def _read_thread(self, customer: str) -> context.CurrentTopic:
        thread = await self.services.store.searches.read(context.read_thread, customer, self.viewer)
        await self._log_opened(thread)
        if not thread.turns:
            raise Refused(ErrorCode.NOT_FOUND, f"there are no current messages with {customer!r}")
        return thread

    async def _log_opened(self, topic: context.CurrentTopic) -> None:
        for name in topic.conversations:
            await self.log_read(ReadKind.OPENED, name)

    async def _parse_text(self, text: str) -> str:
        check_length(text)
        if not text.strip():
            raise InvalidField("text", "expected a text that is not blank")
        redacting = self.services.store.searches.compute(context.redact, text)
        return await self.while_connected(redacting)

    async def _run(self, action: Callable[[ModelSession], Awaitable[object]]) -> None:
        """``action`` reads its own input, so that a refusal as busy costs little."""

        async def in_session() -> object:
            async with self.services.component(LanguageModel).session(self.caller.user) as model:
                return await action(model)

        self.respond(await self.while_connected(in_session()))


class MessageTranslationHandler(_ActionHandler):
    """The translation of a stored message."""

    @override
    @operation(
        "/api/conversations/{user}/assist/translation",
        Right.AGENT,
        "Translate a message",
        request=MessageToTranslate,
        response=actions.TranslatedMessage,
    )
    async def post(self, user: str) -> None:
        customer, body = await self.checked_conversation(user), self.parse_body(MessageToTranslate)
        language = _parse_tag(body.language)

        async def translate(model: ModelSession) -> actions.TranslatedMessage:
            text = await self.services.store.searches.read(context.read_text, customer, body.seq)
            check_length(text)
            await self.log_read(ReadKind.OPENED, customer)
            return await actions.translate_message(model, text, language)

        await self._run(translate)


class AnswerTranslationHandler(_ActionHandler):
    """The translation of an unsent answer."""

    @override
    @operation(
        "/api/conversations/{user}/assist/answer",
        Right.AGENT,
        "Translate an answer and translate it back, without sending it",
        request=AnswerToTranslate,
        response=actions.TranslatedAnswer,
    )
    async def post(self, user: str) -> None:
        """Without `language`, the model names that of the customer's last messages.

        If it names none and the chat has none, `data.reason` is `language_unknown`.
        """
        customer, body = await self.checked_conversation(user), self.parse_body(AnswerToTranslate)
        language = _parse_tag(body.language) if body.language else None
        own = _parse_tag(body.agent_language, "agentLanguage")
        text = await self._parse_text(body.text)

        async def translate(model: ModelSession) -> actions.TranslatedAnswer:
            topic = await self.services.store.searches.read(context.read_topic, customer)
            await self._log_opened(topic)
            return await actions.translate_answer(model, topic, text, language, own)

        await self._run(translate)


class AnswerDraftHandler(_ActionHandler):
    """The draft of an answer."""

    @override
    @operation(
        "/api/conversations/{user}/assist/draft",
        Right.AGENT,
        "Draft an answer from the conversation, saved replies and articles",
        request=OutputLanguage,
        response=actions.GeneratedDraft,
    )
    async def post(self, user: str) -> None:
        """Links and addresses that only the customer has written are `unsupported`.

        The model reads all topics of an e-mail conversation, and up to 10 duplicates from the same
        address that the caller may see. Of a chat, it reads only the current topic. `partial` also
        reports any other duplicate, and the earlier topics of a chat.
        """
        customer = await self.checked_conversation(user)
        language = _parse_tag(self.parse_body(OutputLanguage).language)

        async def draft(model: ModelSession) -> actions.GeneratedDraft:
            topic = await self._read_thread(customer)
            site = get_customer_site(customer)
            replies = await sources.find(self.services, model, self.viewer, site, topic.questions)
            return await actions.draft(model, topic, replies, language)

        await self._run(draft)


class TopicSummaryHandler(_ActionHandler):
    """The summary of a conversation."""

    @override
    @operation(
        "/api/conversations/{user}/assist/summary",
        Right.AGENT,
        "Summarise the conversation, without storing the summary",
        request=OutputLanguage,
        response=actions.GeneratedSummary,
    )
    async def post(self, user: str) -> None:
        """The model reads the same messages as for a draft."""
        customer = await self.checked_conversation(user)
        language = _parse_tag(self.parse_body(OutputLanguage).language)

        async def summarise(model: ModelSession) -> actions.GeneratedSummary:
            topic = await self._read_thread(customer)
            return await actions.summarise(model, topic, language)

        await self._run(summarise)


class TextTranslationHandler(_ActionHandler):
    """The translation of a text outside a conversation."""

    @override
    @operation(
        "/api/assist/translation",
        Right.AGENT,
        "Translate a text, such as an article",
        request=TextToTranslate,
        response=actions.GeneratedText,
    )
    async def post(self) -> None:
        """A long text is translated in parts, or refused with `too_long` in `data.reason`."""
        body = self.parse_body(TextToTranslate)
        language = _parse_tag(body.language)
        text = await self._parse_text(body.text)
        await self._run(lambda model: actions.translate_text(model, text, language))


def _parse_tag(text: str, field: str = "language") -> str:
    if not LANGUAGE.is_valid(tag := normalize_tag(text)):
        raise InvalidField(field, f"expected a language tag such as de or pt-br, got {text[:40]!r}")
    return tag
