"""Removes other websites' links that give access to an account, from text that is passed on.

They stay in the stored mail, since the desk may be the only place where its owner can read it.
"""

import re
from urllib.parse import unquote

from zmqchat.features.email.reading.sign_in_links import REMOVED

# Chinese, Japanese and Korean words can follow a URL without a space.
_URL = re.compile(r"""https?://[^\s<>"\u2e80-\uffef]*[a-z0-9_=/-]""", re.IGNORECASE)
_ACCOUNT_PAGE = re.compile(
    r"wp-(?:login|activate)\.php|action=(?:rp|newaccount)\b"
    r"|(?:reset|lost|forgot)[-_/]?password|password[-_/]?reset|account/(?:reset|activate)",
    re.IGNORECASE,
)
# A parameter, or a long segment of the path. The title of a help article has shorter words.
_SECRET = re.compile(r"(?:key|token)=[\w-]{12}|[/-][a-z0-9]{24}", re.IGNORECASE)


def remove_account_links(text: str) -> str:
    return _URL.sub(lambda url: REMOVED if _gives_access(url[0]) else url[0], text)


def _gives_access(url: str) -> bool:
    decoded = unquote(url)  # a link scanner wraps it in its own URL
    return bool(_ACCOUNT_PAGE.search(decoded) and _SECRET.search(decoded))
