"""Marks translated texts, to find those that are not."""

import re

from playwright.sync_api import Page, Route

from zmqchat.i18n.catalogues import languages

OWN_NAMES = {language.name for language in languages().values()}
# Every text, label and hint that can be seen or heard and has no mark.
UNMARKED = """() => {
    const found = [];
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_ALL);
    for (let node = walker.nextNode(); node; node = walker.nextNode()) {
        const shown = node instanceof Text
            ? node.parentElement.checkVisibility() && [node.data]
            : ["title", "aria-label", "placeholder"].map((name) => node.getAttribute?.(name));
        for (const text of shown || []) {
            if (/\\p{L}{2}/u.test(text ?? "") && !text.includes("⟦")) found.push(text.trim());
        }
    }
    return [...new Set(found)];
}"""


def mark_words(page: Page) -> None:
    """Mark every phrase of a page that is about to be loaded."""

    def marked(route: Route) -> None:
        text = route.fetch().text().replace('":"', '":"⟦')
        route.fulfill(body=text, content_type="text/javascript")

    page.route("**/i18n/*en.js", marked)


def is_time(text: str) -> bool:
    """Whether a text is a date or a time of day."""
    return re.search(r"\d:\d\d", text) is not None
