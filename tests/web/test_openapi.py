"""docs/openapi.json: whole, valid, and what nodes really take and answer."""

from __future__ import annotations

import asyncio
import inspect
import json
import re
import sys
from pathlib import Path
from typing import Any

import msgspec
from openapi_spec_validator import validate

from scripts.reference.openapi import FILE, OPERATIONS, methods_of, path_of, text
from tests.support.accounts import ask, connected
from tests.web.auth.test_rights import ROUTES, world
from zmqchat.web.app import AUTH, REST


def test_the_file_is_current_and_valid() -> None:
    """Whoever changes what a route takes or gives runs scripts/openapi."""
    assert FILE.read_text() == text(), "run scripts/openapi"
    validate(json.loads(FILE.read_text()))


def test_every_route_is_described() -> None:
    """With its right, what it takes, and what it answers."""
    paths = json.loads(FILE.read_text())["paths"]
    assert paths.keys() == {path_of(route) for route, _, _ in (*REST, *AUTH)}
    described = set()
    for route, handler, right in (*REST, *AUTH):
        for method in methods_of(handler):
            described.add((handler, method))
            operation = paths[path_of(route)][method]
            assert operation["x-right"] == right.name.lower()
            assert operation["responses"]["200"]["content"]
            decoded = re.search(r"self\.body\((\w+)\)", inspect.getsource(getattr(handler, method)))
            if decoded is not None:
                taken = getattr(sys.modules[handler.__module__], decoded[1])
                assert OPERATIONS[handler, method].body is taken, (route, method)
                assert operation["requestBody"]["required"]
    assert described == OPERATIONS.keys()


# What is asked for beside what `ROUTES` has.
MORE: list[tuple[str, str, object]] = [
    (r"/api/team", "/api/team", {"away": False}),
    (r"/api/conversations/([^/]+)/case", "/api/conversations/{}/case", {"act": "take"}),
    (r"/api/conversations/([^/]+)/entries", "/api/conversations/{}/entries", {"msg": "VIP"}),
    (r"/api/team/accounts", "/api/team/accounts", {"user": "rosa", "displayName": "Rosa"}),
    (r"/api/team/accounts/([^/]+)", "/api/team/accounts/rosa", {"displayName": "Rose"}),
    (r"/api/team/accounts/([^/]+)/link", "/api/team/accounts/rosa/link", {}),
    (r"/api/replies", "/api/replies", None),
]


def test_answers_are_what_is_described(tmp_path: Path) -> None:
    """Of a node that has a message, each is of the type that stands in the file."""
    handlers = {route: handler for route, handler, _ in (*REST, *AUTH)}
    asked = [*MORE, *(row[:3] for row in ROUTES)]

    async def main() -> set[str]:
        checked = set()
        async with world(tmp_path) as here:
            ann, root = here["ann"], here["root"]
            client = await connected(here.url, ann)
            await client.say("hello")
            await client.wait_for(3)
            await client.close()
            for route, path, body in asked:
                method = "get" if body is None else "post"
                operation = OPERATIONS[handlers[route], method]
                address = path if path.startswith("/") else f"/chatMsg/{path}"
                person = ann if "Address" in path or path == "/api/identity" else root
                headers = {"X-XSRF-Token": person.xsrf} if person.xsrf else {}
                answer = await ask(here.url + address.format(ann.user), person, body, **headers)
                if answer.code != 200 or operation.data is bytes:
                    continue
                whole: dict[str, Any] = json.loads(answer.body)
                beside = {"code": int, "msg": str, "data": operation.data, **operation.beside}
                assert whole.keys() == beside.keys(), path
                for name, kind in beside.items():
                    shown = msgspec.convert(whole[name], kind)
                    assert msgspec.to_builtins(shown) == whole[name], (path, name)
                checked.add(f"{method} {path}")
        return checked

    assert len(asyncio.run(main())) > 20
