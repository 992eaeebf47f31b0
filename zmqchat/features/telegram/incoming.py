"""Translates Telegram's updates. Only private chats count."""

import re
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
from zmqchat.features.telegram.rich_messages import flatten, walk_blocks

# A link to the bot can add a parameter.
_START = re.compile(r"/start( [A-Za-z0-9_-]{1,64})?")
# The name and type of a file that has none.
_FILES = {
    "photo": ("photo.jpg", "image/jpeg"),
    "voice": ("voice.ogg", "audio/ogg"),
    "video_note": ("video.mp4", "video/mp4"),
    "video": ("video", "video/mp4"),
    "audio": ("audio", "audio/mpeg"),
    "document": ("file", ""),
    "animation": ("video", "video/mp4"),
    "voice_note": ("voice.ogg", "audio/ogg"),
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
        is_start=bool(_START.fullmatch(message["text"].text)) and not message["forward_origin"],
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
    """Name the author of what is forwarded, or quoted from another chat."""
    if origin := message["external_reply"]["origin"]:
        text = f"↪ {_list(_author(origin), message['quote']['text'].text)}\n\n{text}".rstrip()
    if origin := message["forward_origin"]:
        text = f"↪ {_author(origin)}\n{text}".rstrip()
    return text


def _author(origin: LooseJson) -> str:
    author = origin["sender_user"] or origin["sender_chat"] or origin["chat"]
    return origin["sender_user_name"].text or author["title"].text or _name(author)


def _read_text(message: LooseJson) -> str:
    """Return the text or caption, with the target of each link after its label."""
    if rich := message["rich_message"]:
        return flatten(rich).strip()
    units = bytearray((message["text"] or message["caption"]).text.encode("utf-16-le", "replace"))
    links = (
        ((entity["offset"].number or 0) + (entity["length"].number or 0), entity["url"].text)
        for entity in message["entities"] or message["caption_entities"]
        if entity["url"]
    )
    for end, url in sorted(links, reverse=True):
        units[2 * end : 2 * end] = f" ({url})".encode("utf-16-le", "replace")
    return units.decode("utf-16-le", "replace")


def _read_files(message: LooseJson) -> tuple[OutsideFile, ...]:
    holders = (message, *walk_blocks(message["rich_message"]))
    return tuple(filter(None, map(_read_file, holders)))


def _read_file(holder: LooseJson) -> OutsideFile | None:
    for key, (name, content_type) in _FILES.items():
        # A photo is a list of its sizes.
        file = max(holder[key], key=lambda size: size["width"].number or 0, default=holder[key])
        if reference := file["file_id"].text:
            details = file["file_name"].text or name, file["mime_type"].text or content_type
            return OutsideFile(reference, *details, file["file_size"].number or 0)
    return None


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
