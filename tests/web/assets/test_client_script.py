"""/client.js: the JavaScript client, for other sites."""

import gzip
import re

from tests.support.accounts import ask
from tests.web.one_node import one_node
from zmqchat.web.assets.bundle import PAGES_DIR, client_script

COMMENT = re.compile(r"(?s:/\*.*?\*/)|(?<!\S)// .*")
# `globalThis.location?.href` works in any runtime, so it does not match.
PAGE_GLOBALS = re.compile(
    r"(?<![\w.#])(?:document|window|location|navigator|localStorage|sessionStorage"
    r"|requestAnimationFrame|matchMedia|addEventListener|XMLHttpRequest|HTML\w*Element)(?=[.(,;)])"
)


async def test_any_origin_may_import_it_and_must_revalidate(tmp_path):
    async with one_node(tmp_path) as node:
        url = f"{node.record.url}/client.js"
        headers = {"Origin": "https://unlisted.example"}
        first = await ask(url, **headers)
        again = await ask(url, **headers, **{"If-None-Match": first.headers["Etag"]})
    assert first.body == client_script("")
    assert first.headers["Content-Type"] == "text/javascript; charset=utf-8"
    assert again.code == 304
    for response in (first, again):
        assert response.headers["Access-Control-Allow-Origin"] == "*"
        assert response.headers["Cache-Control"] == "no-cache"


def test_size_stays_within_its_budget():
    assert len(gzip.compress(client_script(""))) <= 24_500


def test_client_needs_no_page():
    used = {
        (path.name, name)
        for path in (PAGES_DIR / "client").rglob("*.js")
        for name in PAGE_GLOBALS.findall(COMMENT.sub("", path.read_text(encoding="utf-8")))
    }
    assert used == {
        ("credentials.js", "location"),  # only with a staff page's cookie
        # These two modules first check what the runtime has.
        ("files.js", "XMLHttpRequest"),
        ("wake.js", "addEventListener"),
        ("wake.js", "document"),
    }
