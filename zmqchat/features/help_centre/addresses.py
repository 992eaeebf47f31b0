"""The paths of the help centre. Other websites link to them, so they must not change."""

from urllib.parse import quote, urlencode

from zmqchat.features.replies.records import Reply

UNNAMED = "-"  # stands for no site, or no section; no name starts with a dash


def site_path(site: str | None) -> str:
    return f"/help/{quote(site or UNNAMED, safe='')}"


def home_path(site: str | None, language: str) -> str:
    return f"{site_path(site)}/{language}"


def section_path(site: str | None, language: str, key: str) -> str:
    return f"{home_path(site, language)}/sections/{quote(key)}"


def article_path(site: str | None, language: str, reply: Reply) -> str:
    return f"{home_path(site, language)}/{quote(reply.slug)}"


def sitemap_path(site: str | None) -> str:
    return f"{site_path(site)}/sitemap.xml"


def chat_path(site: str, language: str, question: str = "") -> str:
    """Return the customer's page, which puts ``question`` into its message field."""
    query = urlencode({"site": site, "lang": language} if site else {"lang": language})
    return f"/?{query}" + (f"#ask={quote(question, safe='')}" if question else "")
