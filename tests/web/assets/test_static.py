"""Static page files as they are served."""

from pathlib import Path

from zmqchat.web.assets.bundle import PAGES_DIR, page_script, read_minified


def test_comments_are_stripped() -> None:
    """The service worker is the only script that a page loads outside a bundle."""
    worker = PAGES_DIR / "desk/notification-worker.js"
    assert b"/**" in worker.read_bytes()
    assert b"/**" not in read_minified(worker)
    assert b"@typedef" not in page_script("desk", "")


def test_changed_file_is_served_without_a_restart(tmp_path: Path) -> None:
    """Page developers rely on this."""
    path = tmp_path / "one.js"
    path.write_text("// first\nlet one = 1;\n")
    assert read_minified(path) == b"let one=1"
    path.write_text("let two = 2;\n")
    assert read_minified(path) == b"let two=2"


def test_a_single_module_is_served_as_it_is(tmp_path: Path) -> None:
    path = tmp_path / "one.js"
    path.write_text("export const one = 1;\n")
    assert read_minified(path) == path.read_bytes()


def test_a_stylesheet_includes_the_files_it_imports(tmp_path: Path) -> None:
    (tmp_path / "part.css").write_text("a { top: 0; }")
    (tmp_path / "page.css").write_text('@import "part.css";\nb { top: 0; }')
    assert read_minified(tmp_path / "page.css") == b"a{top:0}b{top:0}"
