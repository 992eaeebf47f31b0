"""Translates a part of an answer into a request, within WhatsApp's limits."""

import itertools
from collections.abc import Iterator

from zmqchat.features.messengers.interface.parts import AnswerPart, PartFile
from zmqchat.protocol import formatted_text
from zmqchat.protocol.buttons import with_labels
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.file_types import FILE_TYPES

MAX_PICTURE_BYTES = 5 * 2**20
_MAX_LABEL_CHARS = 20
_MAX_TEXT_WITH_BUTTONS = 1024
_MEDIA_TYPES = ("image/jpeg", "image/png", "audio/ogg", "audio/mp4", "audio/mpeg", "video/mp4")
_OFFICE_TYPES = tuple(mime for mime in FILE_TYPES if "officedocument" in mime)

CAPABILITIES = Capabilities(
    formatting=True,
    max_file_bytes=16 * 2**20,
    file_types=(*_MEDIA_TYPES, "application/pdf", "text/plain", *_OFFICE_TYPES),
    window_s=24 * 3600,
    max_text=4096,
    max_caption=1024,
    audio_captions=False,
    max_buttons=3,
)


def to_request(part: AnswerPart) -> dict[str, object]:
    kind, content = _file_content(part, part.file) if part.file else _text_content(part)
    return _address(part, kind, content)


def to_template_request(part: AnswerPart, name: str, language: str) -> dict[str, object]:
    return _address(part, "template", {"name": name, "language": {"code": language}})


def _address(part: AnswerPart, kind: str, content: object) -> dict[str, object]:
    request: dict[str, object] = {
        "messaging_product": "whatsapp",
        "recipient_type": "individual",
        "to" if part.address.isdigit() else "recipient": part.address,
        "biz_opaque_callback_data": part.id,  # returns in statuses, even if the response is lost
        "type": kind,
        kind: content,
    }
    if part.quoted_id:
        request["context"] = {"message_id": part.quoted_id}
    return request


def _file_content(part: AnswerPart, file: PartFile) -> tuple[str, object]:
    kind, content = file.content_type.partition("/")[0], {"id": part.upload_id}
    if caption := _render(part, CAPABILITIES.max_caption, part.buttons):
        content["caption"] = caption
    if kind in ("image", "video", "audio"):
        return kind, content
    return "document", {**content, "filename": file.name}


def fits_buttons(part: AnswerPart) -> bool:
    text = _render(part, _MAX_TEXT_WITH_BUTTONS)
    longest_label = max(map(_length, part.buttons))
    return longest_label <= _MAX_LABEL_CHARS and 0 < _length(text) <= _MAX_TEXT_WITH_BUTTONS


def _text_content(part: AnswerPart) -> tuple[str, object]:
    if part.buttons and fits_buttons(part):
        text = _render(part, _MAX_TEXT_WITH_BUTTONS)
        replies = ({"id": str(index), "title": one} for index, one in enumerate(part.buttons))
        action = {"buttons": [{"type": "reply", "reply": reply} for reply in replies]}
        return "interactive", {"type": "button", "body": {"text": text}, "action": action}
    return "text", {"body": _render(part, CAPABILITIES.max_text, part.buttons)}


def _length(text: str) -> int:
    return len(text.encode("utf-16-le")) // 2


def _render(part: AnswerPart, limit: int, labels: tuple[str, ...] = ()) -> str:
    """Use WhatsApp's markers, unless they make the text too long."""
    if not part.is_formatted:
        return with_labels(part.text, labels)
    marked = with_labels("\n".join(_mark_lines(part.text)), labels)
    if _length(marked) <= limit:
        return marked
    return with_labels(formatted_text.to_text(part.text), labels)


def _mark_lines(text: str) -> Iterator[str]:
    for kind, lines in itertools.groupby(formatted_text.parse(text), lambda line: line.kind):
        if kind == "code":
            yield "```" + "\n".join(line.spans[0].text for line in lines) + "```"
        else:
            for line in lines:
                prefix = {"bullet": "- ", "number": f"{line.number}. "}.get(kind, "")
                yield prefix + "".join(map(_mark_span, line.spans))


def _mark_span(span: formatted_text.Span) -> str:
    text, target = span.text, span.url.removeprefix("mailto:")
    # A marker must touch its text, but would become a part of a URL.
    if (core := text.strip()) and "://" not in core:
        markers = "~" * span.struck + "*" * span.bold + "_" * span.italic + "`" * span.code
        text = text.replace(core, markers + core + markers[::-1], 1)
    return text if target in ("", span.text) else f"{text} ({target})"
