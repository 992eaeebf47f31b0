"""Relates an e-mail address to those that only add a ``+tag`` to it.

They are separate contacts: one person can tag her address, but a marketplace has a tag per buyer.
"""

from typing import Any


def list_untagged(address: str) -> list[str]:
    """List the addresses to which this one adds a tag.

    >>> list_untagged("help+eu+17@desk.example")
    ['help@desk.example', 'help+eu@desk.example']
    """
    local, _, domain = address.rpartition("@")
    return [f"{local[:index]}@{domain}" for index, char in enumerate(local) if char == "+"]


def adds_tag(column: Any, address: str) -> Any:
    """Match the values that add a tag to an address. The range uses the column's index."""
    local, _, domain = address.rpartition("@")
    return (column > f"{local}+") & (column < f"{local},") & column.endswith(f"@{domain}")
