"""A bundled script behaves like the modules it is built from."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

import pytest

from zmqchat.web.bundle import bundle, page_scripts
from zmqchat.web.static import version

ENTRIES = ("customer.js", "desk.js", "framed.js", "sign-in.js", "no-site.js")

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


def node() -> str:
    """Find the Node.js executable."""
    program = shutil.which("node")
    if program is None:
        pytest.skip("node is missing")
    return program


def run(folder: Path, script: str) -> str:
    """Run a module and return its output."""
    done = subprocess.run([node(), folder / script], capture_output=True, text=True, check=True)
    return done.stdout


def test_bundle_behaves_like_its_modules(tmp_path: Path) -> None:
    """Modules run in the same order and once each; the lazy one only on demand."""
    (tmp_path / "package.json").write_text('{"type": "module"}')
    for name, text in MODULES.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    scripts = bundle("main.js", MODULES.__getitem__)
    assert b"rarely" not in scripts.main
    assert b"number" not in scripts.lazy
    (tmp_path / "whole.js").write_bytes(scripts.main)
    (tmp_path / "lazy-main.js").write_bytes(scripts.lazy)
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


def test_private_names_are_shortened_but_strings_are_not(tmp_path: Path) -> None:
    text = (
        "class Box{#counter=1;#text=2;#a=3;"
        'show(){console.log(`${this.#counter}`,this.#text,this.#a,"#text, #a, #fff")}}'
        "new Box().show()"
    )
    script = bundle("main.js", lambda _: text).main
    assert b"#counter" not in script
    (tmp_path / "main.mjs").write_bytes(script)
    assert run(tmp_path, "main.mjs") == "1 2 3 #text, #a, #fff\n"


def test_modules_that_import_each_other_are_refused() -> None:
    """They would deadlock."""
    texts = {"a.js": 'import{b}from"./b.js";', "b.js": 'import{a}from"./a.js";'}
    with pytest.raises(ValueError, match=r"circular import of a\.js through a\.js, b\.js"):
        bundle("a.js", texts.__getitem__)


@pytest.mark.parametrize("entry", ENTRIES)
def test_each_page_has_a_complete_bundle(entry: str, tmp_path: Path) -> None:
    """Only translations and lazy modules are loaded separately."""
    served = tmp_path / "served.mjs"
    served.write_bytes(b"".join(page_scripts(entry, version())))
    checked = subprocess.run([node(), "--check", served], capture_output=True, text=True)
    assert checked.returncode == 0, checked.stderr
    left = re.findall(r"\bimport\b.{0,9}", served.read_text())
    assert set(left) <= {"import(`./i18n/", 'import("./lazy-'}
