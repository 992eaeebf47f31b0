"""A running node follows edits of its scripts, styles and texts. It runs a copy of the package."""

import itertools
import json
import re
import shutil
import sys
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.support.accounts import ask
from tests.support.cluster_processes import NO_LIMITS
from tests.support.processes import ROOT, Process
from zmqchat.i18n.catalogues import read_catalogue
from zmqchat.web.assets import static

# A node checks its files once per second. In this one, a second has passed on every call.
NODE = """
import itertools, runpy
from zmqchat.web.assets import static
static.monotonic = itertools.count().__next__
runpy.run_module("zmqchat", run_name="__main__")
"""


class Checkout(NamedTuple):
    """A copy of the package, and the node that runs it."""

    package: Path
    url: str

    def edit(self, name, old, new):
        file = self.package / name
        text = file.read_text(encoding="utf-8")
        assert old in text
        file.write_text(text.replace(old, new, 1), encoding="utf-8")

    async def get(self, path):
        response = await ask(self.url + path)
        assert response.code == 200, path
        return response.body.decode()

    async def version(self):
        return re.search(r"/pages/(v[0-9a-f]{12})/", await self.get("/desk"))[1]

    async def reload(self, name):
        """Load the desk, and return one of its files."""
        return await self.get(f"/pages/{await self.version()}/{name}")


@pytest.fixture(scope="module")
def checkout(tmp_path_factory):
    folder = tmp_path_factory.mktemp("checkout")
    unfinished = shutil.ignore_patterns("*.pyc.*")  # other workers may be writing these
    package = shutil.copytree(ROOT / "zmqchat", folder / "zmqchat", ignore=unfinished)
    nodes = [{"name": "n1", "http": "127.0.0.1:0"}]
    config = {"nodes": nodes, "auth": {"mode": "open"}, "limits": NO_LIMITS}
    (folder / "nodes.yaml").write_text(json.dumps(config))
    argv = (sys.executable, "-c", NODE, "node", "--config", "nodes.yaml")
    with Process(folder / "node.log", argv, env={"PYTHONPATH": str(folder)}, cwd=folder) as node:
        yield Checkout(package, node.expect(r"n1 ready: (\S+) .*")[1])


async def test_an_edited_text_arrives_under_a_new_version(checkout):
    """Browsers would retain an old text under the new version for a year."""
    before = await checkout.version()
    assert "EDITED" not in await checkout.reload("i18n/desk-en.js")
    key = '"desk.nobody_waiting" = "'
    checkout.edit("i18n/en.toml", key, f"{key}EDITED")
    assert "EDITED" in await checkout.reload("i18n/desk-en.js")
    assert await checkout.version() != before


@pytest.mark.parametrize(
    ("path", "key"), [("/", "page.noscript"), ("/widget.js", "widget.unreachable")]
)
async def test_an_edited_text_is_in_the_next_response(checkout, path, key):
    assert f"EDITED {key}" not in await checkout.get(path)
    checkout.edit("i18n/en.toml", f'"{key}" = "', f'"{key}" = "EDITED {key}')
    assert f"EDITED {key}" in await checkout.get(path)


async def test_a_language_is_added_renamed_and_removed(checkout):
    file = checkout.package / "i18n/sw.toml"
    assert "Kiswahili" not in await checkout.get("/?lang=sw")
    file.write_text('name = "Kiswahili"\n[common]\n"composer.send" = "Tuma"\n')
    assert '<html lang="sw"' in await checkout.get("/?lang=sw")
    assert "Tuma" in await checkout.reload("i18n/sw.js")
    file = file.rename(file.with_stem("swh"))
    assert '<html lang="swh"' in await checkout.get("/?lang=swh")
    file.unlink()
    assert "Kiswahili" not in await checkout.get("/?lang=swh")


async def test_texts_are_retained_while_english_is_missing(checkout):
    """An upgrade with pip removes all files for a moment."""
    file = checkout.package / "i18n/en.toml"
    before = await checkout.get("/widget.js")
    moved = file.rename(file.with_suffix(".old"))
    try:
        assert await checkout.get("/widget.js") == before
    finally:
        moved.rename(file)


async def test_a_new_script_is_followed(checkout):
    await checkout.reload("page-desk.js")
    module = checkout.package / "pages/desk/added/probe.js"
    module.parent.mkdir()
    module.write_text('globalThis.probe = "FIRST PROBE";')
    checkout.edit("pages/desk/desk.js", "\nimport ", '\nimport "./added/probe.js";\nimport ')
    assert "FIRST PROBE" in await checkout.reload("page-desk.js")
    module.write_text('globalThis.probe = "SECOND PROBE";')
    assert "SECOND PROBE" in await checkout.reload("page-desk.js")


@pytest.mark.parametrize("suffix", [".js", ".css", ".svg"])
async def test_the_version_follows_the_name_and_content_of_a_file(checkout, suffix):
    file = checkout.package / f"pages/desk/unused{suffix}"
    versions = [await checkout.version()]
    for text in ("one", "two"):
        file.write_text(text)
        versions.append(await checkout.version())
    file = file.rename(file.with_stem("unused2"))
    versions.append(await checkout.version())
    assert len(set(versions)) == 4
    file.unlink()
    assert await checkout.version() == versions[0]
    for path in ("/", "/widget.js"):
        await checkout.get(path)


async def test_an_unfinished_edit_breaks_no_other_page(checkout):
    (checkout.package / "pages/desk/unfinished.css").write_text('@import "missing.css";')
    before = await checkout.version()
    (checkout.package / "pages/desk/.#desk.js").write_text("an editor's lock")
    (checkout.package / "pages/desk/link.js").symlink_to("missing.js")
    assert await checkout.version() == before


async def test_the_version_names_the_bundler_that_runs(checkout, monkeypatch):
    """Otherwise a browser would retain the old bundler's output after the restart."""
    before = await checkout.version()
    checkout.edit("web/assets/bundle.py", "\nimport ", "\n\nimport ")
    assert await checkout.version() == before
    uncached = static._hash_files.__wrapped__
    running = uncached()
    monkeypatch.setattr(static, "_BUNDLER_SOURCE", b"another bundler")
    assert uncached() != running


def test_unchanged_files_are_not_listed_or_read_again(monkeypatch):
    monkeypatch.setattr(static, "monotonic", itertools.count().__next__)
    static.version()
    snapshot, texts = static._take_snapshot(), read_catalogue("en", "desk")
    hashed = static._hash_files.cache_info().misses
    static.version()
    assert static._take_snapshot() is snapshot
    assert read_catalogue("en", "desk") is texts
    assert static._hash_files.cache_info().misses == hashed
