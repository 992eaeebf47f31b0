"""An input method (IME), and a check that its Enter submits no form."""

from playwright.sync_api import Page

IME_KEY = 229  # the key code of every key that an input method handles
# For each form field: its id, and whether Enter can submit in each browser's event order.
GUARDS = """() => [...document.querySelectorAll(
    "form input:not([type=file], [hidden]), form textarea")]
    .map((field) => {
        const stopped = (flags) => !field.dispatchEvent(new KeyboardEvent("keydown",
            { key: "Enter", ...flags, bubbles: true, cancelable: true }));
        const compose = (type) => field.dispatchEvent(
            new CompositionEvent(type, { bubbles: true }));
        const before = field.value;
        field.value = "text";
        compose("compositionstart");
        const during = stopped({ keyCode: 13, isComposing: true });
        compose("compositionend");
        const after = stopped({ keyCode: 229 });
        const kept = field.value === "text";
        field.value = before;
        compose("compositionend"); // or the search would keep showing results
        const isBox = field instanceof HTMLTextAreaElement;
        return [field.id, isBox ? kept : during && after];
    })"""
# WebDriver has no input method. This composes a text, and ends it with a key in Safari's order.
IMITATE = """(field, text, key) => {
    const options = { bubbles: true, cancelable: true };
    const enter = { ...options, key: "Enter", keyCode: 229, isComposing: true };
    const last = new KeyboardEvent("keydown", { ...options, key, keyCode: 229 });
    field.dispatchEvent(new CompositionEvent("compositionstart", options));
    field.value += text;
    field.dispatchEvent(new InputEvent("input", { ...options, data: text, isComposing: true }));
    field.dispatchEvent(new KeyboardEvent("keydown", enter));
    field.dispatchEvent(new CompositionEvent("compositionend", { ...options, data: text }));
    field.dispatchEvent(last);
    return field.value;
}"""


def are_guarded(page: Page, *fields: str) -> None:
    """Assert that the page has these form fields, and that an IME Enter submits none of them."""
    assert page.evaluate(GUARDS) == [[name, True] for name in fields]


class InputMethod:
    """Types into the focused field as Chromium's input methods do."""

    def __init__(self, page: Page) -> None:
        self._session = page.context.new_cdp_session(page)

    def compose(self, text: str) -> None:
        caret = {"selectionStart": len(text), "selectionEnd": len(text)}
        self._session.send("Input.imeSetComposition", {"text": text, **caret})

    def press(self, key: str) -> None:
        """Report a key that the input method has handled."""
        event = {"key": key, "code": key, "windowsVirtualKeyCode": IME_KEY}
        self._session.send("Input.dispatchKeyEvent", {"type": "rawKeyDown", **event})

    def cancel_as_safari(self) -> None:
        """End the composition first, and then report the Escape that ended it."""
        self.compose("")
        self.press("Escape")

    def commit(self, text: str) -> None:
        self._session.send("Input.insertText", {"text": text})
