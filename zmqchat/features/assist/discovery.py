"""Discovers an endpoint's parameters and usable prompt size, with prompts that hold no data."""

import asyncio
from http import HTTPStatus

import msgspec

from zmqchat.features.assist.completions import Completion, CompletionClient, EndpointProfile
from zmqchat.features.assist.failures import FailureReason, ModelFailure

TEST_PROMPT = "This is a connection test. Reply with OK, in JSON."
PROMPT_WORDS = (450, 950, 1950, 3950, 7900)  # each just fits into a common context size
UNVERIFIED_WORDS = 3950  # the limit if the size cannot be measured
MIN_CONTEXT_TOKENS = 400
_NEWER_PARAMETER = "max_completion_tokens"
# Only reasoning models need the newer parameter, and OpenAI's fail if they reach a low limit.
_OUTPUT_TOKENS = {"max_tokens": 16, _NEWER_PARAMETER: 1000}
_INVALID_REQUEST = (400, 422)
_LONGEST_PROMPT_FACTOR = 25  # the time for the longest prompt, at most, relative to the shortest


class _Acknowledgement(msgspec.Struct):
    ok: bool


async def discover(
    client: CompletionClient, spare_s: float = 0.1, earlier: EndpointProfile | None = None
) -> None:
    """Fill in ``client.profile``. Measuring ends ``spare_s`` before the client's deadline.

    If a rate limit interrupts the measuring, the size in the ``earlier`` profile stays.
    """
    first, profile = await _find_path(client), client.profile
    # Some models reason only about harder prompts.
    profile.reasoning = first.has_reasoning or profile.token_parameter == _NEWER_PARAMETER
    if not first.text:
        (await _ask_with_room(client)).checked_text()
        profile.reasoning = True
    await _try_json_schema(client)
    try:
        await _measure_context(client, client.deadline - spare_s)
    except ModelFailure as failure:
        if failure.status != HTTPStatus.TOO_MANY_REQUESTS:
            raise
        _assume_context(profile, earlier)
    if client.profile.context_tokens < MIN_CONTEXT_TOKENS:
        raise ModelFailure(
            FailureReason.PROMPT_TOO_LONG, "expected a context of 512 tokens or more"
        )


async def _ask(
    client: CompletionClient, text: str, shape: type[msgspec.Struct] | None = None
) -> Completion:
    limit = _OUTPUT_TOKENS[client.profile.token_parameter]
    return await client.request(TEST_PROMPT, text, limit, shape)


async def _ask_with_room(client: CompletionClient) -> Completion:
    """Let the model finish its reasoning, with the highest output limit that is accepted."""
    for limit in reversed(PROMPT_WORDS[1:]):
        try:
            return await client.request(TEST_PROMPT, "Hello", limit)
        except ModelFailure as failure:
            if not _is_too_large(failure):
                raise
    return await client.request(TEST_PROMPT, "Hello", PROMPT_WORDS[0])


def _is_too_large(failure: ModelFailure) -> bool:
    return failure.cause is FailureReason.PROMPT_TOO_LONG or failure.status in _INVALID_REQUEST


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
    """Find the longest prompt that is not cut, refused or too slow."""
    now = asyncio.get_running_loop().time
    started = now()
    client.profile.overflow = "none"
    if not await _try_size(client, PROMPT_WORDS[0], None):
        return
    is_fast = now() + (now() - started) * _LONGEST_PROMPT_FACTOR < deadline
    longest = UNVERIFIED_WORDS if client.profile.overflow == "unknown" else PROMPT_WORDS[-1]
    sizes = [words for words in PROMPT_WORDS[1:] if words <= longest]
    if is_fast:  # saves requests, of which free plans allow only five per minute
        await _try_size(client, sizes.pop(), deadline)
        if client.profile.overflow != "refuses":
            return
    for words in sizes:
        if not await _try_size(client, words, deadline):
            return


async def _try_size(client: CompletionClient, words: int, deadline: float | None) -> bool:
    """Record in the profile what happens to a prompt, and return whether it fitted."""
    profile = client.profile
    try:
        async with asyncio.timeout_at(deadline):
            completion = await _ask(client, " apple" * words)
    except TimeoutError:
        profile.overflow = "slow"
        return False
    except ModelFailure as failure:
        if not (_is_too_large(failure) and profile.context_tokens):
            raise
        profile.overflow = "refuses"
        return False
    counted = completion.prompt_tokens
    profile.context_tokens = min(counted or words, words)
    if 0 < counted < words:  # each word is at least one token
        profile.overflow = "cuts"
        return False
    if not counted and profile.overflow == "none":
        profile.overflow = "unknown"
    return True


def _assume_context(profile: EndpointProfile, earlier: EndpointProfile | None) -> None:
    if earlier and earlier.context_tokens >= profile.context_tokens:
        profile.context_tokens = earlier.context_tokens
        profile.overflow = earlier.overflow
    else:
        profile.context_tokens = UNVERIFIED_WORDS
        profile.overflow = "rate_limited"
