"""Uploading attachments: progress, size limit, failures and retries."""

import io
import random
from pathlib import Path
from typing import Any

import pytest
from PIL import ExifTags, Image
from playwright.sync_api import Page, Request, Route, expect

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
    send,
)
from tests.support.browser.pages import CustomerPage, Windows
from tests.support.browser.timers import pause_clock
from tests.support.browser.traffic import Traffic, wait_for
from tests.support.cluster_processes import NO_LIMITS
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

LIMITS = {**NO_LIMITS, "file_bytes": 1_000_000}  # a small photo exceeds it


@pytest.fixture
def urls(start_cluster):
    return start_cluster(auth={"mode": "open"}, limits=LIMITS).urls


class Line:
    """Intercepts a page's uploads."""

    def __init__(self) -> None:
        self.is_cut = True
        self.held: list[Route] = []
        self.asked: list[Request] = []

    def cut(self, page: Page) -> None:
        """Fail every upload while the line is cut."""
        page.route(FILES, self._pass)

    def hold(self, page: Page) -> None:
        """Hold every upload."""

        def hold(route: Route) -> None:
            self.held.append(route)

        page.route(FILES, hold)

    def _pass(self, route: Route) -> None:
        self.asked.append(route.request)
        if self.is_cut:
            route.abort()
        else:
            route.continue_()


def test_upload_is_retried_after_a_network_failure(windows: Windows, urls: list[str]) -> None:
    """The same file is retried until a node accepts it, and the message is sent once."""
    windows.expect_outage()
    line = Line()
    traffic = Traffic()

    def prepare(page: Page) -> None:
        traffic.prepare(page)
        line.cut(page)

    customer = enter(windows, urls, "Hella", prepare=prepare)
    choose(customer, PICTURE)
    send(customer, "patience")
    bubble = customer.bubble("patience")
    is_shown(bubble.locator(".picture"))
    wait_for(customer, 3, line.asked)
    assert traffic.sent(Key.MESSAGE) == []
    line.is_cut = False
    customer.sees("patience")
    assert len(traffic.sent(Key.MESSAGE)) == 1


def test_a_file_that_a_proxy_refuses_blocks_no_other(windows: Windows, urls: list[str]) -> None:
    windows.expect_outage()
    customer = enter(windows, urls, "Quirin")
    customer.page.route(FILES, lambda route: route.fulfill(status=413, body="<h1>No</h1>"), times=1)
    for text in ("first", "second"):
        choose(customer, TEXT)
        send(customer, text)
    customer.sees("second")
    expect(customer.bubble("first")).to_contain_text("the file is larger than allowed")
    customer.bubble("first").get_by_role("button", name="Try again").click()
    customer.sees("first")


def test_persistent_send_failures_are_reported(windows: Windows, urls: list[str]) -> None:
    """Applies to uploads and unacknowledged texts; both can be retried immediately."""
    windows.expect_outage()
    line = Line()
    traffic = Traffic(lets_out=lambda _wire, event: event["key"] != Key.MESSAGE or not line.is_cut)

    def prepare(page: Page) -> None:
        page.clock.install()
        traffic.prepare(page)
        line.cut(page)

    customer = enter(windows, urls, "Ilse", prepare=prepare)
    customer.say("only text")
    wait_for(customer, 1, lambda: traffic.sent(Key.MESSAGE))
    choose(customer, TEXT)
    send(customer, "with a file")
    wait_for(customer, 1, line.asked)
    texts = ("with a file", "only text")
    for text in texts:
        expect(customer.bubble(text).get_by_role("button", name="Try again")).to_be_hidden()
    expect(customer.bubble("with a file")).to_have_attribute("data-state", "waiting")
    customer.page.clock.run_for(10_500)
    for text in texts:
        expect(customer.bubble(text)).to_contain_text("Not sent yet")
        expect(customer.bubble(text).get_by_role("button", name="Delete")).to_be_visible()
    pause_clock(customer.page)  # no automatic retries from here on
    line.is_cut = False
    for text in texts:
        customer.bubble(text).get_by_role("button", name="Try again").click()
    customer.page.clock.resume()
    for text in texts:
        customer.sees(text)


def test_an_upload_shows_progress_and_can_be_cancelled(windows: Windows, urls: list[str]) -> None:
    """A cancelled upload never arrives, and its text is restored."""
    customer = enter(windows, urls, "Jutta")
    session = customer.page.context.new_cdp_session(customer.page)
    slow = {"latency": 0, "downloadThroughput": -1, "uploadThroughput": 20_000}
    session.send("Network.enable")
    session.send("Network.emulateNetworkConditions", {"offline": False, **slow})
    noise = random.Random(1).randbytes(900_000)  # takes 45 s
    choose(customer, {"name": "a.pdf", "mimeType": "application/pdf", "buffer": b"%PDF-" + noise})
    send(customer, "slowly")
    bubble = customer.bubble("slowly")
    expect(bubble).to_have_attribute("data-state", "uploading")
    progress = bubble.get_by_role("progressbar", name="Uploading a.pdf")
    customer.page.wait_for_function(
        "() => { const part = document.querySelector('progress').value;"
        " return part > 0 && part < 1; }"
    )
    expect(progress).to_be_visible()
    bubble.get_by_role("button", name="Cancel").click()
    expect(bubble).to_have_count(0)
    expect(customer.box).to_have_value("slowly")
    session.send(
        "Network.emulateNetworkConditions", {"offline": False, **slow, "uploadThroughput": -1}
    )
    customer.say("after it")
    customer.sees("after it")
    assert customer.texts() == ["after it"]


def test_reload_loses_the_file_but_keeps_the_text(windows: Windows, urls: list[str]) -> None:
    """The browser asks first; afterwards the message explains the loss."""
    line = Line()
    customer = enter(windows, urls, "Karla", prepare=line.hold)
    asked: list[str] = []

    def accept(dialog: Any) -> None:
        asked.append(dialog.type)
        dialog.accept()

    customer.page.on("dialog", accept)
    choose(customer, PICTURE)
    send(customer, "my words")
    wait_for(customer, 1, line.held)
    other = CustomerPage(customer.page.context.new_page())
    other.page.goto(f"{urls[0]}/")
    other.enter("Karla")
    expect(other.log).to_contain_text("How can we help you?")
    expect(other.page.locator(".message")).to_have_count(0)  # its upload is the other tab's
    other.page.close()
    customer.page.reload()
    assert asked == ["beforeunload"]
    bubble = customer.bubble("my words")
    expect(bubble).to_have_attribute("data-state", "lost")
    expect(bubble).to_contain_text("Please choose it again")
    expect(bubble).to_contain_text("图 1.png")
    expect(bubble.get_by_role("button", name="Try again")).to_be_hidden()
    expect(customer.box).to_have_value("")
    with customer.page.expect_file_chooser():
        bubble.get_by_role("button", name="Edit").click()
    expect(bubble).to_have_count(1)  # until there is a file
    with customer.page.expect_file_chooser() as dialog:
        bubble.get_by_role("button", name="Edit").click()
    dialog.value.set_files([PICTURE])
    expect(customer.box).to_have_value("my words")
    expect(chosen(customer)).to_have_count(1)
    expect(bubble).to_have_count(0)
    customer.page.reload()
    expect(customer.box).to_have_value("my words")
    expect(bubble).to_have_count(0)
    assert asked == ["beforeunload"] * 2


def photo(width: int, height: int) -> bytes:
    """Take a photo that is larger than a node accepts, with the camera held upright."""
    noise = random.Random(1).randbytes(width * height * 3)
    exif = Image.Exif()
    exif[ExifTags.Base.Orientation] = 6
    file = io.BytesIO()
    Image.frombytes("RGB", (width, height), noise).save(file, "JPEG", quality=97, exif=exif)
    return file.getvalue()


def test_a_photo_that_is_too_large_is_scaled_down(
    windows: Windows, urls: list[str], tmp_path: Path
) -> None:
    """Its orientation is preserved; a picture that cannot be decoded is rejected."""
    customer = enter(windows, urls, "Oleg")
    most = int(customer.page.locator("[name=zmqchat-file-bytes]").get_attribute("content") or 0)
    large = photo(1200, 900)
    assert len(large) > most
    # Playwright is slow to transfer large buffers, so the browser reads them from disk.
    files = {tmp_path / "IMG_1.jpeg": large, tmp_path / "IMG_2.png": bytes(most + 1)}
    for path, content in files.items():
        path.write_bytes(content)
    customer.page.locator("#picker").set_input_files(list(files))
    expect(customer.page.locator("#file-problem")).to_be_empty()
    send(customer, "my tent")
    customer.sees("my tent")
    expect(customer.log).to_contain_text("the file is larger than allowed")
    customer.page.reload()
    bubble = customer.bubble("my tent")
    is_shown(bubble.locator(".picture"))
    size = "img => [img.naturalWidth, img.naturalHeight]"
    width, height = bubble.locator("img").evaluate(size)
    assert 0.7 < width / height < 0.8
    refused = customer.page.locator("[data-state=refused], [data-state=lost]")
    expect(refused).to_contain_text("the file is larger than allowed")


def test_refused_files_can_be_sent_again_or_edited(windows: Windows, urls: list[str]) -> None:
    """The reason is shown. A file that the node has lost is uploaded again."""
    windows.expect_outage()
    refused: list[str] = []

    def forget_first(wire: Any, event: Any) -> bool:
        if event["key"] != Key.MESSAGE or refused:
            return True
        client_id = event["data"]["clientId"]
        refused.append(client_id)
        failure = {"code": "no_file", "msg": "", "clientId": client_id, "retryable": False}
        wire.answer({"key": Key.ERROR, "data": failure})
        return False

    traffic = Traffic(lets_out=forget_first)
    customer = enter(windows, urls, "Lutz", prepare=traffic.prepare)
    choose(customer, TEXT)
    send(customer, "once more")
    bubble = customer.bubble("once more")
    expect(bubble).to_contain_text("the file is not there any more")
    bubble.get_by_role("button", name="Try again").click()
    customer.sees("once more")
    first, second = (data["file"] for data in traffic.sent(Key.MESSAGE))
    assert first != second

    # A picture by its name and type, but not by its bytes.
    choose(customer, {**PICTURE, "buffer": b"no picture at all"})
    send(customer, "see this")
    bubble = customer.bubble("see this")
    expect(bubble).to_have_attribute("data-state", "refused")
    expect(bubble).to_contain_text("Not sent: this file type is not allowed")
    bubble.get_by_role("button", name="Edit").click()
    expect(customer.box).to_have_value("see this")
    expect(chosen(customer)).to_have_count(1)
    expect(bubble).to_have_count(0)


def test_files_are_accessible(windows: Windows, urls: list[str]) -> None:
    """Chosen, uploading, rejected, sent and enlarged."""
    windows.expect_outage()
    line = Line()
    customer = enter(windows, urls, "Paola", prepare=line.cut)
    choose(customer, PICTURE, TEXT)
    is_accessible(customer.page)
    line.is_cut = False
    send(customer, "both")
    customer.sees("both")
    expect(customer.log.locator(".message[data-state=stored]")).to_have_count(2)
    choose(customer, {**PICTURE, "buffer": b"nothing"})
    send(customer)
    expect(customer.page.get_by_role("button", name="Edit")).to_be_visible()
    is_accessible(customer.page)
    picture_in(customer, "图 1.png").first.click()
    expect(customer.page.get_by_role("dialog")).to_be_visible()
    is_accessible(customer.page)
