"""A body that an API token posts must not have a field that the operation does not know."""

import json

import pytest

from tests.support.accounts import ask, data_of, error_of
from tests.support.scoped_tokens import scoped
from tests.web.example_requests import sample_path
from tests.web.one_node import GENEROUS
from tests.web.teams import call
from tests.web.world import world
from zmqchat.features.email.letters.drafts_api import LetterRecord, LetterSave
from zmqchat.features.installed import ROUTES
from zmqchat.protocol.scopes import Scope
from zmqchat.web.rest.unknown_fields import find_unknown_field


def unknown_field(response):
    assert error_of(response) == (400, "bad_json")
    refusal = json.loads(response.body)
    assert refusal["reason"] == "unknown_field"
    assert refusal["field"] in refusal["msg"]
    return refusal["field"]


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        (b'{"version": "1", "content": {"msg": "x", "files": [{"id": "1"}]}}', None),
        (b'{"state": "draft", "content": null}', None),
        (b'{"content": {"state": "draft"}}', "content.state"),
        (b'{"content": {"files": [1, [], {"id": "1"},\n {"size": 1}]}}', "content.files.size"),
        (b'{"private": 1e999}', "private"),
        (b'{"": 1}', ""),
        *((body, None) for body in (b"", b"[0]", b'{"private"', b"[" * 100_000)),
    ],
    ids=range(10),
)
def test_finding_an_unknown_field(body, expected):
    assert find_unknown_field(body, LetterSave, LetterRecord) == expected


async def test_a_private_message_of_a_program_is_not_sent(tmp_path):
    async with world(tmp_path) as here:
        ann, url = here["ann"], f"{here.url}/api/messages"
        body = {"receiver": ann.user, "msg": "Churn risk \ud83d", "private": True}
        personal = await scoped(here.node, "laptop", "send", user="anna")
        for program in (here["faq"], await scoped(here.node, "backend", "send"), personal):
            assert unknown_field(await ask(url, program, body)) == "private"
        # A receipt is no message, so its fields cannot be sent back.
        later = {"receiver": ann.user, "msg": "Later", "dueAt": 1}
        assert unknown_field(await ask(url, here["faq"], later)) == "dueAt"
        assert data_of(await ask(f"{here.url}/chatMsg/getHistoryChat/{ann.user}", ann)) == []

        data_of(await ask(url, ann, {"msg": "From a newer page", "newField": 1}))
        await call(here, "anna", "/api/messages", {"receiver": ann.user, "msg": "x", "newField": 1})
        data_of(await ask(f"{url}?unknown=1", here["faq"], {"receiver": ann.user, "msg": "Hi"}))


async def test_every_operation_names_an_unknown_field(tmp_path):
    async with world(tmp_path, {"limits": GENEROUS}) as here:
        program = await scoped(here.node, "program", *Scope, user="root")
        for operation in ROUTES.operations:
            if operation.method == "POST" and operation.scopes and operation.request is not bytes:
                url = here.url + sample_path(operation, "carl")
                assert unknown_field(await ask(url, program, {"zq": 1})) == "zq", operation.id


async def test_a_returned_object_can_be_sent_back(tmp_path):
    async with world(tmp_path) as here:
        program, user = await scoped(here.node, "program", *Scope, user="root"), here["ann"].user

        async def api(path, body=None):
            return data_of(await ask(f"{here.url}/api/{path}", program, body))

        label = await api("labels", {"name": "Bug"})
        assert (await api(f"labels/{label['id']}", label | {"name": "Fault"}))["name"] == "Fault"
        account = await api("team/accounts/anna", {})
        assert await api("team/accounts/anna", account) == account
        message = (await api("messages", {"receiver": user, "msg": "Hi"}))["message"]
        edit = message | {"act": "edit", "msg": "Hello"}
        assert (await api(f"conversations/{user}/messages/1", edit))["msg"] == "Hello"
        reply = await api("replies", {"name": "hi", "texts": {"en": "Hi"}})
        assert (await api("replies", reply | {"insteadOf": "hi"}))["key"] == reply["key"]
        profile = await api(f"customers/{user}") | {"fields": {"Plan": "pro"}}
        assert (await api(f"customers/{user}", profile))["fields"] == {"Plan": "pro"}
