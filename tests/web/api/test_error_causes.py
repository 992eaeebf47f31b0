"""The codes by which pages recognise the cause of an error."""

import ast
import json
import re
from collections.abc import Iterator
from pathlib import Path

from tornado.httpclient import AsyncHTTPClient

import zmqchat
from tests.support.client import V1Client
from tests.web.one_node import one_node
from zmqchat.errors import InvalidField
from zmqchat.settings.services import Service
from zmqchat.store.db import health
from zmqchat.store.db.health_causes import (
    CauseCode,
    CodedCause,
)
from zmqchat.web.monitoring.health_report import assess

NAMES_FIELD = re.compile(r"\S+: expected")  # one word: "request body" is no field


async def test_a_bad_argument_has_a_field_or_a_reason(tmp_path: Path) -> None:
    async with one_node(tmp_path) as node:
        client = await V1Client("ada").start(node.record.url)
        await client.say("hi")
        await client.wait_for(3)
        await client.close()

        async def act(**body: object) -> list[object]:
            response = await AsyncHTTPClient().fetch(
                f"{node.record.url}/api/conversations/ada/case",
                method="POST",
                headers={"Content-Type": "application/json"},
                body=json.dumps(body),
                raise_error=False,
            )
            return [json.loads(response.body).get(key) for key in ("error", "field", "reason")]

        past = "2001-01-01T00:00:00Z"
        assert await act(act="snooze", until=past) == ["bad_argument", "until", "time_out_of_range"]
        assert await act(act="done", seq=1) == [None, None, None]
        assert await act(act="snooze") == ["bad_argument", None, "case_done"]


async def test_the_code_does_not_depend_on_the_cause(tmp_path: Path) -> None:
    mail = health.ServiceId("mail")
    async with one_node(tmp_path) as node:
        store = node.services.store

        async def published_code():
            record = (await store.read(health.read))[mail, health.Stage.DELIVERY]
            return assess(Service(mail, "mail"), health.HealthRecord(), record, [], 0).cause_code

        for cause, code in (
            ("535 of them are late", None),
            (CodedCause("no room", CauseCode.DISK_FULL), None),
            (CodedCause("in any words", CauseCode.SIGN_IN_REFUSED), "sign_in_refused"),
        ):
            store.health.begin(*mail).failed(cause)
            await store.health.flush()
            assert await published_code() == code


def find_lost_fields(source: str) -> Iterator[int]:
    """Yield the lines of refusals that name a field only in their text, as ``NAME: expected``."""
    nodes = [one for one in ast.walk(ast.parse(source)) if isinstance(one, ast.Assign | ast.Call)]
    variables = {}
    for node in sorted(nodes, key=lambda one: one.lineno):
        if isinstance(node, ast.Assign):
            variables[getattr(node.targets[0], "id", "")] = node.value
        elif getattr(node.func, "id", "") in ("Refused", "NotApplicable", "InvalidReply"):
            values = [variables.get(getattr(one, "id", None), one) for one in node.args]
            names_field = any(NAMES_FIELD.match(ast.unparse(one)) for one in values)
            if names_field and all(keyword.arg != "field" for keyword in node.keywords):
                yield node.lineno


def test_a_refusal_that_names_a_field_carries_it() -> None:
    assert list(find_lost_fields('text = f"{name}: expected 1"\nraise Refused(code, text)')) == [2]
    lost = []
    for path in Path(zmqchat.__file__).parent.rglob("*.py"):
        source = path.read_text(encoding="utf-8")
        if ": expected" in source:
            lost += [f"{path}:{line}" for line in find_lost_fields(source)]
    assert lost == [], "raise InvalidField, or pass field="


def test_the_field_does_not_depend_on_the_text() -> None:
    error = InvalidField("to", "is ours", reason="own_address").with_detail("cc: expected more")
    assert (error.field, error.reason) == ("to", "own_address")
