"""Requests to the model: unusable output, limits and health."""

import asyncio

import pytest

from tests.features.assist.connected_model import (
    CARD,
    STATUS,
    TEST,
    complete,
    node_with_model,
    reason_of,
    session,
)
from tests.settings.admin import admin_node
from tests.support.accounts import error_of
from tests.support.client import until
from tests.support.processes import PATIENCE_S
from zmqchat.config import Node
from zmqchat.config.sections.assist import AssistConfig
from zmqchat.errors import StoreUnavailable
from zmqchat.features.assist import queries
from zmqchat.features.assist.completions import MAX_OUTPUT_CHARS, MAX_RESPONSE_BYTES
from zmqchat.features.assist.endpoint import MAX_ACTIONS_PER_AGENT, MAX_ACTIONS_PER_NODE
from zmqchat.features.assist.settings import list_services
from zmqchat.features.assist.translation import name_language, translate
from zmqchat.store.db import health
from zmqchat.store.jobs import restore_hold
from zmqchat.web.monitoring.health_monitor import probe
from zmqchat.web.monitoring.health_report import assess


async def health_of(admin):
    services = admin.services
    await services.store.health.flush()
    records = await services.store.read(health.read)
    (service,) = list_services(services.settings.merged)
    connection = records[service.id, health.Stage.CONNECTION]
    delivery = records[service.id, health.Stage.DELIVERY]
    return assess(service, connection, delivery, [], services.clock.now_ms())


MARKED_REASONING = (
    "<think>Hm</think>",
    "<thinking>Hm</thinking>",
    "<thought>Hm</thought>",
    "<reasoning>Hm</reasoning><reasoning>Hm</reasoning>",
    "<seed:think>Hm</seed:think>",
    "[THINK]Hm[/THINK]",
    "◁think▷Hm◁/think▷",
    "<|channel>thought\nHm<channel|>",
    "<|channel|>analysis<|message|>Hm<|end|><|start|>assistant<|channel|>final<|message|>",
)


async def test_reasoning_is_discarded_and_gets_room(tmp_path):
    thinking = {"type": "thinking", "thinking": [{"type": "text", "text": "Hm"}]}
    async with node_with_model(tmp_path) as (admin, mock):
        for mock.message in (
            {"reasoning": "Hm"},
            {"reasoning_content": "Hm"},
            {"content": "<think>\nHm\n</think>\n\nOK"},
            {"content": "Hm</think>OK"},
            *({"content": reasoning + "OK"} for reasoning in MARKED_REASONING),
            {"content": [thinking, {"type": "text", "text": "OK"}]},
        ):
            assert (await admin.call(TEST, {}))["reasoning"]
            assert await complete(admin) == "OK"
            assert mock.requests[-1]["max_tokens"] > 7000


async def test_only_output_that_reasoning_has_cut_is_requested_again(tmp_path):
    async with node_with_model(tmp_path) as (admin, mock):
        mock.reply = "and on " * 300
        assert await reason_of(complete(admin)) == "cut"
        assert len(mock.requests) == 1
        mock.reply = "It ships today."
        for mock.hidden_tokens, mock.reports_usage in ((399, True), (1200, False)):
            assert await complete(admin) == "It ships today."
        assert (await admin.call(STATUS))["usedToday"] == 3


async def test_reasoning_tags_in_a_text_are_kept(tmp_path):
    async with node_with_model(tmp_path) as (admin, mock), session(admin) as model:
        mock.reply = lambda body: "<think>Hm</think>" + body["messages"][1]["content"]
        for text in ("a </think> b <think> c", " and ".join(MARKED_REASONING)):
            assert await translate(model, text, "de") == text


async def test_unusable_output_has_its_own_reason(tmp_path):
    async with node_with_model(tmp_path) as (admin, mock):
        for content, mock.finish_reason, reason in (
            (" \n", "stop", "empty"),
            (None, "stop", "empty"),
            ("<think>Hm</think>", "stop", "empty"),
            *(
                (reasoning.partition("Hm")[0] + "Hm", "stop", "cut")
                for reasoning in MARKED_REASONING
            ),
            ('{"language": "d', "length", "cut"),
            ("We will", "content_filter", "cut"),
            ("a" * (MAX_OUTPUT_CHARS + 1), "stop", "too_large"),
            ("a" * MAX_RESPONSE_BYTES, "stop", "too_large"),
            (7, "stop", "bad_response"),
        ):
            mock.message = {"content": content}
            assert await reason_of(complete(admin)) == reason


async def test_each_kind_of_error_has_its_own_reason(tmp_path):
    async with node_with_model(tmp_path) as (admin, mock):
        for *mock.response, reason in (
            (200, b"<html>", "bad_response"),
            (200, b"[" * 100_000, "bad_response"),
            (200, b'"\xff"', "bad_response"),
            (200, {"choices": []}, "bad_response"),
            (302, b"", "rejected"),
            (400, {"error": {"code": 400, "type": "exceed_context_size_error"}}, "prompt_too_long"),
            (400, {"message": "the maximum context length is 4096 tokens"}, "prompt_too_long"),
            (400, {"message": "longer than the maximum model length of 4096"}, "prompt_too_long"),
            (400, {"error": {"code": "content_filter"}}, "empty"),
            (403, {"error": {"code": 403, "metadata": {"flagged_input": "Hello"}}}, "empty"),
            (200, {"error": {"code": 429}}, "rate_limited"),
            (429, b"", "rate_limited"),
            (503, b"", "rejected"),
        ):
            assert await reason_of(complete(admin)) == reason


@pytest.mark.parametrize("refuses", [{}, {"response_format": 400}])
async def test_a_language_is_named_with_and_without_a_schema(tmp_path, refuses):
    async with node_with_model(tmp_path, refuses=refuses) as (admin, mock), session(admin) as model:
        mock.reply = 'Sure:\n```json\n{"language": "de"}\n```'
        assert await name_language(model, "Hallo") == "de"
        assert ("response_format" in mock.requests[0]) is not bool(refuses)
        for mock.reply in ("German", "de", "**Deutsch**."):
            assert await name_language(model, "Hallo") == "de"
        for mock.reply in ("OK", "It is odd", {"language": 1}, {}):
            assert await name_language(model, "Hallo") is None
        assert (await admin.call(STATUS))["usedToday"] == 1


async def test_output_for_a_cut_prompt_is_never_used(tmp_path):
    async with node_with_model(tmp_path, context=512, cuts=True) as (admin, mock):
        assert await reason_of(complete(admin, "订单" * 100)) == "prompt_too_long"
        assert not mock.requests
        assert await reason_of(complete(admin, "订单" * 78)) == "prompt_too_long"
        assert mock.requests  # it has more tokens than estimated
        assert (await health_of(admin)).state == "working"


async def test_a_context_that_has_shrunk_since_the_test_is_noticed(tmp_path):
    async with node_with_model(tmp_path, cuts=True) as (admin, mock):
        mock.context = 512
        assert await reason_of(complete(admin, "word " * 600)) == "prompt_too_long"


async def test_the_requested_output_fits_into_the_context(tmp_path):
    async with node_with_model(tmp_path, context=512) as (admin, _):
        assert await complete(admin, "1" * 250) == "OK"


async def test_a_timeout_closes_the_connection(tmp_path):
    async with node_with_model(tmp_path) as (admin, mock):
        await admin.change(CARD, {"timeout_s": 1})
        mock.hang()
        assert await reason_of(complete(admin)) == "timeout"
        await until("the closed connection", lambda: not mock.hanging, lambda: mock.hanging)


async def test_the_requests_of_an_action_share_one_deadline(tmp_path):
    async def repeat():
        async with session(admin) as model:
            while True:
                await model.complete("Translate.", "Hello", 400)

    async with node_with_model(tmp_path) as (admin, _):
        await admin.change(CARD, {"timeout_s": 1})
        assert await reason_of(asyncio.wait_for(repeat(), PATIENCE_S)) == "timeout"


async def test_concurrent_actions_are_limited_until_they_are_cancelled(tmp_path):
    async with node_with_model(tmp_path) as (admin, mock):
        mock.hang()
        tasks = [asyncio.create_task(complete(admin)) for _ in range(MAX_ACTIONS_PER_AGENT)]
        await until(
            "one agent's requests", lambda: mock.hanging == len(tasks), lambda: mock.hanging
        )
        assert await reason_of(complete(admin)) == "busy"
        while len(tasks) < MAX_ACTIONS_PER_NODE:
            tasks.append(asyncio.create_task(complete(admin, agent=f"agent{len(tasks)}")))
        await until("all requests", lambda: mock.hanging == len(tasks), lambda: mock.hanging)
        assert await reason_of(complete(admin, agent="bob")) == "busy"
        for task in tasks:
            task.cancel()
        await until(
            "the closed connections", lambda: mock.aborted == len(tasks), lambda: mock.hanging
        )
        assert (await health_of(admin)).state == "working"
        mock.release()
        assert await complete(admin) == "OK"


async def test_nodes_share_the_test_result_and_the_daily_limit(tmp_path):
    async with node_with_model(tmp_path) as (first, mock):
        await first.change(CARD, {"daily_limit": 3})
        async with admin_node(
            tmp_path, assist=AssistConfig(internal=True), nodes=[Node("n2", "127.0.0.1:0")]
        ) as second:
            assert await complete(second) == "OK"
            await asyncio.gather(*map(complete, [first, second] * 3), return_exceptions=True)
            assert len(mock.requests) == 3
            assert await reason_of(complete(first)) == "daily_limit"
        services = first.services
        tomorrow = services.clock.now_ms() + 86_400_000
        assert await services.store.read(queries.read_usage, tomorrow) == 0


async def test_a_dead_endpoint_fails_the_probe_and_is_not_counted(tmp_path):
    async with node_with_model(tmp_path) as (admin, mock):
        (service,) = list_services(admin.services.settings.merged)
        assert await probe(admin.services.settings.merged, service) is None
        assert not mock.requests
        await asyncio.to_thread(mock.shutdown)
        mock.server_close()
        assert await probe(admin.services.settings.merged, service)
        assert await reason_of(complete(admin)) == "unreachable"
        assert (await health_of(admin)).state == "failing"
        assert (await admin.call(STATUS))["usedToday"] == 0


async def test_health_shows_failures_without_the_prompt(tmp_path, caplog, monkeypatch):
    monkeypatch.setattr(health, "SLOW_MS", -1)  # a slow model still counts as working
    async with node_with_model(tmp_path) as (admin, mock):
        mock.response = 500, {"error": {"message": "cannot process MARKER"}}
        assert await reason_of(complete(admin, "MARKER")) == "rejected"
        failing = await health_of(admin)
        assert failing.state == "failing"
        assert failing.cause == "the endpoint returned an error (HTTP 500)"
        mock.response = None
        await complete(admin)
        assert (await health_of(admin)).state == "working"
    assert "MARKER" not in caplog.text


async def test_health_shows_only_repeated_babbling(tmp_path):
    async with node_with_model(tmp_path) as (admin, mock):
        mock.finish_reason = "length"
        for state in ("working", "working", "failing"):
            assert await reason_of(complete(admin)) == "cut"
            assert (await health_of(admin)).state == state


async def test_nothing_leaves_until_a_restore_is_confirmed(tmp_path):
    async with node_with_model(tmp_path) as (admin, mock):
        await admin.store.write(restore_hold.begin)
        assert await reason_of(complete(admin)) == "restore_hold"
        assert error_of(await admin.ask(TEST, {})) == (424, "service_failed")
        assert not mock.requests
        await admin.store.write(restore_hold.confirm, "ann")
        assert await complete(admin) == "OK"


async def test_nothing_leaves_uncounted_if_the_disk_is_full(tmp_path, monkeypatch):
    def fail(*_):
        raise StoreUnavailable("database or disk is full")

    async with node_with_model(tmp_path) as (admin, mock):
        monkeypatch.setattr(queries, "add_usage", fail)
        for _ in range(MAX_ACTIONS_PER_AGENT + 1):
            with pytest.raises(StoreUnavailable):
                await complete(admin)
        assert not mock.requests
