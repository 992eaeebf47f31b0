"""The scripts that embedding sites load."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest

from zmqchat.web.assets import widget_bundle

TYPESCRIPT = Path(__file__).parents[3] / ".venv/javascript/node_modules/typescript"
# Prints the texts and property names of a script, and the number of its different names.
DESCRIBE = """const ts = require(process.argv[1]);
const [fixed, names] = [[], new Set()];
function visit(node) {
    if (ts.isIdentifier(node)) names.add(node.text);
    else if (ts.isToken(node)) fixed.push(node.getText());
    const hasKey = ts.isPropertyAccessExpression(node) || ts.isObjectLiteralElement(node)
        || ts.isClassElement(node) || ts.isObjectBindingPattern(node.parent);
    if (hasKey) fixed.push((node.propertyName ?? node.name)?.text);
    ts.forEachChild(node, visit);
}
const code = require("node:fs").readFileSync(0, "utf8");
ts.forEachChild(ts.createSourceFile("a.js", code, ts.ScriptTarget.Latest, true), visit);
console.log(JSON.stringify([...fixed, names.size]));"""


def describe(script):
    command = ["node", "-e", DESCRIBE, TYPESCRIPT]
    return json.loads(subprocess.check_output(command, input=script.encode()))


@pytest.mark.long
@pytest.mark.programs("node")
@pytest.mark.parametrize("name", ["widget_script", "card_script"])
def test_short_names_change_no_text_or_property_and_do_not_collide(monkeypatch, name):
    if not TYPESCRIPT.is_dir():
        pytest.skip("needs the npm packages that scripts/javascript installs")
    build = getattr(widget_bundle, name).__wrapped__
    short = build("")
    monkeypatch.setattr(widget_bundle, "_shorten_names", str)
    assert len(short) < len(build(""))
    assert describe(short) == describe(build(""))
