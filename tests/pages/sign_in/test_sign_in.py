"""The page where agents sign in."""

import re

import pytest
from playwright.sync_api import Page, expect

from tests.support.accounts import PASSWORD
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.ime import InputMethod, are_guarded
from tests.support.browser.pages import Windows
from tests.support.browser.staff import Staff, click_sign_out, fill_in
from tests.support.browser.traffic import RequestLog
from zmqchat.web.api.staff import INVITATION_PATH

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


class SignIn:
    """The sign-in page and the account to use."""

    def __init__(self, windows: Windows, staff: Staff) -> None:
        self.url = staff.urls[0]
        self.name = staff.hire("Anna")
        self.link = staff.link(self.name)
        self.asked = RequestLog()
        self._windows = windows

    def open(self, query: str = "", *, fragment: str = "") -> Page:
        """Open the page."""
        address = f"{self.url}/sign-in{query}{fragment}"
        return self._windows.page(address, prepare=self.asked.prepare)

    def attempts(self) -> list[dict[str, str]]:
        """The posted sign-in requests."""
        return self.asked.bodies("/api/sign-in")


@pytest.fixture
def sign_in(windows: Windows, staff: Staff) -> SignIn:
    """Prepare the page on the first node."""
    windows.expect_outage()
    return SignIn(windows, staff)


def skip_desk(page: Page) -> None:
    """Serve an empty desk, where only its URL matters."""
    page.route("**/desk", lambda route: route.fulfill(content_type="text/html"))


def test_sign_in_by_keyboard(sign_in: SignIn) -> None:
    """Name, password and Enter lead to the desk; a wrong password can be corrected at once."""
    page = sign_in.open()
    expect(page.get_by_label("User name or e-mail address", exact=True)).to_be_focused()
    page.keyboard.type(sign_in.name)
    page.keyboard.press("Tab")
    expect(page.get_by_label("Password", exact=True)).to_be_focused()
    page.keyboard.type("wrong")
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_have_text("Wrong name or password.")
    expect(page.get_by_label("Password", exact=True)).to_be_focused()
    page.locator("#name").fill("team@shop.example")
    page.locator("#password").fill("wrong")
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("enter your user name instead")
    page.locator("#name").fill(sign_in.name)
    page.locator("#password").fill("")
    page.keyboard.insert_text(PASSWORD)
    skip_desk(page)
    page.keyboard.press("Enter")
    page.wait_for_url(f"{sign_in.url}/desk")
    assert [attempt["password"] for attempt in sign_in.attempts()] == ["wrong", "wrong", PASSWORD]


def test_refusals_are_explained(sign_in: SignIn, windows: Windows) -> None:
    # A link that was used is removed from the URL, and the page offers password sign-in.
    windows.peers.agent(sign_in.url, sign_in.link)
    page = sign_in.open(fragment=f"#link={sign_in.link}")
    expect(page.get_by_role("alert")).to_contain_text("This link was used already")
    expect(page).to_have_url(f"{sign_in.url}/sign-in")
    expect(page.get_by_label("User name or e-mail address", exact=True)).to_be_focused()
    is_accessible(page)

    # After too many attempts, the page says how long to wait.
    page.get_by_label("User name or e-mail address", exact=True).fill(sign_in.name)
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    # The lockout may end before the page submits, so replay the node's first refusal.
    guess = {"name": sign_in.name, "password": "a guess"}
    responses = (page.request.post(f"{sign_in.url}/api/sign-in", data=guess) for _ in range(12))
    refusal = next(response for response in responses if response.status == 429)
    page.route("**/api/sign-in", lambda route: route.fulfill(response=refusal))
    page.get_by_label("Password", exact=True).press("Enter")
    seconds = refusal.headers["retry-after"]
    delay = "a second" if seconds == "1" else f"{seconds} s"
    expect(page.get_by_role("alert")).to_have_text(f"Too many attempts: please wait {delay}.")


def test_a_one_time_link_signs_in(sign_in: SignIn) -> None:
    """It is removed from the URL."""
    page = sign_in.open("?next=/desk", fragment=f"#link={sign_in.link}")
    page.wait_for_url(f"{sign_in.url}/desk")
    expect(page.locator("#agent")).to_have_text("Anna")
    assert sign_in.attempts() == [{"link": sign_in.link}]


def test_a_link_asks_for_a_missing_password(sign_in: SignIn, staff: Staff) -> None:
    """The link will not work again."""
    name = staff.hire("Rosa", password=None)
    page = sign_in.open(fragment=f"#link={staff.link(name)}")
    expect(page.get_by_role("heading", name="Set a password")).to_be_visible()
    page.get_by_label("Your name").fill("Rosa Lind")
    page.get_by_label("New password").fill("long enough")
    page.get_by_role("button", name="Save and continue").click()
    page.wait_for_url("**/desk")
    expect(page.locator("#agent")).to_have_text("Rosa Lind")
    click_sign_out(page)
    page.wait_for_url("**/sign-in**")
    skip_desk(page)
    fill_in(page, name, "long enough")
    page.wait_for_url("**/desk")


@pytest.mark.parametrize(
    ("wanted", "path"),
    [
        ("/desk%3Fa%3Db%23c", "/desk?a=b#c"),
        pytest.param("https%3A%2F%2Fexample.com%2F", "/desk", marks=pytest.mark.large),
        pytest.param("%2F%2Fexample.com", "/desk", marks=pytest.mark.large),
        ("%2F%5Cexample.com", "/desk"),
        ("%2F.%2F%2Fexample.com", "//example.com"),
        ("javascript%3Aalert(1)", "/desk"),
        ("http%3A%2F%2F%5B", "/desk"),
    ],
)
def test_redirect_after_sign_in_stays_on_this_server(
    sign_in: SignIn, windows: Windows, wanted: str, path: str
) -> None:
    def prepare(page: Page) -> None:
        # Only the destination's URL matters, so it is not loaded.
        elsewhere = re.compile(rf"^(?!{re.escape(sign_in.url)}/(sign-in|api/|pages/))")
        page.route(elsewhere, lambda route: route.fulfill(content_type="text/html"))

    page = windows.page(f"{sign_in.url}/sign-in?next={wanted}#link={sign_in.link}", prepare=prepare)
    page.wait_for_url(f"{sign_in.url}{path}")


def test_ime_enter_does_not_sign_in(sign_in: SignIn, staff: Staff) -> None:
    name = staff.hire("王")
    page = sign_in.open()
    others = "reset-name", "reset-password", "display-name", "email", "new-password"
    are_guarded(page, "name", "password", *others)
    skip_desk(page)
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    ime = InputMethod(page)
    page.get_by_label("User name or e-mail address", exact=True).focus()
    ime.compose("wan")
    page.keyboard.press("Enter")
    ime.commit(name)
    expect(page.get_by_label("User name or e-mail address", exact=True)).to_have_value(name)
    assert sign_in.attempts() == []
    page.keyboard.press("Enter")
    page.wait_for_url(f"{sign_in.url}/desk")


def test_emailed_invitation_is_not_used_up_by_opening_it(windows: Windows, staff: Staff) -> None:
    url = staff.urls[0] + INVITATION_PATH + staff.link(staff.hire("Nora", password=None))
    scanner = windows.page(url)
    expect(scanner.get_by_role("button", name="Accept the invitation")).to_be_focused()
    hers = windows.page(url)
    hers.get_by_role("button", name="Accept the invitation").click()
    expect(hers.get_by_label("New password")).to_be_visible()
