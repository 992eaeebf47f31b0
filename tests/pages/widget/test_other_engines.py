"""The path from the widget to the desk and back, in Firefox and WebKitGTK."""

import pytest
from selenium.common import StaleElementReferenceException
from selenium.webdriver import ActionChains, Keys
from selenium.webdriver.common.by import By
from selenium.webdriver.support.ui import WebDriverWait

from tests.pages.widget.focus import AFTER_SECOND_TRY
from tests.support.browser import engines
from tests.support.browser.ime import IMITATE
from tests.support.browser.one_domain import resolve_locally, shop_on_one_domain
from tests.support.browser.sites import AGENT, shop_and_cluster, who
from tests.support.browser.staff import Staff
from tests.support.processes import PATIENCE_S
from zmqchat.web.assets.bundle import PAGES_DIR

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

IN_WIDGET = """const root = document.querySelector("zmqchat-widget")?.shadowRoot;
    return [...(root?.querySelectorAll(arguments[0]) ?? [])].find((one) => one.offsetWidth);"""
OPEN_FROM_DIALOG = """const dialog = document.body.appendChild(document.createElement("dialog"));
    dialog.append(document.querySelector("#own"));
    dialog.showModal();
    zmqchat("open");"""
CLOSE_DIALOG = """const isBack = document.activeElement.id === "own";
    if (isBack) document.querySelector("dialog").close();
    return isBack;"""


class Window:
    """What a person does in the current window or frame."""

    def __init__(self, browser):
        self.browser = browser

    def until(self, what, condition):
        wait = WebDriverWait(self.browser, PATIENCE_S, 0.1, [StaleElementReferenceException])
        return wait.until(lambda _: condition(), what)

    def visible(self, selector):
        def find():
            found = self.browser.find_elements(By.CSS_SELECTOR, selector)
            return next((one for one in found if one.is_displayed()), None)

        return self.until(selector, find)

    def in_widget(self, selector):
        return self.until(selector, lambda: self.browser.execute_script(IN_WIDGET, selector))

    def sees(self, text):
        self.until(text, lambda: text in self.visible("[role=log]").text)

    def is_new(self):
        self.visible("body:has(#status[data-state=online]) [role=log][aria-busy=false]")
        assert self.browser.find_elements(By.CSS_SELECTOR, ".message") == []

    def has_cursor(self):
        script = "return document.hasFocus() && document.activeElement.id === 'text'"
        self.until("the cursor in the field", lambda: self.browser.execute_script(script))

    def type(self, text, receipt="Sent"):
        ActionChains(self.browser).send_keys(text, Keys.ENTER).perform()
        self.sees(text)
        self.sees(receipt)

    def compose(self, text, key):
        """Return the focused field's text after a composition that ends with this key."""
        script = f"return ({IMITATE})(document.activeElement, ...arguments)"
        return self.browser.execute_script(script, text, key)

    def toggle_widget(self, *, is_open):
        self.browser.switch_to.default_content()
        launcher = self.in_widget(f"button[aria-expanded={str(is_open).lower()}]")
        ActionChains(self.browser).click(launcher).perform()

    def open_widget(self):
        self.toggle_widget(is_open=False)
        self.browser.switch_to.frame(self.in_widget("iframe"))
        self.visible("body:has(#status[data-state=online])")


@pytest.mark.parametrize("engine", [engines.firefox, engines.webkit])
def test_widget_and_desk_exchange_messages(tmp_path, engine):
    with shop_and_cluster(tmp_path) as (shop, cluster), engine(tmp_path) as browser:
        window, page = Window(browser), shop.origin + shop.page()
        browser.get(page)
        window.open_widget()
        window.type("Where is my parcel?")  # without a click into the field
        window.toggle_widget(is_open=True)
        window.open_widget()
        window.has_cursor()
        window.toggle_widget(is_open=True)
        browser.execute_script(f"{OPEN_FROM_DIALOG} return {AFTER_SECOND_TRY};")
        browser.switch_to.frame(window.in_widget(":modal iframe"))
        window.has_cursor()
        assert window.compose("订单", "Enter") == "订单"
        assert window.compose("号", "Escape") == "订单号"
        window.type("4711")
        window.sees("订单号4711")
        ActionChains(browser).send_keys(Keys.ESCAPE).perform()
        browser.switch_to.default_content()
        window.until("the focus back", lambda: browser.execute_script(CLOSE_DIALOG))
        window.open_widget()

        browser.get(f"{cluster.urls[1]}/sign-in#link={Staff(cluster).link(AGENT)}")
        window.until("the desk", lambda: browser.current_url.endswith("/desk"))
        window.visible("button.person").click()
        window.sees("Where is my parcel?")
        window.visible("#text").click()
        window.type("It left today.", receipt="Not read yet")
        window.visible("#note-mode").click()
        assert window.compose("这个", "Escape") == "这个"
        assert window.compose("客户", "Enter") == "这个客户"
        assert browser.switch_to.active_element.get_attribute("id") == "note-text"

        browser.get(page)  # the chat reopens by itself
        browser.switch_to.frame(window.in_widget("iframe"))
        window.sees("It left today.")


@pytest.mark.parametrize("engine", [engines.firefox, engines.webkit])
def test_widget_and_full_page_share_a_customer_until_shutdown(tmp_path, engine):
    domain, env = "shop.localhost", ()
    if engine is engines.webkit:  # under an unknown top-level domain, it refuses a frame's cookies
        domain = "shop.home.arpa"
        env = resolve_locally(tmp_path, domain)
    with shop_on_one_domain(tmp_path, domain) as (shop, _), engine(tmp_path, *env) as browser:
        window, full_page = Window(browser), f"{shop.chat}/?site=shop"
        for calls in ("", f'zmqchat("identify", {who("ann", "Ann")})'):
            page = shop.origin + shop.page(calls)
            browser.get(page)
            window.open_widget()
            window.visible("#text").click()  # a user's chat is online before it has the focus
            window.type("Where is my parcel?")
            window.toggle_widget(is_open=True)
            browser.get(full_page)
            window.sees("Where is my parcel?")
            window.visible("#text").click()
            window.type("And my invoice?")
            browser.get(page)
            window.open_widget()
            window.sees("And my invoice?")
            browser.switch_to.default_content()
            browser.execute_script('zmqchat("shutdown")')

            browser.back()
            window.is_new()
            browser.get(shop.origin + shop.page())
            window.open_widget()
            window.is_new()
            window.toggle_widget(is_open=True)


@pytest.mark.parametrize("engine", [engines.firefox, engines.webkit])
def test_undo_stays_within_a_draft(tmp_path, engine):
    module = (PAGES_DIR / "desk/writing/undo-history.js").read_text().replace("export ", "")
    erase = "arguments[0].select(); document.execCommand('delete')"
    undo = "document.execCommand('undo'); return arguments[0].value"
    with engine(tmp_path) as browser:
        browser.get("data:text/html,<form><textarea></textarea></form>")
        browser.execute_script(f"{module}; window.edits = new UndoHistory(document.forms[0])")
        field = browser.find_element(By.TAG_NAME, "textarea")
        field.send_keys("Ann")
        browser.execute_script(erase, field)
        assert browser.execute_script(undo, field) == "Ann"
        browser.execute_script(erase, field)
        browser.execute_script("edits.clear()")
        assert browser.execute_script(undo, field) == ""
