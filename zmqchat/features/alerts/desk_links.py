"""Links from alerts to the desk."""

from urllib.parse import quote

DESK_PATH = "/desk"


def conversation_path(account: str) -> str:
    return f"{DESK_PATH}/c/{quote(account, safe='')}"
