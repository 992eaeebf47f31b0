"""The dark theme's check skips plain texts, and must still find every kind of unreadable one."""

import pytest

from tests.support.browser.accessibility import FIND_OWN_COLORS, is_readable_in_the_dark

pytestmark = pytest.mark.browser

PAGE = """<style>@media (prefers-color-scheme: dark) { body { background: #111; color: #eee } %s }
</style><div><i></i><p>A longer text around <a href="/">a link</a></p></div><input value="Ann">"""
FAULTS = (
    "p { color: #777 }",
    "p { color: rgb(255 255 255 / 20%) }",
    "input { background: #111; color: #333 }",
    "div { background: #ccc }",
    "div { background: rgb(255 255 255 / 80%) }",
    "div { opacity: 0.2 }",
    "div, p { position: relative } i { position: absolute; inset: 0; background: #ccc }",
    "a { color: #ccf; text-decoration: none }",
)


def test_unreadable_texts_are_found_and_plain_ones_are_skipped(windows):
    page = windows.page("about:blank")
    readable = "a { color: inherit }"
    page.set_content(PAGE % readable)
    is_readable_in_the_dark(page)
    assert page.evaluate(FIND_OWN_COLORS) == []
    for fault in FAULTS:
        page.set_content(PAGE % (readable + fault))
        with pytest.raises(AssertionError, match=r"color-contrast|link-in-text-block"):
            is_readable_in_the_dark(page)
