"""How Ollama and llama.cpp differ, as the client meets it. No test depends on the model's words."""

import contextlib
import json

import msgspec
import pytest

from tests.features.assist.connected_model import CARD, reason_of, session
from tests.settings.admin import admin_node
from tests.support.accounts import ask, bearer
from tests.support.language_models.mock import MockModel
from tests.support.language_models.servers import KEY, MODEL, SERVERS, TIMEOUT_S, Ollama, installed
from zmqchat.config.sections.assist import AssistConfig
from zmqchat.features.assist.completions import CompletionClient, EndpointProfile, decode_output
from zmqchat.features.assist.discovery import discover
from zmqchat.features.assist.endpoint import LanguageModel
from zmqchat.features.assist.failures import ModelFailure
from zmqchat.outbound.http import CheckedHttpClient

pytestmark = pytest.mark.long

CONTEXT = 512
QUESTION = "Is the sky blue?"
MESSAGES = [{"role": "user", "content": QUESTION}]
TOOL = {"type": "function", "function": {"name": "refund", "parameters": {"type": "object"}}}


class Verdict(msgspec.Struct):
    """No prompt names the field, so only the schema can produce it."""

    unmentioned: bool


@pytest.fixture(scope="module", params=SERVERS)
def real(request):
    with installed(request.param)(CONTEXT) as server:
        yield server


@contextlib.asynccontextmanager
async def client_of(server, model=MODEL, key=KEY, **profile):
    async with CheckedHttpClient(internal=True) as http:
        yield CompletionClient(http, server.url, model, key, TIMEOUT_S, EndpointProfile(**profile))


async def outcome(server, max_tokens=100, **options):
    """Ask for a `Verdict`, and return "ok" or the reason of the failure."""
    async with client_of(server, json_schema=True, **options) as client:
        try:
            completion = await client.request("Reply in JSON.", QUESTION, max_tokens, Verdict)
            decode_output(completion.checked_text(), Verdict)
        except ModelFailure as failure:
            return failure.data["reason"]
    return "ok"


async def post(server, **body):
    url, headers = f"{server.url}/chat/completions", {"Content-Type": "application/json"}
    return await ask(url, bearer("", KEY), {"model": MODEL, "max_tokens": 1, **body}, **headers)


def either(server, *, ollama, llama_cpp):
    return ollama if isinstance(server, Ollama) else llama_cpp


async def test_save_and_test_detects_what_happens_to_a_long_prompt(real, tmp_path):
    async with admin_node(tmp_path, assist=AssistConfig(internal=True)) as admin:
        await admin.change(
            CARD, {"url": real.url.removesuffix("/v1"), "model": MODEL, "timeout_s": TIMEOUT_S}
        )
        await admin.secret(CARD, value=KEY)
        profile = await admin.services.component(LanguageModel).test()
        assert profile.overflow == either(real, ollama="cuts", llama_cpp="refuses")
        assert 0.8 * CONTEXT < profile.context_tokens <= CONTEXT
        assert (profile.token_parameter, profile.json_schema) == ("max_tokens", True)
        # Rare letter pairs have more tokens than the node estimates, so this reaches the server.
        async with session(admin) as model:
            assert await reason_of(model.complete("Translate.", "qj" * 350, 1)) == "prompt_too_long"
        assert (await admin.call("/api/assist/status"))["usedToday"] == 1
    with MockModel(CONTEXT, cuts=isinstance(real, Ollama)) as mock:
        async with client_of(mock) as client:
            await discover(client)
    assert client.profile == profile


async def test_a_json_schema_is_obeyed(real):
    assert await outcome(real) == "ok"


async def test_json_that_max_tokens_cuts_short_is_a_failure(real):
    assert await outcome(real, max_tokens=2) == "cut"


async def test_only_llama_cpp_obeys_max_completion_tokens(real):
    found = await outcome(real, max_tokens=2, token_parameter="max_completion_tokens")
    assert found == either(real, ollama="ok", llama_cpp="cut")


async def test_only_ollama_checks_the_model_name(real):
    assert await outcome(real, model="other") == either(real, ollama="not_found", llama_cpp="ok")


async def test_only_llama_cpp_checks_the_key(real):
    assert await outcome(real, key="wrong") == either(real, ollama="ok", llama_cpp="key_refused")


@pytest.mark.parametrize(("name", "value"), [("reasoning_effort", "low"), ("tools", [TOOL])])
async def test_only_ollama_refuses_parameters_that_the_client_therefore_omits(real, name, value):
    response = await post(real, messages=MESSAGES, **{name: value})
    assert response.code == either(real, ollama=400, llama_cpp=200)


async def test_an_error_is_quoted_whether_its_code_is_null_or_a_number(real):
    text = " apple" * CONTEXT  # each server objects to either this or the model's name
    messages = [{"role": role, "content": text} for role in ("system", "user")]
    error = json.loads((await post(real, model="other", messages=messages)).body)["error"]
    assert error["code"] == either(real, ollama=None, llama_cpp=400)
    async with client_of(real, model="other") as client:
        client.quotes_errors = True
        with pytest.raises(ModelFailure) as raised:
            await client.request(text, text, 1)
    assert error["message"] in raised.value.data["detail"]
