"""Runs the manual's recipes, with the real React and Turbo."""

import json
import re
from pathlib import Path

import pytest
from playwright.sync_api import expect

from tests.pages.widget.focus import AFTER_SECOND_TRY
from tests.pages.widget.site_users import make_token
from tests.support.browser.sites import STUB, Widget
from tests.support.browser.traffic import wait_for

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

ROOT = Path(__file__).parents[3]
LIBRARIES = ROOT / ".venv/javascript/node_modules"
MANUAL = (ROOT / "docs/developers/embed.md").read_text(encoding="utf-8")
# Only development builds run effects twice in StrictMode.
REACT = (
    "react/cjs/react.development.js",
    "scheduler/cjs/scheduler.development.js",
    "react-dom/cjs/react-dom.development.js",
    "react-dom/cjs/react-dom-client.development.js",
)
# React is published only as CommonJS. This stands in for a site's bundler.
COMMON_JS = """window.modules ??= {};
    ((exports, require, process) => {%s
    })(modules["%s"] = {}, (name) => modules[name], { env: {} });
    window.React = modules.react;"""
FOCUS_TRAP = ("tabbable/dist/index.umd.js", "focus-trap/dist/focus-trap.umd.js")
TURBO = ("@hotwired/turbo/dist/turbo.es2017-umd.js",)
APPEARANCE = re.compile(r"/widget-look\.js")
RENDER = """(props) => modules["react-dom"].flushSync(() => {
    window.app ??= modules["react-dom-client"].createRoot(document.querySelector("main"));
    const chat = props && React.createElement(SupportChat, props);
    app.render(React.createElement(React.StrictMode, null, chat));
})"""


def find_code(function):
    blocks = re.findall(r"```js\n(.*?)```", MANUAL, re.DOTALL)
    (code,) = (block for block in blocks if f"function {function}(" in block)
    return code


class App:
    """A site that uses a recipe, and its session."""

    def __init__(self, shop, function, libraries=(), option="boot=manual"):
        if not all((LIBRARIES / name).is_file() for name in libraries):
            pytest.skip("needs the npm packages that scripts/javascript installs")
        self.shop = shop
        self.user = None
        self.body = "<main></main>"
        self.head = "".join(f'<script src="/npm/{name}"></script>' for name in libraries)
        self.head += f"""<title>App</title><link rel="icon" href="data:,">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <script>{STUB}{find_code("getToken")}{find_code(function)}</script>"""
        # As a tag manager rebuilds the manual's tag: with nothing but its address.
        (query,) = set(re.findall(rf'widget\.js(\?site=shop&{option})"', MANUAL))
        self.head += f'<script async src="{shop.chat}/widget.js{query}"></script>'

    def page(self):
        user = f'data-user-id="{self.user}"' if self.user else ""
        html = f"<!doctype html><head>{self.head}</head><body {user}>{self.body}</body>"
        return self.shop.origin + self.shop.put(html)

    def open(self, windows):
        def prepare(page):
            page.route("**/chat-token", self.send_token)
            page.route("**/npm/**", self.send_library)

        return Widget(windows.page(self.page(), prepare=prepare))

    def send_token(self, route):
        if self.user:
            route.fulfill(body=make_token(f"shop:{self.user}"))
        else:
            route.fulfill(status=401)

    def send_library(self, route):
        path = LIBRARIES / route.request.url.split("/npm/")[1]
        code = path.read_text(encoding="utf-8")
        if path.parent.name == "cjs":
            code = COMMON_JS % (code, path.name.partition(".")[0])
        route.fulfill(body=code, content_type="text/javascript; charset=utf-8")


def test_react(windows, shop):
    app = App(shop, "SupportChat", REACT)
    widget = app.open(windows)
    page = widget.page
    page.evaluate(RENDER, {"userId": None})
    widget.launcher.click()
    widget.say("from a guest")
    page.evaluate(RENDER, None)
    expect(widget.launcher).to_be_hidden()
    expect(widget.iframe).to_be_hidden()
    page.reload()
    page.evaluate(RENDER, {"userId": None})
    widget.launcher.click()
    widget.sees("from a guest")

    app.user = "rea"
    page.evaluate(RENDER, {"userId": "rea"})
    widget.launcher.click()
    widget.say("from Rea")
    page.reload()
    page.evaluate(RENDER, {})  # the session is loading
    assert widget.user == "shop:rea"
    page.evaluate(RENDER, {"userId": None})
    widget.launcher.click()
    expect(widget.frame.locator("#who")).to_contain_text("Visitor")


def test_turbo(windows, shop):
    windows.expect_outage()  # the browser logs the 401

    def visit():
        widget.page.evaluate(VISIT, app.page())

    app = App(shop, "identifyUser", TURBO, option="title=on")
    app.user = "tom"
    widget = app.open(windows)
    widget.launcher.click()
    widget.say("from Tom")
    assert widget.user == "shop:tom"
    frame = widget.iframe.element_handle()
    visit()
    assert frame.evaluate("(frame) => frame.isConnected")

    app.user = None  # the session has timed out
    visit()
    widget.say("from the next person")
    with widget.page.expect_response("**/chat-token"):
        widget.page.go_back()  # to Tom's page, from Turbo's cache
    widget.sees("from the next person")
    expect(widget.bubble("from Tom")).to_have_count(0)


def test_one_user_in_two_firms(windows, shop):
    """Headless tabs always have the focus, so the test sends the event itself."""
    recipe = shop.put(STUB + (ROOT / "docs/memberships.js").read_text(encoding="utf-8"))

    def send_token(route):
        route.fulfill(body=make_token(f"shop:zoe-{route.request.url.rpartition('=')[2]}"))

    def make_page(firm):
        return shop.origin + shop.put(f"""<!doctype html><title>App</title>
            <link rel="icon" href="data:,"><script src="{recipe}"></script>
            <script>setChatMembership("zoe", "{firm}")</script>
            <script async src="{shop.chat}/widget.js?site=shop"></script>""")

    def prepare(page):
        page.context.route("**/chat-token?*", send_token)

    def write(widget, firm, text):
        widget.launcher.click()
        widget.say(text)
        expect(widget.frame.locator("#who")).to_have_text(f"zoe-{firm}")
        assert widget.user == f"shop:zoe-{firm}"

    acme = Widget(windows.page(make_page("acme"), prepare=prepare))
    write(acme, "acme", "Delete this workspace")
    globex = Widget(acme.page.context.new_page())
    globex.page.goto(make_page("globex"))
    write(globex, "globex", "Our invoice")
    expect(acme.iframe).to_have_count(0)

    acme.page.evaluate("dispatchEvent(new Event('focus'))")
    expect(globex.iframe).to_have_count(0)
    write(acme, "acme", "Is it gone?")
    expect(acme.frame.locator(".message")).to_contain_text(["Delete this", "Is it gone?"])
    expect(acme.bubble("Our invoice")).to_have_count(0)
    acme.box.fill("A draft")
    frame = acme.iframe.element_handle()
    acme.page.evaluate("dispatchEvent(new Event('focus'))")  # the same tab again
    assert frame.evaluate("(frame) => frame.isConnected")
    expect(acme.box).to_have_value("A draft")

    write(globex, "globex", "It is wrong")  # its window has never lost the focus
    globex.sees("Our invoice")
    expect(globex.bubble("Is it gone?")).to_have_count(0)
    expect(acme.iframe).to_have_count(0)


PRODUCT = """<main style="height: 3000px"><input id="street"><table style="width: 560px"></table>
    <div id="trap" hidden><button id="ask">Ask</button></div>
    <dialog id="help"><form method="dialog"><button onclick="zmqchat('open')">Chat</button></form>
    </dialog><select id="country"></select><iframe id="card" title="Card number"></iframe>
    <input id="terms" type="checkbox"><input id="express" type="radio">
    <button id="pay" style="position: fixed; top: 0">Pay</button></main>"""
PAGE_STATE = """() => [location.href, history.length, history.state, document.title, scrollY,
    street.value, document.activeElement.id, document.body.outerHTML, window.pops]"""
IS_MODAL = "(panel) => panel.matches(':modal')"
TRAP = """() => {
    trap.hidden = false;
    window.lock = focusTrap.createFocusTrap(trap, { escapeDeactivates: false }).activate();
}"""
OPEN_FROM_DRAWER = """() => new Promise((resolve) => {
    addEventListener("popstate", () => resolve());
    history.pushState(null, ""); // going back to an entry of Turbo's would start a visit
    history.pushState(null, "", "#menu");
    zmqchat("open");
    history.back();
})"""
VISIT = """(url) => new Promise((resolve) => {
    addEventListener("turbo:load", () => resolve());
    Turbo.visit(url);
})"""


def test_the_page_stays_untouched_with_a_router_and_a_focus_trap(windows, shop):
    windows.context = {"viewport": {"width": 390, "height": 740}, "is_mobile": True}
    app = App(shop, "askAbout", TURBO + FOCUS_TRAP, option="title=on")
    app.body = PRODUCT
    widget = app.open(windows)
    page, panel = widget.page, widget.page.locator("zmqchat-widget dialog")
    expect(widget.launcher).to_be_in_viewport(ratio=1)
    page.fill("#street", "1 High Street")
    page.evaluate("pops = 0; addEventListener('popstate', () => (pops += 1)); scrollTo(0, 900)")
    before = page.evaluate(PAGE_STATE)
    widget.call("open")
    expect(widget.box).to_be_focused()
    assert panel.evaluate(IS_MODAL)
    assert widget.iframe.evaluate("(frame) => frame.offsetWidth") == 390
    page.keyboard.type("Is it")
    page.evaluate("scrollTo(0, 20)")  # as an on-screen keyboard may
    page.keyboard.press("Escape")
    expect(panel).to_be_hidden()
    assert page.evaluate(PAGE_STATE) == before

    for leave in (lambda: widget.call("hide"), page.go_back):
        page.evaluate(OPEN_FROM_DRAWER)
        page.evaluate("location.hash = 'chat'")  # as its own link may
        page.evaluate(VISIT, app.page())
        assert panel.evaluate(IS_MODAL)
        leave()
        expect(panel).to_be_hidden()
        assert not panel.evaluate(IS_MODAL), leave

    frame = widget.iframe.element_handle()
    widget.call("open")
    expect(widget.box).to_be_focused()
    page.set_viewport_size({"width": 1200, "height": 800})
    page.wait_for_function(f"(panel) => !({IS_MODAL})(panel)", arg=panel.element_handle())
    for field in map(page.locator, ("#street", "#country", "#card", "#terms", "#express")):
        field.focus()
        widget.call("open")
        assert field.evaluate("(field) => document.activeElement === field")
    for selector, options in (("#street", {"text": ""}), ("#pay", None)):
        page.focus(selector)
        widget.call("open", options)
        expect(widget.box).to_be_focused()

    widget.call("close")
    page.evaluate("help.showModal(); zmqchat('open')")
    page.mouse.click(5, 5)  # the backdrop
    expect(panel).to_be_hidden()
    page.click("#help button")
    page.click("#pay")  # waits until the page takes input again
    expect(panel).to_be_visible()

    widget.call("close")
    page.evaluate(TRAP)
    expect(page.locator("#ask")).to_be_focused()
    page.keyboard.press("Enter")
    page.evaluate(AFTER_SECOND_TRY)
    expect(widget.box).to_be_focused()
    page.keyboard.type(" waterproof?")
    expect(widget.box).to_have_value("Is it waterproof?")
    assert frame.evaluate("(frame) => frame.isConnected")
    widget.call("shutdown")
    expect(page.locator("#ask")).to_be_focused()


def test_a_redirect_to_the_sign_in_page_signs_the_user_out(windows, shop):
    app = App(shop, "onConsent")
    app.user = "red"
    widget = app.open(windows)
    page = widget.page
    page.evaluate("onConsent(true, 'red')")
    widget.call("open")
    widget.say("from Red")
    headers = {"Location": shop.put("Please sign in")}
    page.route("**/chat-token", lambda route: route.fulfill(status=302, headers=headers))
    page.reload()
    page.evaluate("onConsent(true, 'red')")
    widget.call("open")
    expect(widget.frame.locator("#who")).to_contain_text("Visitor")


def add_shop_recipes(app):
    """Add the product question, the invitation and the night's launcher, from a script file."""
    (style,) = set(re.findall(r"```css\n(.*launcher-visibility.*)", MANUAL))
    (invitation,) = re.findall(r'`(<button id="invitation".*?)`', MANUAL)
    code = STUB + "".join(map(find_code, ("askAbout", "invite", "showLauncher")))
    app.head += f"<style>{style}</style>"
    app.body = f"""<button id="ask">Ask</button>{invitation}
        <script src="{app.shop.put(code)}"></script>"""


def load_with_consent(widget, available):
    """Load the page as Cora, and let the node report this availability."""
    page, held = widget.page, []
    page.reload()
    page.route(APPEARANCE, lambda route: held.append(route))  # noqa: PLW0108
    page.evaluate("onConsent(true, 'cora')")
    wait_for(page, 1, held)
    expect(widget.launcher).to_have_css("visibility", "hidden")  # it does not flash
    script = f"document.currentScript.available = {json.dumps(available)}"
    held[0].fulfill(body=script, content_type="text/javascript")
    page.evaluate('zmqchat("on", "availability", (detail) => (window.reported = detail))')
    page.wait_for_function("([value]) => window.reported?.available === value", arg=[available])
    page.unroute(APPEARANCE)


def test_a_shop_with_cookie_consent(windows, shop):
    app = App(shop, "onConsent")
    add_shop_recipes(app)
    app.user = "cora"
    widget = app.open(windows)
    page = widget.page
    invitation = page.locator("#invitation")
    page.wait_for_function("() => !Array.isArray(zmqchat.q)")
    expect(widget.launcher).to_have_count(0)
    page.evaluate('zmqchat("identify", { id: "cora", getToken: () => (window.wasAsked = true) })')
    assert widget.kept() == []
    assert page.evaluate("window.wasAsked") is None

    page.clock.install()
    for available in (False, None, True):
        load_with_consent(widget, available)
        expect(widget.launcher).to_be_visible(visible=available is not False)
        expect(widget.status).to_have_text("Connected")
    expect(invitation).to_be_hidden()
    page.clock.fast_forward(20_000)
    invitation.click()
    expect(invitation).to_be_hidden()
    page.click("#ask")
    expect(widget.box).to_have_value("I have a question about the Alpine tent: ")
    widget.say("from Cora")
    assert widget.user == "shop:cora"
    page.reload()
    page.evaluate("onConsent(true, 'cora')")
    expect(widget.box).to_be_visible()  # the chat stays open
    widget.close()
    load_with_consent(widget, available=False)  # she awaits an answer
    expect(widget.launcher).to_be_visible()
    expect(invitation).to_be_hidden()

    page.evaluate("onConsent(false, 'cora')")
    expect(widget.launcher).to_have_count(0)
    assert widget.kept() == []
