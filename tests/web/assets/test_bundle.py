"""A bundled script behaves like the modules it is built from."""

import json
import re
import subprocess
from pathlib import Path

import pytest

from zmqchat.web.assets import bundle as bundler
from zmqchat.web.assets.bundle import PAGES_DIR, bundle, page_script, read_minified
from zmqchat.web.assets.static import version

ENTRIES = ("customer", "desk", "framed", "sign-in", "no-site")

# Written in minified form.
MODULES = {
    "main.js": (
        'import{first}from"./one.js";import{second as other}from"./two.js";import"./deep/aside.js";'
        'console.log(first(),other,new(await import("./late.js")).Late().name);'
        'const load=()=>import("./rare.js");console.log((await load()).rare,(await load()).rare);'
    ),
    "rare.js": 'import{count}from"./count.js";export const rare=`rarely ${count()}`',
    "one.js": (
        'import{count}from"./count.js";console.log("one");export function first(){return count()}'
    ),
    "two.js": 'import{count}from"./count.js";console.log("two");export const second=count()',
    "count.js": (
        'console.log("count");let number=await Promise.resolve(0);'
        "export async function unused(){}export function count(){return number+=1}"
    ),
    "deep/aside.js": 'import"../count.js";console.log("aside")',
    "late.js": (
        'import{count}from"./count.js";console.log("late");'
        "export class Late{constructor(){this.name=`late ${count()}`}}"
    ),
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
        "main.js": 'import{row}from"./desk/lists/rows.js";console.log(row)',
        "desk/lists/rows.js": 'import{text}from"../../ui/text.js";export const row=text',
        "ui/text.js": 'export const text="a row"',
    }
    (tmp_path / "main.mjs").write_bytes(bundle("main.js", texts.__getitem__))
    assert run(tmp_path, "main.mjs") == "a row\n"


@pytest.mark.parametrize(
    "text",
    [
        'import a from"./a.js"',
        'import*as a from"./a.js"',
        "import{a}from'./a.js'",
        'import{a}from"/pages/a.js"',
        'import("./a.min.js")',
        "export default 1",
        "export let a=1",
        "export const{a}=b",
        "export function*a(){}",
        "const a=1;export{a}",
    ],
)
def test_other_imports_and_exports_are_refused(text: str) -> None:
    with pytest.raises(ValueError, match=r"main\.js: the bundler does not support"):
        bundle("main.js", lambda _: text)


def list_misread(folder: Path, tmp_path: Path) -> list[str]:
    """Compare each script's syntax tree, imports and exports before and after minifying."""
    typescript = Path(__file__).parents[3] / ".venv/javascript/node_modules/typescript"
    if not typescript.is_dir():
        pytest.skip("TypeScript is missing")
    files = {
        str(path.relative_to(folder)): {
            "source": path.read_text(encoding="utf-8"),
            "minified": (minified := read_minified(path).decode()),
            "exports": [match["name"] for match in bundler._EXPORT.finditer(minified)],
            "imports": [match["module"] for match in bundler._IMPORT.finditer(minified)],
        }
        for path in folder.rglob("*.js")
    }
    (tmp_path / "files.json").write_text(json.dumps(files))
    script = Path(__file__).with_name("compare.cjs")
    argv = ["node", script, typescript, tmp_path / "files.json"]
    return subprocess.check_output(argv, text=True).splitlines()


@pytest.mark.long
@pytest.mark.programs("node")
def test_minifying_keeps_the_syntax_tree_of_each_script(tmp_path: Path) -> None:
    """The minifier and the bundler use regular expressions, which valid code can mislead."""
    assert len(list(PAGES_DIR.rglob("*.js"))) > 100
    assert list_misread(PAGES_DIR, tmp_path) == []


@pytest.mark.long
@pytest.mark.programs("node")
def test_the_comparison_notices_an_altered_nested_template(tmp_path: Path) -> None:
    """The minifier takes the inner template for code, and removes its spaces."""
    (tmp_path / "flat.js").write_text("const label = `${count} waiting`;")
    (tmp_path / "nested.js").write_text("const label = `Queue ${count && `${count} waiting`}`;")
    assert list_misread(tmp_path, tmp_path) == ["nested.js: code"]


def test_modules_that_import_each_other_are_refused() -> None:
    """They would deadlock."""
    texts = {"a.js": 'import{b}from"./b.js";', "b.js": 'import{a}from"./a.js";'}
    with pytest.raises(ValueError, match=r"circular import of a\.js through a\.js, b\.js"):
        bundle("a.js", texts.__getitem__)


@pytest.mark.parametrize("entry", ENTRIES)
@pytest.mark.long
@pytest.mark.programs("node")
def test_each_page_has_a_complete_bundle(entry: str, tmp_path: Path) -> None:
    """Only translations are loaded separately."""
    served = tmp_path / "served.mjs"
    served.write_bytes(page_script(entry, version()))
    checked = subprocess.run(["node", "--check", served], capture_output=True, text=True)
    assert checked.returncode == 0, checked.stderr
    left = re.findall(r"\bimport\b(?![-?]|\.js).{0,9}", served.read_text())  # only the keyword
    assert set(left) <= {"import(new URL("}
