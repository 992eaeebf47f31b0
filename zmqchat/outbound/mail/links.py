"""Makes the URLs in an e-mail clickable. Some mail programs do that only in plain text."""

import re

_SKIPPED_OR_URL = re.compile(
    r"<(a|code|pre)\b.*?</\1>"
    r"|(?P<url>\bhttps?://(?:[\w.~:/?#\[\]@!$()*+,;=%|-]|&amp;|&#x27;(?=\w))+)",
    re.ASCII | re.DOTALL,
)
_PLAIN_HOST = re.compile(r"https?://[\w.:-]++(?:[/?#]|\Z)")  # a user name could disguise the host
_FIRST_CJK = "\u2e80"


def link_urls(markup: str) -> str:
    """Link the URLs in HTML that we have rendered, except in links and code."""
    return _SKIPPED_OR_URL.sub(_link, markup)


def _link(match: re.Match[str]) -> str:
    found = match[0]
    following = match.string[match.end() : match.end() + 1]
    if not match["url"] or _may_continue(found, following):
        return found
    url = _trim_punctuation(found)
    if not _PLAIN_HOST.match(url):
        return found
    return f'<a href="{url}">{url}</a>{found.removeprefix(url)}'


def _may_continue(url: str, following: str) -> bool:
    """Whether this may be only the start of a URL. No link is better than a wrong one."""
    if following >= _FIRST_CJK and url[-1].isalnum():  # these scripts need no space after it
        return False
    return following.isalnum() or following in ("…", "{", "^", "\\")


def _trim_punctuation(url: str) -> str:
    unmatched = {")": url.count(")") - url.count("("), "]": url.count("]") - url.count("[")}
    end = len(url)
    for last in reversed(url):
        if unmatched.get(last, 0) > 0:
            unmatched[last] -= 1
        elif last not in ".,;:!?*" or url.endswith("&amp;", 0, end):
            break
        end -= 1
    return url[:end]
