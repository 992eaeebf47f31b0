"""Arbitrary requests with arbitrary credentials always get a well-formed response."""

import asyncio
import contextlib
import http.client
import json
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote, quote_from_bytes

import msgspec
import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from tests.fuzz.bodies import CUSTOMER, declared_bodies
from tests.fuzz.callers import Target, all_callers
from tests.fuzz.hostile import (
    connection,
    json_values,
    logged_errors,
    numbers,
    read_all,
    run_in_thread,
    scaled_examples,
    texts,
)
from tests.fuzz.reach import simplest
from tests.support.accounts import Person, address_for, ask, data_of
from tests.web.example_requests import sample_path
from tests.web.one_node import GENEROUS
from tests.web.world import World, vouched, world
from zmqchat.features.installed import ROUTES
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import PARAMETER, Only, Operation

METHODS = (
    "GET",
    "GET",
    "GET",
    "POST",
    "POST",
    "HEAD",
    "OPTIONS",
    "PUT",
    "DELETE",
    "PATCH",
    "BREW",
    "get",
)
FIELDS = ("name", "password", "link", "displayName", "token", "team", "route", "x")
DECLARED = [(operation, name) for operation in ROUTES.operations for name in operation.query]
ARGUMENTS = sorted({"ticket", "x", *(name for _, name in DECLARED)})
PATHS = [PARAMETER.sub("{}", route.path) for route in ROUTES]
ANSWERED_IN_JSON = (*PATHS, "/x{}", "/api/{}")
PAGES = ("/", "/desk", "/sign-in", "/pages/{}", "/websocket/mq/chat/{}", "/test/mq/websocket/{}")
# These get no random input: they would end a sign-in, stop the node, or contact another host.
UNSAFE = (
    *("/api/sign-out", "/api/node/drain", "/api/cluster/drain"),
    *("/api/import", "/api/messengers", "/api/push/subscribe", "/api/suggestions/model"),
    *(path for path in PATHS if path.endswith("/test")),
)
FIRST_BODIES = {"postTakeMail": b'{"always":true}'}  # it does not decode the simplest body
STAFF_RIGHTS = (Right.AGENT, Right.LEAD, Right.ADMIN)
POSTS = [
    one
    for one in ROUTES.operations
    if one.method == "POST" and PARAMETER.sub("{}", one.path) not in UNSAFE
]


class Request(NamedTuple):
    """A raw request, and the route it was generated from."""

    route: str
    method: str
    whole: bytes


def quoted(text: str | bytes) -> str:
    """Percent-encode a path segment."""
    if isinstance(text, bytes):
        return quote_from_bytes(text, safe="")
    return quote(text.encode(errors="surrogatepass"), safe="")


parts = (texts | st.binary(max_size=20)).map(quoted) | st.sampled_from(
    ["..", "%2e%2e", "a%2Fb", "%00", "%", "%zz", "%ff", "a;b", "chat.js", "a/../../b", "\xff"]
)
queries = st.just("") | st.dictionaries(
    st.sampled_from(ARGUMENTS), (texts | numbers.map(str)).map(quoted), min_size=1, max_size=2
).map(lambda found: "?" + "&".join(f"{name}={value}" for name, value in found.items()))
bodies = st.one_of(
    st.just(b""),
    st.binary(max_size=100),
    json_values.map(lambda value: json.dumps(value).encode()),
    st.dictionaries(st.sampled_from(FIELDS), texts | json_values, max_size=3).map(
        lambda value: json.dumps(value).encode()
    ),
    st.sampled_from([b"[" * 60_000, b'{"name":' * 8_000, b'{"name":"\xff","password":"x"}']),
)
header_values = st.text(
    st.characters(min_codepoint=32, max_codepoint=255, exclude_characters="\x7f"), max_size=60
)
header_names = st.sampled_from(
    [
        *("Origin", "Authorization", "Cookie", "X-XSRF-Token", "X-Forwarded-For", "Forwarded"),
        *("X-Forwarded-Proto", "Range", "If-None-Match", "If-Modified-Since", "Accept-Encoding"),
        *("Content-Type", "Upgrade", "Sec-WebSocket-Version", "Sec-WebSocket-Key", "Referer"),
    ]
)
known_headers = st.sampled_from(
    [
        ("Origin", "null"),
        ("Origin", "https://shop.example"),
        ("Upgrade", "websocket"),
        ("Connection", "upgrade"),
        ("Sec-WebSocket-Version", "13"),
        ("Sec-WebSocket-Key", "AAAAAAAAAAAAAAAAAAAAAA=="),
        ("Range", "bytes=0-5,9-"),
        ("Content-Type", "application/x-www-form-urlencoded"),
        ("Content-Type", "multipart/form-data; boundary=x"),
        ("X-Forwarded-For", "127.0.0.1, ::1, unknown"),
        ("If-None-Match", "*"),
    ]
)


def credentials(tokens: list[str]) -> st.SearchStrategy[tuple[str, str]]:
    """Draw a header with an intact, truncated or altered token."""
    token = st.sampled_from(tokens)
    cut = st.builds(lambda text, place: text[: place % len(text)], token, st.integers(0))
    changed = st.builds(
        lambda text, place, letter: text.replace(text[place % len(text)], letter),
        token,
        st.integers(0),
        st.characters(min_codepoint=33, max_codepoint=255, exclude_characters="\x7f"),
    )
    shapes = [("Authorization", "Bearer {}"), ("Cookie", "zmqchat={}"), ("X-XSRF-Token", "{}")]
    shapes += [("Authorization", "{}"), ("Cookie", '__Host-zmqchat="{}"'), ("Cookie", "x={}; y")]
    return st.builds(
        lambda shape, text: (shape[0], shape[1].replace("{}", text)),
        st.sampled_from(shapes),
        token | cut | changed,
    )


def headers_of(person: Person, route: str = "") -> list[tuple[str, str]]:
    """Return a person's credentials, with the XSRF token that a POST needs beside a cookie."""
    xsrf = [("X-XSRF-Token", person.xsrf)] if person.xsrf and route not in UNSAFE else []
    return [*person.headers.items(), *xsrf]


def requests(here: World, tokens: list[str], route: str) -> st.SearchStrategy[Request]:
    """Draw syntactically valid HTTP requests, with and without credentials."""
    person = st.sampled_from([headers_of(one, route) for one in here.everybody.values()])
    odd = st.one_of(credentials(tokens), known_headers, st.tuples(header_names, header_values))
    headers = st.builds(list.__add__, person, st.lists(odd, max_size=2)) | st.lists(odd, max_size=4)
    return st.builds(
        _request,
        st.sampled_from(METHODS),
        st.just(route),
        parts | st.just(here["ann"].user),
        queries,
        headers,
        bodies,
    )


def _request(
    method: str,
    route: str,
    part: str,
    query: str,
    headers: list[tuple[str, str]],
    body: bytes,
) -> Request:
    if not any(name == "Connection" for name, _ in headers):
        headers = [*headers, ("Connection", "close")]
    lines = [f"{method} {route.replace('{}', part)}{query} HTTP/1.1", "Host: localhost"]
    lines += [f"{name}: {value}" for name, value in headers]
    lines += [f"Content-Length: {len(body)}", "", ""]
    return Request(route, method, "\r\n".join(lines).encode("latin-1") + body)


def send_request(url: str, sent: bytes) -> tuple[int, dict[str, str], bytes]:
    """Send a request and read its answer: status, headers and body."""
    method = sent.split(b" ")[0].decode()
    with (
        connection(url) as sock,
        contextlib.closing(http.client.HTTPResponse(sock, method=method)) as answer,
    ):
        sock.sendall(sent)
        answer.begin()
        headers = {name.lower(): value for name, value in answer.getheaders()}
        return answer.status, headers, b"" if answer.status == 101 else answer.read()


async def tokens_in(here: World) -> list[str]:
    """Return valid and invalid tokens of every kind."""
    ticket = (await address_for(here.url, here["ann"])).partition("?ticket=")[2]
    shown = [person.headers for person in here.everybody.values()]
    headers = [value for one in shown for value in one.values()]
    plain = [text.removeprefix("Bearer ").removeprefix("zmqchat=") for text in headers]
    site = vouched(exp=4_000_000_000)["token"]
    return [*plain, *(one.xsrf for one in here.everybody.values() if one.xsrf), ticket, site]


@pytest.mark.long
async def test_every_request_gets_a_well_formed_response(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """No internal errors occur, and refusals are JSON with an error code."""
    async with world(tmp_path, {"limits": GENEROUS}) as here:
        tokens = await tokens_in(here)
        routes = st.sampled_from(ANSWERED_IN_JSON + PAGES)
        drawn = routes.flatmap(lambda route: requests(here, tokens, route))

        @scaled_examples(5)
        @given(drawn)
        def play(request: Request) -> None:
            status, headers, body = send_request(here.url, request.whole)
            assert status < 500 or status == 503, (status, body)
            assert "x-powered-by" not in headers
            if request.route in PAGES or request.method == "HEAD":
                return
            if status >= 400:
                decoded = json.loads(body)
                assert decoded["code"] == 0
                assert isinstance(decoded["error"], str), decoded

        await run_in_thread(play)
    assert logged_errors(caplog) == []


def send_body(url: str, operation: Operation, target: Target, body: bytes) -> str:
    """Return the error code, or "" for a success."""
    path, caller, customer = target
    headers = [*headers_of(caller), ("Content-Type", operation.consumes or "application/json")]
    body = body.replace(CUSTOMER.encode(), customer.encode())
    request = _request(operation.method, path, "", "", headers, body)
    status, _, response = send_request(url, request.whole)
    assert status < 500 or status == 503, (path, response)
    assert b"invalid_xsrf" not in response, path
    return json.loads(response)["error"] if status >= 400 else ""


def post_bodies(url: str, operation: Operation, target: Target) -> set[str]:
    """Post declared and broken bodies; return the error codes, with "" for a success."""
    errors = set()

    @scaled_examples(0.01 if operation.request is None else 0.1)
    @given(declared_bodies(operation.request))
    @example(b'{"name":"\xff"')
    @example(b"[]")
    def play(body: bytes) -> None:
        errors.add(send_body(url, operation, target, body))

    play()
    return errors


def watch_handlers(monkeypatch: pytest.MonkeyPatch) -> tuple[set[str], set[str]]:
    """Collect the operations whose method was called, and those whose body was decoded."""
    called, decoded, parse_body = set(), set(), ApiHandler.parse_body

    def watching(operation: Operation, method):
        def call(handler, *arguments):
            called.add(operation.id)
            return method(handler, *arguments)

        return call

    def parse(handler, kind):
        body = parse_body(handler, kind)
        decoded.add(handler._operation.id)
        return body

    monkeypatch.setattr(ApiHandler, "parse_body", parse)
    for route in ROUTES:
        for one in route.operations:
            name = one.method.lower()
            monkeypatch.setattr(route.handler, name, watching(one, getattr(route.handler, name)))
    return called, decoded


def send_simplest(url: str, operation: Operation, target: Target) -> None:
    """An unsafe operation gets a body that it refuses, or finds no service to contact."""
    body = b"[]" if operation.method == "POST" else b""
    if operation in POSTS:
        body = FIRST_BODIES.get(operation.id) or simplest(declared_bodies(operation.request))
    send_body(url, operation, target, body)


@pytest.mark.long
async def test_every_operation_reaches_its_handler(
    tmp_path: Path, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    errors = {}
    async with all_callers(tmp_path) as callers:
        here = callers.here
        targets = {one.id: await callers.find_target(one) for one in ROUTES.operations}
        called, decoded = watch_handlers(monkeypatch)

        def play() -> None:
            # The unsafe operations come before any POST can have configured a service.
            for one in sorted(ROUTES.operations, key=lambda one: one in POSTS):
                send_simplest(here.url, one, targets[one.id])
            assert called == set(targets)
            assert {one.id for one in POSTS if one.request not in (None, bytes)} - decoded == set()
            for one in POSTS:
                errors[one.path] = post_bodies(here.url, one, targets[one.id])

        await run_in_thread(play)
        data_of(await ask(f"{here.url}/api/me", here["root"]))  # still signed in
    staff = {one.path: errors[one.path] for one in POSTS if one.right in STAFF_RIGHTS}
    assert [path for path, codes in staff.items() if codes <= {"forbidden", "bad_json"}] == []
    assert sum("" in codes for codes in staff.values()) > len(staff) / 3  # many need a service
    assert logged_errors(caplog) == []


def declared_values(kind: object) -> list[str]:
    """Return each choice of a parameter, both of its bounds, or typical texts."""
    schema = msgspec.json.schema(kind)
    if schema.get("format") == "date":
        return ["1971-01-01", "2024-02-29", "9000-01-01"]
    bounds = [schema[key] for key in ("minimum", "maximum") if key in schema]
    return [str(value) for value in schema.get("enum") or bounds or ("anna", "en")]


@pytest.mark.long
async def test_every_declared_parameter_is_drawn(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """Each gets its declared values and an odd one; then combinations are drawn at random."""
    accepted = set()
    async with world(tmp_path, {"limits": GENEROUS}) as here:
        data_of(await ask(f"{here.url}/api/messages", here["ann"], {"msg": "a refund, please"}))

        def send(operation: Operation, arguments: dict[str, str], words: str) -> None:
            query = "&".join(f"{name}={quoted(value)}" for name, value in arguments.items())
            path = sample_path(operation, quoted(here["ann"].user))
            caller = here["ann" if operation.only is Only.OWNER else "root"]
            fields = {"q": words} if hasattr(operation.request, "q") else {}
            body = json.dumps(fields).encode() if operation.method == "POST" else b""
            headers = headers_of(caller, operation.path)
            request = _request(operation.method, path, "", f"?{query}", headers, body)
            status, _, response = send_request(here.url, request.whole)
            assert status < 500 or status == 503, (path, query, response)
            if status == 200:
                accepted.add(query)

        @scaled_examples(2)
        @given(st.sampled_from(DECLARED), texts, st.data())
        def play(declared: tuple[Operation, str], words: str, data: st.DataObject) -> None:
            operation, name = declared
            query = operation.query.items()
            valid = {key: st.sampled_from(declared_values(kind)) for key, kind in query}
            own = {name: valid.pop(name) | texts | numbers.map(str)}
            send(operation, data.draw(st.fixed_dictionaries(own, optional=valid)), words)

        for operation, name in DECLARED:
            for value in (*declared_values(operation.query[name]), "-1\x00é"):
                await asyncio.to_thread(send, operation, {name: value}, "refund")
        await run_in_thread(play)
    assert "reserved=exclude" in accepted
    assert logged_errors(caplog) == []


lines = st.one_of(
    st.binary(max_size=60),
    st.sampled_from(
        [
            b"GET / HTTP/1.1",
            b"POST /api/sign-in HTTP/1.1",
            b"GET / HTTP/9.9",
            b"GET  /  HTTP/1.1",
            b"Host: localhost",
            b"Host: a\x00b",
            b"Host: localhost, evil.example",
            b"Content-Length: 5",
            b"Content-Length: -1",
            b"Content-Length: 5, 5",
            b"Content-Length: 99999999999999999999",
            b"Transfer-Encoding: chunked",
            b"Transfer-Encoding: chunked, gzip",
            b"Connection: close",
            b" folded",
            b"Cookie: " + b"a=b; " * 400,
            b"X: " + b"y" * 3000,
            b"Expect: 100-continue",
            b"",
            b"5\r\nhello",
            b"0",
            b"ffffffffffffffffffff",
            b"-1",
        ]
    ),
)


@pytest.mark.long
async def test_malformed_http_does_not_affect_later_requests(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async with world(tmp_path, {"limits": GENEROUS}) as here:

        @scaled_examples(2)
        @given(st.lists(lines, max_size=8), st.sampled_from([b"\r\n", b"\n", b"\r"]))
        def play(drawn: list[bytes], ending: bytes) -> None:
            with connection(here.url) as sock:
                sock.sendall(ending.join(drawn) + ending)
                sock.shutdown(1)
                answered = read_all(sock)
            for line in answered.split(b"\r\n"):
                assert not line.startswith(b"HTTP/1.1 5"), answered

        await run_in_thread(play)
        alive = await asyncio.to_thread(
            send_request, here.url, b"GET /livez HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"
        )
        assert alive[0] == 200
    assert logged_errors(caplog) == []
