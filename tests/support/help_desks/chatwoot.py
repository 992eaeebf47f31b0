"""Chatwoot's application API, modelled on the views and finders in its source code."""

from typing import Any

from tests.support.help_desks.desk import NOT_FOUND, Json, MockDesk
from tests.support.messengers.service import Request, Response

AGENT = {"id": 1, "name": "Ann Lee", "available_name": "Ann"}


class MockChatwoot(MockDesk):
    """Like nginx, it ignores headers with underscores."""

    account = 7
    files_path = "/rails/active_storage/blobs/redirect"

    def __init__(self) -> None:
        super().__init__()
        self.accounts = [{"id": self.account, "name": "Shop", "role": "administrator"}]
        self.page_size = 25
        self.has_api = True  # Chatwoot Cloud's free plan has none
        self.contact_notes: list[Json] = []
        self.knows_after = True  # old versions only page backwards

    def start(self, customer: int, text: str, labels: tuple[str, ...] = ()) -> int:
        number = next(self.ids)
        contact = {
            "id": customer,
            "name": f"Customer {customer}",
            "email": f"customer{customer}@example.com",
            "phone_number": None,
            "identifier": self.user_ids.get(customer),
            "custom_attributes": {"plan": "pro"},
        }
        self.conversations[number] = {
            "id": number,
            "meta": {"sender": contact, "assignee": AGENT, "channel": "Channel::WebWidget"},
            "labels": list(labels),
            "priority": None,
            "additional_attributes": {},
        }
        self.write(number, text)
        return number

    def write(self, conversation: int, text: str | None, **fields: Any) -> Json:
        self.conversations[conversation]["status"] = "open"
        sender = self.conversations[conversation]["meta"]["sender"] | {"type": "contact"}
        return self.answer(conversation, text, **{"message_type": 0, "sender": sender, **fields})

    def answer(self, conversation: int, text: str | None, **fields: Any) -> Json:
        message = {
            "id": next(self.ids),
            "content": text,
            "conversation_id": conversation,
            "message_type": 1,
            "content_type": "text",
            "content_attributes": {},
            "status": "sent",
            "created_at": next(self.clock),
            "private": False,
            "sender": AGENT | {"type": "user"},
            **fields,
        }
        if message["sender"] is None:
            del message["sender"]
        self.items[conversation].append(message)
        listed, time = self.conversations[conversation], message["created_at"]
        listed.update(timestamp=time, last_activity_at=time, messages=[message])
        if message["message_type"] != 2:
            listed["last_non_activity_message"] = message
        return message

    def mail(self, conversation: int, text: str, *pictures: str, kind: str = "html") -> Json:
        """Inline pictures are only in the full body, and ``content`` has all quotes."""
        full = text + "".join(f'<img src="{url}" alt="photo">' for url in pictures)
        mail = {f"{kind}_content": {"full": full}, "number_of_attachments": len(pictures)}
        fields = {"content_type": "incoming_email", "content_attributes": {"email": mail}}
        return self.write(conversation, text, **fields)

    def note(self, conversation: int, text: str, **fields: Any) -> Json:
        return self.answer(conversation, text, private=True, **fields)

    def resolve(self, conversation: int) -> None:
        self.conversations[conversation]["status"] = "resolved"
        self.answer(conversation, "Resolved by Ann", message_type=2, sender=None)
        self.answer(conversation, "Rate us", message_type=3, content_type="input_csat", sender=None)

    def rate(self, conversation: int, score: int, remark: str = "") -> None:
        values = {"csat_survey_response": {"rating": score, "feedback_message": remark}}
        self.items[conversation][-1]["content_attributes"] = {"submitted_values": values}

    def merge(self, conversation: int, other: int) -> None:
        self.conversations[conversation]["meta"] = self.conversations[other]["meta"]

    def attachment(self, name: str, content: bytes) -> Json:
        url = self.host(name, content)
        return {"file_type": "file", "extension": None, "data_url": url, "file_size": len(content)}

    def respond(self, request: Request) -> Response:
        if request.headers["Api-Access-Token"] != self.token:
            return Response({"error": "Invalid Access Token"}, 401)
        body: Any = None
        match request.path.removeprefix(f"/api/v1/accounts/{self.account}").split("/")[1:]:
            case ["api", "v1", "profile"]:
                body = AGENT | {"access_token": self.token, "accounts": self.accounts}
            case _ if not self.has_api:
                return Response({"error": "No API access"}, 403)
            case ["contacts", _, "notes"]:
                body = self.contact_notes
            case []:
                body = {"id": self.account, "locale": "en"}
            case ["agents"]:
                body = [AGENT | {"email": "ann@shop.example", "role": "administrator"}]
            case ["labels"]:
                body = {"payload": [{"id": 1, "title": "shipping", "color": "#1f93ff"}]}
            case ["canned_responses"]:
                body = [{"id": 1, "short_code": "hello", "content": "Hi {{contact.first_name}}!"}]
            case ["conversations"]:
                body = {"data": self._list(request.query)}
            case ["conversations", number, "messages"] if int(number) in self.conversations:
                body = {"meta": {}, "payload": self._find_messages(int(number), request.query)}
        return NOT_FOUND if body is None else Response(body)

    def _list(self, query: dict[str, str]) -> Json:
        status = query.get("status", "open")
        found = [one for one in self.conversations.values() if status in ("all", one["status"])]
        if query.get("sort_by") != "created_at_asc":
            found.sort(key=lambda one: -one["timestamp"])
        end = int(query.get("page", 1)) * self.page_size
        return {"meta": {"all_count": len(found)}, "payload": found[end - self.page_size : end]}

    def _find_messages(self, conversation: int, query: dict[str, str]) -> list[Json]:
        found = sorted(self.items[conversation], key=lambda one: one["created_at"])
        found = [one for one in found if one["id"] < float(query.get("before", "inf"))]
        if not (self.knows_after and "after" in query):
            return found[-20:]
        if "before" in query:
            return [one for one in found if one["id"] >= int(query["after"])][:1000]
        return [one for one in found if one["id"] > int(query["after"])][:100]
