"""The exam: its verdict, and that it runs once per cluster, endpoint and model."""

import asyncio
import contextlib
import subprocess
import sys

import pytest

from tests.features.assist.connected_model import CARD
from tests.features.first_answers.examinee import messages_in, perfect
from tests.settings.admin import admin_node
from tests.support.client import eventually, until
from tests.support.clocks import step_clock
from tests.support.language_models.mock import MockModel
from tests.support.language_models.servers import KEY, MODEL, SERVERS, TIMEOUT_S, installed
from tests.support.processes import ROOT
from zmqchat.config import Node
from zmqchat.config.sections.assist import AssistConfig
from zmqchat.features.first_answers import exam
from zmqchat.features.first_answers.exam import FIRST_RETRY_MS, JOB_NAME, Exam, FailedQuestion
from zmqchat.store.db import key_values
from zmqchat.store.jobs import leases, restore_hold

QUESTIONS = exam.load_paper().questions
ERROR = (500, {})


@pytest.fixture
def mock():
    with MockModel() as model:
        model.reply = perfect
        yield model


@contextlib.asynccontextmanager
async def node_for(folder, mock, name="n1"):
    """Run a node whose nodes.yaml turns first answers on."""
    assist = AssistConfig(url=mock.url, internal=True, first_answers="always")
    async with admin_node(folder, assist=assist, nodes=[Node(name, "127.0.0.1:0")]) as admin:
        await admin.change(CARD, {"model": "mock"})
        yield admin


def exam_of(admin):
    return admin.services.component(Exam)


async def sit(admin):
    await admin.node.jobs.run(JOB_NAME)
    return await exam_of(admin).read()


async def begin(admin, mock):
    mock.hang()
    task = asyncio.create_task(sit(admin))
    await until("a request", lambda: mock.hanging, lambda: task)
    return task


async def test_each_model_takes_it_once(tmp_path, mock):
    async with node_for(tmp_path, mock) as admin:
        assert not exam_of(admin).is_passed
        assert [(await sit(admin)).state for _ in range(2)] == ["passed", "passed"]
        assert exam_of(admin).is_passed
        assert [messages_in(body) for body in mock.requests] == [one.messages for one in QUESTIONS]
        await admin.change(CARD, {"model": "other"})
        assert not exam_of(admin).is_passed
        mock.reply = "1"
        assert (await sit(admin)).state == "failed"
        await admin.change(CARD, {"model": "mock"})
        assert (await sit(admin)).state == "passed"


async def test_one_wrong_passage_fails_it(tmp_path, mock):
    async with node_for(tmp_path, mock) as admin:
        last = QUESTIONS[-1].messages
        mock.reply = lambda body: "7" if messages_in(body) == last else perfect(body)
        result = await sit(admin)
        assert (result.state, result.failed) == (
            "failed",
            [FailedQuestion(last[0], None, "Returns")],
        )
        assert not exam_of(admin).is_passed


@pytest.mark.parametrize(("declined", "state"), [(5, "passed"), (6, "failed")])
async def test_declining_most_of_the_ten_answers_fails_it(tmp_path, mock, declined, state):
    async with node_for(tmp_path, mock) as admin:
        texts = [one.messages for one in QUESTIONS if one.answer][-declined:]
        mock.reply = lambda body: "Sorry" if messages_in(body) in texts else perfect(body)
        assert (await sit(admin)).state == state


async def test_an_error_postpones_it_for_longer_each_time(tmp_path, mock, monkeypatch):
    async with node_for(tmp_path, mock) as admin:
        await admin.call("/api/assist/test", {})
        mock.response = ERROR
        counts = []
        for _ in range(4):
            await sit(admin)
            result = await sit(admin)
            assert (result.state, result.cause) == ("postponed", "rejected")
            counts.append(len(mock.requests))
            step_clock(monkeypatch, FIRST_RETRY_MS)
        assert counts == [1, 2, 2, 3]
        mock.response = None
        await exam_of(admin).repeat()
        assert (await sit(admin)).state == "passed"


async def test_it_continues_on_the_next_day_after_a_small_daily_limit(tmp_path, mock, monkeypatch):
    async with node_for(tmp_path, mock) as admin:
        await admin.change(CARD, {"daily_limit": 12})
        assert (await sit(admin)).cause == "daily_limit"
        step_clock(monkeypatch, 86_400_000)
        assert (await sit(admin)).state == "passed"
        assert len(mock.requests) == len(QUESTIONS)


async def test_it_waits_for_the_confirmation_of_a_restore(tmp_path, mock):
    async with node_for(tmp_path, mock) as admin:
        await admin.services.store.write(restore_hold.begin)
        assert (await sit(admin)).cause == "restore_hold"
        assert not mock.requests


async def test_a_passed_model_stays_on_until_a_repeat_fails(tmp_path, mock):
    async with node_for(tmp_path, mock) as admin:
        await sit(admin)
        mock.hang()
        await exam_of(admin).repeat()
        await until("the repeat", lambda: mock.hanging, lambda: mock.requests)
        assert (await exam_of(admin).read()).state == "running"
        assert exam_of(admin).is_passed
        mock.reply = "2"
        mock.release()
        await until("the failure", lambda: not exam_of(admin).is_passed, lambda: mock.requests)


async def test_switching_off_ends_it_and_its_job(tmp_path, mock):
    async with admin_node(tmp_path, assist=AssistConfig(internal=True)) as admin:
        await admin.change(CARD, {"url": mock.url, "model": "mock", "first_answers": "always"})
        task = await begin(admin, mock)
        await admin.change(CARD, {"first_answers": "off"})
        assert (await task).state == "none"
        assert not exam_of(admin).task.is_needed()


async def test_a_second_node_leaves_a_slow_exam_alone_and_learns_its_result(
    tmp_path, mock, monkeypatch
):
    async with node_for(tmp_path, mock) as admin:
        monkeypatch.setattr(leases, "RENEW_AFTER_S", 0)
        monkeypatch.setattr(exam, "_RENEW_INTERVAL_S", 0.01)
        async with node_for(tmp_path, mock, "n2") as second:
            task = await begin(admin, mock)
            step_clock(monkeypatch, 2 * leases.LEASE_MS)
            store, now_ms = admin.services.store, admin.services.clock.now_ms()
            await eventually(
                lambda: store.read(key_values.get, exam._KEY),
                lambda lease: int(lease.split()[1]) > now_ms,
            )
            assert (await sit(second)).state == "running"
            mock.release()
            await task
            await second.node.jobs.run(JOB_NAME)
            assert exam_of(second).is_passed
        assert len(mock.requests) == len(QUESTIONS)


async def test_another_node_continues_when_the_lease_expires(tmp_path, mock, monkeypatch):
    async with node_for(tmp_path, mock) as admin, node_for(tmp_path, mock, "n2") as second:
        task = await begin(admin, mock)
        task.cancel()  # as in a crash, the lease is not released
        with contextlib.suppress(asyncio.CancelledError):
            await task
        mock.release()
        step_clock(monkeypatch, leases.LEASE_MS + 1)
        assert (await sit(second)).state == "passed"


@pytest.mark.long
@pytest.mark.parametrize("kind", SERVERS)
async def test_the_tiny_model_fails(tmp_path, kind):
    with installed(kind)(1024) as server:
        assist = AssistConfig(
            server.url, MODEL, first_answers="always", timeout_s=TIMEOUT_S, internal=True
        )
        async with admin_node(tmp_path, assist=assist) as admin:
            await admin.secret(CARD, value=KEY)
            assert (await sit(admin)).state == "failed"


@pytest.mark.long
def test_the_script_measures_a_model(tmp_path, mock):
    path = tmp_path / "set.txt"
    path.write_text("= a | One\nen: one | 1\n= b | Two\nen: two\n= -\nen: three | 3\nde: drei")
    choices = {"one": "1", "two": "1", "three": "2"}
    mock.reply = lambda body: choices.get(messages_in(body)[0]) or perfect(body)
    command = [sys.executable, "-m", "tests.tools.suggestions", "first-answers", str(path)]
    command += ["--url", mock.url, "--model", "mock", "--language", "en"]
    lines = subprocess.check_output(command, cwd=ROOT, text=True).splitlines()
    assert lines[0] == "exam: passed"
    assert lines[2:4] == [
        "3 questions with an answer: 1 none, 1 right, 1 wrong",
        "2 questions without one: 1 none, 1 wrong",
    ]
