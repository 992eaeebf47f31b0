"""Formats counts with the singular or plural of their noun."""

import re
from collections.abc import Mapping

# Singular and plural forms for the kinds of database rows whose names are not regular nouns.
_IRREGULAR_NOUNS = {
    "audit": ("audit entry", "audit entries"),
    "channel address": ("channel address", "channel addresses"),
    "customer details": ("customer profile", "customer profiles"),
    "details": ("customer profile", "customer profiles"),
    "messages to index for search": ("message to index for search", "messages to index for search"),
    "open desk": ("desk activity record", "desk activity records"),
    "single sign-on": ("single sign-on session", "single sign-on sessions"),
}


def format_count(count: int, noun: str) -> str:
    """Format a count; ``noun`` may be given in the singular or the plural.

    >>> format_count(1, "audit entries"), format_count(1200, "case entry"), format_count(0, "node")
    ('1 audit entry', '1,200 case entries', '0 nodes')
    """
    stem = re.sub("ies$", "y", noun).removesuffix("s")
    singular, plural = _IRREGULAR_NOUNS.get(
        noun, (stem, re.sub("(?<![aeiou])y$", "ie", stem) + "s")
    )
    return f"{count:,} {singular if count == 1 else plural}"


def format_counts(counts: Mapping[str, int]) -> str:
    """List the counts that are not zero, or return "nothing"."""
    parts = [format_count(count, noun) for noun, count in counts.items() if count]
    return ", ".join(parts) or "nothing"
