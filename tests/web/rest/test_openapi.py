"""REST declarations: the generated files are current, and match what the handlers do."""

import inspect
import json
import re
import subprocess
from pathlib import Path

import msgspec
import pytest
from openapi_spec_validator import validate

import zmqchat
from scripts.reference import openapi, rest
from tests.support.accounts import ask, connected
from tests.support.refusals import is_declared
from tests.web.example_requests import EXAMPLES, sample_path
from tests.web.one_node import one_node
from tests.web.world import world
from zmqchat.features.installed import ROUTES
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation
from zmqchat.web.routes import make_route


def find_operation(method, url):
    route = next(one for one in ROUTES if re.fullmatch(one.pattern, url.partition("?")[0]))
    return next(one for one in route.operations if one.method == method)


@pytest.mark.long
def test_openapi_document_is_current_and_valid():
    assert openapi.FILE.read_text() == openapi.text(), "run scripts/generate"
    validate(json.loads(openapi.FILE.read_text()))


async def test_nodes_serve_the_document(tmp_path):
    async with one_node(tmp_path) as node:
        response = await ask(f"{node.record.url}/openapi.json", Origin="https://editor.example")
    assert json.loads(response.body) == json.loads(openapi.FILE.read_text())
    assert response.headers["Access-Control-Allow-Origin"] == "*"


@pytest.mark.long
def test_generated_types_accept_the_manuals_requests(tmp_path):
    docs = openapi.FILE.parent
    tools = docs.parent / ".venv/javascript/node_modules/.bin"
    if not tools.is_dir():
        pytest.skip("TypeScript is missing")
    manual = (docs / "reference/protocol.md").read_text().replace("\\\n", "")
    requests = re.findall(r"curl .*?(/api/\S+).* -d '(\{.*\})'", manual)
    assert {"/api/identity", "/api/messages"} <= {url for url, _ in requests}
    requests.append(("/api/messages", '{"msg": "Hi", "route": {"team": "sales"}}'))  # nested
    requests.append(("/api/settings/alerts/-", '{"changes": {"team.after_s": 60}}'))
    lines = ['import type { operations } from "./api.js";']
    for url, body in requests:
        request = f'operations["{find_operation("POST", url).id}"]["requestBody"]'
        lines.append(f'({body}) satisfies {request}["content"]["application/json"];')
    (tmp_path / "requests.ts").write_text("\n".join(lines))
    for command in (
        (tools / "openapi-typescript", openapi.FILE, "--output", "api.d.ts"),
        (tools / "tsc", "--strict", "--noEmit", "--skipLibCheck", "requests.ts"),
    ):
        result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
        assert result.returncode == 0, result.stdout + result.stderr


@pytest.mark.parametrize(
    "change", [{"error": "new"}, {"new": 1}, {"data": {"new": 1}}, {"data": {"problems": ["x"]}}]
)
def test_undeclared_refusals_are_noticed(change):
    refusal = {"code": 0, "msg": "not found", "data": None, "error": "not_found"}
    assert is_declared(refusal)
    assert not is_declared(refusal | change)


async def test_csv_and_redirects_are_declared(tmp_path):
    paths = json.loads(openapi.FILE.read_text())["paths"]
    async with world(tmp_path) as here:
        stops = ("/api/mail/stop", "/api/mail/stop-notices", "/api/mail/stop-alerts")
        for url in ("/api/numbers?format=csv", *stops):
            response = await ask(here.url + url, here["root"])
            declared = paths[url.partition("?")[0]]["get"]["responses"][str(response.code)]
            media_type = response.headers.get("Content-Type", "").partition(";")[0]
            assert media_type in declared.get("content", [""]), url


def test_schema_names_are_unique():
    """Two classes with one name both get their module as a prefix, in generated clients too."""
    names = json.loads(openapi.FILE.read_text())["components"]["schemas"]
    assert not [name for name in names if "." in name]


def test_reference_page_is_current():
    assert rest.FILE.read_text() == rest.text(), "run scripts/generate"


def test_every_declared_operation_is_routed():
    sources = Path(zmqchat.__file__).parent.rglob("*.py")
    count = sum(path.read_text().count("    @operation(") for path in sources)
    assert count == len(ROUTES.operations), "list the module in web/routes.py or feature.py"
    for declared in ROUTES.operations:
        assert find_operation(declared.method, sample_path(declared, "ann")) is declared


def find_decoded_types(handler, function, visited=()):
    """Return what a function passes to `parse_body`, or else what helpers in its module pass."""
    if names := re.findall(r"\.parse_body\((\w+)\)", inspect.getsource(function)):
        return {function.__globals__[name] for name in names}
    types = set()
    for name in set(function.__code__.co_names) - set(visited):
        helper = getattr(handler, name, function.__globals__.get(name))
        if inspect.isfunction(helper) and helper.__module__ == function.__module__:
            types |= find_decoded_types(handler, helper, (*visited, name))
    return types


def test_handlers_decode_the_declared_request_type():
    """A declared type must be found, so the test fails if the search stops matching."""
    for route in ROUTES:
        for declared in route.operations:
            method = getattr(route.handler, declared.method.lower())
            json_types = {declared.request} - {None, bytes}
            assert find_decoded_types(route.handler, method) == json_types, declared.id


class ReadOnlyHandler(ApiHandler):
    """A correctly declared handler."""

    @operation("/x", Right.AGENT, "Read", response=None)
    async def get(self): ...


def test_each_method_has_its_own_right():
    class Handler(ReadOnlyHandler):
        @operation("/x", Right.ADMIN, "Write", response=None)
        async def post(self): ...

    rights = {method: one.right for method, one in make_route(Handler).by_method.items()}
    assert rights["GET"] is rights["HEAD"] is Right.AGENT
    assert rights["POST"] is Right.ADMIN


def test_undeclared_method_is_rejected():
    class Handler(ReadOnlyHandler):
        async def delete(self): ...

    with pytest.raises(TypeError, match="needs an @operation"):
        make_route(Handler)


def test_handler_with_two_paths_is_rejected():
    class Handler(ReadOnlyHandler):
        @operation("/y", Right.AGENT, "Write", response=None)
        async def post(self): ...

    with pytest.raises(TypeError, match="must agree"):
        make_route(Handler)


MORE_EXAMPLES = [
    ("/api/team", {"away": False}),
    ("/api/conversations/{}/case", {"act": "take"}),
    ("/api/conversations/{}/entries", {"msg": "VIP"}),
    ("/api/team/accounts", {"user": "rosa", "displayName": "Rosa"}),
    ("/api/team/accounts/rosa", {"displayName": "Rose"}),
    ("/api/team/accounts/rosa/link", {}),
    *((sample_path(one, "{}"), None) for one in ROUTES.operations if one.method == "GET"),
]


@pytest.mark.long
async def test_responses_have_the_declared_types(tmp_path):
    checked = set()
    async with world(tmp_path) as here:
        ann, root = here["ann"], here["root"]
        client = await connected(here.url, ann)
        await client.say("hello")
        await client.wait_for(3)
        await client.close()
        for path, body, *_ in (*MORE_EXAMPLES, *EXAMPLES):
            url = (path if path.startswith("/") else f"/chatMsg/{path}").format(ann.user)
            declared = find_operation("GET" if body is None else "POST", url)
            person = ann if "Address" in path or path == "/api/identity" else root
            headers = {"X-XSRF-Token": person.xsrf} if person.xsrf else {}
            response = await ask(here.url + url, person, body, **headers)
            if response.code != 200 or declared.response is bytes:
                continue
            fields = json.loads(response.body)
            types = {"code": int, "msg": str, "data": declared.response, **declared.extra}
            assert fields.keys() == types.keys(), path
            for name, kind in types.items():
                converted = msgspec.convert(fields[name], kind)
                assert json.loads(msgspec.json.encode(converted)) == fields[name], (path, name)
            checked.add(declared.id)
    assert len(checked) > 20
