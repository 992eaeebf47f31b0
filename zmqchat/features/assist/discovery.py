"""Discovers an endpoint's parameters and usable prompt size, with prompts that hold no data."""

from __future__ import annotations

import asyncio

import msgspec

from zmqchat.features.assist.completions import Completion, CompletionClient
from zmqchat.features.assist.failures import FailureReason, ModelFailure

TEST_PROMPT = "This is a connection test. Reply with OK, in JSON."
PROMPT_WORDS = (450, 950, 1950, 3950, 7900)  # each just fits into a common context size
UNVERIFIED_WORDS = 3950  # the limit if truncation cannot be detected
MIN_CONTEXT_TOKENS = 400
_NEWER_PARAMETER = "max_completion_tokens"
# Only reasoning models need the newer parameter, and OpenAI's fail if they reach a low limit.
_OUTPUT_TOKENS = {"max_tokens": 16, _NEWER_PARAMETER: 1000}
_INVALID_REQUEST = (400, 422)
_SIZE_LIMITS = (FailureReason.PROMPT_TOO_LONG, FailureReason.RATE_LIMITED)  # tokens per minute


class _Acknowledgement(msgspec.Struct):
    ok: bool


async def discover(client: CompletionClient, spare_s: float = 0.1) -> None:
    """Fill in ``client.profile``. Measuring ends ``spare_s`` before the client's deadline."""
    first, profile = await _find_path(client), client.profile
    # Some models reason only about harder prompts.
    profile.reasoning = first.has_reasoning or profile.token_parameter == _NEWER_PARAMETER
    await _try_json_schema(client)
    await _measure_context(client, client.deadline - spare_s)
    if client.profile.context_tokens < MIN_CONTEXT_TOKENS:
        raise ModelFailure(
            FailureReason.PROMPT_TOO_LONG, "expected a context of 512 tokens or more"
        )


async def _ask(
    client: CompletionClient, text: str, shape: type[msgspec.Struct] | None = None
) -> Completion:
    limit = _OUTPUT_TOKENS[client.profile.token_parameter]
    return await client.request(TEST_PROMPT, text, limit, shape)


async def _find_path(client: CompletionClient) -> Completion:
    """Try the address with and without /v1, the more likely one first."""
    client.profile.adds_version = not client.base_path
    try:
        return await _find_token_parameter(client)
    except ModelFailure as failure:
        wrong_path = (FailureReason.NOT_FOUND, FailureReason.BAD_RESPONSE)
        if failure.cause not in wrong_path or client.base_path.endswith("/v1"):
            raise
        client.profile.adds_version = not client.profile.adds_version
        try:
            return await _find_token_parameter(client)
        except ModelFailure as second:
            raise (failure if second.cause in wrong_path else second) from None


async def _find_token_parameter(client: CompletionClient) -> Completion:
    """Prefer ``max_tokens``: Ollama accepts the newer parameter, but ignores it."""
    try:
        return await _ask(client, "Hello")
    except ModelFailure as failure:
        if failure.status not in _INVALID_REQUEST:
            raise
        client.profile.token_parameter = _NEWER_PARAMETER
        try:
            return await _ask(client, "Hello")
        except ModelFailure as second:
            raise (failure if second.status in _INVALID_REQUEST else second) from None


async def _try_json_schema(client: CompletionClient) -> None:
    client.profile.json_schema = True
    try:
        await _ask(client, "Hello", _Acknowledgement)
    except ModelFailure as failure:
        if failure.cause not in (FailureReason.REJECTED, FailureReason.NOT_FOUND):
            raise
        client.profile.json_schema = False


async def _measure_context(client: CompletionClient, deadline: float) -> None:
    """Double the prompt until it is cut, refused or too slow."""
    profile = client.profile
    for words in PROMPT_WORDS:
        try:
            async with asyncio.timeout_at(deadline if profile.context_tokens else None):
                completion = await _ask(client, " apple" * words)
        except TimeoutError:
            profile.overflow = "slow"
            return
        except ModelFailure as failure:
            is_refused = failure.cause in _SIZE_LIMITS or failure.status in _INVALID_REQUEST
            if not (is_refused and profile.context_tokens):
                raise
            profile.overflow = "refuses"
            return
        counted = completion.prompt_tokens
        profile.context_tokens = min(counted or words, words)
        if 0 < counted < words:  # each word is at least one token
            profile.overflow = "cuts"
            return
        if not counted and words >= UNVERIFIED_WORDS:
            return
    profile.overflow = "none"
