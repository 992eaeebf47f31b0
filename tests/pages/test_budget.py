"""Page weight: bytes transferred, and no third-party requests."""

import zlib
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from tests.pages.weight import MAX_PAGE_BYTES, Wire
from tests.support.browser.pages import ChatPage, Windows
from tests.support.browser.staff import Staff
from zmqchat.i18n.catalogues import languages, read_catalogue
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2

# The transfer size of a page with everything it loads.
MAX_CHAT_BYTES = 103_000


def heaviest_language(*catalogues: str) -> str:
    """Return the language in which a page's texts are largest when compressed."""

    def size(language: str) -> int:
        texts = (str(read_catalogue(language, name)) for name in catalogues)
        return sum(len(zlib.compress(text.encode())) for text in texts)

    return max(languages(catalogues[-1]), key=size)


def open_page(windows: Windows, url: str, kind: str, wire: Wire) -> ChatPage:
    """Open a page and wait until it is connected to the node that served it."""
    page: ChatPage
    if kind == "customer":
        page = windows.customer(url, node=url, prepare=wire.tap)
        page.enter("Annika")
    else:
        page = windows.desk(url, node=url, prepare=wire.tap)
    expect(page.box if kind == "customer" else page.page.locator("#online-total")).to_be_visible()
    page.page.wait_for_load_state("networkidle")
    return page


@pytest.fixture(autouse=True)
def _empty_cache(windows):
    windows.pool = None


@pytest.mark.parametrize("kind", ["customer", "desk"])
def test_a_page_is_light_and_loads_nothing_from_elsewhere(
    windows: Windows, urls: list[str], kind: str
) -> None:
    """All of it comes from the node that was asked, within the budget."""
    wire = Wire()
    page = open_page(windows, urls[0], kind, wire).page
    assert wire.requests >= 10
    assert wire.hosts == {urlsplit(urls[0]).netloc}
    budget = MAX_CHAT_BYTES if kind == "customer" else MAX_PAGE_BYTES
    assert wire.bytes <= budget, f"{wire.bytes} bytes in {wire.requests} requests"

    # No script is unused, and none is discovered through a chain of imports.
    named = page.locator("link[rel=modulepreload], script[type=module]").evaluate_all(
        "elements => elements.map((element) => new URL(element.href ?? element.src).pathname)"
    )
    assert sorted(named) == sorted(wire.scripts)


def test_the_desk_of_an_admin_is_light(windows: Windows, staff: Staff) -> None:
    """This is the heaviest page: it also loads teams, notifications and the setup checklist."""
    windows.context = {"locale": heaviest_language("common", "desk")}
    wire = Wire()
    admin = staff.hire("Ada", password=None, role=Role.ADMIN)
    page = staff.desk(windows, admin, prepare=wire.tap).page
    expect(page.locator("#checklist")).to_be_visible()
    page.wait_for_load_state("networkidle")
    assert wire.requests > 10
    assert wire.bytes <= MAX_PAGE_BYTES, f"{wire.bytes} bytes in {wire.requests} requests"


@pytest.mark.parametrize(
    ("path", "ready", "catalogues"),
    [
        ("/", "#text", ["common"]),
        ("/settings/hours", ".form-card", ["common", "desk", "staff", "settings"]),
    ],
)
def test_a_page_is_light_in_its_heaviest_language(windows, staff, path, ready, catalogues):
    """After the desk, the settings are the heaviest of the staff's pages."""
    windows.context = {"locale": heaviest_language(*catalogues)}
    page = windows.page("about:blank")
    if path != "/":
        link = staff.link(staff.hire("Ada", password=None, role=Role.ADMIN))
        expect(page.request.post(f"{staff.urls[0]}/api/sign-in", data={"link": link})).to_be_ok()
    wire = Wire()
    wire.tap(page)
    page.goto(staff.urls[0] + path)
    expect(page.locator(ready).first).to_be_visible()
    page.wait_for_load_state("networkidle")
    budget = MAX_CHAT_BYTES if path == "/" else MAX_PAGE_BYTES
    assert 0 < wire.bytes <= budget, f"{wire.bytes} bytes in {wire.requests} requests"
