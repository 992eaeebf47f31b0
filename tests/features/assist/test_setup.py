"""The settings card, and what its test discovers about different endpoints."""

import asyncio
import contextlib
import json
from unittest.mock import AsyncMock

import pytest

from tests.features.assist.connected_model import (
    CARD,
    STATUS,
    TEST,
    complete,
    node_with_model,
    reason_of,
)
from tests.settings.admin import admin_node
from tests.support.aborting import aborted_post
from tests.support.accounts import error_of
from tests.support.client import until
from tests.support.language_models.mock import MockModel
from tests.support.processes import PATIENCE_S
from zmqchat.config.sections.assist import AssistConfig
from zmqchat.features.assist import discovery, endpoint
from zmqchat.features.assist.completions import CompletionClient
from zmqchat.outbound.http import CheckedHttpClient
from zmqchat.store.db import audit_log


@contextlib.asynccontextmanager
async def client_of(mock, path=""):
    async with CheckedHttpClient(internal=True) as http:
        yield CompletionClient(http, mock.url + path, "mock", "", PATIENCE_S)


async def profile_of(mock, path=""):
    async with client_of(mock, path) as client:
        await discovery.discover(client)
        return client.profile


async def failed_test(admin):
    response = await admin.ask(TEST, {})
    assert error_of(response) == (424, "service_failed")
    return json.loads(response.body)["data"]


@pytest.mark.parametrize(
    ("typed", "served"),
    [
        *(
            (one, "/v1/chat/completions")
            for one in ("", "/", "/v1", "/v1/", "/v1/chat/completions/")
        ),
        ("", "/chat/completions"),
        ("/chat/completions", "/chat/completions"),
        ("/api", "/api/v1/chat/completions"),
        ("/v1beta/openai/", "/v1beta/openai/chat/completions"),
        ("/shop?api-version=1", "/shop/chat/completions?api-version=1"),
    ],
)
async def test_an_address_works_as_people_type_it(typed, served):
    with MockModel() as mock:
        mock.path = served
        assert (await profile_of(mock, typed)).overflow == "none"


@pytest.mark.parametrize(
    ("refuses", "parameter", "has_schema"),
    [
        pytest.param({"tools": 400, "reasoning_effort": 400}, "max_tokens", True, id="ollama"),
        pytest.param(
            {"max_tokens": 400, "temperature": 400}, "max_completion_tokens", True, id="openai"
        ),
        pytest.param({"max_completion_tokens": 422}, "max_tokens", True, id="mistral"),
        pytest.param({"response_format": 400}, "max_tokens", False, id="deepseek"),
    ],
)
async def test_only_supported_parameters_are_sent(tmp_path, refuses, parameter, has_schema):
    async with node_with_model(tmp_path, refuses=refuses) as (admin, mock):
        assert await complete(admin) == "OK"
        assert set(mock.requests[0]) == {"model", "messages", parameter}
        assert (await admin.call(STATUS))["profile"]["jsonSchema"] is has_schema


@pytest.mark.parametrize(
    ("context", "cuts", "expected"),
    [
        (512, True, (512, "cuts")),
        (4096, True, (4096, "cuts")),
        (512, False, (450, "refuses")),
        (4096, False, (3950, "refuses")),
        (8192, True, (7900, "none")),
    ],
)
@pytest.mark.parametrize("factor", [0, float("inf")], ids=["fast", "slow"])
async def test_the_context_is_measured(monkeypatch, factor, context, cuts, expected):
    monkeypatch.setattr(discovery, "_LONGEST_PROMPT_FACTOR", factor)
    with MockModel(context, cuts=cuts) as mock:
        profile = await profile_of(mock)
    assert (profile.context_tokens, profile.overflow) == expected


@pytest.mark.parametrize("cuts", [True, False])
async def test_a_tiny_context_is_refused(cuts):
    with MockModel(256, cuts=cuts) as mock:
        assert await reason_of(profile_of(mock)) == "prompt_too_long"


async def test_prompts_stay_small_without_token_counts():
    with MockModel() as mock:
        mock.reports_usage = False
        profile = await profile_of(mock)
    assert (profile.context_tokens, profile.overflow) == (3950, "unknown")


async def test_a_slow_model_keeps_the_size_that_was_verified_in_time():
    with MockModel() as mock:
        async with client_of(mock, "/v1") as client:
            mock.hang(from_chars=4000)
            await discovery._measure_context(client, deadline=0)
    assert (client.profile.context_tokens, client.profile.overflow) == (450, "slow")


@pytest.mark.parametrize("code", [None, 404, "model_not_found"])
async def test_the_admin_sees_the_endpoints_own_message(tmp_path, code):
    async with node_with_model(tmp_path, is_tested=False) as (admin, mock):
        mock.response = 404, {"error": {"code": code, "message": 'model "mock" not found'}}
        detail = 'HTTP 404: model "mock" not found'
        assert await failed_test(admin) == {"reason": "not_found", "detail": detail}


async def test_the_key_is_sent_but_never_shown(tmp_path):
    async with node_with_model(tmp_path, is_tested=False, key="right-key") as (admin, mock):
        await admin.secret(CARD, value="wrong-key")
        assert await failed_test(admin) == {"reason": "key_refused", "detail": "HTTP 401"}
        await admin.secret(CARD, value="right-key ")
        await admin.call(TEST, {})
        mock.response = 500, {"error": "right-key has no project"}
        assert (await failed_test(admin))["detail"] == "HTTP 500: … has no project"


async def test_another_address_or_model_is_discovered_again(tmp_path):
    async with node_with_model(tmp_path) as (admin, mock):
        for changes in ({"model": "other"}, {"url": f"{mock.url}/v1"}):
            await admin.change(CARD, changes)
            assert not (await admin.call(STATUS))["profile"]
            assert await complete(admin) == "OK"
            assert (await admin.call(STATUS))["profile"]
        await admin.change(CARD, {"model": None})
        assert await reason_of(complete(admin)) == "not_connected"


async def test_the_card_refuses_unusable_values(tmp_path):
    async with admin_node(tmp_path) as admin:
        for url, problems in (
            ("http://localhost:11434", {"url": "internal_address"}),
            ("localhost:11434", {"url": "internal_address"}),
            ("http://model.example", {"url": "https_required"}),
        ):
            assert await admin.problems(CARD, changes={"url": url}) == problems


async def test_an_internal_address_in_the_file_needs_permission(tmp_path):
    with MockModel() as mock:
        config = AssistConfig(mock.url.replace("http:", "https:"), "mock")
        async with admin_node(tmp_path, assist=config) as admin:
            failure = await failed_test(admin)
    assert failure["reason"] == "not_public"
    assert "internal: true" in failure["detail"]


async def test_aborting_the_request_closes_the_connection_to_the_model(tmp_path, caplog):
    async with node_with_model(tmp_path) as (admin, mock):
        mock.hang()
        async with aborted_post(admin.url + TEST, admin.person, {}):
            await until("the request", lambda: mock.hanging, lambda: mock.hanging)
        await until("the closed connection", lambda: mock.aborted, lambda: mock.hanging)
        assert (await admin.call(STATUS))["profile"]
    assert not [record for record in caplog.records if record.levelname == "ERROR"]


async def test_a_model_in_the_file_is_discovered_once_on_first_use(tmp_path, monkeypatch):
    monkeypatch.setattr(endpoint, "discover", spy := AsyncMock(wraps=discovery.discover))
    with MockModel(512, cuts=True) as mock:
        async with admin_node(tmp_path, assist=AssistConfig(**mock.config)) as admin:
            assert await asyncio.gather(complete(admin), complete(admin)) == ["OK", "OK"]
            assert (await admin.call(STATUS))["profile"]["overflow"] == "cuts"
    assert spy.await_count == 1


async def test_a_model_with_hidden_reasoning_gets_room():
    with MockModel(refuses={"max_tokens": 400}) as mock:
        mock.min_output = 200
        assert (await profile_of(mock)).reasoning
        mock.response = 429, b""
        assert await reason_of(profile_of(mock)) == "rate_limited"


@pytest.mark.parametrize(("context", "hidden"), [(8192, 5), (8192, 1200), (2048, 1200)])
async def test_reasoning_that_is_not_declared_is_detected(context, hidden):
    with MockModel(context) as mock:
        assert not (await profile_of(mock)).reasoning
        mock.hidden_tokens = hidden
        assert (await profile_of(mock)).reasoning


async def test_a_model_that_returns_no_text_fails():
    with MockModel() as mock:
        mock.message = {"content": ""}
        assert await reason_of(profile_of(mock)) == "empty"
        mock.hidden_tokens = 10_000
        assert await reason_of(profile_of(mock)) == "cut"


async def test_five_requests_measure_a_fast_model(monkeypatch):
    monkeypatch.setattr(discovery, "_LONGEST_PROMPT_FACTOR", 0)
    with MockModel() as mock:
        mock.hidden_tokens = 80
        mock.quota = 5
        assert (await profile_of(mock)).context_tokens == 7900


async def test_a_rate_limit_is_not_taken_for_the_size(tmp_path):
    async with node_with_model(tmp_path, is_tested=False) as (admin, mock):
        for mock.quota, expected in (
            (3, (3950, "rate_limited")),
            (10, (7900, "none")),
            (3, (7900, "none")),
        ):
            profile = await admin.call(TEST, {})
            assert (profile["contextTokens"], profile["overflow"]) == expected


async def test_the_audit_log_omits_the_path_of_the_address(tmp_path):
    async with node_with_model(tmp_path, is_tested=False) as (admin, mock):
        await admin.change(CARD, {"url": f"{mock.url}/v1?key=MARKER"})
        log = str(await admin.store.read(lambda database: list(audit_log.read(database))))
        assert mock.url in log
        assert "MARKER" not in log
