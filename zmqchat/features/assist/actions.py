"""What the model does for an agent. Each action takes redacted text, and only returns text."""

import msgspec

from zmqchat.features.assist import prompts, sources
from zmqchat.features.assist.checks import find_unsupported
from zmqchat.features.assist.context import CurrentTopic
from zmqchat.features.assist.endpoint import ModelSession, estimate_tokens
from zmqchat.features.assist.translation import Untranslatable, name_language, translate
from zmqchat.features.replies.language_names import parse_language
from zmqchat.features.replies.library import pick_language
from zmqchat.features.replies.records import Reply

MAX_OUTPUT_TOKENS = 600  # of a draft or a summary


class GeneratedText(msgspec.Struct):
    """Plain text. ``unsupported`` lists its numbers, addresses and links that are in no source."""

    text: str
    unsupported: list[str]


class TranslatedMessage(GeneratedText):
    """``language`` is that of the original, if the model has named it."""

    language: str | None


class TranslatedAnswer(GeneratedText):
    """An answer in ``language``, and its translation ``back`` into the agent's."""

    language: str
    back: str


class GeneratedSummary(GeneratedText):
    """If ``partial``, the model has not read all messages."""

    partial: bool


class DraftSource(msgspec.Struct):
    """A saved reply or an article; ``id`` is its key."""

    id: str
    title: str


class GeneratedDraft(GeneratedText):
    """The model has read the ``sources``; if ``partial``, not all messages."""

    partial: bool
    sources: list[DraftSource]


async def translate_text(model: ModelSession, original: str, language: str) -> GeneratedText:
    text = await translate(model, original, language)
    return GeneratedText(text, await model.compute(find_unsupported, text, original))


async def translate_message(model: ModelSession, original: str, language: str) -> TranslatedMessage:
    named = await name_language(model, original)
    result = await translate_text(model, original, language)
    return TranslatedMessage(result.text, result.unsupported, named)


async def translate_answer(
    model: ModelSession, topic: CurrentTopic, answer: str, language: str | None, agent_language: str
) -> TranslatedAnswer:
    language = (
        language
        or await name_language(model, "\n".join(topic.questions[::-1][:3]))
        or parse_language(topic.chat_language)
    )
    if language is None:
        detail = "expected a language tag, since the customer's language is unknown"
        raise Untranslatable("language", detail, reason="language_unknown")
    result = await translate_text(model, answer, language)
    back = await translate(model, result.text, agent_language)
    return TranslatedAnswer(result.text, result.unsupported, language, back)


async def summarise(model: ModelSession, topic: CurrentTopic, language: str) -> GeneratedSummary:
    system = prompts.instruct(prompts.SUMMARISE, language)
    budget = model.max_prompt_tokens - estimate_tokens(system)
    transcript = await model.compute(prompts.write_transcript, topic, budget)
    text = await model.complete(system, transcript.text, max_tokens=MAX_OUTPUT_TOKENS)
    unsupported = await model.compute(find_unsupported, text, transcript.text)
    return GeneratedSummary(text, unsupported, transcript.is_partial)


async def draft(
    model: ModelSession, topic: CurrentTopic, replies: list[Reply], language: str
) -> GeneratedDraft:
    system = prompts.instruct(prompts.DRAFT, language)
    budget = model.max_prompt_tokens - estimate_tokens(system)
    texts = await model.compute(sources.write, replies, language, budget * 3 // 5)
    facts = "".join(texts)
    transcript = await model.compute(
        prompts.write_transcript, topic, budget - estimate_tokens(facts)
    )
    text = await model.complete(system, facts + transcript.text, max_tokens=MAX_OUTPUT_TOKENS)
    trusted = facts + transcript.answers
    unsupported = await model.compute(find_unsupported, text, trusted, transcript.text)
    listed = [DraftSource(one.key, one.title(pick_language(one, language))) for one in replies]
    return GeneratedDraft(text, unsupported, transcript.is_partial, listed[: len(texts)])
