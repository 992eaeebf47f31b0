"""Translates Telegram's updates. Only private chats count."""

from __future__ import annotations

import zlib
from collections.abc import Callable

from zmqchat.features.messengers.interface.loose_json import LooseJson
from zmqchat.features.messengers.interface.updates import (
    BlockUpdate,
    ChangedMessage,
    NewMessage,
    OutsideFile,
    OutsideUser,
    Unshown,
    Update,
)

# The name and type of a file that has none. An animation is also a document.
_FILES = {
    "photo": ("photo.jpg", "image/jpeg"),
    "voice": ("voice.ogg", "audio/ogg"),
    "video_note": ("video.mp4", "video/mp4"),
    "video": ("video", "video/mp4"),
    "audio": ("audio", "audio/mpeg"),
    "document": ("file", ""),
}
# A customer has changed a setting of the chat, and expects no answer.
_NOTICES = {
    "chat_background_set",
    "connected_website",
    "forum_topic_created",
    "forum_topic_edited",
    "message_auto_delete_timer_changed",
    "pinned_message",
    "write_access_allowed",
}
# The fields of a rich message that lead to text, and what separates their items.
_RICH_FIELDS = {
    **dict.fromkeys(("summary", "text", "expression", "caption"), ""),
    **dict.fromkeys(("blocks", "items", "cells"), "\n"),
}
_MAX_RICH_DEPTH = 50


def read_update(update: LooseJson) -> Update | None:
    for name, read in READERS.items():
        chat = _chat(update[name])
        if chat["type"].text == "private" and chat["id"].number:
            return read(update[name])
    return None


def button_data(label: str) -> str:
    """Identify a button. A label can exceed the 64 bytes that Telegram allows for this."""
    return f"{zlib.crc32(label.encode()):08x}"


def _read_message(message: LooseJson) -> NewMessage | None:
    if any(message[name] for name in _NOTICES):
        return None
    text, files = _read_text(message), _read_files(message)
    return NewMessage(
        _read_user(message),
        message["message_id"].text,
        _with_origin(message, text),
        files,
        None if text or files else _describe(message),
        sent_at_ms=_to_ms(message["date"]) or None,
        quoted_id=message["reply_to_message"]["message_id"].text,
    )


def _read_edit(message: LooseJson) -> ChangedMessage | None:
    new = _read_message(message)
    if new is None or new.unshown:
        return None  # such as each movement of a live location
    return ChangedMessage(new.user, new.outside_id, new.text, _to_ms(message["edit_date"]))


def _read_press(query: LooseJson) -> NewMessage:
    rows = query["message"]["reply_markup"]["inline_keyboard"]
    labels = {one["callback_data"].text: one["text"].text for row in rows for one in row}
    label = labels.get(query["data"].text, "")
    unshown = None if label else Unshown("other")
    return NewMessage(_read_user(query), f"button-{query['id'].text}", label, unshown=unshown)


def _read_block(change: LooseJson) -> BlockUpdate:
    is_blocked = change["new_chat_member"]["status"].text == "kicked"
    return BlockUpdate(_read_user(change).address, is_blocked, _to_ms(change["date"]))


READERS: dict[str, Callable[[LooseJson], Update | None]] = {
    "message": _read_message,
    "edited_message": _read_edit,
    "callback_query": _read_press,
    "my_chat_member": _read_block,
}


def _chat(content: LooseJson) -> LooseJson:
    return content["chat"] or content["message"]["chat"]


def _read_user(content: LooseJson) -> OutsideUser:
    chat = _chat(content)
    handle = f"@{chat['username'].text}" if chat["username"] else ""
    return OutsideUser(chat["id"].text, _name(chat), handle, content["from"]["language_code"].text)


def _with_origin(message: LooseJson, text: str) -> str:
    """Name the author of a forwarded message, so that it is not taken for the customer's own."""
    if not (origin := message["forward_origin"]):
        return text
    author = origin["sender_user"] or origin["sender_chat"] or origin["chat"]
    name = origin["sender_user_name"].text or author["title"].text or _name(author)
    return f"↪ {name}\n{text}".rstrip()


def _read_text(message: LooseJson) -> str:
    """Return the text or caption, with the target of each link after its label."""
    if rich := message["rich_message"]:
        return _flatten(rich).strip()
    units = bytearray((message["text"] or message["caption"]).text.encode("utf-16-le", "replace"))
    links = (
        ((entity["offset"].number or 0) + (entity["length"].number or 0), entity["url"].text)
        for entity in message["entities"] or message["caption_entities"]
        if entity["url"]
    )
    for end, url in sorted(links, reverse=True):
        units[2 * end : 2 * end] = f" ({url})".encode("utf-16-le", "replace")
    return units.decode("utf-16-le", "replace")


def _flatten(node: LooseJson, gap: str = "", depth: int = 0) -> str:
    if not node or node.text or depth > _MAX_RICH_DEPTH:
        return node.text
    if items := list(node):  # a list in a list of lines is the row of a table
        return gap.join(_flatten(item, gap and " | ", depth + 1) for item in items)
    parts = (_flatten(node[name], between, depth + 1) for name, between in _RICH_FIELDS.items())
    text = "\n".join(filter(None, parts))
    return f"{text} ({node['url'].text})" if node["url"] else text


def _read_files(message: LooseJson) -> tuple[OutsideFile, ...]:
    for key, (name, content_type) in _FILES.items():
        # A photo is a list of its sizes.
        file = max(message[key], key=lambda size: size["width"].number or 0, default=message[key])
        if reference := file["file_id"].text:
            details = file["file_name"].text or name, file["mime_type"].text or content_type
            return (OutsideFile(reference, *details, file["file_size"].number or 0),)
    return ()


def _describe(message: LooseJson) -> Unshown:
    if sticker := message["sticker"] or message["dice"]:
        return Unshown("sticker", sticker.join("emoji", "value"))
    if point := message["location"]:
        place = message["venue"].join("title", "address")
        return Unshown("location", _list(place, point.join("latitude", "longitude")))
    if contact := message["contact"]:
        return Unshown("contact", _list(_name(contact), contact["phone_number"].text))
    other = message["poll"] or message["checklist"] or message["game"] or message["invoice"]
    items = (item["text"].text for item in other["options"] or other["tasks"])
    detail = _list(other.join("question", "title"), *items)
    return Unshown("poll" if message["poll"] else "other", detail)


def _name(person: LooseJson) -> str:
    return f"{person['first_name'].text} {person['last_name'].text}".strip()


def _list(*items: str) -> str:
    return " · ".join(filter(None, items))


def _to_ms(date: LooseJson) -> int:
    return (date.number or 0) * 1000
