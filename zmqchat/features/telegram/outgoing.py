"""Builds the calls for an answer. Styles are sent as entities, so no text needs escaping."""

import itertools
from collections.abc import Iterator

from zmqchat.features.messengers.interface.parts import AnswerPart, PartFile
from zmqchat.features.telegram.bot_api import BotCall
from zmqchat.features.telegram.incoming import button_data
from zmqchat.protocol.formatted_text import Span, parse, to_text

Json = dict[str, object]

MAX_ENTITIES = 100  # Telegram drops further ones, and with them the targets of links
MAX_PHOTO_BYTES = 10_000_000

_DOCUMENT = "sendDocument"
_METHODS = {
    "image/jpeg": "sendPhoto",
    "image/png": "sendPhoto",
    "image/webp": "sendPhoto",
    "audio/ogg": "sendVoice",
    "audio/mp4": "sendAudio",
    "audio/mpeg": "sendAudio",
    "video/mp4": "sendVideo",
}


def send_call(part: AnswerPart, *, is_plain: bool = False) -> BotCall:
    """A plain call has no styles, and sends any file as a document."""
    fields = _fields(part, is_plain=is_plain)
    if part.quoted_id.isdecimal():  # a pressed button is not a message at Telegram
        quote = {"message_id": int(part.quoted_id), "allow_sending_without_reply": True}
        fields["reply_parameters"] = quote
    if part.file is None:
        return BotCall("sendMessage", fields)
    method = _DOCUMENT if is_plain else _choose_method(part.file)
    if method == _DOCUMENT:  # otherwise a WebP file can become a sticker, and lose its caption
        fields["disable_content_type_detection"] = True
    return BotCall(method, fields, part.file)


def edit_call(outside_id: str, part: AnswerPart, *, is_plain: bool = False) -> BotCall:
    fields = _fields(part, is_plain=is_plain) | {"message_id": int(outside_id)}
    return BotCall("editMessageCaption" if part.file else "editMessageText", fields)


def _choose_method(file: PartFile) -> str:
    method = _METHODS.get(file.content_type, _DOCUMENT)
    return _DOCUMENT if method == "sendPhoto" and len(file.content) > MAX_PHOTO_BYTES else method


def _fields(part: AnswerPart, *, is_plain: bool) -> Json:
    text, entities = _render(part.text) if part.is_formatted else (part.text, [])
    if not text.strip():  # such as an empty block of code
        text, entities = part.text, []
    elif entities and (is_plain or len(entities) > MAX_ENTITIES):
        text, entities = to_text(part.text), []
    fields: Json = {"chat_id": int(part.address)}
    if part.file:
        fields |= {"caption": text, "caption_entities": entities}
    else:  # for a preview, Telegram would open the link, which may work only once
        previews = {"is_disabled": True}
        fields |= {"text": text, "entities": entities, "link_preview_options": previews}
    if part.buttons:
        rows = [[{"text": label, "callback_data": button_data(label)}] for label in part.buttons]
        fields["reply_markup"] = {"inline_keyboard": rows}
    return {name: value for name, value in fields.items() if value}


def _render(source: str) -> tuple[str, list[Json]]:
    """Return a text that is no longer than its source, and its styles in UTF-16 units."""
    pieces = list(_pieces(source))[:-1]  # without the last line break
    entities: list[Json] = []
    offset = 0
    for text, styles in pieces:
        length = len(text.encode("utf-16-le")) // 2
        entities += ({**style, "offset": offset, "length": length} for style in styles if length)
        offset += length
    return "".join(text for text, _ in pieces), entities


def _pieces(source: str) -> Iterator[tuple[str, list[Json]]]:
    for kind, lines in itertools.groupby(parse(source), lambda line: line.kind):
        if kind == "code":
            yield "\n".join(line.spans[0].text for line in lines), [{"type": "pre"}]
            yield "\n", []
        else:
            for line in lines:
                yield {"bullet": "• ", "number": f"{line.number}. "}.get(kind, ""), []
                yield from map(_style, line.spans)
                yield "\n", []


def _style(span: Span) -> tuple[str, list[Json]]:
    if span.code and not span.struck:  # Telegram combines it with no other style
        return span.text, [{"type": "code"}]
    flags = {"bold": span.bold, "italic": span.italic, "strikethrough": span.struck}
    styles: list[Json] = [{"type": name} for name, is_set in flags.items() if is_set]
    if span.url.startswith("http"):
        return span.text, [*styles, {"type": "text_link", "url": span.url}]
    address = span.url.removeprefix("mailto:")  # Telegram has no such links
    return span.text if address in ("", span.text) else f"{span.text} ({address})", styles
