"""Static page files as they are served."""

import json
import subprocess
from pathlib import Path

import pytest

from zmqchat.web.assets.bundle import PAGES_DIR, read_minified

SCRIPTS = sorted(PAGES_DIR.rglob("*.js"))


def test_comments_are_stripped() -> None:
    sent = sum(len(read_minified(path)) for path in SCRIPTS)
    assert 0 < sent < 0.8 * sum(path.stat().st_size for path in SCRIPTS)
    assert b"@typedef" not in b"".join(map(read_minified, SCRIPTS))


def test_changed_file_is_served_without_a_restart(tmp_path: Path) -> None:
    """Page developers rely on this."""
    path = tmp_path / "one.js"
    path.write_text("// first\nlet one = 1;\n")
    assert read_minified(path) == b"let one=1;"
    path.write_text("let two = 2;\n")
    assert read_minified(path) == b"let two=2;"


PARSE_MODULES = """
for (const [path, source] of Object.entries(JSON.parse(fs.readFileSync(0, "utf8")))) {
  try {
    new vm.SourceTextModule(source);
  } catch (error) {
    console.log(`${path}: ${error.name}`);
  }
}
"""


@pytest.mark.programs("node")
def test_minified_scripts_are_still_valid() -> None:
    """A broken script is added as a negative control."""
    sources = {str(path): read_minified(path).decode() for path in SCRIPTS} | {
        "broken.js": "let one=;"
    }
    command = ["node", "--experimental-vm-modules", "--eval", PARSE_MODULES]
    checked = subprocess.run(command, input=json.dumps(sources), capture_output=True, text=True)
    assert checked.stdout == "broken.js: SyntaxError\n", checked.stderr


def test_a_stylesheet_includes_the_files_it_imports(tmp_path: Path) -> None:
    (tmp_path / "part.css").write_text("a { top: 0; }")
    (tmp_path / "page.css").write_text('@import "part.css";\nb { top: 0; }')
    assert read_minified(tmp_path / "page.css") == b"a{top:0}b{top:0}"
