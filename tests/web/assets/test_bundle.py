"""A bundled script behaves like the modules it is built from."""

import json
import re
import subprocess
from pathlib import Path

import pytest

from zmqchat.web.assets import bundle as bundler
from zmqchat.web.assets.bundle import PAGES_DIR, bundle, page_script
from zmqchat.web.assets.static import version

PAGES = sorted(path.stem for path in PAGES_DIR.glob("*/*.html") if path.stem == path.parent.name)

MODULES = {
    "main.js": """
import { first } from "./one.js";
import {
  second as other,
} from "./two.js";
import "./deep/aside.js";
/** @typedef {import("./types.js").Unused} Unused */
console.log(first(), other, new (await import("./late.js")).Late().name);
const load = async () => await import("./rare.js");
console.log((await load()).rare, (await load()).rare);""",
    "rare.js": """
import { count } from "./count.js";
export const rare = `rarely ${count()}`; // ends without a line break""",
    "one.js": """
import { count } from "./count.js";
console.log("one");
export function first() { return count(); }""",
    "two.js": """
import { count } from "./count.js";
console.log("two");
export const second = count();""",
    "count.js": """
console.log("count");
let number = await Promise.resolve(0);
export async function unused() {}
export function count() { return number += 1; }""",
    "deep/aside.js": """
import "../count.js";
console.log("aside");""",
    "late.js": """
import { count } from "./count.js";
console.log("late");
export class Late { constructor() { this.name = `late ${count()}`; } }""",
}


def run(folder: Path, script: str) -> str:
    """Run a module and return its output."""
    done = subprocess.run(["node", folder / script], capture_output=True, text=True, check=True)
    return done.stdout


@pytest.mark.programs("node")
def test_bundle_behaves_like_its_modules(tmp_path: Path) -> None:
    """Modules run in the same order and once each."""
    (tmp_path / "package.json").write_text('{"type": "module"}')
    for name, text in MODULES.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    (tmp_path / "whole.js").write_bytes(bundle("main.js", MODULES.__getitem__))
    apart = run(tmp_path, "main.js")
    assert apart.splitlines() == [
        "count",
        "one",
        "two",
        "aside",
        "late",
        "2 1 late 3",
        "rarely 4 rarely 4",
    ]
    assert run(tmp_path, "whole.js") == apart


@pytest.mark.programs("node")
def test_modules_in_nested_folders_are_bundled(tmp_path: Path) -> None:
    texts = {
        "main.js": 'import { row } from "./desk/lists/rows.js";console.log(row)',
        "desk/lists/rows.js": 'import { text } from "../../ui/text.js";\nexport const row=text',
        "ui/text.js": 'export const text="a row"',
    }
    (tmp_path / "main.mjs").write_bytes(bundle("main.js", texts.__getitem__))
    assert run(tmp_path, "main.mjs") == "a row\n"


@pytest.mark.parametrize(
    ("code", "printed"),
    [
        ("`Queue ${1 && `${2} of ${3} waiting`}`", "Queue 2 of 3 waiting"),
        ('"an export class lists"', "an export class lists"),
    ],
)
@pytest.mark.programs("node")
def test_texts_are_not_taken_for_code(code: str, printed: str, tmp_path: Path) -> None:
    (tmp_path / "main.mjs").write_bytes(bundle("main.js", lambda _: f"console.log({code});"))
    assert run(tmp_path, "main.mjs") == f"{printed}\n"


@pytest.mark.parametrize(
    "text",
    [
        'import a from "./a.js";',
        'import * as a from "./a.js";',
        "import { a } from './a.js';",
        'import { a } from "/pages/a.js";',
        'await import("./a.min.js");',
        'import("./a.js").then(run);',
        "export default 1;",
        "export let a = 1;",
        "export const { a } = b;",
        "export function* a() {}",
        "const a = 1;\nexport { a };",
    ],
)
def test_other_imports_and_exports_are_refused(text: str) -> None:
    with pytest.raises(ValueError, match=r"main\.js: the bundler does not support"):
        bundle("main.js", lambda _: text)


def list_misread(folder: Path, tmp_path: Path) -> list[str]:
    """Compare the imports and exports that the bundler finds with those of the syntax tree."""
    typescript = Path(__file__).parents[3] / ".venv/javascript/node_modules/typescript"
    if not typescript.is_dir():
        pytest.skip("TypeScript is missing")
    files = {
        str(path.relative_to(folder)): {
            "source": (source := path.read_text(encoding="utf-8")),
            "exports": [match["name"] for match in bundler._EXPORT.finditer(source)],
            "imports": [match["module"] for match in bundler._IMPORT.finditer(source)],
        }
        for path in folder.rglob("*.js")
    }
    (tmp_path / "files.json").write_text(json.dumps(files))
    script = Path(__file__).with_name("compare.cjs")
    argv = ["node", script, typescript, tmp_path / "files.json"]
    return subprocess.check_output(argv, text=True).splitlines()


@pytest.mark.long
@pytest.mark.programs("node")
def test_the_bundler_finds_each_import_and_export(tmp_path: Path) -> None:
    """It uses regular expressions, which valid code can mislead."""
    assert len(list(PAGES_DIR.rglob("*.js"))) > 100
    assert list_misread(PAGES_DIR, tmp_path) == []


@pytest.mark.long
@pytest.mark.programs("node")
def test_the_comparison_notices_misread_exports(tmp_path: Path) -> None:
    (tmp_path / "one.js").write_text("export const a = 1;")
    (tmp_path / "two.js").write_text("export const a = 1, b = 2;")
    (tmp_path / "text.js").write_text("const sample = `\nexport const a = 1;`;")
    assert sorted(list_misread(tmp_path, tmp_path)) == ["text.js: exports", "two.js: exports"]


def test_modules_that_import_each_other_are_refused() -> None:
    """They would deadlock."""
    texts = {"a.js": 'import { b } from "./b.js";', "b.js": 'import { a } from "./a.js";'}
    with pytest.raises(ValueError, match=r"circular import of a\.js through a\.js, b\.js"):
        bundle("a.js", texts.__getitem__)


@pytest.mark.parametrize("entry", PAGES)
@pytest.mark.long
@pytest.mark.programs("node")
def test_each_page_has_a_complete_bundle(entry: str, tmp_path: Path) -> None:
    """Only translations are loaded separately."""
    served = tmp_path / "served.mjs"
    served.write_bytes(page_script(entry, version()))
    checked = subprocess.run(["node", "--check", served], capture_output=True, text=True)
    assert checked.returncode == 0, checked.stderr
    left = re.findall(r"\bimport\(.{0,8}", served.read_text())  # a static one would not parse
    assert set(left) <= {"import(new URL("}
