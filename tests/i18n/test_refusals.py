"""Each ``reason`` that a refusal names has a sentence on the pages."""

import ast
import re
from pathlib import Path

import zmqchat
from zmqchat.i18n.catalogues import read_catalogue

PACKAGE = Path(zmqchat.__file__).parent
WITHOUT_TEXT = {
    *("invalid_xsrf", "not_applicable", "unknown_field"),  # no form causes these
    *("answer", "language_unknown", "mail", "own_answer", "sign_in_again"),  # pages act on these
}


def find_reasons() -> set[str]:
    return {
        keyword.value.value
        for path in PACKAGE.rglob("*.py")
        if 'reason="' in (source := path.read_text("utf-8"))
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.Raise) and isinstance(node.exc, ast.Call)
        for keyword in node.exc.keywords
        if keyword.arg == "reason" and isinstance(keyword.value, ast.Constant)
    }


def test_every_reason_has_a_sentence() -> None:
    """Without one, the page shows only the general advice for the error code."""
    script = (PACKAGE / "pages/net/failures.js").read_text("utf-8")
    renamed = dict(re.findall(r'^  (\w+): "(\w+)",$', script, re.MULTILINE))
    tables = ("common", "desk", "staff", "settings")
    keys = {key for table in tables for key in read_catalogue("en", table)}

    def has_text(name: str) -> bool:
        return not keys.isdisjoint([f"refused.bad_argument.{name}", f"invalid.{name}"])

    assert {one for one in find_reasons() if not has_text(renamed.get(one, one))} == WITHOUT_TEXT
