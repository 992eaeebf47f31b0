"""Chooses, sends and finds attachments on a page."""

import struct
import zlib
from typing import Any

from playwright.sync_api import FilePayload, Locator, expect

from tests.support.browser.pages import ChatPage, CustomerPage, Windows


def png(width: int = 40, height: int = 30, rgb: bytes = b"\x5b\x3c\xc4") -> bytes:
    """Create a single-colour PNG."""
    head = struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0)
    rows = (b"\0" + rgb * width) * height
    parts = (
        _chunk(b"IHDR", head),
        _chunk(b"IDAT", zlib.compress(rows)),
        _chunk(b"IEND", b""),
    )
    return b"\x89PNG\r\n\x1a\n" + b"".join(parts)


def _chunk(kind: bytes, content: bytes) -> bytes:
    checksum = zlib.crc32(kind + content)
    return struct.pack(">I", len(content)) + kind + content + struct.pack(">I", checksum)


FILES = "**/api/files/**"
PICTURE: FilePayload = {"name": "图 1.png", "mimeType": "image/png", "buffer": png()}
TEXT: FilePayload = {"name": "notes.txt", "mimeType": "text/plain", "buffer": b"first line\n"}


def enter(windows: Windows, urls: list[str], name: str, **options: Any) -> CustomerPage:
    """Chat under a name."""
    customer = windows.customer(urls[0], **options)
    customer.enter(name)
    expect(customer.box).to_be_focused()  # all listeners are attached by then
    return customer


def choose(page: ChatPage, *files: FilePayload) -> None:
    """Choose files in the dialog that the button opens."""
    with page.page.expect_file_chooser() as dialog:
        page.page.get_by_role("button", name="Add files").click()
    dialog.value.set_files(list(files))


def chosen(page: ChatPage) -> Locator:
    """Find the pending attachments."""
    return page.page.get_by_role("list", name="Files to send").get_by_role("listitem")


def send(page: ChatPage, caption: str = "") -> None:
    """Press the button, with a text or without."""
    page.box.fill(caption)
    page.page.get_by_role("button", name="Send", exact=True).click()


def is_shown(picture: Locator) -> None:
    """Wait until a picture can be seen."""
    expect(picture).to_have_attribute("data-picture", "shown")
    width = "button => button.querySelector('img').decode().then(() => button.offsetWidth)"
    assert picture.evaluate(width) > 0


def picture_in(page: ChatPage, name: str) -> Locator:
    """Find a picture in the conversation."""
    return page.log.get_by_role("button", name=f"Picture {name}")
