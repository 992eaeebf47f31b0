"""The manual as a website: it has the repository's paths, and reads each page as GitHub does."""

import json
import re
import shutil
import subprocess
import sys
import tomllib
from itertools import zip_longest

import pytest

from tests.support.github_markdown import Document, resolve
from tests.support.processes import ROOT

CONFIG = ROOT / "zensical.toml"
PAGES = [page.relative_to(ROOT) for page in (*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md"))]
PRIVATE = ["chat.db", "docs/deploy/.env", "docs/deploy/backups/chat.db", "zmqchat/pages/a.md"]
FOREIGN_RESOURCE = re.compile(r"""<(?:\w+ [^>]*\bsrc|link [^>]*\bhref)=["'](?:https?:)?//[^"']+""")


def address(page):
    return page.with_name("index.html") if page.name == "README.md" else page.with_suffix(".html")


def build(folder):
    shutil.copy(CONFIG, folder)
    command = [sys.executable, "-m", "zensical", "build"]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True)


def compare(markdown, html):
    """Return the first difference between GitHub's page and the site's, whose dialect is older."""
    article = re.search(r"<article.*</article>", html, re.DOTALL)[0]
    github, site = Document.from_markdown(markdown), Document(article)
    text = ""
    for (expected, after), (found, shown) in zip_longest(
        github.blocks, site.blocks, fillvalue=("end", "")
    ):
        text = after.strip()[:60] or text
        if expected != found:
            return (
                f"near {text!r}, GitHub shows <{expected}> and the site <{found}>. Put a blank "
                "line before a list or table, and indent a list item's contents by four spaces."
            )
        if found == "td" and shown.count(r"\|") != after.count(r"\|"):
            return f"near {text!r}, the site shows a backslash. Write <code>&#124;</code>."
    for anchor in github.anchors:
        if f' id="{anchor}"' not in article:
            return f"the site lacks GitHub's anchor #{anchor}. Give each heading its own words."
    return None


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """Build a copy, since Zensical writes only inside its project."""
    folder = tmp_path_factory.mktemp("manual")
    shutil.copytree(ROOT / "docs", folder / "docs", ignore=shutil.ignore_patterns("__pycache__"))
    for name in PRIVATE:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text("private")
    for file in (*ROOT.glob("*.md"), ROOT / "LICENSE", ROOT / "zmqchat/pages/icon.svg"):
        shutil.copy(file, folder / file.relative_to(ROOT))
    result = build(folder)
    assert result.returncode == 0, result.stdout + result.stderr
    return folder / "build/site"


def test_navigation_lists_every_page():
    navigation = json.dumps(tomllib.loads(CONFIG.read_text())["project"]["nav"])
    assert sorted(re.findall(r'"([^"]+\.md)"', navigation)) == sorted(map(str, PAGES))


# One test, so that parallel workers build the site once.
@pytest.mark.long
def test_site(site):
    found = json.loads((site / "search.json").read_text())["items"]
    searchable = {item["location"].partition("#")[0] for item in found}
    problems = [f"{name}: published" for name in PRIVATE if (site / name).exists()]
    assert {*site.rglob("*.html")} - {site / address(page) for page in PAGES} == {
        site / "404.html",
        site / "docs/agent-client/index.html",
        site / "docs/example-host.html",
    }
    for page in PAGES:
        file = site / address(page)
        html = file.read_text(encoding="utf-8")
        if difference := compare((ROOT / page).read_text(encoding="utf-8"), html):
            problems.append(f"{page}: {difference}")
        if str(address(page)) not in searchable:
            problems.append(f"{page}: the search omits it")
        problems += [f"{page}: another host in {tag}" for tag in FOREIGN_RESOURCE.findall(html)]
        for link in set(Document(html).links):
            target = resolve(file, link)
            if target and not (target[0].is_file() and target[0].is_relative_to(site)):
                problems.append(f"{page}: the site has no file {link}")
    assert not problems, "\n".join(problems)


@pytest.mark.long
@pytest.mark.parametrize("link", ["missing.md", "README.md#missing"])
def test_broken_link_fails_the_build(tmp_path, link):
    (tmp_path / "README.md").write_text(f"# Title\n\n[Text]({link})\n")
    result = build(tmp_path)
    assert result.returncode != 0
    assert link in re.sub(r"\x1b\[[\d;]*m", "", result.stdout + result.stderr)


@pytest.mark.long
def test_comparison_finds_what_the_site_reads_differently(tmp_path):
    pages = {
        "GitHub shows <ul>": "Text\n- item",
        "shows a backslash": "| Key |\n|---|\n| `a\\|b` |",
        "anchor #limits-1": "## Limits\n\n## Limits",
    }
    for number, text in enumerate(pages.values()):
        (tmp_path / f"{number}.md").write_text(f"# Title\n\n{text}\n")
    build(tmp_path)
    for number, (problem, text) in enumerate(pages.items()):
        html = (tmp_path / f"build/site/{number}.html").read_text(encoding="utf-8")
        assert problem in compare(f"# Title\n\n{text}\n", html)
