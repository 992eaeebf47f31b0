"""Validates a node's refusals against docs/openapi.json."""

import functools
import json

from jsonschema import Draft202012Validator
from tornado.httpclient import HTTPResponse

from tests.support.processes import ROOT


def check_refusal(response: HTTPResponse) -> None:
    """Ignores successes, error pages, and the responses of other servers."""
    is_json = response.headers.get("Content-Type", "").startswith("application/json")
    if response.code >= 400 and is_json and response.headers.get("Server") == "zmqchat":
        assert is_declared(json.loads(response.body)), (
            f"declare this refusal in web/openapi.py, and run scripts/generate: {response.body!r}"
        )


def is_declared(refusal: object) -> bool:
    return _validator().is_valid(refusal)


@functools.cache
def _validator() -> Draft202012Validator:
    components = json.loads((ROOT / "docs/openapi.json").read_bytes())["components"]
    for name in ("Refusal", "RefusalDetails"):  # the document leaves room for later releases
        components["schemas"][name]["additionalProperties"] = False
    schema = components["responses"]["Refused"]["content"]["application/json"]["schema"]
    return Draft202012Validator({"components": components, **schema})
