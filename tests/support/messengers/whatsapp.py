"""A stand-in for Meta's WhatsApp Cloud API. Its webhooks overtake each other, as Meta's do."""

import hmac
import json
import re
import time
import uuid

from tests.support.messengers.service import Fault, MockFile, MockService, Request, Response, Shown

NUMBER_ID = "106540352242922"
BUSINESS_ACCOUNT_ID = "102290129340398"
APP_ID = "670843887433847"
WINDOW_S = 24 * 3600
_UPLOAD_TYPES = (
    r"image/(jpeg|png|webp)|audio/(aac|mp4|mpeg|amr|ogg)|video/(mp4|3gpp)|text/plain"
    r"|application/(pdf|vnd\.openxmlformats.*)"
)
_MEDIA_FIELDS = {
    "image": {"id", "caption"},
    "video": {"id", "caption"},
    "audio": {"id"},
    "document": {"id", "caption", "filename"},
}


def graph_error(code: int, message: str = "Failed", status: int = 400, **more) -> Response:
    error = {"message": f"(#{code}) {message}", "type": "OAuthException", "code": code, **more}
    return Response({"error": error}, status)


class MockWhatsApp(MockService):
    """Customers with an even number hide their phone number behind a user name."""

    kind = "whatsapp"

    def __init__(self, account: str | None = None) -> None:
        super().__init__(account)
        self.options = {"phone_number_id": NUMBER_ID}
        self.secrets = {
            "access_token": "EAAGmockAccessToken0123456789abcdefghij",
            "app_secret": "5f0c1d2e3a4b59687766554433221100",
            "verify_token": "mockVerifyToken0123456789abcdefg",
        }
        self.statuses = ("delivered", "sent")  # reported for each answer
        self.subscribed_apps: list[str] | None = [APP_ID]  # None if the token cannot list them
        self.test_recipients: list[str] | None = None  # a test number reaches only these phones
        self.expired_links = 0  # so many of the next media links do not work
        self.templates: dict[tuple[str, str], str] = {}  # approved texts, by name and language
        self.media: dict[str, MockFile] = {}
        self.written_at: dict[str, float] = {}
        self._links: dict[str, MockFile] = {}

    def address(self, customer: int) -> str:
        return f"DE.1349120865530{customer:07}"

    def contact(self, customer: int) -> dict:
        contact = {"profile": {"name": f"Customer {customer}"}, "user_id": self.address(customer)}
        if customer % 2:
            contact["wa_id"] = f"49151{customer:07}"
        else:
            contact["profile"]["username"] = f"customer{customer}"
        return contact

    def write(self, customer: int, text: str, file: MockFile | None = None) -> str:
        kind, content = self.attach(file, text) if file else ("text", {"body": text})
        message = self.message(customer, kind, content)
        self.deliver(self.payload(contacts=[self.contact(customer)], messages=[message]))
        return message["id"]

    def write_two_days_ago(self, customer: int, text: str) -> None:
        sent_at = int(time.time()) - 2 * WINDOW_S
        message = self.message(customer, "text", {"body": text}, timestamp=str(sent_at))
        self.written_at[self.address(customer)] = sent_at
        self.deliver(self.payload(contacts=[self.contact(customer)], messages=[message]))

    def approve_template(self, text: str) -> None:
        self.templates["write_again", "en_US"] = self.options["template_text"] = text
        self.options |= {"template_name": "write_again", "template_language": "en_US"}

    def attach(self, file: MockFile, caption: str = "") -> tuple[str, dict]:
        """Store a customer's file, and return the type and the content of its message."""
        content = {"id": self._store(file), "mime_type": file.content_type, "sha256": "AAAA"}
        content |= {"caption": caption} if caption else {}
        kind = file.content_type.partition("/")[0]
        if kind in _MEDIA_FIELDS:
            return kind, content
        return "document", {**content, "filename": file.name}

    def message(self, customer: int, kind: str, content: object, **more) -> dict:
        """Create a message, which opens the window, without delivering it."""
        contact, now = self.contact(customer), int(time.time())
        sender = {"from_user_id": contact["user_id"]}
        sender |= {"from": contact["wa_id"]} if "wa_id" in contact else {}
        self.written_at |= dict.fromkeys(sender.values(), now)
        return {
            **sender,
            "id": _new_id(),
            "timestamp": str(now),
            "type": kind,
            kind: content,
        } | more

    def payload(self, **value) -> dict:
        number_id = self.options["phone_number_id"]
        metadata = {"display_phone_number": "15550783881", "phone_number_id": number_id}
        value = {"messaging_product": "whatsapp", "metadata": metadata, **value}
        entry = {"id": BUSINESS_ACCOUNT_ID, "changes": [{"field": "messages", "value": value}]}
        return {"object": "whatsapp_business_account", "entry": [entry]}

    def status(self, answer: Shown, state: str, tracker: str = "", code: int = 0) -> dict:
        """Return the payload that reports on an answer."""
        status = {"id": answer.outside_id, "status": state, "timestamp": str(int(time.time()))}
        status["recipient_user_id"] = answer.address
        status |= {"biz_opaque_callback_data": tracker} if tracker else {}
        status |= {"errors": [{"code": code, "title": "No", "message": "No"}]} if code else {}
        return self.payload(contacts=[{"user_id": answer.address}], statuses=[status])

    def headers(self, body: bytes) -> dict[str, str]:
        signature = f"sha256={self._sign(body)}"
        return {"Content-Type": "application/json", "X-Hub-Signature-256": signature}

    def deliver(self, payload: dict):
        body = json.dumps(payload).encode()
        return self.push(self.hook_path, body, self.headers(body))

    def respond(self, request: Request) -> Response:
        token, given = self.secrets["access_token"], request.headers["Authorization"]
        if given != f"Bearer {token}":
            return graph_error(190, f"Malformed access token {given.split()[-1]}", 401)
        if request.query.get("appsecret_proof") not in (None, self._sign(token.encode())):
            return graph_error(100, "Invalid appsecret_proof provided in the API argument")
        target, _, edge = request.path[1:].partition("/")
        if target == "attachments":
            file = self._links.get(edge)
            return Response(file.content) if file else Response(status=404)
        if (target, edge) == (BUSINESS_ACCOUNT_ID, "subscribed_apps"):
            return self._subscriptions()
        if target in self.media:
            return self._link(self.media[target])
        if target != self.options["phone_number_id"]:
            return graph_error(100, f"Object with ID '{target}' does not exist", error_subcode=33)
        assert request.method == ("POST" if edge else "GET")
        return {"": self._number, "media": self._upload, "messages": self._send}[edge](request)

    def _sign(self, content: bytes) -> str:
        return hmac.new(self.secrets["app_secret"].encode(), content, "sha256").hexdigest()

    def _store(self, file: MockFile) -> str:
        media_id = str(uuid.uuid4().int)[:16]
        self.media[media_id] = file
        return media_id

    def _link(self, file: MockFile) -> Response:
        key = uuid.uuid4().hex
        if self.expired_links:
            self.expired_links -= 1
        else:
            self._links[key] = file
        return Response({"url": f"{self.url}/attachments/{key}", "file_size": len(file.content)})

    def _subscriptions(self) -> Response:
        if self.subscribed_apps is None:
            return graph_error(200, "Permissions error", 403)
        apps = [{"whatsapp_business_api_data": {"id": one}} for one in self.subscribed_apps]
        return Response({"data": apps})

    def _number(self, request: Request) -> Response:
        if request.query["fields"] == "health_status":
            ids = {"WABA": BUSINESS_ACCOUNT_ID, "APP": APP_ID}
            entities = [{"entity_type": kind, "id": one} for kind, one in ids.items()]
            return Response({"health_status": {"entities": entities}})
        return Response({"display_phone_number": "+1 555-078-3881", "verified_name": "Tea Shop"})

    def _upload(self, request: Request) -> Response:
        form = request.form()
        assert form["messaging_product"] == "whatsapp"
        if not re.fullmatch(_UPLOAD_TYPES, form["file"].content_type):
            return graph_error(100, "Param file must be a file with one of the following types")
        return Response({"id": self._store(form["file"])})

    def _send(self, request: Request) -> Response:
        body = json.loads(request.body)
        if self.test_recipients is not None and body.get("to") not in self.test_recipients:
            return graph_error(131030, "Recipient phone number not in allowed list")
        if (template := body.get("template")) and not self._find_template(template):
            return graph_error(132001, "Template name does not exist in the translation", 404)
        answer, tracker = self._read_answer(body), body.get("biz_opaque_callback_data", "")
        is_open = template or time.time() < self.written_at.get(answer.address, 0) + WINDOW_S
        fault = self.take(answer) if is_open else Fault.REJECTED
        if fault is Fault.TOO_FAST:
            return graph_error(130429, "Rate limit hit")
        if fault is Fault.REJECTED:
            self.deliver(self.status(answer, "failed", tracker, 131026 if is_open else 131047))
        else:
            for state in self.statuses:
                self.deliver(self.status(answer, state, tracker))
        return Response({"messaging_product": "whatsapp", "messages": [{"id": answer.outside_id}]})

    def _find_template(self, template: dict) -> str:
        return self.templates.get((template["name"], template["language"]["code"]), "")

    def _read_answer(self, body: dict) -> Shown:
        assert body["messaging_product"] == "whatsapp"
        assert body["to"].isdigit() if "to" in body else "." in body["recipient"]
        kind, file, labels = body["type"], None, ()
        content = body[kind]
        if kind == "text":
            text = content["body"]
        elif kind == "template":
            text = self._find_template(content)
        elif kind == "interactive":
            text = content["body"]["text"]
            labels = tuple(button["reply"]["title"] for button in content["action"]["buttons"])
            assert len(labels) <= 3
            assert max(map(len, labels)) <= 20
        else:
            assert set(content) <= _MEDIA_FIELDS[kind]
            text, file = content.get("caption", ""), self.media[content["id"]]
        assert text or file
        assert len(text) <= (4096 if kind == "text" else 1024)
        quoted_id = body.get("context", {}).get("message_id", "")
        return Shown(body.get("to") or body["recipient"], text, _new_id(), file, labels, quoted_id)


def _new_id() -> str:
    return f"wamid.HBgLMTY1MDM4Nzk0MzkVAgA{uuid.uuid4().hex}="
