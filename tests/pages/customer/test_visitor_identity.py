"""Visitors in accounts mode: the lifecycle of the identity stored in the browser."""

import time

import pytest
from playwright.sync_api import APIResponse, Page, Route, expect

from tests.support.accounts import PASSWORD
from tests.support.browser.contexts import DENY
from tests.support.browser.pages import ADDRESSES, CustomerPage, Windows, unpin
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import Event, RequestLog, Traffic, Wire, wait_for
from tests.support.cluster_processes import NO_LIMITS
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

GONE = "What you wrote here before is gone."
ENDED = "This browser no longer has access to the earlier conversation."
MS_PER_DAY = 24 * 3600 * 1000
KEPT = """() => [localStorage, sessionStorage].flatMap((kept) => Object.entries(kept).flat())"""
AGE = """(ms) => {
    const identity = JSON.parse(localStorage["zmqchat-identity"]);
    identity.renewAt -= ms;
    localStorage["zmqchat-identity"] = JSON.stringify(identity);
}"""
FORGE = """() => {
    const identity = JSON.parse(localStorage["zmqchat-identity"]);
    identity.token = identity.token.replace(/[^.]+$/, (signature) => signature.toLowerCase());
    localStorage["zmqchat-identity"] = JSON.stringify(identity);
}"""


class Visit:
    """A page with recorded requests and traffic."""

    def __init__(self, windows: Windows, url: str) -> None:
        self.asked = RequestLog()
        self.traffic = Traffic()
        self.script: str | None = None
        self._windows = windows
        self._url = url

    def open(self) -> CustomerPage:
        """Open the page."""
        return self._windows.customer(self._url, prepare=self.prepare)

    def prepare(self, page: Page) -> None:
        """Watch a page that is about to be loaded."""
        if self.script is not None:
            page.add_init_script(self.script)
        self.asked.prepare(page)
        self.traffic.prepare(page)


@pytest.fixture
def visit(windows: Windows, staff: Staff) -> Visit:
    """Prepare a visit without injected faults."""
    windows.expect_outage()  # the browser logs rejected requests as console errors
    return Visit(windows, staff.urls[0])


def bearer(customer: CustomerPage) -> str:
    """The Authorization header that a page sends for a visitor."""
    return f"Bearer {customer.identity['token']}"


def starts_over(customer: CustomerPage, former: str) -> None:
    """Wait until the page has a new visitor, and check that no data of the previous one remains."""
    customer.page.wait_for_function(
        "(user) => !(localStorage['zmqchat-identity'] ?? user).includes(user)", arg=former
    )
    expect(customer.box).to_have_value("")
    expect(customer.page.locator(".message")).to_have_count(0)
    assert former not in "".join(customer.page.evaluate(KEPT))


def test_an_identity_is_kept_and_renewed(visit: Visit) -> None:
    """A visitor uses one identity for all requests, and renews it after thirty days."""
    customer = visit.open()
    expect(customer.page.locator("#who")).to_contain_text("Visitor")
    expect(customer.page.locator("#who")).to_be_hidden()  # a generated name is not shown
    customer.enter("Ann")
    customer.say("it is me")
    customer.sees("it is me")
    expect(customer.page.get_by_text("You are Ann")).to_be_visible()
    named, renew_at = bearer(customer), customer.identity["renewAt"]
    customer.page.evaluate(AGE, 29 * MS_PER_DAY)
    customer.page.reload()
    customer.sees("it is me")
    asked = visit.asked
    (first, renamed), (nothing, proof) = [
        asked.bodies("/api/identity"),
        asked.proofs("/api/identity"),
    ]
    assert first["displayName"].startswith("Visitor ")
    assert renamed == {"displayName": "Ann"}
    assert nothing is None
    assert proof is not None
    proofs = asked.proofs("getWebSocketAddress") + asked.proofs("getHistoryChat")
    assert set(proofs) <= {proof, bearer(customer)}

    customer.page.evaluate(AGE, 2 * MS_PER_DAY)
    customer.page.reload()
    customer.sees("it is me")
    assert asked.proofs("/api/identity") == [None, proof, named]
    assert asked.bodies("/api/identity")[2] == {}
    # The token is the same if the node's clock still shows the same second.
    assert customer.identity["renewAt"] >= renew_at


def test_cookie_restores_the_visitor_after_storage_is_cleared(visit: Visit) -> None:
    """Safari clears storage after seven days."""
    customer = visit.open()
    with customer.page.expect_response("**/api/visitor-cookie"):
        customer.enter("Ida")
    customer.say("remember me")
    customer.sees("remember me")
    customer.page.evaluate("localStorage.clear()")
    customer.page.reload()
    customer.sees("remember me")
    expect(customer.page.get_by_text("You are Ida")).to_be_visible()
    with customer.page.expect_navigation():
        customer.forget()
    expect(customer.page.locator(".message")).to_have_count(0)
    customer.page.evaluate("localStorage.clear()")
    customer.page.reload()
    expect(customer.page.locator("#who")).to_contain_text("Visitor")
    expect(customer.page.locator("#who")).to_be_hidden()  # a generated name is not shown
    expect(customer.page.locator(".message")).to_have_count(0)


def test_invalid_identity_is_discarded(visit: Visit, staff: Staff) -> None:
    """The page deletes everything written under it and starts over."""
    customer = visit.open()
    for how in ("forged", "erased", "replaced by a password"):
        visit.traffic.lets_out = lambda _wire, event: event["key"] != Key.MESSAGE
        expect(customer.status).to_have_text("Connected")
        customer.say("never stored")
        customer.box.fill("a draft")
        first, user = bearer(customer), customer.identity["user"]
        if how == "forged":
            customer.page.evaluate(FORGE)
        customer.page.goto("about:blank")  # a connected page could notice first and reload itself
        if how == "erased":
            staff.erase(user)
        elif how == "replaced by a password":
            staff.set_password(user, PASSWORD)
        customer.page.goto(staff.urls[0])
        expect(customer.page.get_by_text(GONE if how == "erased" else ENDED), how).to_be_visible()
        starts_over(customer, user)
        visit.traffic.lets_out = lambda _wire, _event: True
        customer.say("again")
        customer.sees("again")
        assert customer.texts() == ["again"], how
        assert visit.asked.proofs("getWebSocketAddress")[-1] == bearer(customer) != first, how


def test_forgetting_a_conversation_leaves_no_data(visit: Visit) -> None:
    """A confirmation explains what is lost; the next user of the browser finds nothing."""
    customer = visit.open()
    customer.say("stored")
    customer.sees("stored")
    expect(customer.page.get_by_role("button", name="Forget")).to_be_hidden()  # in the settings
    customer.forget("Keep it")
    customer.sees("stored")
    visit.traffic.lets_out = lambda _wire, event: event["key"] != Key.MESSAGE
    customer.say("never stored")
    customer.box.fill("a draft")
    customer.page.get_by_role("button", name="Settings").click()
    customer.page.get_by_role("button", name="Forget this conversation").click()
    question = customer.page.get_by_role("dialog")
    expect(question.get_by_role("heading")).to_have_text("Forget this conversation")
    expect(question).to_contain_text("no longer open on any device")
    expect(question).to_contain_text("have not sent yet will be lost")
    user = customer.identity["user"]
    held = []
    customer.page.route("**/forget*", lambda route: held.append(route))  # noqa: PLW0108
    question.get_by_role("button", name="Forget it").click()
    expect(customer.page.locator(".notice:visible")).to_have_text("Connecting…")
    assert "stored" not in customer.page.locator("main").inner_html()
    expect(customer.page.locator("#text")).to_have_value("")
    with customer.page.expect_response("**/forget*") as ended:
        wait_for(customer, 1, held)
        held[0].continue_()
    assert ended.value.ok
    starts_over(customer, user)


def test_another_tab_renames_and_forgets(visit: Visit) -> None:
    """A tab clears its visitor when another tab forgets them, but not when it renames them."""
    first = visit.open()
    first.enter("Gil")
    first.say("stored")
    first.sees("stored")
    first.box.fill("a draft")
    page = first.page.context.new_page()
    visit.prepare(page)
    page.goto(first.page.url)
    second = CustomerPage(page)
    second.sees("stored")
    first.page.evaluate(
        """() => {
            window.told = [];
            addEventListener("storage", ({ key, newValue }) => {
                if (key === "zmqchat-identity") told.push(JSON.parse(newValue)?.displayName);
            });
        }"""
    )
    second.enter("Gilbert")
    first.page.wait_for_function("() => told.includes('Gilbert')")
    assert first.page.evaluate("told") == ["Gilbert"]  # the identity was never absent

    user = first.identity["user"]
    second.forget()
    starts_over(second, user)
    starts_over(first, user)


def test_identity_stays_in_memory_when_storage_is_denied(visit: Visit) -> None:
    visit.script = DENY
    customer = visit.open()
    customer.say("all the same")
    customer.sees("all the same")
    visit.traffic.wires[0].close()
    wait_for(customer, 2, visit.traffic.wires)
    customer.say("and again")
    customer.sees("and again")
    proofs = visit.asked.proofs("getWebSocketAddress")
    assert len(proofs) == 2
    assert len(set(proofs) - {None}) == 1


def test_page_without_a_required_site_identity_makes_no_requests(windows, start_cluster, tmp_path):
    (tmp_path / "shop.secret").write_text("s" * 32)
    site = {"name": "shop", "secret_file": "shop.secret", "origins": ["https://shop.example"]}
    auth = {"mode": "accounts", "identity": "required", "sites": [site]}
    staff = start_cluster(auth=auth)
    visit = Visit(windows, staff.urls[0])
    customer = visit.open()
    expect(customer.page.get_by_text("can only be opened from the site")).to_be_visible()
    expect(customer.name).to_be_hidden()
    assert visit.asked.urls("/api/") + visit.asked.urls("/chatMsg/") == []


def test_an_open_page_starts_over_after_an_erasure(visit: Visit, staff: Staff) -> None:
    """The page forgets the person at once; if the event names no one, it reloads its data."""
    customer = visit.open()
    customer.say("stored")
    customer.sees("stored")
    user = customer.identity["user"]
    staff.erase(user)
    starts_over(customer, user)
    expect(customer.page.get_by_text(GONE)).to_be_visible()
    assert visit.traffic.received(Key.ERASED) == [{"conversation": user}]

    customer.say("a new start")
    customer.sees("a new start")
    user, wire = customer.identity["user"], visit.traffic.wires[-1]

    def report_unspecified_erasure() -> None:
        readings = len(visit.asked.proofs("getHistoryChat"))
        wire.answer({"key": Key.ERASED, "data": {"conversation": None}})
        wait_for(customer, readings + 1, lambda: visit.asked.proofs("getHistoryChat"))

    report_unspecified_erasure()  # of another user
    customer.sees("a new start")
    visit.traffic.lets_in = lambda _wire, event: event["key"] != Key.ERASED
    staff.erase(user)
    report_unspecified_erasure()
    starts_over(customer, user)


def test_rejected_tickets_are_retried_twice(visit: Visit) -> None:
    """The page tries two new tickets, then shows an error and waits for the user."""
    customer = visit.open()
    expect(customer.status).to_have_text("Connected")
    answers: list[APIResponse] = []

    def answer_as_before(route: Route) -> None:
        if not answers:
            answers.append(route.fetch())
        route.fulfill(response=answers[0])

    customer.page.route(ADDRESSES, answer_as_before)
    visit.traffic.wires[0].close()
    wait_for(customer, 2, visit.traffic.wires)
    expect(customer.status).to_have_text("Connected")
    visit.traffic.wires[1].close()
    expect(customer.status).to_have_text("Disconnected: signed out")
    assert len(visit.traffic.wires) == 2 + 3
    unpin(customer.page)
    customer.page.get_by_role("button", name="Connect again").click()
    expect(customer.status).to_have_text("Connected")
    customer.say("in")
    customer.sees("in")


def test_a_blocked_visitor_loses_nothing(visit: Visit, staff: Staff) -> None:
    """Neither a reload nor the menu ends a block. After an unblock, the page goes on by itself."""
    customer = visit.open()
    page = customer.page
    customer.say("stored")
    customer.sees("stored")
    user = customer.identity["user"]
    visit.traffic.lets_out = lambda _wire, event: event["key"] != Key.MESSAGE
    customer.say_at_once("first", "second")
    customer.box.fill("a draft")
    staff.disable(user)
    message = visit.traffic.sent(Key.MESSAGE)[-1]
    refusal = {"code": "disabled", "msg": "", "retryable": False, "clientId": message["clientId"]}
    visit.traffic.wires[-1].answer({"key": Key.ERROR, "data": refusal})
    for is_reloaded in (False, True):
        if is_reloaded:
            page.reload()
        expect(customer.status).to_have_attribute("data-state", "closed")
        expect(page.locator("#blocked")).to_be_visible()
        expect(customer.box).to_be_visible()
        expect(customer.box).not_to_be_editable()
        customer.box.press("Enter")
        expect(customer.box).to_have_value("a draft")
        expect(page.locator("#log")).to_have_attribute("data-load-state", "loaded")
        assert "account" not in page.locator("body").inner_text()
        expect(page.locator(".message", has_text="second")).to_be_visible()
        page.get_by_role("button", name="Settings").click()
        expect(page.locator("#language")).to_be_visible()
        offers = page.locator("#download, #forget, #reconnect, #composer button")
        expect(offers.filter(visible=True)).to_have_count(0)
    visit.traffic.lets_out = lambda _wire, _event: True
    staff.enable(user)
    customer.sees("second")
    customer.sees("stored")
    assert customer.texts() == ["stored", "first", "second"]
    expect(customer.box).to_be_editable()
    expect(customer.box).to_have_value("a draft")

    staff.disable(user)
    page.reload()
    expect(page.locator("#blocked")).to_be_visible()
    staff.erase(user)
    starts_over(customer, user)


def test_rate_limited_messages_are_resent(windows, start_cluster):
    """The page waits a second before it resends one."""
    sent_at: dict[str, list[float]] = {}

    def note(_wire: Wire, event: Event) -> bool:
        if event["key"] == Key.MESSAGE:
            sent_at.setdefault(event["data"]["msg"], []).append(time.monotonic())
        return True

    limits = {**NO_LIMITS, "customer": {"messages_per_s": 1, "message_burst": 3}}
    staff = start_cluster(limits=limits)
    visit = Visit(windows, staff.urls[0])
    visit.traffic.lets_out = note
    customer = visit.open()
    expect(customer.status).to_have_text("Connected")
    texts = ["one", "two", "three", "four", "five"]
    customer.say_at_once(*texts)
    for text in texts:
        customer.sees(text)
    assert customer.texts() == texts
    again = [times for times in sent_at.values() if len(times) > 1]
    assert again
    for first, second, *_ in again:
        assert second - first > 0.5  # as measured by this process
    ids = {data["clientId"] for data in visit.traffic.sent(Key.MESSAGE)}
    assert len(ids) == len(texts)


def test_downloaded_transcript_has_all_messages(windows: Windows, staff: Staff) -> None:
    """Oldest first, with sender and time."""
    customer = windows.named_customer(staff.urls[0], "Zoé")
    texts = [f"text {number}" for number in range(3)]
    for text in texts:
        customer.say(text)
        customer.sees(text)
    customer.page.get_by_role("button", name="Settings").click()
    with customer.page.expect_download() as saved:
        customer.page.get_by_role("button", name="Download this conversation").click()
    lines = saved.value.path().read_text(encoding="utf-8").splitlines()
    assert [line.partition("  ")[2] for line in lines] == [f"Zoé: {text}" for text in texts]


def test_chat_starts_after_lost_requests(windows: Windows, staff: Staff) -> None:
    """A new visitor repeats a lost sign-in. The page waits for a limit, or for its cookie."""
    windows.expect_outage()
    page = windows.page(f"{staff.urls[0]}/sign-in")
    read_user = "JSON.parse(localStorage['zmqchat-identity']).user"
    page.route("**/api/identity", lambda route: route.abort())
    page.goto(staff.urls[0])
    expect(page.get_by_text("No server answers")).to_be_visible()
    page.unroute("**/api/identity")
    limited = {"code": 0, "msg": "too many", "error": "rate_limited"}
    page.route("**/api/identity", lambda route: route.fulfill(status=429, json=limited), times=1)
    with page.expect_response("**/api/visitor-cookie"):
        page.locator("#sign-in button").click()
    expect(page.locator("#status")).to_have_text("Connected")
    user = page.evaluate(read_user)

    page.evaluate("localStorage.clear()")
    page.route("**/api/visitor-cookie", lambda route: route.abort())
    page.goto(staff.urls[0])
    expect(page.locator("#chat-start")).to_have_attribute("data-load-state", "failed")
    expect(page.locator("#chat-start")).to_be_visible()
    page.unroute("**/api/visitor-cookie")
    expect(page.locator("#status")).to_have_text("Connected")
    expect(page.locator("#chat-start")).to_be_hidden()
    assert page.evaluate(read_user) == user


def test_the_line_for_slow_changes_is_below_the_header(windows: Windows, staff: Staff) -> None:
    page = windows.customer(staff.urls[0]).page
    page.set_viewport_size({"width": 320, "height": 568})
    line = page.locator(".pending-changes")
    gap = line.evaluate("""line => {
        line.textContent = "Still trying…";
        const header = document.querySelector(".head").getBoundingClientRect();
        return line.getBoundingClientRect().top - header.bottom;
    }""")
    assert 0 <= gap < 20
