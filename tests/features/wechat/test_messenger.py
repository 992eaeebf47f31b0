"""A node with a WeChat account at the mock service. Tests of single calls pause the account."""

import asyncio
from urllib.parse import urlencode

import pytest

from tests.features.messengers.served import OnlyConversation, served
from tests.support.accounts import ask
from tests.support.messengers.service import Fault, MockFile, Response
from tests.support.messengers.wechat import ACCOUNT_ID, MockWeChat, wecom_error
from zmqchat.errors import Refused
from zmqchat.features.messengers.interface import errors
from zmqchat.features.messengers.interface.messenger import HookRequest
from zmqchat.features.messengers.interface.parts import AnswerPart, PartFile
from zmqchat.features.messengers.interface.updates import OutsideFile
from zmqchat.features.wechat.messenger import ACTIVE_POLL_S, IDLE_POLL_S

FILE = MockFile("订单.txt", "text/plain", b'{"errcode": 42001}')  # it looks like an error
PART = AnswerPart("a" * 32, MockWeChat().address(1), "你好")


@pytest.fixture
def wecom():
    with MockWeChat() as mock:
        mock.sends_notices = False
        yield mock


async def test_each_step_of_the_setup_names_the_next(tmp_path, wecom):
    wecom.options["open_kfid"] = ""
    wecom.responses["kf/account/list"] = wecom_error(60020, "not allow to access from your ip")
    async with served(tmp_path, wecom) as shop:
        wecom.options["open_kfid"] = ACCOUNT_ID
        result = await shop.test()
        assert (result["problem"], "203.0.113.7" in result["detail"]) == ("address", True)
        query, challenge = wecom.encrypt("1616140317")
        url = f"{shop.hook_url}?{urlencode(query)}&"
        assert (await ask(url + urlencode({"echostr": challenge}))).body == b"1616140317"
        assert (await ask(url + "echostr=AAAA")).code == 403
        wecom.responses = {"kf/add_contact_way": wecom_error(48007)}
        result = await shop.test()
        assert (result["problem"], ACCOUNT_ID in result["detail"]) == ("account", True)
        assert not wecom.calls("kf/sync_msg")
        await shop.save(values={"open_kfid": ACCOUNT_ID})
        assert (await shop.test())["problem"] == "permission"
        wecom.responses = {}
        assert (await shop.test())["name"] == "茶店客服"
        await shop.save(values={"secret": "x" * 43})  # the former access token is not used
        assert (await shop.test())["problem"] == "credentials"


async def test_nodes_share_one_access_token_and_renew_it_once(tmp_path, wecom):
    async with served(tmp_path, wecom, enabled=False) as shop:
        first = shop.messenger
        await shop.save(name="Renamed")  # a second instance, as on another node
        assert shop.messenger is not first
        for count in (1, 2):
            await asyncio.gather(*(one.probe() for one in (first, shop.messenger) * 3))
            assert len(wecom.calls("gettoken")) == count
            wecom.expire_tokens()


async def test_the_cursor_passes_empty_pages_and_belongs_to_one_account(tmp_path, wecom):
    wecom.items += [{}] * 100
    wecom.write(1, "Hi")
    async with served(tmp_path, wecom, enabled=False) as shop:
        poll = shop.messenger.poll
        empty = await poll("wkOther:at100")
        assert (empty.updates, empty.wait_s) == ([], 0)
        last = await poll(empty.position)
        assert [(one.user.name, one.text) for one in last.updates] == [("Customer 1", "Hi")]
        assert await poll(last.position) == ([], last.position, IDLE_POLL_S)
        wecom.responses["kf/customer/batchget"] = Response(status=502)
        assert [one.text for one in (await poll(empty.position)).updates] == ["Hi"]


async def test_the_token_of_a_notice_lifts_the_rate_limit(tmp_path, wecom):
    async def notify(padding=b"", **changes):
        query, body = wecom.notice(**changes)
        result = await shop.messenger.read_hook(HookRequest("POST", query, {}, body + padding))
        return result.should_poll

    wecom.polls_without_token = 0
    async with served(tmp_path, wecom, enabled=False) as shop:
        assert not await notify(OpenKfId="wkOther")
        assert not await notify(Event="enter_agent")
        with pytest.raises(Refused):
            await notify(b" " * 2**16)
        with pytest.raises(errors.TooFastError):
            await shop.messenger.poll(None)
        assert await notify()
        assert (await shop.messenger.poll(None)).wait_s == ACTIVE_POLL_S
        wecom.expire_tokens()
        wecom.polls_without_token = 1
        assert (await shop.messenger.poll(None)).wait_s == IDLE_POLL_S


async def test_files_in_both_directions(tmp_path, wecom):
    wecom.write(1, "", FILE)
    wecom.write(1, "", MockFile("", "image/jpeg", bytes(2000)))
    async with served(tmp_path, wecom, enabled=False) as shop:
        messenger = shop.messenger
        document, picture = (one.files[0] for one in (await messenger.poll(None)).updates)
        wecom.expire_tokens()
        file = await messenger.download(document, 1000)
        assert (file.name, file.content_type, file.content) == FILE
        assert (await messenger.download(picture, 2000)).name == "image.jpg"
        for refused, cause in ((picture, "exceeds"), (OutsideFile("expired"), "40007")):
            with pytest.raises(errors.RejectedError, match=cause):
                await messenger.download(refused, 1000)
        part = PART._replace(text="", file=PartFile("1", *FILE))
        await messenger.send(part._replace(upload_id=await messenger.upload(part.file)))
        assert wecom.shown[0].file == FILE
        for name in (
            'filename="订单.txt"'.encode().decode("latin-1"),
            "filename*=utf-8''%E8%AE%A2%E5%8D%95.txt",
        ):
            wecom.outage = Response(b"a", headers={"Content-Disposition": f"attachment; {name}"})
            assert (await messenger.download(document, 1000)).name == FILE.name


async def test_an_error_says_whether_the_answer_may_have_arrived(tmp_path, wecom):
    wecom.write(1, "Hi")
    async with served(tmp_path, wecom, enabled=False) as shop:
        for path, response, error_class in (
            ("gettoken", Response(status=504), errors.OutageError),
            ("gettoken", wecom_error(41002), errors.OutageError),
            ("kf/send_msg", Response(status=504), errors.UnconfirmedError),
            ("kf/send_msg", Response(b"<html>"), errors.UnconfirmedError),
            ("kf/send_msg", Response(status=503), errors.OutageError),
            ("kf/send_msg", wecom_error(42001), errors.OutageError),
            ("kf/send_msg", wecom_error(45009), errors.TooFastError),
            ("kf/send_msg", wecom_error(95018), errors.RejectedError),
        ):
            wecom.responses = {path: response}
            with pytest.raises(error_class):
                await shop.messenger.send(PART)
        wecom.responses = {}
        wecom.faults.append(Fault.NO_RESPONSE)
        menu = PART._replace(buttons=("是", "否"))
        with pytest.raises(errors.UnconfirmedError):
            await shop.messenger.send(menu)
        assert await shop.messenger.send(menu) == PART.id
        assert [(one.text, one.buttons) for one in wecom.shown] == [("你好", ("是", "否"))]


@pytest.mark.long
async def test_a_conversation_with_a_recall_a_long_answer_and_a_late_failure(tmp_path, wecom):
    wecom.sends_notices, wecom.repeats = True, 1
    async with served(tmp_path, wecom) as shop:
        desk = OnlyConversation(shop)
        mistake = wecom.write(1, "错了")
        wecom.write(1, "你好", FILE)
        await desk.shows("错了", "你好", FILE.name)
        wecom.add_event(wecom.address(1), "user_recall_msg", recall_msgid=mistake)
        await desk.shows("[withdrawn]", "你好", FILE.name)
        await desk.answer("茶已经发货了。" * 200)
        await desk.reports("sent")
        assert "".join(wecom.texts(1)) == "茶已经发货了。" * 200
        assert [text[-1] for text in wecom.texts(1)] == ["。"] * 3
        wecom.written_at.clear()
        await desk.answer("再见")
        await desk.reports("sent", "window_closed")
