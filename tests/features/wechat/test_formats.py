"""Encryption, items and requests, without a node."""

import json

import pytest

from tests.support.messengers.wechat import MockWeChat
from zmqchat.errors import Refused
from zmqchat.features.messengers.interface.loose_json import LooseJson
from zmqchat.features.messengers.interface.parts import AnswerPart, PartFile
from zmqchat.features.messengers.interface.updates import Unshown
from zmqchat.features.wechat import notices
from zmqchat.features.wechat.failures import code_error
from zmqchat.features.wechat.incoming import read_update
from zmqchat.features.wechat.outgoing import media_kind, to_request

WECOM = MockWeChat()
KEY, CORP_ID = WECOM.secrets["aes_key"], WECOM.options["corp_id"]


def read(kind, content, **more):
    item = {"msgid": "m", "origin": 3, "external_userid": "wm1", "msgtype": kind, kind: content}
    return read_update(LooseJson(item | more), {}, 7)


def test_every_padding_of_wechatpy_is_decrypted():
    for text in ("茶" + "a" * length for length in range(33)):
        query, ciphertext = WECOM.encrypt(text)
        notices.verify(ciphertext, query, WECOM.secrets["token"])
        assert notices.decrypt(ciphertext, KEY, CORP_ID) == text


@pytest.mark.parametrize("name", ["timestamp", "nonce", "msg_signature", "ciphertext"])
def test_the_signature_covers_everything(name):
    query, ciphertext = WECOM.encrypt("Hi")
    changed = {**query, "ciphertext": ciphertext, name: "茶"}
    with pytest.raises(Refused):
        notices.verify(changed["ciphertext"], changed, WECOM.secrets["token"])


def test_another_key_or_company_and_a_damaged_text_are_refused():
    good = WECOM.encrypt("Hi")[1]
    damaged = [(text, KEY, CORP_ID) for text in ("", "茶", "AAAA", good[:-5])]
    for arguments in ((good, "b" * 43, CORP_ID), (good, KEY, CORP_ID[1:]), *damaged):
        with pytest.raises(Refused):
            notices.decrypt(*arguments)


@pytest.mark.parametrize(
    ("kind", "content", "line"),
    [
        (
            "location",
            {"name": "广州", "latitude": 23.1, "longitude": 113},
            ("location", "广州, 23.1, 113"),
        ),
        ("link", {"title": "茶", "url": "https://a.example"}, ("link", "茶, https://a.example")),
        ("channels_shop_order", {"order_id": "7", "state": "已发货"}, ("order", "7, 已发货")),
        ("note", None, ("other", "note")),
        ("image", [1], ("other", "image")),
    ],
)
def test_other_content_becomes_a_line(kind, content, line):
    assert read(kind, content).unshown == Unshown(*line)


def test_a_forwarded_chat_is_readable():
    messages = ({"msgtype": "text", "text": {"content": "你好"}}, {"msgtype": "image"})
    items = [{"sender_name": "Li", "msg_content": json.dumps(one)} for one in messages]
    assert read("merged_msg", {"title": "Chat", "item": items}).text == "Li: 你好\nLi: [image]"


def test_a_forwarded_link_is_readable_with_its_type_outside_the_content():
    content = json.dumps({"link": {"title": "Tea", "url": "https://shop.example"}})
    items = [{"sender_name": "Li", "msgtype": "link", "msg_content": content}]
    assert read("merged_msg", {"item": items}).text == "Li: [link] Tea, https://shop.example"


@pytest.mark.parametrize(
    ("fail_type", "reason"),
    [(4, "window_closed"), (6, "quota_used"), (8, "unavailable"), (10, "blocked"), (99, "refused")],
)
def test_late_failures(fail_type, reason):
    update = read(
        "event", {"event_type": "msg_send_fail", "fail_msgid": "a", "fail_type": fail_type}
    )
    assert (update.state, update.reason, update.part_id) == ("failed", reason, "a")


def test_only_customers_write_messages():
    assert read("text", {"content": "Hi"}, send_time=5).sent_at_ms == 5000
    assert read("text", {"content": "Hi"}, origin=5) is None
    assert read("event", {"event_type": "enter_session"}, origin=4) is None


@pytest.mark.parametrize(
    ("text", "label", "kind"), [(341, 42, "msgmenu"), (342, 1, "text"), (1, 43, "text")]
)
def test_the_limits_of_a_menu_are_in_bytes(text, label, kind):
    request = to_request(AnswerPart("a", "wm1", "茶" * text, buttons=("好" * label,)), "wk1")
    assert "好" * label in str(request[kind])


@pytest.mark.parametrize(
    ("mime", "size", "kind"),
    [
        ("image/png", 9, "image"),
        ("image/png", 2**21, "file"),
        ("image/gif", 9, "file"),
        ("video/mp4", 9, "video"),
    ],
)
def test_unsupported_media_are_sent_as_files(mime, size, kind):
    assert media_kind(PartFile("1", "a", mime, bytes(size))) == kind


def test_errors_name_their_cause():
    assert code_error(95031, "").reason == "window_closed"
    assert code_error(95023, "").problem == "permission"
