"""The four actions of Assist with a real model. Its words are poor, and differ between CPUs."""

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import box, click, enter
from tests.support.browser.assist import Assist
from tests.support.language_models.servers import KEY, MODEL, SERVERS, TIMEOUT_S, Ollama, installed
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

QUESTION = "Can I return the wool?"
ANSWER = "Yes, you can return it."


@pytest.fixture(params=SERVERS)
def real(request):
    with installed(request.param)(context=512) as server:
        yield server


def response_to(page, path, action):
    with page.expect_response(f"**/assist/{path}*", timeout=TIMEOUT_S * 1000) as expected:
        action()
    assert expected.value.ok, expected.value.text()
    return expected.value.json()["data"]


def connect(page, server):
    card = page.locator("#assist")
    click(card, "Set up")
    page.keyboard.type(server.url)
    enter(page, "Model name", MODEL)
    box(page, "API key").fill(KEY)
    response_to(page, "test", lambda: click(card, "Save and test"))
    expect(card).to_contain_text("The model responds")
    warning = card.get_by_text("This server cuts long texts")
    expect(warning).to_be_visible(visible=isinstance(server, Ollama))


def test_all_four_actions_show_the_models_text_and_send_nothing(real, windows, start_cluster):
    staff = start_cluster(assist={"internal": True, "timeout_s": TIMEOUT_S})
    name = staff.hire("Greta", role=Role.ADMIN)
    connect(staff.page(windows, name, "/settings/integrations"), real)
    admin = staff.peer(windows, name)
    reply = {
        "name": "Returns",
        "texts": {"en": "You can return wool within 30 days."},
        "questions": [QUESTION],
    }
    admin.request("/api/replies", reply)
    desk = staff.desk(windows, staff.hire("Ben"))
    ada = windows.peers.customer(staff.urls[0], "Ada", QUESTION)
    ada.request(f"/api/customers/{ada.user}", {"visit": {"language": "en"}})  # the fallback
    desk.select("Ada")
    desk.sees(QUESTION)
    page, assist = desk.page, Assist(desk)

    translation = response_to(page, "translation", lambda: assist.choose("messages"))
    expect(page.locator(".translated")).to_have_text(translation["text"])

    desk.box.fill(ANSWER)
    answer = response_to(page, "answer", lambda: assist.choose("answer"))
    expect(desk.box).to_have_value(answer["text"])
    expect(assist.details).to_contain_text(answer["back"])
    assist.press("Back to my text")
    expect(desk.box).to_have_value(ANSWER)

    desk.box.fill("")
    draft = response_to(page, "draft", lambda: assist.choose("draft"))
    expect(desk.box).to_have_value(draft["text"])
    expect(assist.details.get_by_role("button", name="Returns")).to_be_visible()

    summary = response_to(page, "summary", lambda: assist.choose("summary"))
    expect(assist.note).to_have_value(summary["text"])

    history = admin.request(f"/chatMsg/getHistoryChat/{ada.user}")
    assert [message["msg"] for message in history] == [QUESTION]
