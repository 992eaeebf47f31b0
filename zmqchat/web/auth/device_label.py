"""Builds a device label from the User-Agent header. Product names need no translation."""

# The first match wins: Android also claims to be Linux, and Edge claims to be Chrome and Safari.
_SYSTEMS: dict[str, tuple[str, ...]] = {
    "iPhone": ("iPhone",),
    "iPad": ("iPad",),
    "Android": ("Android",),
    "ChromeOS": ("CrOS",),
    "Windows": ("Windows",),
    "Mac": ("Macintosh",),
    "Linux": ("Linux",),
}
_BROWSERS: dict[str, tuple[str, ...]] = {
    "Edge": ("Edg/", "EdgA/", "EdgiOS/"),
    "Opera": ("OPR/",),
    "Samsung Internet": ("SamsungBrowser/",),
    "Firefox": ("Firefox/", "FxiOS/"),
    "Chrome": ("Chrome/", "CriOS/"),
    "Safari": ("Safari/",),
}


def device_label(user_agent: str) -> str:
    """Return a label such as "Android · Chrome", or "" for an unknown client."""
    names = (_first_match(products, user_agent) for products in (_SYSTEMS, _BROWSERS))
    return " · ".join(filter(None, names))


def _first_match(products: dict[str, tuple[str, ...]], user_agent: str) -> str:
    for name, tokens in products.items():
        if any(token in user_agent for token in tokens):
            return name
    return ""
