"""A stand-in for WeChat Kefu. wechatpy encrypts its notices, and errors have status 200."""

import json
import re
import time
import uuid
from collections import Counter
from urllib.parse import quote, urlencode

from tests.support.messengers.service import Fault, MockFile, MockService, Request, Response, Shown

ACCOUNT_ID = "wkAJ2GCAAASSm4_FhToWMFea0xAFfd3Q"
WINDOW_S = 48 * 3600
QUOTA = 5
_MAX_MEGABYTES = {"image": 2, "video": 10, "file": 20}


def wecom_error(code: int, message: str = "failed") -> Response:
    return Response({"errcode": code, "errmsg": f"{message}, hint: [17], from ip: 203.0.113.7"})


def _ok(**fields) -> Response:
    return Response({"errcode": 0, "errmsg": "ok", **fields})


class MockWeChat(MockService):
    """Sending succeeds beyond the window and the quota, and then fails by an event."""

    kind = "wechat"

    def __init__(self, account: str | None = None) -> None:
        super().__init__(account)
        self.options = {"corp_id": "ww12345678910abcde", "open_kfid": ACCOUNT_ID}
        self.secrets = {
            "secret": "mockAppSecret-0123456789_abcdefghijklmnopqr",
            "token": "mockCallbackToken0123456789abcde",
            "aes_key": "mockEncodingAesKey0123456789abcdefghijklmnZ",
        }
        self.items: list[dict] = []  # an empty one is skipped, which can leave a page empty
        self.media: dict[str, MockFile] = {}
        self.written_at: dict[str, float] = {}
        self.responses: dict[str, Response] = {}  # these replace the responses of single paths
        self.sends_notices = True
        self.polls_without_token = 100  # that are still allowed
        self._read_count = 0
        self._answer_counts: Counter[str] = Counter()
        self._message_ids: set[str] = set()
        self.expire_tokens()

    def expire_tokens(self) -> None:
        self.access_token, self.notice_token = uuid.uuid4().hex, f"ENC{uuid.uuid4().hex}"
        self.issued_secrets += (self.access_token, self.notice_token)

    @property
    def is_idle(self) -> bool:
        """Whether all items were fetched. WeChat does not learn when they are stored."""
        return super().is_idle and self._read_count == len(self.items)

    def address(self, customer: int) -> str:
        return f"wmAJ2GCAAAme1XQRC-NI-q0_Z{customer:07}"

    def write(self, customer: int, text: str, file: MockFile | None = None) -> str:
        """A file has no caption, so a text with a file makes two messages."""
        if text or not file:
            message_id = self.add(customer, "text", {"content": text})
        if file:
            kinds = {"image": "image", "audio": "voice", "video": "video"}
            kind = kinds.get(file.content_type.partition("/")[0], "file")
            message_id = self.add(customer, kind, {"media_id": self._store(file)})
        return message_id

    def add(self, customer: int, kind: str, content: object, **more) -> str:
        address = self.address(customer)
        self.written_at[address], self._answer_counts[address] = time.time(), 0
        return self._append({**self._parties(address), "msgtype": kind, kind: content, **more})

    def add_event(self, address: str, event_type: str, **fields) -> str:
        event = {**self._parties(address), "event_type": event_type, **fields}
        return self._append({"origin": 4, "msgtype": "event", "event": event})

    def encrypt(self, text: str) -> tuple[dict[str, str], str]:
        """Return the signed query of a callback, and the ciphertext."""
        from wechatpy.enterprise.crypto import WeChatCrypto  # noqa: PLC0415 - slow to import

        crypto = WeChatCrypto(
            self.secrets["token"], self.secrets["aes_key"], self.options["corp_id"]
        )
        nonce, timestamp = uuid.uuid4().hex[:10], str(int(time.time()))
        envelope = crypto.encrypt_message(text, nonce, timestamp)
        ciphertext, signature, _ = re.findall(r"CDATA\[(.*?)]", envelope)
        return {"msg_signature": signature, "timestamp": timestamp, "nonce": nonce}, ciphertext

    def notice(self, **changes: str) -> tuple[dict[str, str], bytes]:
        """Return the query and the body of a notice."""
        company = {"ToUserName": self.options["corp_id"]}
        event = {"MsgType": "event", "Event": "kf_msg_or_event", "Token": self.notice_token}
        event["OpenKfId"] = self.options["open_kfid"]
        query, ciphertext = self.encrypt(_xml(company | event | changes))
        return query, _xml({**company, "Encrypt": ciphertext, "AgentID": ""}).encode()

    def calls(self, path: str) -> list[Request]:
        return [request for request in self.requests if request.path == f"/cgi-bin/{path}"]

    def respond(self, request: Request) -> Response:
        path = request.path.removeprefix("/cgi-bin/")
        assert request.method == ("GET" if path in ("gettoken", "media/get") else "POST")
        if path in self.responses:
            return self.responses[path]
        if path == "gettoken":
            return self._issue_token(request.query)
        if request.query["access_token"] != self.access_token:
            return wecom_error(42001, "access_token expired")
        if path.startswith("media/"):
            return {"media/get": self._download, "media/upload": self._upload}[path](request)
        assert not re.search(rb"(?<!\\)\\u(?!00[01])", request.body), "escapes are shown literally"
        body, account_id = json.loads(request.body), self.options["open_kfid"]
        if body.get("open_kfid", account_id) != account_id:
            return wecom_error(95000, "invalid open_kfid")
        account = {"open_kfid": account_id, "name": "茶店客服"}
        return {
            "kf/account/list": lambda _: _ok(account_list=[account]),
            "kf/add_contact_way": lambda _: _ok(url="https://wecom.example/kf/kfc1"),
            "kf/customer/batchget": self._customers,
            "kf/sync_msg": self._sync,
            "kf/send_msg": self._send,
        }[path](body)

    def _parties(self, address: str) -> dict[str, str]:
        return {"open_kfid": self.options["open_kfid"], "external_userid": address}

    def _append(self, fields: dict) -> str:
        item = {"msgid": uuid.uuid4().hex, "send_time": int(time.time()), "origin": 3, **fields}
        self.items.append(item)
        if self.sends_notices:
            query, body = self.notice()
            self.push(f"{self.hook_path}?{urlencode(query)}", body, {"Content-Type": "text/xml"})
        return item["msgid"]

    def _store(self, file: MockFile) -> str:
        media_id = uuid.uuid4().hex
        self.media[media_id] = file
        return media_id

    def _issue_token(self, query: dict[str, str]) -> Response:
        if query["corpid"] != self.options["corp_id"]:
            return wecom_error(40013, "invalid corpid")
        if query["corpsecret"] != self.secrets["secret"]:
            return wecom_error(40001, "invalid credential")
        return _ok(access_token=self.access_token, expires_in=7200)

    def _download(self, request: Request) -> Response:
        media_id = request.query["media_id"]
        if not (file := self.media.get(media_id)):
            return wecom_error(40007, "invalid media_id")
        name = quote(file.name or f"{media_id}.jpg")
        disposition = f'attachment; filename="{name}"'
        headers = {"Content-Type": file.content_type, "Content-disposition": disposition}
        return Response(file.content, headers=headers)

    def _upload(self, request: Request) -> Response:
        file, kind = request.form()["media"], request.query["type"]
        if not 5 < len(file.content) <= _MAX_MEGABYTES[kind] * 2**20:
            return wecom_error(40006, "invalid media size")
        if kind == "image" and file.content_type not in ("image/jpeg", "image/png"):
            return wecom_error(40004, "invalid media type")
        return _ok(type=kind, media_id=self._store(file))

    def _customers(self, body: dict) -> Response:
        addresses = body["external_userid_list"]
        assert 0 < len(addresses) <= 100
        names = [
            {"external_userid": one, "nickname": f"Customer {int(one[-7:])}"} for one in addresses
        ]
        return _ok(customer_list=names)

    def _sync(self, body: dict) -> Response:
        if "token" not in body:
            self.polls_without_token -= 1
            if self.polls_without_token < 0:
                return wecom_error(45009, "api freq out of limit")
        elif body["token"] != self.notice_token:
            return wecom_error(95007, "invalid msg token")
        start = int(body.get("cursor", "").removeprefix("at") or 0)
        page = self.items[start : start + body["limit"]]
        end = self._read_count = start + len(page)
        items, has_more = list(filter(None, page)), int(end < len(self.items))
        return _ok(next_cursor=f"at{end}" if page else "", has_more=has_more, msg_list=items)

    def _send(self, body: dict) -> Response:
        answer = self._read_answer(body)
        address, message_id = answer.address, answer.outside_id
        if message_id in self._message_ids:
            return wecom_error(95033, "repeated msgid")
        is_closed = time.time() > self.written_at.get(address, 0) + WINDOW_S
        fail_type = 4 if is_closed else 6 if self._answer_counts[address] >= QUOTA else 0
        self._answer_counts[address] += 1  # before the customer can see it, and write again
        fault = Fault.REJECTED if fail_type else self.take(answer)
        if fault is Fault.TOO_FAST:
            self._answer_counts[address] -= 1
            return wecom_error(45033, "api concurrent out of limit")
        self._message_ids.add(message_id)
        if fault is Fault.REJECTED:
            self.add_event(address, "msg_send_fail", fail_msgid=message_id, fail_type=fail_type)
        return _ok(msgid=message_id)

    def _read_answer(self, body: dict) -> Shown:
        assert re.fullmatch(r"[0-9a-zA-Z_-]{1,32}", body["msgid"])
        kind, text, file, labels = body["msgtype"], "", None, ()
        content = body[kind]
        if kind == "text":
            text = content["content"]
            assert 0 < len(text.encode()) <= 2048
        elif kind == "msgmenu":
            text = content["head_content"]
            labels = tuple(item["click"]["content"] for item in content["list"])
            assert len(text.encode()) <= 1024
            assert len(labels) <= 10
            assert all(len(label.encode()) <= 128 for label in labels)
        else:
            file = self.media[content["media_id"]]
        return Shown(body["touser"], text, body["msgid"], file, labels)


def _xml(fields: dict[str, str]) -> str:
    elements = (f"<{name}><![CDATA[{text}]]></{name}>" for name, text in fields.items())
    return f"<xml>{''.join(elements)}</xml>"
