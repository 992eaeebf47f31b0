"""Intercom's REST API, modelled on its OpenAPI documents 2.14 and 2.16."""

import base64
import html
from typing import Any

from tests.support.help_desks.desk import NOT_FOUND, Json, MockDesk
from tests.support.messengers.service import Request, Response

ADMIN = {"type": "admin", "id": "9001", "name": "Ann", "email": "ann@shop.example"}
MACRO = {"type": "macro", "id": "1", "name": "hello", "body_text": "Hi {{user.first_name}}!"}


def author(customer: int) -> Json:
    name, email = f"Customer {customer}", f"customer{customer}@example.com"
    return {"type": "user", "id": f"{customer:024x}", "name": name, "email": email}


def _content(text: str | None, writer: Json) -> Json:
    body = text and f"<p>{html.escape(text)}</p>"
    return {"body": body, "author": writer, "attachments": [], "redacted": False}


class MockIntercom(MockDesk):
    """A workspace."""

    files_path = "/i/o"

    def __init__(self) -> None:
        super().__init__()
        self.page_size = 150
        self.tickets: dict[str, Json] = {}
        self.leads: set[int] = set()  # the customers who have not signed in

    def start(self, customer: int, text: str, labels: tuple[str, ...] = ()) -> int:
        number, time, contact = next(self.ids), next(self.clock), author(customer)
        source = {"type": "conversation", "id": "1", "delivered_as": "customer_initiated"}
        self.conversations[number] = {
            "type": "conversation",
            "id": str(number),
            "created_at": time,
            "updated_at": time,
            "state": "open",
            "priority": "not_priority",
            "admin_assignee_id": int(ADMIN["id"]),
            "source": {**source, "subject": "", **_content(text, contact)},
            "contacts": {"contacts": [{"type": "contact", "id": contact["id"]}]},
            "tags": {"type": "tag.list", "tags": [{"type": "tag", "name": n} for n in labels]},
            "conversation_rating": None,
            "ticket": None,
        }
        return number

    def write(self, conversation: int, text: str | None, **fields: Any) -> Json:
        listed = self.conversations[conversation]
        kind = "comment" if listed["state"] == "open" else "open"
        listed["state"] = "open"
        fields = {"author": listed["source"]["author"], "part_type": kind, **fields}
        return self.answer(conversation, text, **fields)

    def answer(self, conversation: int, text: str | None, **fields: Any) -> Json:
        part = {"type": "conversation_part", "id": str(next(self.ids)), "part_type": "comment"}
        part |= {"created_at": next(self.clock), **_content(text, ADMIN), **fields}
        self.items[conversation].append(part)
        self.conversations[conversation]["updated_at"] = part["created_at"]
        return part

    def take_and_answer(self, conversation: int, text: str, **fields: Any) -> Json:
        """The first answer assigns the conversation to its writer, in the same part."""
        part = self.answer(conversation, text, part_type="assignment", assigned_to=ADMIN, **fields)
        times = dict.fromkeys(("first_admin_reply_at", "last_admin_reply_at"), part["created_at"])
        self.conversations[conversation] |= {"waiting_since": None, "statistics": times}
        return part

    def note(self, conversation: int, text: str, **fields: Any) -> Json:
        return self.answer(conversation, text, part_type="note", **fields)

    def resolve(self, conversation: int) -> None:
        self.conversations[conversation]["state"] = "closed"
        self.answer(conversation, None, part_type="close")

    def rate(self, conversation: int, score: int, remark: str = "") -> None:
        self.conversations[conversation]["conversation_rating"] = {
            "rating": score,
            "remark": remark,
            "created_at": next(self.clock),
            "teammate": {"type": "admin", "id": ADMIN["id"]},
        }

    def merge(self, conversation: int, other: int) -> None:
        self.conversations[conversation]["contacts"] = self.conversations[other]["contacts"]

    def attachment(self, name: str, content: bytes) -> Json:
        url = self.host(name, content)
        return {"type": "upload", "name": name, "url": url, "filesize": len(content)}

    def respond(self, request: Request) -> Response:
        if request.headers["Authorization"] != f"Bearer {self.token}":
            return Response({"type": "error.list", "errors": [{"code": "unauthorized"}]}, 401)
        body: Any = None
        match request.path.split("/")[1:]:
            case ["me"]:
                body = ADMIN | {"app": {"type": "app", "id_code": "shop1234", "region": "US"}}
            case ["admins"]:
                body = {"type": "admin.list", "admins": [ADMIN]}
            case ["macros"] if request.headers["Intercom-Version"] == "2.16":
                body = self._page("data", [MACRO], request.query)
            case ["contacts", key]:
                body = author(int(key, 16)) | {"type": "contact", "phone": None}
                body["custom_attributes"] = {"plan": "pro"}
                body["role"] = "lead" if int(key, 16) in self.leads else "user"
                body["external_id"] = self.user_ids.get(int(key, 16))
            case ["tickets", key] if key in self.tickets:
                body = {"type": "ticket", "id": key, **self.tickets[key]}
            case ["conversations"]:
                found = sorted(self.conversations.values(), key=lambda one: -one["updated_at"])
                body = self._page("conversations", found, request.query)
            case ["conversations", key] if int(key) in self.conversations:
                newest = self.items[int(key)][-500:]
                parts = {"conversation_parts": newest, "total_count": len(newest)}
                body = self.conversations[int(key)] | {"conversation_parts": parts}
        return NOT_FOUND if body is None else Response(body)

    def _page(self, key: str, found: list[Json], query: dict[str, str]) -> Json:
        size = min(int(query.get("per_page", 20)), self.page_size)
        start = int(base64.b64decode(query.get("starting_after", "")) or 0)
        pages: Json = {"type": "pages", "per_page": size}
        if start + size < len(found):
            pages["next"] = {"starting_after": base64.b64encode(b"%d" % (start + size)).decode()}
        return {key: found[start : start + size], "pages": pages, "total_count": len(found)}
