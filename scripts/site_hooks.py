"""MkDocs hooks that make the site match the repository as GitHub shows it.

The site has the repository's paths, so the same relative links work in both, also those that leave
the docs folder.
"""

import logging
import re
from itertools import zip_longest
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

from scripts.github_markdown import Anchors, Document, resolve

log = logging.getLogger("mkdocs.hooks")

_FOREIGN_RESOURCE = re.compile(
    r"""<(?:\w+ [^>]*\bsrc|link [^>]*\bhref)=["']((?:https?:)?//[^"']+)"""
)


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Return the theme, the docs folder, the top-level pages and the files that pages link to."""
    root = Path(config.config_file_path).parent.resolve()
    theme = [file for file in files if file.src_dir != config.docs_dir]
    paths = {root / "docs" / file.src_uri for file in files if file.src_dir == config.docs_dir}
    paths |= {*root.glob("*.md"), root / config.theme["logo"]}
    for page in [path for path in paths if path.suffix == ".md"]:
        for link in Document.from_markdown(page.read_text(encoding="utf-8")).links:
            target = resolve(page, link)
            if target and target[0].is_file() and target[0].is_relative_to(root):
                paths.add(target[0])
    own = [
        File(str(path.relative_to(root)), str(root), config.site_dir, config.use_directory_urls)
        for path in sorted(paths)
    ]
    return Files([*theme, *own])


def on_page_markdown(_markdown: str, config: MkDocsConfig, **_: object) -> None:
    config.mdx_configs["toc"]["slugify"] = Anchors().add


def on_page_content(html: str, page: Page, **_: object) -> str:
    _compare_with_github(html, page)
    # In a table, GitHub removes the backslash before a pipe even inside code.
    return re.sub(r"<td.*?</td>", lambda cell: cell[0].replace(r"\|", "|"), html)


def on_post_page(html: str, page: Page, **_: object) -> None:
    for url in _FOREIGN_RESOURCE.findall(html):
        log.warning("%s: the page loads %s from another host", page.file.src_uri, url)


def _compare_with_github(html: str, page: Page) -> None:
    """Warn if MkDocs reads a page differently from GitHub: its Markdown is an older dialect."""
    github, site = Document.from_markdown(page.markdown or ""), Document(html)
    text = ""
    for (expected, after), (found, _after) in zip_longest(
        github.blocks, site.blocks, fillvalue=("end", "")
    ):
        if expected != found:
            log.warning(
                "%s: near %r, GitHub shows <%s> and the site <%s>. Put a blank line before a list "
                "or table, and indent the contents of a list item by four spaces.",
                *(page.file.src_uri, (after.strip() or text)[:60], expected, found),
            )
            return
        text = after.strip() or text
    for anchor in sorted(set(github.anchors) - (page.present_anchor_ids or set())):
        log.warning("%s: the site lacks GitHub's anchor #%s", page.file.src_uri, anchor)
