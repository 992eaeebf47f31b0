"""A stand-in for Telegram's Bot API, with the errors of the official server."""

import itertools
import json
import random
import re
import secrets
import threading
import time
from collections.abc import Iterator
from typing import Any

from tests.support.messengers.service import Fault, MockFile, MockService, Request, Response, Shown

Json = dict[str, Any]

BOT = {"id": 7_000_000_001, "is_bot": True, "first_name": "Shop", "username": "example_shop_bot"}
BOT_ABILITIES = (  # only getMe returns these
    "can_join_groups",
    "can_read_all_group_messages",
    "supports_guest_queries",
    "supports_inline_queries",
    "needs_inline_query_location",
    "can_connect_to_business",
    "has_main_web_app",
    "has_topics_enabled",
    "allows_users_to_create_topics",
    "has_topic_sidebar",
    "can_manage_bots",
    "supports_join_request_queries",
)
FIRST_USER = 2**51
MAX_DOWNLOAD_BYTES = 20 * 2**20
_FILE_FIELDS = ("photo", "voice", "audio", "video", "document")
_PREFIXES = {400: "Bad Request: ", 403: "Forbidden: ", 409: "Conflict: "}


def error(code: int, description: str, **more: Any) -> Response:
    description = _PREFIXES.get(code, "") + description
    return Response({"ok": False, "error_code": code, "description": description, **more}, code)


class MockTelegram(MockService):
    """One bot. If it is strict, aiogram validates each request, result and update."""

    kind = "telegram"

    def __init__(self, account: str | None = None, *, is_strict: bool = False) -> None:
        super().__init__(account)
        self.secrets = {"token": f"{BOT['id']}:{secrets.token_urlsafe(26)}"}
        self.issued_secrets.append(self.secrets["token"].partition(":")[2])
        self.webhook = ""
        self.waiting_polls = 0
        self.expired_links = 0  # so many downloads fail
        self.update_ids = itertools.count(random.randrange(10**8, 10**9))
        self.calls: list[tuple[str, Json]] = []
        self.messages: dict[int, Json] = {}  # of both sides
        self.blocked: set[int] = set()
        self._is_strict = is_strict
        self._ids = itertools.count(1)
        self._updates: list[Json] = []
        self._files: dict[str, bytes] = {}
        self._changed = threading.Condition()
        self._poll: object = None

    @property
    def is_idle(self) -> bool:
        return not self._updates

    def address(self, customer: int) -> str:
        return str(FIRST_USER + customer)

    def write(self, customer: int, text: str, file: MockFile | None = None) -> str:
        if file is None:
            return self.post(customer, text=text)
        return self.post(customer, **self.attach(file), **({"caption": text} if text else {}))

    def post(self, customer: int, **content: Any) -> str:
        """Write a message with any fields."""
        message = self._add_message(_event(customer) | content)
        self.queue(message=message)
        return str(message["message_id"])

    def attach(self, file: MockFile) -> Json:
        """Return the field of a message with this file."""
        stored = self._store(file.content)
        if file.content_type == "image/jpeg":
            sizes = ((self._store(b"thumbnail"), 90), (stored, 1280))
            return {"photo": [{**one, "width": side, "height": side} for one, side in sizes]}
        if file.content_type == "audio/ogg":
            return {"voice": {**stored, "duration": 1, "mime_type": file.content_type}}
        return {"document": {**stored, "file_name": file.name, "mime_type": file.content_type}}

    def edit(self, outside_id: str, **content: Any) -> None:
        edited = self.messages[int(outside_id)] | {"edit_date": int(time.time()), **content}
        self.queue(edited_message=edited)

    def press(self, outside_id: str, index: int) -> None:
        message = self.messages[int(outside_id)]
        data = message["reply_markup"]["inline_keyboard"][index][0]["callback_data"]
        query = {"id": str(random.getrandbits(62)), "chat_instance": "1", "data": data}
        user = _event(message["chat"]["id"] - FIRST_USER)["from"]
        self.queue(callback_query={**query, "from": user, "message": message})

    def block(self, customer: int, *, is_blocked: bool = True) -> None:
        (self.blocked.add if is_blocked else self.blocked.discard)(FIRST_USER + customer)
        member = {"status": "member", "user": BOT}
        kicked = {"status": "kicked", "user": BOT, "until_date": 0}
        old, new = (member, kicked) if is_blocked else (kicked, member)
        change = {"old_chat_member": old, "new_chat_member": new}
        self.queue(my_chat_member=_event(customer) | change)

    def queue(self, **update: Any) -> None:
        with self._changed:
            for _ in range(1 + (random.random() < self.repeats)):
                self._updates.append({"update_id": next(self.update_ids), **update})
            self._changed.notify_all()

    def held(self) -> Iterator[None]:
        try:
            yield from super().held()
        finally:
            with self._changed:
                self._changed.notify_all()

    def respond(self, request: Request) -> Response:
        is_file, token, name = re.fullmatch(r"(/file)?/bot([^/]+)/(.+)", request.path).groups()
        if token != self.secrets["token"]:
            return error(401, "Unauthorized")
        if is_file:
            return self._download(name)
        fields = _decode(request)
        self.calls.append((name, fields))
        result = self._dispatch(name, fields)
        if self._is_strict:
            from tests.support.messengers.telegram_types import validate  # noqa: PLC0415 - slow

            validate(name, fields, None if isinstance(result, Response) else result)
        return result if isinstance(result, Response) else Response({"ok": True, "result": result})

    def _dispatch(self, method: str, fields: Json) -> Any:
        if method.startswith("send"):
            return self._check(fields) or self._send(fields)
        if method.startswith("edit"):
            return self._check(fields) or self._edit(fields)
        webhook = {"url": self.webhook, "has_custom_certificate": False, "pending_update_count": 0}
        return {
            "getMe": lambda: BOT | dict.fromkeys(BOT_ABILITIES, False),
            "getWebhookInfo": lambda: webhook,
            "getUpdates": self._get_updates,
            "getFile": self._get_file,
            "deleteMessage": self._delete,
            "answerCallbackQuery": lambda **_: True,
        }[method](**fields)

    def _get_updates(self, offset=0, limit=100, timeout=0, allowed_updates=()) -> Any:
        if self.webhook:
            return error(409, "can't use getUpdates method while webhook is active")
        with self._changed:
            self._updates = [one for one in self._updates if one["update_id"] >= offset]
            poll = self._poll = object()
            self._changed.notify_all()
            self.waiting_polls += 1
            self._changed.wait_for(
                lambda: self._updates or self._poll is not poll or self.stopped.is_set(), timeout
            )
            self.waiting_polls -= 1
            if self._poll is not poll:
                return error(409, "terminated by other getUpdates request")
            return [one for one in self._updates[:limit] if one.keys() & allowed_updates]

    def _get_file(self, file_id: str) -> Any:
        if file_id not in self._files:
            return error(400, "invalid file_id")
        if len(self._files[file_id]) > MAX_DOWNLOAD_BYTES:
            return error(400, "file is too big")
        return {"file_id": file_id, "file_unique_id": file_id, "file_path": f"files/{file_id}"}

    def _download(self, path: str) -> Response:
        if self.expired_links:
            self.expired_links -= 1
            return error(404, "Not Found")
        return Response(self._files[path.removeprefix("files/")])

    def _check(self, fields: Json) -> Response | None:
        size = len(_text(fields).encode("utf-16-le")) // 2
        entities = fields.get("entities") or fields.get("caption_entities", ())
        assert all(0 <= one["offset"] < one["offset"] + one["length"] <= size for one in entities)
        assert all(0 < len(one["callback_data"].encode()) <= 64 for one in _buttons(fields))
        if fields["chat_id"] in self.blocked:
            return error(403, "bot was blocked by the user")
        if fields["chat_id"] <= FIRST_USER:
            return error(400, "chat not found")
        if size > (4096 if "text" in fields else 1024):
            return error(400, "message is too long")
        if fields.get("text", "").isspace():
            return error(400, "message text is empty")
        if any(not re.match(r"https?://[^/]+\.", one["url"]) for one in entities if "url" in one):
            return error(400, "entity URL is invalid: Wrong HTTP URL")
        return None

    def _send(self, fields: Json) -> Any:
        event = _event(fields["chat_id"] - FIRST_USER) | {"from": BOT}
        message = self._add_message(event | _content(fields))
        answer = Shown(
            str(fields["chat_id"]),
            _text(fields),
            str(message["message_id"]),
            next((fields[name] for name in _FILE_FIELDS if name in fields), None),
            tuple(one["text"] for one in _buttons(fields)),
            str(fields.get("reply_parameters", {}).get("message_id", "")),
        )
        match self.take(answer):
            case Fault.TOO_FAST:
                return error(429, "Too Many Requests: retry after 1", parameters={"retry_after": 1})
            case Fault.REJECTED:
                return error(400, "IMAGE_PROCESS_FAILED" if answer.file else "PEER_FLOOD")
        return message

    def _edit(self, fields: Json) -> Any:
        if (index := self._find(fields["chat_id"], fields["message_id"])) is None:
            return error(400, "message to edit not found")
        old = self.messages[fields["message_id"]]
        if ("text" in fields) != ("text" in old):
            return error(400, "there is no text in the message to edit")
        if _content(fields) == _content(old):
            return error(400, "message is not modified")
        new = {name: old[name] for name in old.keys() - _content(old)} | _content(fields)
        self.messages[fields["message_id"]] = new
        labels = tuple(one["text"] for one in _buttons(fields))
        self.shown[index] = self.shown[index]._replace(text=_text(fields), buttons=labels)
        return new

    def _delete(self, chat_id: int, message_id: int) -> Any:
        if (index := self._find(chat_id, message_id)) is None:
            return error(400, "message to delete not found")
        if self.messages[message_id]["date"] < time.time() - 48 * 3600:
            return error(400, "message can't be deleted for everyone")
        del self.shown[index]
        return True

    def _find(self, chat_id: int, message_id: int) -> int | None:
        indexes = {(one.address, one.outside_id): index for index, one in enumerate(self.shown)}
        return indexes.get((str(chat_id), str(message_id)))

    def _add_message(self, content: Json) -> Json:
        number = next(self._ids)
        return self.messages.setdefault(number, {"message_id": number, **content})

    def _store(self, content: bytes) -> Json:
        name = secrets.token_urlsafe(54)
        self._files[name] = content
        return {"file_id": name, "file_unique_id": name[:16], "file_size": len(content)}


def _event(customer: int) -> Json:
    names = {"first_name": "Customer", "last_name": str(customer), "username": f"user{customer}"}
    person = {"id": FIRST_USER + customer, **names}
    return {
        "date": int(time.time()),
        "chat": {**person, "type": "private"},
        "from": {**person, "is_bot": False, "language_code": "en"},
    }


def _decode(request: Request) -> Json:
    if request.headers.get_content_type() == "application/json":
        return json.loads(request.body)
    return {
        name: value if name in ("caption", *_FILE_FIELDS) else json.loads(value)
        for name, value in request.form().items()
    }


def _content(fields: Json) -> Json:
    names = ("text", "entities", "caption", "caption_entities", "reply_markup")
    return {name: fields[name] for name in names if name in fields}


def _text(fields: Json) -> str:
    return fields.get("text") or fields.get("caption", "")


def _buttons(fields: Json) -> list[Json]:
    return [one for row in fields.get("reply_markup", {}).get("inline_keyboard", ()) for one in row]
