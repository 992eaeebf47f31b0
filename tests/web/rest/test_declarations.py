"""An operation's declaration alone decides its path pattern, query bounds and body limit."""

import inspect
import json
import re

import pytest

from tests.support.accounts import ask
from tests.web.example_requests import sample_path
from tests.web.world import world
from zmqchat.features.installed import ROUTES
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import ROW_ID, operation
from zmqchat.web.routes import make_route
from zmqchat.web.server.http import (
    MAX_BODY_BYTES,
    MAX_LETTER_BODY_BYTES,
    MAX_MESSAGE_BODY_BYTES,
    STREAMED,
)


def declare(**options):
    class ExampleHandler(ApiHandler):
        @operation("/x/{id}", Right.AGENT, "Read", response=None, **options)
        async def get(self, _): ...

    return make_route(ExampleHandler)


def test_the_name_of_a_path_parameter_implies_no_pattern():
    assert re.fullmatch(declare().pattern, "/x/a")
    numeric = declare(params={"id": ROW_ID}).pattern
    assert re.fullmatch(numeric, "/x/1")
    assert not re.fullmatch(numeric, "/x/a")


@pytest.mark.parametrize("options", [{"params": {"page": ROW_ID}}, {"query": {"page": int}}])
def test_a_wrong_declaration_names_the_parameter(options):
    with pytest.raises(TypeError, match="'page'"):
        declare(**options)


def test_each_post_has_its_declared_body_limit():
    for route in ROUTES:
        declared = route.by_method["POST"]
        if declared.method == "POST":
            assert ROUTES.find_max_body(sample_path(declared, "ann") + "?a=/") == declared.max_body
        if declared.max_body == STREAMED:
            assert route.handler.data_received is not ApiHandler.data_received, declared.id


def test_a_mistyped_path_has_the_body_limit_of_its_beginning():
    assert ROUTES.find_max_body("/api/messages/") == MAX_MESSAGE_BODY_BYTES
    assert ROUTES.find_max_body("/api/drafts/a/b/c") == MAX_LETTER_BODY_BYTES
    assert ROUTES.find_max_body("/api/nothing") == MAX_BODY_BYTES


def find_read_parameters(handler, name, visited):
    """Yield the query parameters that a method names, itself or through other methods."""
    visited.add(name)
    member = getattr(handler, name, None)
    function = getattr(member, "fget", member)
    if inspect.isfunction(function) and not function.__module__.startswith("tornado"):
        source = inspect.getsource(function)
        yield from re.findall(r'(?<!body)_arguments?\(\s*"(\w+)"', source)
        for used in set(re.findall(r"self\.(\w+)", source)) - visited:
            yield from find_read_parameters(handler, used, visited)


def test_handlers_name_only_declared_parameters():
    """This also covers branches that no test takes."""
    found = set()
    for route in ROUTES:
        for declared in route.operations:
            names = set(find_read_parameters(route.handler, declared.method.lower(), set()))
            assert names <= declared.query.keys(), f"add them to the query of {declared.id}"
            found |= names
    assert {"limit", "lag", "reserved"} <= found


async def test_handlers_read_through_the_declaration(tmp_path, monkeypatch, caplog):
    (declared,) = (each for each in ROUTES.operations if each.path == "/api/read-log")
    async with world(tmp_path) as here:
        url = f"{here.url}/api/read-log?before="
        monkeypatch.setitem(declared.bounds, "before", (3, 5))
        assert (await ask(url + "5", here["root"])).code == 200
        assert "from 3 to 5" in json.loads((await ask(url + "6", here["root"])).body)["msg"]
        with monkeypatch.context() as patch:
            patch.setattr(ApiHandler, "respond_large", read_undeclared)
            patch.setattr(ApiHandler, "respond", read_undeclared)
            assert (await ask(url, here["root"])).code == 500
    assert "declare 'page'" in caplog.text


def read_undeclared(handler, *_, **__):
    handler.get_query_argument("page", "")
