"""Lets the model translate a text of any permitted length, and name a text's language."""

import contextlib
from collections.abc import Iterator

import msgspec

from zmqchat.errors import InvalidField
from zmqchat.features.assist import prompts
from zmqchat.features.assist.completions import decode_output
from zmqchat.features.assist.endpoint import ModelSession, estimate_tokens
from zmqchat.features.assist.failures import FailureReason, ModelFailure
from zmqchat.features.replies.language_names import parse_language
from zmqchat.i18n.catalogues import languages

MAX_TEXT_CHARS = 20_000
MAX_PARTS = 40  # each is one request
_MAX_PART_TOKENS = 1200
_SAMPLE_TOKENS = 150  # enough to name a language


class Untranslatable(InvalidField):
    """A refusal with a ``reason`` that pages can explain."""

    def __init__(self, field: str, problem: str, *, reason: str) -> None:
        super().__init__(field, problem, reason=reason)
        self.data = {"reason": reason}


class _NamedLanguage(msgspec.Struct):
    language: str


def check_length(text: str) -> None:
    if len(text) > MAX_TEXT_CHARS:
        detail = f"expected at most {MAX_TEXT_CHARS} characters, got {len(text)}"
        raise Untranslatable("text", detail, reason="too_long")


async def translate(model: ModelSession, text: str, language: str) -> str:
    """Translate a long text in parts. If one of them fails, nothing is returned."""
    system, rest = prompts.instruct(prompts.TRANSLATE, language), text.strip()
    budget = min((model.context_tokens - estimate_tokens(system)) // 3, _MAX_PART_TOKENS)
    parts = await model.compute(lambda: list(prompts.split(text.strip(), budget)))
    if len(parts) > MAX_PARTS:
        detail = f"expected at most {MAX_PARTS} parts that fit the model, got {len(parts)}"
        raise Untranslatable("text", detail, reason="too_long")
    translated = ""
    for part in parts:
        gap, _, rest = rest.partition(part)
        output = await model.complete(system, part, max_tokens=300 + 3 * estimate_tokens(part))
        translated += (gap or " ") + output
    return translated.lstrip()


async def name_language(model: ModelSession, text: str) -> str | None:
    """Return a tag, or None if the model's output names no language."""
    sample, tag = prompts.shorten(text.strip()[:1000], _SAMPLE_TOKENS), None
    if sample:
        with ignoring_bad_output():
            output = await model.complete(
                prompts.NAME_LANGUAGE, sample, max_tokens=50, shape=_NamedLanguage
            )
            if (plain := parse_language(output.strip(".\"'`*"))) in languages():
                return plain
            tag = parse_language(decode_output(output, _NamedLanguage).language)
    # Words such as "und" and "ISO" have the form of a tag too.
    return tag if tag and (tag in languages() or len(tag.partition("-")[0]) == 2) else None


@contextlib.contextmanager
def ignoring_bad_output() -> Iterator[None]:
    """Skip an optional step if its output is unusable, but not if the endpoint fails."""
    try:
        yield
    except ModelFailure as failure:
        if failure.cause not in (FailureReason.EMPTY, FailureReason.CUT, FailureReason.BAD_OUTPUT):
            raise
