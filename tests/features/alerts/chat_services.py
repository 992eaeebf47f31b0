"""A local server that validates incoming webhook requests as the chat services do."""

import base64
import contextlib
import hashlib
import hmac
import json

from tornado.httpserver import HTTPServer
from tornado.netutil import bind_sockets
from tornado.web import Application, RequestHandler

from zmqchat.config import GroupChatConfig

SIGNING_SECRET = "SEC0123456789abcdef"
PATHS = {
    "slack": "/services/T012/B034/token",
    "mattermost": "/chat/hooks/" + "m" * 26,
    "rocket_chat": "/hooks/" + "r" * 24 + "/token",
    "discord": "/api/webhooks/1234/token?thread_id=7",
    "teams": "/powerautomate/automations/direct/workflows/ab/triggers/manual/paths/invoke?sig=t",
    "feishu": "/open-apis/bot/v2/hook/token",
    "dingtalk": "/robot/send?access_token=token",
    "wecom": "/cgi-bin/webhook/send?key=token",
}
HOUR_MS = 3_600_000


class ChatServices:
    """``posts`` lists the accepted texts; ``failures`` holds the next (status, body) responses."""

    def __init__(self, url, now_ms):
        self.url, self.now_ms = url, now_ms
        self.posts, self.failures = [], []

    def group_chat(self, folder, service, signing_secret=SIGNING_SECRET, **keys):
        """Write a secret file, and return the group chat for nodes.yaml."""
        second_line = signing_secret if service in ("feishu", "dingtalk") else ""
        file = folder / f"{service}.secret"
        file.write_text(f"{self.url}{PATHS[service]}\n{second_line}")
        return GroupChatConfig(service.replace("_", "-"), str(file), internal=True, **keys)


class IncomingWebhook(RequestHandler):
    """One method per service. A malformed request fails an assertion, which returns status 500."""

    def initialize(self, services, service):
        self.services, self.service = services, service

    def post(self):
        assert self.request.headers["Content-Type"].startswith("application/json")
        assert self.request.query.startswith(PATHS[self.service].partition("?")[2])
        if self.services.failures:
            status, response = self.services.failures.pop(0)
            self.set_status(status)
        else:
            response = getattr(self, self.service)(json.loads(self.request.body))
        self.finish(response)

    def accept(self, text, response):
        assert text.strip()
        self.services.posts.append(text)
        return response

    def is_signed(self, signature, at_ms, key, text):
        digest = hmac.new(key.encode(), text.encode(), hashlib.sha256).digest()
        is_recent = abs(self.services.now_ms() - at_ms) < HOUR_MS
        return is_recent and signature == base64.b64encode(digest).decode()

    def slack(self, body):
        return self.accept(body["text"], "ok")

    mattermost = slack

    def rocket_chat(self, body):
        return self.accept(body["text"], {"success": True})

    def discord(self, body):
        assert len(body["text"]) <= 2000
        return self.slack(body)

    def teams(self, body):
        (attachment,) = body["attachments"]
        card = attachment["content"]
        assert (body["type"], card["type"]) == ("message", "AdaptiveCard")
        assert attachment["contentType"] == "application/vnd.microsoft.card.adaptive"
        texts = [block["text"] for block in card["body"] if block["type"] == "TextBlock"]
        links = [action["url"] for action in card["actions"] if action["type"] == "Action.OpenUrl"]
        self.set_status(202)
        return self.accept("\n".join(texts + links), None)

    def feishu(self, body):
        seconds = int(body.get("timestamp", 0))
        if not self.is_signed(body.get("sign"), seconds * 1000, f"{seconds}\n{SIGNING_SECRET}", ""):
            return {"code": 19021, "msg": "sign match fail"}
        return self.accept(body["content"][body["msg_type"]], {"code": 0, "msg": "success"})

    def dingtalk(self, body):
        at_ms, signature = int(self.get_argument("timestamp", 0)), self.get_argument("sign", "")
        if not self.is_signed(signature, at_ms, SIGNING_SECRET, f"{at_ms}\n{SIGNING_SECRET}"):
            return {"errcode": 310000, "errmsg": "sign not match"}
        return self.accept(body[body["msgtype"]]["content"], {"errcode": 0, "errmsg": "ok"})

    def wecom(self, body):
        text = body[body["msgtype"]]["content"]
        assert len(text.encode()) <= 2048
        return self.accept(text, {"errcode": 0, "errmsg": "ok"})


@contextlib.asynccontextmanager
async def chat_services(now_ms):
    (listener,) = bind_sockets(0, "127.0.0.1")
    services = ChatServices(f"http://127.0.0.1:{listener.getsockname()[1]}", now_ms)
    paths = {service: path.partition("?")[0] for service, path in PATHS.items()}
    paths["discord"] += "/slack"
    routes = [
        (path, IncomingWebhook, {"services": services, "service": service})
        for service, path in paths.items()
    ]
    server = HTTPServer(Application(routes))
    server.add_socket(listener)
    try:
        yield services
    finally:
        server.stop()
        await server.close_all_connections()
