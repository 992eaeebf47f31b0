"""The codes by which pages recognise the cause of an error."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.support.client import V1Client
from tests.web.one_node import one_node
from zmqchat.store.db.health import cause_code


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
        assert await act(act="done") == [None, None, None]
        assert await act(act="snooze") == ["bad_argument", None, "case_done"]


@pytest.mark.parametrize(
    ("kind", "stored", "code"),
    [
        ("mailbox", "the sign-in was refused: NO", "sign_in_refused"),
        ("mail", "535 5.7.8 Wrong password", "sign_in_refused"),
        ("mail", "550 No relaying", "refused"),
        ("mail", "cannot connect to mail.example on port 535: timeout", None),
        ("webhook", "530", None),
    ],
)
def test_stored_causes_have_codes(kind: str, stored: str, code: str | None) -> None:
    assert cause_code(kind, stored) == code
