"""Attachments: choosing, sending, displaying and downloading."""

import base64
import re
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import FilePayload, Page, expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.attachments import (
    FILES,
    PICTURE,
    TEXT,
    choose,
    chosen,
    enter,
    is_shown,
    picture_in,
    png,
    send,
)
from tests.support.browser.pages import Windows
from tests.support.browser.scrolling import scroll
from tests.support.browser.search import SearchBox
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import message, with_history
from tests.web.uploads.real_pictures import PNG, SECRET, WEBP
from zmqchat.protocol.file_types import FILE_TYPES
from zmqchat.web.assets.bundle import PAGES_DIR

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2


def test_picture_is_previewed_sent_and_enlarged(windows: Windows, urls: list[str]) -> None:
    customer = enter(windows, urls, "Arno")
    desk = windows.desk(urls[1])
    desk.select("Arno")
    choose(customer, PICTURE)
    expect(chosen(customer)).to_contain_text(["图 1.png"])
    expect(chosen(customer)).to_contain_text([re.compile(r"0\.1 kB")])
    assert customer.page.locator(".chosen img").evaluate("img => img.decode()") is None
    send(customer, "look")
    expect(chosen(customer)).to_have_count(0)
    for page in (customer, desk):
        page.sees("look")
        is_shown(picture_in(page, "图 1.png"))
    desk.page.reload()
    desk.open_tab("All")
    desk.select("Arno")
    picture = picture_in(desk, "图 1.png")
    is_shown(picture)
    picture.press("Enter")
    large = desk.page.get_by_role("dialog", name="Picture 图 1.png")
    expect(large.get_by_role("img", name="图 1.png")).to_be_visible()
    expect(large.get_by_role("button", name="Close")).to_be_focused()
    with desk.page.expect_download() as saved:
        large.get_by_role("button", name="Save").click()
    assert Path(saved.value.path()).read_bytes() == PICTURE["buffer"]
    desk.page.keyboard.press("Escape")
    expect(large).to_have_count(0)
    expect(picture).to_be_focused()

    # A picture fills its frame: the width follows the aspect ratio.
    for width, height in ((300, 200), (200, 300)):
        name = f"{width}.png"
        choose(customer, {"name": name, "mimeType": "image/png", "buffer": png(width, height)})
        send(customer)
        picture = picture_in(customer, name)
        is_shown(picture)
        box = picture.bounding_box()
        assert box is not None
        assert abs(box["width"] / box["height"] - width / height) < 0.02


def test_files_are_exchanged_without_metadata_and_with_the_right_extension(
    windows: Windows, staff: Staff
) -> None:
    """In accounts mode, where the visitor and the agent each use their own credentials."""
    customer = enter(windows, staff.urls, "Arno P")
    desk = staff.desk(windows, staff.hire("Anna"), node=1)
    desk.select("Arno P")
    pictures: list[FilePayload] = [
        {"name": f"photo.{kind}", "mimeType": f"image/{kind}", "buffer": content}
        for kind, content in (("png", PNG), ("webp", WEBP))
    ]
    choose(customer, *pictures)
    send(customer)
    for file in pictures:
        assert SECRET.encode() in file["buffer"]
        picture = picture_in(desk, file["name"])
        is_shown(picture)
        picture.click()
        with desk.page.expect_download() as saved:
            desk.page.get_by_role("dialog").get_by_role("button", name="Save").click()
        assert SECRET.encode() not in Path(saved.value.path()).read_bytes()
        desk.page.keyboard.press("Escape")

    pdf: FilePayload = {"name": "Rechnung", "mimeType": "", "buffer": b"%PDF-1.4\n"}
    choose(customer, pdf, {**PICTURE, "name": "misnamed.jpg", "mimeType": "image/jpeg"})
    send(customer)
    expect(desk.log.locator(".file .name")).to_have_text(["Rechnung.pdf"])
    is_shown(picture_in(desk, "misnamed.png"))

    choose(desk, TEXT)
    send(desk, "from the desk")
    customer.sees("from the desk")
    with customer.page.expect_download() as saved:
        customer.page.get_by_role("button", name="Save notes.txt").click()
    assert Path(saved.value.path()).read_bytes() == TEXT["buffer"]
    with customer.page.expect_download():  # the name is inside the button's target
        customer.log.locator(".file .name", has_text="notes.txt").click(force=True)


def test_file_is_a_card_in_the_chat_and_labelled_in_lists_and_search_results(
    windows: Windows, urls: list[str]
) -> None:
    """The card has its name and size, and no other text; screen readers get the label too."""
    customer = enter(windows, urls, "Bela F")
    choose(customer, TEXT)
    send(customer)
    card = customer.log.locator(".message", has_text="notes.txt")
    expect(card).to_have_attribute("data-state", "stored")
    expect(card.locator(".text")).to_be_hidden()
    expect(card).to_contain_text("0.1 kB")
    customer.page.reload()
    with customer.page.expect_download() as saved:
        card.get_by_role("button", name="Save notes.txt").click()
    assert saved.value.suggested_filename == "notes.txt"
    assert Path(saved.value.path()).read_bytes() == TEXT["buffer"]

    desk = windows.desk(urls[1])
    person = desk.person("Bela F")
    expect(person.locator(".second")).to_have_text(re.compile("^File notes.txt"))
    expect(person.locator(".icon-file")).to_be_visible()
    customer.say("it has my notes")
    expect(person.locator(".second")).to_contain_text("it has my notes")
    expect(person.locator(".icon-file")).to_be_hidden()
    search = SearchBox(desk.page)
    search.find("notes")
    hits = search.group("Conversations").filter(has_text="Bela F")
    expect(hits).to_contain_text("it has")
    expect(hits.locator(".icon-file")).to_be_hidden()
    search.find("notes.txt")
    expect(hits.filter(has_text="notes.txt").locator(".icon-file")).to_be_visible()
    expect(hits.filter(has_text="notes.txt").get_by_text("File", exact=True)).to_be_attached()
    is_accessible(desk.page)


def test_several_files_are_sent_in_order(windows: Windows, urls: list[str]) -> None:
    """The text goes with the first; a removed file is not sent."""
    customer = enter(windows, urls, "Carla")
    files: list[FilePayload] = [
        {"name": f"{number}.txt", "mimeType": "text/plain", "buffer": b"text %d" % number}
        for number in range(1, 5)
    ]
    choose(customer, *files[:2])
    choose(customer, *files[2:])
    customer.page.get_by_role("button", name="Remove 2.txt").click()
    expect(customer.page.get_by_role("button", name="Add files")).to_be_focused()
    send(customer, "all of them")
    names = customer.log.locator(".file .name")
    expect(names).to_have_text(["1.txt", "3.txt", "4.txt"])
    expect(customer.log.locator(".message[data-state=stored]")).to_have_count(3)
    expect(names).to_have_text(["1.txt", "3.txt", "4.txt"])
    assert customer.texts() == ["all of them", "", ""]


GIVE = """([kind, files, text]) => {
    const transfer = new DataTransfer();
    for (const [name, type, content] of files) {
        const bytes = Uint8Array.from(atob(content), (letter) => letter.charCodeAt(0));
        transfer.items.add(new File([bytes], name, { type }));
    }
    if (text) transfer.setData("text/plain", text);
    const options = { bubbles: true, cancelable: true };
    const target = document.querySelector(kind === "paste" ? "#text" : "#log");
    const events = kind === "paste"
        ? [new ClipboardEvent("paste", { ...options, clipboardData: transfer })]
        : ["dragover", "drop"].map((type) =>
            new DragEvent(type, { ...options, dataTransfer: transfer }));
    return events.map((event) => !target.dispatchEvent(event));
}"""


def give(page: Page, kind: str, *files: FilePayload, text: str = "") -> Any:
    """Paste or drop; return the events whose default action the page prevented."""
    contents = [
        (file["name"], file["mimeType"], base64.b64encode(file["buffer"]).decode())
        for file in files
    ]
    return page.evaluate(GIVE, [kind, contents, text])


def test_pasted_and_dropped_files_are_attached(windows: Windows, urls: list[str]) -> None:
    """Both attach like the file dialog; if the clipboard also has text, the text wins."""
    customer = enter(windows, urls, "Dino")
    page = customer.page
    assert give(page, "paste", PICTURE) == [True]
    expect(chosen(customer)).to_have_count(1)
    assert give(page, "drop", PICTURE, TEXT) == [True, True]
    expect(chosen(customer)).to_have_count(3)
    assert give(page, "paste", PICTURE, text="a table") == [False]
    assert give(page, "paste", text="a text") == [False]
    assert give(page, "drop", text="a text") == [False, False]
    expect(chosen(customer)).to_have_count(3)
    assert give(page, "paste", TEXT, text="/home/dino/notes.txt") == [True]
    expect(chosen(customer)).to_have_count(4)
    expect(customer.box).to_be_focused()
    expect(page.locator("#drop")).to_be_hidden()

    # A file dropped outside the conversation is neither attached nor opened.
    files = [["a.txt", "text/plain", "YQ=="]]
    assert page.evaluate(GIVE.replace('"#log"', '".head"'), ["drop", files, ""]) == [True, True]
    expect(chosen(customer)).to_have_count(4)


def test_invalid_files_are_rejected_before_upload(windows: Windows, urls: list[str]) -> None:
    """Checks type, size and count; the other chosen files stay."""
    customer = enter(windows, urls, "Egon")
    alert = customer.page.locator("#file-problem")
    mime = "application/x-msdownload"
    choose(customer, TEXT, {"name": "run.exe", "mimeType": mime, "buffer": b"MZ"})
    expect(alert).to_have_text(
        "run.exe: files of this kind cannot be sent. You can send it in a ZIP file."
    )
    expect(chosen(customer)).to_contain_text(["notes.txt"])
    choose(customer, {"name": "page.xml", "mimeType": "text/xml", "buffer": b"<a/>"})
    customer.page.get_by_role("button", name="Remove page.xml.txt").click()
    choose(customer, {**TEXT, "name": "none.txt", "buffer": b""})
    expect(alert).to_have_text("none.txt is empty.")
    customer.page.evaluate(
        """() => {
            const transfer = new DataTransfer();
            const most = document.querySelector("[name=zmqchat-file-bytes]").content;
            const file = new File([new Uint8Array(Number(most) + 1)], "big.zip");
            transfer.items.add(file);
            const event = new ClipboardEvent("paste", { clipboardData: transfer, bubbles: true });
            document.querySelector("#text").dispatchEvent(event);
        }"""
    )
    expect(alert).to_have_text("big.zip is too large (10.5 MB); at most 10.5 MB can be sent.")
    choose(customer, *[TEXT] * 10)
    expect(alert).to_have_text("At most 10 files can be sent at once.")
    expect(chosen(customer)).to_have_count(10)

    # The page maps every extension to the same type as the server.
    expected = {
        f"A{extension.upper()}": [known.mime, known.is_picture, True]
        for known in FILE_TYPES.values()
        for extension in known.extensions
    }
    classify = """async (names) => {
        const m = await import("/pages/compose/file-kinds.js");
        return Object.fromEntries(names.map((name) => {
            const type = m.getMediaType(new File(["x"], name));
            return [name, [type, m.isPicture(type), m.getAcceptValue().includes(type)]];
        }));
    }"""
    assert customer.page.evaluate(classify, list(expected)) == expected


def test_files_stay_with_their_customer(windows: Windows, urls: list[str]) -> None:
    """Files chosen for one customer are not sent to another."""
    for name in ("Finn", "Fritz"):
        windows.peers.customer(urls[0], name)
    desk = windows.desk(urls[1])
    desk.select("Finn")
    choose(desk, TEXT)
    desk.select("Fritz")
    expect(chosen(desk)).to_have_count(0)
    expect(desk.page.get_by_role("button", name="Send", exact=True)).to_be_disabled()
    desk.select("Finn")
    expect(chosen(desk)).to_have_count(1)
    expect(desk.page.get_by_role("button", name="Send", exact=True)).to_be_enabled()


def test_failed_downloads_are_reported_in_place(windows: Windows, urls: list[str]) -> None:
    """A picture shows the error and retries on click; a file shows it on its card."""
    windows.expect_outage()
    customer = enter(windows, urls, "Mona F")
    choose(customer, PICTURE, TEXT)
    send(customer)
    expect(customer.log.locator(".message[data-state=stored]")).to_have_count(2)
    refusal = {"code": 0, "msg": "", "data": None, "error": "forbidden"}
    customer.page.route(FILES, lambda route: route.fulfill(status=403, json=refusal))
    customer.page.reload()
    picture = picture_in(customer, "图 1.png")
    expect(picture).to_contain_text("Not loaded: this is not allowed here")
    customer.page.get_by_role("button", name="Save notes.txt").click()
    expect(customer.log.locator(".file")).to_contain_text("this is not allowed here")
    # Measured from the next message, since an automatic one may arrive and move both.
    measure = """picture => {
        const { y, height } = picture.getBoundingClientRect();
        const next = document.querySelector("#log .file").getBoundingClientRect();
        return [next.y - y, height].map(Math.round);
    }"""
    place = picture.evaluate(measure)
    customer.page.unroute(FILES)
    picture.click()
    is_shown(picture)
    assert picture.evaluate(measure) == place


def with_pictures(page: Page, count: int) -> None:
    """Serve a history full of pictures."""
    rows = []
    for seq in range(1, count + 1):
        file = {"id": f"{seq:032x}", "name": f"{seq}.png", "type": "image/png", "bytes": 99}
        row = message(seq, "2025-03-01T10:00:00.000Z")
        rows.append({**row, "msg": file["name"], "kind": "file", "file": file})
    with_history(page, rows)
    page.route(FILES, lambda route: route.fulfill(body=png(), content_type="image/png"))


def test_pictures_are_loaded_and_decoded_lazily(windows: Windows, urls: list[str]) -> None:
    """Distant ones are released; loading shifts no layout and leaks no URLs."""
    asked: list[str] = []

    def prepare(page: Page) -> None:
        with_pictures(page, 60)
        broken = re.compile(f"/api/files/.*{59:032x}")
        page.route(broken, lambda route: route.fulfill(body=b"\x89PNG", content_type="image/png"))
        page.on("request", lambda request: asked.append(request.url))
        page.add_init_script(
            """window.open_urls = new Set();
            const { createObjectURL, revokeObjectURL } = URL;
            URL.createObjectURL = (blob) => {
                const url = createObjectURL(blob);
                window.open_urls.add(url);
                return url;
            };
            URL.revokeObjectURL = (url) => {
                window.open_urls.delete(url);
                revokeObjectURL(url);
            };"""
        )

    customer = enter(windows, urls, "Nora F", prepare=prepare)
    is_shown(picture_in(customer, "60.png"))
    expect(picture_in(customer, "60.png")).to_be_in_viewport()
    expect(picture_in(customer, "59.png")).to_contain_text("This picture cannot be shown.")
    loaded = [url for url in asked if "/api/files/" in url]
    assert 0 < len(loaded) < 15
    height = customer.log.evaluate("log => log.scrollHeight")
    scroll(customer.log, "log => { log.scrollTop = 0; }")
    is_shown(picture_in(customer, "1.png"))
    expect(picture_in(customer, "60.png")).to_have_attribute("data-picture", "away")
    assert customer.log.evaluate("log => log.scrollHeight") == height
    assert customer.page.evaluate("window.open_urls.size") < 15


def test_an_unavailable_or_expired_file_is_explained(windows, staff):
    windows.expected_error = re.compile("status of 4[02]4")
    customer = windows.customer(staff.urls[0])
    page = customer.page
    expect(customer.box).to_be_visible()
    picture = (PAGES_DIR / "icons/badge.png").read_bytes()
    files = [
        {"name": "invoice.txt", "mimeType": "text/plain", "buffer": b"1 tent"},
        {"name": "tent.png", "mimeType": "image/png", "buffer": picture},
    ]
    page.locator("#picker").set_input_files(files)
    expect(page.locator("#tray li")).to_have_count(2)
    customer.box.press("Enter")
    expect(page.locator(".message[data-state=stored]")).to_have_count(2)
    staff.execute("UPDATE file SET object = id, secret = id")  # moved, and out of reach
    staff.execute("DELETE FROM file_chunk")
    page.reload()
    page.locator(".file button").click()
    for attachment in (".picture", ".file"):
        expect(page.locator(attachment)).to_contain_text("the file storage is unavailable")

    staff.execute("DELETE FROM file")  # as retention does
    page.reload()
    expect(page.locator(".picture")).to_have_text("This file has expired or was deleted.")
    page.locator(".file button").click()
    expect(page.locator(".file")).to_have_text("invoice.txtThis file has expired or was deleted.")
    expect(page.locator(".file button")).to_be_hidden()


def test_the_desk_sends_any_file_but_a_program(windows: Windows, urls: list[str]) -> None:
    customer = enter(windows, urls, "Signmaker")
    desk = windows.desk(urls[0])
    desk.select("Signmaker")
    drawing = {"name": "logo.svg", "mimeType": "image/svg+xml", "buffer": b"<svg/>"}
    choose(desk, drawing, {"name": "run.BAT", "mimeType": "text/plain", "buffer": b"echo"})
    expect(desk.page.locator("#file-problem")).to_contain_text("run.BAT: programs")
    send(desk)
    with customer.page.expect_download() as saved:
        customer.log.get_by_role("button", name="Save logo.svg").click()
    assert saved.value.suggested_filename == "logo.svg"
    assert Path(saved.value.path()).read_bytes() == drawing["buffer"]


def test_a_sent_file_shows_the_name_that_the_node_gave_it(windows: Windows, urls: list[str]):
    """Only the node sees that a file without a type is a text."""
    customer = enter(windows, urls, "Nadia")
    choose(customer, {"name": "setup.cfg", "mimeType": "application/octet-stream", "buffer": b"a"})
    send(customer)
    expect(customer.page.locator(".attachment .name")).to_have_text("setup.cfg.txt")
    with customer.page.expect_download() as saved:
        customer.page.locator(".attachment").get_by_role("button").click()
    assert saved.value.suggested_filename == "setup.cfg.txt"
