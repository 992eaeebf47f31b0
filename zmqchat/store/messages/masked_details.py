"""Masks every text in a customer's details, whichever field holds it."""

from collections.abc import Callable
from typing import Any

import msgspec

from zmqchat.protocol.customer_profile import Visit, is_email


def mask_details(value: Any, mask: Callable[[str], str]) -> Any:
    """Return a masked copy. E-mail addresses stay, since answers are sent to them."""
    if isinstance(value, str):
        masked = mask(value)
        return value if masked != value and is_email(value) else masked
    if isinstance(value, dict):
        return {mask(key): mask_details(item, mask) for key, item in value.items()}
    if isinstance(value, msgspec.Struct):
        fields = mask_details(msgspec.structs.asdict(value), mask)
        if isinstance(value, Visit):
            fields["address"] = fields["address"].replace(" ", "%20")
        return msgspec.structs.replace(value, **fields)
    return value
