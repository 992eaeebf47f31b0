"""Refuses an argument that an operation declares, but cannot apply to this request."""

from zmqchat.errors import InvalidField


def require_for(is_met: bool, condition: str, /, **arguments: object) -> None:
    """Unless a condition is met, refuse the first argument that is neither None nor False."""
    if is_met:
        return
    for name, value in arguments.items():
        if value is not None and value is not False:
            raise InvalidField(name, f"expected only {condition}", reason="not_applicable")
