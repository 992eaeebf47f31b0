"""Reading e-mail at the desk: cards, folding, the original, and printing."""

import re
import select
import socket

import pytest
from playwright.sync_api import expect

from tests.features.email.reading.remote_content import make_active_html
from tests.support.browser import engines
from tests.support.browser.accessibility import is_accessible, passes_axe
from tests.support.browser.attachments import png
from tests.support.browser.letters import mailbox_keys
from tests.support.browser.phones import SMALL_PHONE, fits
from tests.support.processes import wait_until

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

ORDER = """<p>Dear Ben,</p><p>Here is *our* list.</p>
<table border=1><tr><th>Yarn<th>50 g<th>100 g<tr><td>Moss merino<td>20<td>
<tr><td>Sock wool<td><td><s>30</s> 12</table><p>Kind regards, Helen</p>
<img src="cid:logo" width=40>
<p>On Mon, 3 Feb 2025 at 10:00, Shop &lt;shop@shop.example&gt; wrote:</p>
<blockquote type=cite>Send me your list.</blockquote>"""
CLICK = """([selector, text]) => {
    const found = [...document.querySelectorAll(selector)].find((e) => e.innerText.includes(text));
    found?.click();
    return Boolean(found);
}"""
READ_FRAME = """() => {
    const page = document.querySelector("iframe:not([height='0'])")?.contentDocument;
    return page && [page.title, page.images[0].naturalWidth,
        page.defaultView.getComputedStyle(page.querySelector(".red")).color];
}"""
# The frame is a barrier of its own, so it gets what the node would have removed.
ADD_UNCLEANED = """(url) => {
    const page = document.querySelector("iframe").contentDocument;
    const [script, image] = ["script", "img"].map((tag) => page.createElement(tag));
    script.textContent = "document.title = 'ran'";
    image.src = url;
    page.body.append(script, image);
}"""
HAS_SETTLED = """() => [...document.querySelector("iframe").contentDocument.images]
    .every((image) => image.complete)"""


@pytest.fixture
def staff(mailbox, start_cluster):
    return start_cluster(**mailbox_keys(mailbox))


def with_html(mail, html):
    mail.set_content(html, "html")
    mail.add_related(png(40, 40), "image", "png", cid="<logo>")
    return mail


def choose(card, action):
    card.get_by_role("button", name="Actions for this e-mail").click()
    card.get_by_role("menuitem", name=action).click()


def test_a_thread_of_letters(windows, staff, mailbox, mail_servers):
    helen, ben = mail_servers.account("helen"), staff.peer(windows, staff.hire("Ben"))
    sender = f"Helen Marsh <{helen.address}>"
    mailbox.put(helen.compose(mailbox.address, "A <b>price</b>?", from_=sender, subject="Courses"))
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.open_tab("All")
    desk.person("Helen Marsh").click()
    page, cards = desk.page, desk.log.locator(".letter")
    expect(cards.locator(".addresses")).to_contain_text(helen.address)
    desk.box.focus()
    for _ in range(2):  # reading back starts at the card, which precedes its menu
        page.keyboard.press("Shift+Tab")
        expect(cards).to_be_focused()
        page.keyboard.press("Tab")
        expect(cards.get_by_role("button", name="Actions for this e-mail")).to_be_focused()
        page.keyboard.press("Alt+w")
    page.keyboard.press("Alt+u")
    expect(page.locator("#toasts")).to_contain_text("no next conversation")
    name = desk.person("Helen Marsh").get_attribute("data-name")
    ben.request("/api/messages", {"msg": "Send me your list.", "receiver": name})
    expect(cards.nth(1)).to_contain_text(re.compile(f"to {helen.address}.*E-mailed"))
    (answer,) = helen.await_mails(1)
    headers = {"cc": "tom@mail.example", "date": "Mon, 03 Feb 2025 12:00:00 +0000"}
    mail = with_html(helen.compose_reply(answer, "", from_=sender, **headers), ORDER)
    mail.add_attachment(b"lot 7", "text", "plain", filename="plan.txt")
    mail.add_attachment(b"MZ\0\1", "application", "octet-stream", filename="tool.exe")
    mailbox.put(mail)
    order, folded = cards.nth(2), desk.log.locator(".folded")
    expect(order.locator(".refused-file")).to_have_text(re.compile("tool.exe.*Not received"))
    expect(cards).to_have_count(3)
    expect(folded).to_have_count(0)  # nothing folds while it is being read
    expect(order.locator(".addresses")).to_contain_text(re.compile("Cc tom@.* · sent .*2025"))
    expect(order.get_by_text("not verified")).to_be_hidden()  # the panel says so
    expect(order).to_contain_text("Here is *our* list.")
    expect(order.locator("tr").last.locator("td")).to_have_text(["Sock wool", "", "30 12"])
    expect(order.locator("s")).to_have_text("30")
    with page.expect_download() as download:
        order.get_by_role("button", name="plan.txt").click()
    assert download.value.path().read_bytes() == b"lot 7"
    expect(order.get_by_text("picture.png")).to_be_hidden()
    order.get_by_role("button", name="1 small picture").click()
    order.get_by_role("button", name="picture.png").click()
    expect(page.get_by_role("dialog").get_by_role("img")).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.locator("dialog.large")).to_have_count(0)  # until then, the focus can move
    order.get_by_role("button", name="quoted text").press("Enter")
    expect(order.locator(".mail-text")).to_contain_text("Send me your list.")

    choose(order, "View original")
    expect(page.frame_locator("iframe").locator("s")).to_have_text("30")
    expect(page.get_by_role("button", name="Print", exact=True)).to_be_visible()
    passes_axe(page, iframes=False)
    with page.expect_download() as download:
        page.get_by_role("button", name="Download (.eml)").click()
    assert b"Courses" in download.value.path().read_bytes()

    lines = "\n".join(f"Colour {number}" for number in range(250))
    mailbox.put(helen.compose_reply(answer, lines, from_=sender))
    expect(cards).to_have_count(4)
    page.reload()
    expect(folded).to_have_count(2)
    expect(order.locator(".author")).to_be_in_viewport()  # the first unanswered letter
    is_accessible(page)
    page.evaluate("() => { window.print = () => (document.body.dataset.printed = 'yes'); }")
    choose(order, "Print conversation")
    expect(page.locator("body")).to_have_attribute("data-printed", "yes")
    assert len(re.findall(rb"/Type /Page\b", page.pdf())) > 4
    page.emulate_media(media="print")
    expect(cards.first.locator(".text")).to_be_visible()
    expect(cards.last).to_contain_text("Colour 249")
    expect(desk.box).to_be_hidden()
    page.emulate_media(media="screen")

    page.set_viewport_size(SMALL_PHONE)
    expect(order.get_by_text("not verified")).to_be_visible()
    folded.first.get_by_role("button").press("Enter")
    expect(cards.first).to_be_focused()
    fits(page)
    is_accessible(page)
    choose(cards.first, "View original")
    expect(page.get_by_role("dialog")).to_contain_text("A <b>price</b>?")
    expect(page.locator(".mail-original .problem")).to_be_empty()


def test_an_original_that_cannot_be_read_says_so(windows, staff, mailbox):
    mailbox.put(
        mailbox.compose(mailbox.address, "See the scan.", from_="Odile <odile@home.example>")
    )
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.open_tab("All")
    desk.person("Odile").click()
    expect(desk.page.locator("#letter-customer")).to_be_enabled()  # its envelope has loaded
    windows.expected_error = re.compile("status of 424")
    refusal = {"code": 0, "msg": "lost", "error": "file_lost"}
    desk.page.route("**/mails/*/html", lambda route: route.fulfill(status=424, json=refusal))
    choose(desk.log, "View original")
    dialog = desk.page.get_by_role("dialog")
    expect(dialog.get_by_role("alert")).to_have_text("the stored file is missing or damaged")
    expect(dialog).to_contain_text("See the scan.")


def test_a_letter_with_photos_in_a_small_window(windows, staff, mailbox):
    mail = mailbox.compose(mailbox.address, "Damaged.\n" * 8, from_="Ines <ines@home.example>")
    for number in range(3):
        mail.add_attachment(png(800 + number, 600), "image", "png", filename=f"{number}.png")
    mailbox.put(mail)
    desk = staff.desk(windows, staff.hire("Anna"))
    page, photos = desk.page, desk.log.locator("[data-picture=shown]")
    desk.open_tab("All")
    expect(desk.person("Ines").locator(".unread")).to_have_text("unread")
    desk.person("Ines").click()
    expect(page.locator("#letter-customer")).to_be_enabled()  # its envelope has loaded
    expect(photos).to_have_count(3)
    page.set_viewport_size({"width": 1366, "height": 500})
    page.evaluate("new Promise((end) => requestAnimationFrame(() => requestAnimationFrame(end)))")
    expect(desk.log.locator(".author")).to_be_in_viewport()

    page.set_viewport_size(SMALL_PHONE)
    windows.named_customer(staff.urls[0], "Zoe").say("Anybody there?")
    expect(page.locator("#back")).to_have_accessible_description("1 here now")
    photos.nth(1).click()
    viewer = page.get_by_role("dialog")
    for name in ("2.png", "0.png"):
        page.keyboard.press("ArrowRight")
        expect(viewer.get_by_role("img", name=name)).to_be_visible()
    viewer.get_by_role("button", name="2.png").click()
    expect(viewer.get_by_role("img", name="2.png")).to_be_visible()
    is_accessible(page)


def test_printing_loads_the_older_messages(windows, staff, mailbox, mail_servers):
    una = mail_servers.account("una")
    for part in range(6):  # more messages than one page of history
        files = {f"{part}-{number}.txt": b"%d %d" % (part, number) for number in range(19)}
        headers = {"from_": f"Una <{una.address}>", "message_id": f"<{part}@home.example>"}
        headers |= {"in_reply_to": "<0@home.example>"} if part else {}
        mailbox.put(una.compose(mailbox.address, f"Part {part}", files=files, **headers))
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.open_tab("All")
    desk.person("Una").click()
    expect(desk.log).to_contain_text("5-18.txt")
    answer = {"msg": "Thank you.", "receiver": desk.person("Una").get_attribute("data-name")}
    staff.peer(windows, staff.hire("Ben")).request("/api/messages", answer)
    desk.page.reload()  # an answered conversation opens at its end
    expect(desk.log).to_contain_text("E-mailed")
    desk.page.evaluate("""() => { window.print = () =>
        (document.body.dataset.files = document.querySelectorAll(".file-chip").length); }""")
    choose(desk.log.locator(".letter").last, "Print conversation")
    expect(desk.page.locator("body")).to_have_attribute("data-files", "114")


def check_original_is_inert(mailbox, name, evaluate):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        url = f"http://127.0.0.1:{listener.getsockname()[1]}"
        mail = mailbox.compose(mailbox.address, from_=f"{name} <{name}@home.example>")
        mailbox.put(with_html(mail, make_active_html(url)))
        for step in (
            ["button.person", name],
            [".letter:has(.doubt) .letter-menu", ""],  # its envelope has loaded
            ["[role=menuitem]", "View original"],
        ):
            wait_until(lambda step=step: evaluate(CLICK, step), step[0], state=str)
        wait_until(lambda: evaluate(READ_FRAME, None), "the frame", state=str)
        evaluate(ADD_UNCLEANED, url)
        wait_until(lambda: evaluate(HAS_SETTLED, None), "the pictures", state=str)
        assert evaluate(READ_FRAME, None) == ["", 40, "rgb(255, 0, 0)"]
        assert select.select([listener], [], [], 0)[0] == []  # not even a connection


def test_the_original_is_inert_in_chromium(windows, staff, mailbox):
    windows.expected_error = re.compile("Content Security Policy|sandboxed")
    page = staff.desk(windows, staff.hire("Anna")).page
    check_original_is_inert(mailbox, "chromium", page.evaluate)
    expect(page.get_by_role("dialog")).to_contain_text("pictures left out: 2")


@pytest.mark.parametrize("engine", [engines.firefox, engines.webkit])
def test_the_original_is_inert_in_other_engines(tmp_path, staff, mailbox, engine):
    with engine(tmp_path) as browser:

        def evaluate(function, argument):
            return browser.execute_script(f"return ({function})(arguments[0])", argument)

        browser.get(f"{staff.urls[0]}/sign-in#link={staff.link(staff.hire('Anna'))}")
        wait_until(lambda: browser.current_url.endswith("/desk"), "the desk", state=str)
        check_original_is_inert(mailbox, engine.__name__, evaluate)
