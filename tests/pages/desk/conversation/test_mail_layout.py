"""A card draws the stored text with its layout."""

import random
import re

import pytest
from playwright.sync_api import expect

from tests.features.email.layout.samples import WORD, make_sample
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.attachments import png
from tests.support.browser.letters import mailbox_keys
from tests.support.browser.phones import SMALL_PHONE, fits
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.store.models import MessageTable

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

URL = "https://scan.example/?data=" + "05ab" * 40
ORDER = f"""<p>😀 Cancel the <span style="background:yellow">stove</span>, see
<a href="{URL}">my <b>order</b></a>.</p><img src="cid:wide"><p>I want this:</p><img src="cid:tall">
<table border=1><tr><th colspan=2>Price<tr bgcolor=#ffc7ce><td>Cap<td>19<sup>99</sup></table>
<img src="https://far.example/a.png"><p align=center>Lids <font face=Wingdings>û</font></p>
<p>On 3 Feb 2025, Bo &lt;bo@b.example&gt; wrote:</p><blockquote>Ten <mark>percent</mark> off
<table border=1><tr><td>Hat<td>7</table></blockquote>"""


@pytest.fixture
def staff(mailbox, start_cluster):
    return start_cluster(**mailbox_keys(mailbox))


def test_marks_and_pictures_stand_in_their_places(windows, staff, mailbox):
    mail = mailbox.compose(mailbox.address, from_="Lena <lena@home.example>")
    mail.set_content(ORDER, "html")
    for name, size in (("tall", (60, 90)), ("wide", (900, 60))):
        names = {"cid": f"<{name}>", "filename": f"{name}.png"}
        mail.add_related(png(*size), "image", "png", disposition="inline", **names)
    mailbox.put(mail)
    desk = staff.desk(windows, staff.hire("Anna"))
    page, text, requests = desk.page, desk.log.locator(".text"), []
    page.on("request", lambda request: requests.append(request.url))
    desk.open_tab("All")
    desk.person("Lena").click()
    expect(text.locator("mark")).to_have_text("stove")
    expect(text).to_contain_text("see my order (scan.example).")
    expect(text.get_by_role("link")).to_have_attribute("href", URL)
    expect(text.locator("td[data-hue=red] sup")).to_have_text("99")
    expect(text.get_by_text("I want this:").get_by_title("tall.png")).to_be_visible()
    expect(desk.log).to_contain_text("Remote or missing pictures left out: 1")
    expect(desk.log.locator("blockquote td")).to_have_text(["Hat", "7"])
    expect(desk.log.get_by_text("Ten percent off", exact=True)).to_be_visible()
    assert [url for url in requests if "/mails/" in url or "far.example" in url] == []
    expect(text.get_by_text("Lids ✗")).to_have_css("text-align", "center")
    page.emulate_media(color_scheme="dark")
    expect(text.locator("mark")).to_have_css("background-color", "rgb(255, 240, 106)")
    expect(text.locator("mark")).to_have_css("color", "rgb(28, 28, 34)")
    page.emulate_media(color_scheme="light")
    page.set_viewport_size(SMALL_PHONE)
    fits(page)
    is_accessible(page)
    desk.log.locator(".lost-marks").get_by_role("button").press("Enter")
    expect(page.frame_locator("dialog iframe").locator("mark")).to_have_text("percent")

    with staff.transactions() as transactions:  # the layout no longer fits
        table = MessageTable
        update = table.update(msg=f"Changed {URL}").where(table.msg.contains("stove"))
        update.execute(transactions.database)
    page.reload()
    expect(desk.log.get_by_role("button", name="View original")).to_be_visible()
    expect(text).to_have_text(re.compile(r"^Changed https://scan.example/.{23}…$"))
    expect(desk.log.locator(".picture").first).to_have_attribute("title", "wide.png")


def test_a_card_neither_hides_nor_adds_a_word(windows, staff, mailbox):
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.open_tab("All")
    expected = {}
    for seed in range(5):
        markup = make_sample(random.Random(seed), 16)[1] + "<p>w0</p>" * 101
        mail = mailbox.compose(mailbox.address, from_=f"Seed{seed} <s{seed}@home.example>")
        mail.set_content(markup, "html")
        mailbox.put(mail)
        expected[f"Seed{seed}"] = WORD.findall(parse_mail(mail.as_bytes()).text)
    for name, words in expected.items():
        desk.person(name).click()
        card = desk.log.locator(".letter:has(.laid-out)", has_text=name)
        card.locator("[data-action=more]").click()
        drawn = card.locator(".text").inner_text()
        assert WORD.findall(drawn) == words, name
        rest = re.sub(r"a\.example|\d\. ", "", WORD.sub("", drawn))
        assert re.findall(r"\w+", rest) == [], name
