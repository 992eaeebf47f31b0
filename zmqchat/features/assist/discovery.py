"""Discovers an endpoint's parameters and usable prompt size, with prompts that hold no data."""

from __future__ import annotations

import asyncio
import contextlib

import msgspec

from zmqchat.features.assist.completions import Completion, CompletionClient
from zmqchat.features.assist.failures import FailureReason, ModelFailure

TEST_PROMPT = "This is a connection test. Reply with OK, in JSON."
PROMPT_WORDS = (450, 950, 1950, 3950, 7900)  # each just fits into a common context size
UNVERIFIED_WORDS = 3950  # the limit if truncation cannot be detected
MIN_CONTEXT_TOKENS = 400
_OUTPUT_TOKENS = 16
_INVALID_REQUEST = (400, 422)
_SIZE_LIMITS = (FailureReason.PROMPT_TOO_LONG, FailureReason.RATE_LIMITED)  # tokens per minute


class _Acknowledgement(msgspec.Struct):
    ok: bool


async def discover(client: CompletionClient) -> None:
    """Fill in ``client.profile``. Measuring ends after about ``client.timeout_s``."""
    deadline = asyncio.get_running_loop().time() + client.timeout_s
    client.profile.reasoning = (await _find_path(client)).has_reasoning
    await _try_json_schema(client)
    await _measure_context(client, deadline)
    if client.profile.context_tokens < MIN_CONTEXT_TOKENS:
        raise ModelFailure(
            FailureReason.PROMPT_TOO_LONG, "expected a context of 512 tokens or more"
        )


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
        return await client.request(TEST_PROMPT, "Hello", _OUTPUT_TOKENS)
    except ModelFailure as failure:
        if failure.status in _INVALID_REQUEST:
            client.profile.token_parameter = "max_completion_tokens"  # nosec B105 # noqa: S105
            with contextlib.suppress(ModelFailure):
                return await client.request(TEST_PROMPT, "Hello", _OUTPUT_TOKENS)
        raise


async def _try_json_schema(client: CompletionClient) -> None:
    client.profile.json_schema = True
    try:
        await client.request(TEST_PROMPT, "Hello", _OUTPUT_TOKENS, _Acknowledgement)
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
                completion = await client.request(TEST_PROMPT, " apple" * words, _OUTPUT_TOKENS)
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
