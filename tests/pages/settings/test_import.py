"""The import page. Files are really imported; for the services, the test plays the run."""

import time

import msgspec
import pytest
from msgspec.structs import replace
from playwright.sync_api import expect

from tests.features.importing.runs.inputs import TOKEN, write_tutorial
from tests.pages.settings.forms import box, click, field, fits_a_phone, is_saved, open_as, stored
from tests.support.browser.pages import DeskPage
from zmqchat.features.importing.format.report import Caution, ImportCounts, Skip
from zmqchat.features.importing.runs import state
from zmqchat.features.importing.runs.state import RunState
from zmqchat.features.importing.runs.uploads import MAX_UPLOAD_BYTES, PIECE_BYTES
from zmqchat.features.importing.sources.request import ImportRequest

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

PATH = "/settings/import"
PIECES = "**/api/import/uploads/*"


class PlayedRuns:
    """Stores runs as their process would. No start request reaches the node, or a service."""

    def __init__(self, staff, page):
        self.requests = []
        self._staff = staff
        self._now_ms = int(time.time() + 3600) * 1000  # the lease cannot expire during a test
        page.route("**/api/import", self._intercept)

    def begin(self, request, node="n1"):
        with self._staff.transactions() as transactions:
            transactions.node = node
            self.run = state.begin(transactions, request, "greta")
        self.advance(0)

    def advance(self, seconds, **progress):
        self.run = replace(self.run, report=replace(self.run.report, **progress))
        self._now_ms += seconds * 1000
        values = msgspec.json.encode(self.run).decode(), self._now_ms
        self._staff.execute("UPDATE import_run SET summary = ?, renewed_at = ?", *values)

    def end(self, result):
        with self._staff.transactions() as transactions:
            state.finish(transactions, replace(self.run, state=result), "greta")

    def _intercept(self, route):
        if route.request.method == "GET":
            return route.continue_()
        self.requests.append(msgspec.json.decode(route.request.post_data, type=ImportRequest))
        self.begin(self.requests[-1])
        return route.fulfill(json={"code": 1, "data": msgspec.to_builtins(self.run)})


def choose(page, source):
    page.get_by_role("radio", name=source).check()


def shows(page, title):
    heading = page.get_by_role("heading", name=title)
    expect(heading).to_be_visible()
    return heading


def counts(page, name, number):
    expect(page.get_by_role("row", name=f"{name} {number}", exact=True)).to_be_visible()


def file(name, content):
    return {"name": name, "mimeType": "application/octet-stream", "buffer": content}


def mbox(name, sender, recipient, hour):
    head = f"From - Wed May  1 {hour}:00:00 2019\nDate: 1 May 2019 {hour}:00:00 +0000\n"
    mail = f"From: {sender}\nTo: {recipient}\nMessage-ID: <{name}@x>\nSubject: Tea\n\nGreen?\n"
    return file(name, (head + mail).encode())


def test_a_table_is_corrected_checked_and_imported_across_reloads(windows, start, tmp_path):
    page = open_as(windows, start(), "Greta", "/settings/data")
    page.get_by_label("Conversations", exact=True).select_option(label="1 year")
    is_saved(page, "Conversations")
    page.get_by_role("link", name="Import", exact=True).click()
    choose(page, "Spring Boot tutorial")
    click(page, "Start a dry run")
    expect(box(page, "SQLite file")).to_be_focused()
    fits_a_phone(page)
    box(page, "SQLite file").set_input_files(write_tutorial(tmp_path / "old.db"))
    box(page, "Table").fill("missing")
    box(page, "Table").press("Enter")
    expect(shows(page, "This run failed")).to_be_focused()
    expect(page.locator("pre:visible")).to_contain_text("missing")

    page.reload()
    click(page, "Back")
    expect(field(page, "SQLite file")).to_contain_text("Already uploaded: old.db")
    box(page, "Table").fill("chat_msg")
    click(page, "Start a dry run")
    shows(page, "Ready to import")
    counts(page, "Messages", 2)
    expect(page.get_by_text("not between one customer and your team")).to_be_visible()
    warning = page.get_by_text("Messages that are too old to be kept: 2")
    expect(warning).to_be_visible()
    fits_a_phone(page)
    page.get_by_role("combobox", name="How long data is kept").select_option(label="For ever")
    expect(warning).to_be_hidden()
    assert stored(page, "retention")["conversations_days"] is None

    page.reload()
    click(page, "Start the import")
    expect(shows(page, "The import is finished")).to_be_focused()
    counts(page, "Messages", 2)
    page.get_by_role("link", name="See what has arrived").click()
    page.wait_for_url("**/desk*")
    DeskPage(page).open_tab("All")
    expect(page.get_by_role("tabpanel")).to_contain_text("Good day")


def test_another_node_shows_the_run_and_asks_for_the_files_again(windows, start):
    staff = start(nodes=2)
    page = open_as(windows, staff, "Greta", PATH)
    customer, shop = "mei@home.example", "help@shop.example"
    files = [mbox("Inbox", customer, shop, 10), mbox("Sent", shop, customer, 11)]
    choose(page, "Mailbox")
    box(page, "Mbox files").set_input_files(files)
    click(page, "Start a dry run")
    shows(page, "Ready to import")
    expect(page.get_by_text(shop)).to_be_visible()
    staff.cluster.kill("n1")
    expect(page.locator("#problem")).to_contain_text("No server answers")
    page.goto(staff.urls[1] + PATH)
    click(page, "Start the import")
    expect(field(page, "Mbox files")).to_contain_text("upload it again")
    box(page, "Mbox files").set_input_files(files)
    click(page, "Start the import")
    shows(page, "The import is finished")
    counts(page, "Messages", 2)


def test_an_upload_is_limited_retried_cancelled_and_continued(windows, start, tmp_path):
    page = open_as(windows, start(), "Greta", PATH)
    offsets = []

    def disturb(route):
        offsets.append(int(route.request.url.rpartition("=")[2]))
        if len(offsets) == 1:
            route.abort()
        elif len(offsets) != 3:  # the third request hangs
            route.continue_()

    def submit(size):
        path = tmp_path / f"{size}.zip"
        with path.open("wb") as sparse:
            sparse.truncate(size)
        box(page, "ZIP archive").set_input_files(path)
        click(page, "Start a dry run")

    page.route(PIECES, disturb)
    choose(page, "zmqchat")
    for size, problem in (0, "0.zip is empty"), (MAX_UPLOAD_BYTES + 1, "GB in total"):
        submit(size)
        expect(field(page, "ZIP archive")).to_contain_text(problem)
    with page.expect_request(f"**/*offset={PIECE_BYTES}"):
        submit(2 * PIECE_BYTES)
    expect(page.get_by_text("50%")).to_be_visible()
    click(page, "Cancel")
    click(page, "Start a dry run")
    shows(page, "This run failed")
    expect(page.locator("pre:visible")).to_contain_text(f"{2 * PIECE_BYTES}.zip")
    assert offsets == [0, 0, PIECE_BYTES, PIECE_BYTES]
    click(page, "New import")
    expect(shows(page, "Where are your conversations now?")).to_be_focused()


def test_a_run_shows_its_progress_and_continues_without_a_stored_token(windows, start):
    staff = start(sites=[{"name": "shop", "look": {"name": "Wool"}}])
    page = open_as(windows, staff, "Greta", PATH)
    runs = PlayedRuns(staff, page)
    token = page.get_by_role("textbox", name="Access token")
    choose(page, "Chatwoot")
    expect(page.get_by_text("not been tried with a real Chatwoot account")).to_be_visible()
    box(page, "Address of your Chatwoot inbox").fill("http://desk.invalid/app/accounts/7")
    token.press("Enter")
    expect(page.get_by_text("The address must start with https://.")).to_be_visible()
    box(page, "Address of your Chatwoot inbox").fill("desk.invalid/app/accounts/7")
    page.get_by_role("combobox", name="Signed-in users of").select_option(label="Wool")
    token.fill(TOKEN)
    token.press("Enter")
    shows(page, "Checking your data")
    runs.advance(1, added=ImportCounts(messages=1, site_users=9, linked=3))
    runs.end(RunState.DONE)
    counts(page, "Users who get the history in their own chat", 9)
    counts(page, "Users with a linked history that only your team sees", 3)
    click(page, "Start the import")
    shows(page, "Importing your conversations")

    runs.run.report.skip(Skip.FILE_UNAVAILABLE, "<b>message 7</b>", 1200)
    runs.run.report.warn(Caution.SHORTENED)
    added = ImportCounts(customers=3214, messages=48302, files=2431, file_bytes=19 * 10**8)
    runs.advance(1, phase="loading", done=19, total=100, added=added)
    counts(page, "Files · 1.9 GB", "2,431")
    expect(page.get_by_text("An attached file counts as a message of its own.")).to_be_visible()
    page.locator("summary:visible").click()
    runs.advance(60, done=29)
    expect(page.locator(".import-progress:visible")).to_have_text("29%Time left: about 7 minutes")
    expect(page.get_by_text("<b>message 7</b>")).to_be_visible()
    expect(page.locator("summary:visible")).to_be_focused()
    fits_a_phone(page)
    page.route("**/api/import", fail := lambda route: route.abort())
    expect(page.locator("#problem")).to_contain_text("No server answers")
    page.unroute("**/api/import", fail)
    expect(page.locator("#problem")).to_be_empty()
    click(page, "Pause")
    shows(page, "Stopping…")
    runs.end(RunState.STOPPED)
    shows(page, "Paused")

    assert TOKEN not in page.evaluate("JSON.stringify([localStorage, sessionStorage, location])")
    page.reload()
    click(page, "Continue")
    expect(token).to_be_focused()
    token.fill(TOKEN)
    click(page, "Start the import")
    shows(page, "Importing your conversations")
    url = "https://desk.invalid/app/accounts/7"
    request = ImportRequest("chatwoot", url=url, token=TOKEN, site="shop")
    assert runs.requests == [replace(request, dry_run=True), request, request]

    runs.end(RunState.STOPPED)
    runs.begin(replace(request, url="https://other.invalid"))  # by another admin
    runs.end(RunState.FAILED)
    click(page, "Try again")
    expect(token).to_have_value("")
    choose(page, "Intercom")
    page.get_by_label("Where Intercom hosts").select_option(label="European Union")
    token.fill(TOKEN)
    click(page, "Start a dry run")
    shows(page, "Checking your data")
    assert runs.requests[3:] == [ImportRequest("intercom", dry_run=True, token=TOKEN, region="eu")]


def test_a_dead_command_and_a_missing_feature_are_explained(windows, start):
    staff = start()
    page = open_as(windows, staff, "Greta", PATH)
    runs = PlayedRuns(staff, page)
    runs.begin(ImportRequest("archive"), node="")
    runs.advance(-7200)
    shows(page, "This run was interrupted")
    expect(page.get_by_text("This run was started on the server")).to_be_visible()
    expect(page.get_by_role("main").get_by_role("button")).to_have_text(["New import"])
    missing = {"code": 0, "error": "not_found"}
    page.route("**/api/import", lambda route: route.fulfill(status=404, json=missing))
    page.reload()
    shows(page, "Imports are not available")
