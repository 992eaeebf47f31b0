"""The pages keep to the oldest browsers that the manual names, by MDN's compatibility data."""

import json
import subprocess
from fnmatch import fnmatchcase
from pathlib import Path

import pytest

from tests.pages.templates import HTML
from zmqchat.web.assets.bundle import PAGES_DIR, client_script, page_script, read_minified
from zmqchat.web.assets.widget_bundle import card_script, widget_script

pytestmark = [pytest.mark.long, pytest.mark.programs("node")]

TOOLS = Path(__file__).parents[2] / ".venv/javascript"
BROWSERS = {
    "safari": 15.4,
    "safari_ios": 15.4,
    "chrome": 93,
    "chrome_android": 93,
    "edge": 93,
    "firefox": 98,
    "firefox_android": 98,
    "samsunginternet_android": 17,
}

# Newer features, with the only scripts that may use them: these test for them, or work without.
NOTIFYING = [
    "chat/notices.js",
    "desk/notification-worker.js",
    "desk/status/handled-notifications.js",
    "net/push.js",
    "ui/browser/notifications.js",
]
OPTIONAL_IN_SCRIPTS = {
    "api.CSSStyleSheet.replaceSync": ["widget/dom.js"],
    "api.CanvasRenderingContext2D.imageSmoothingQuality": ["shell/picture-upload.js"],
    "api.CloseWatcher": ["framed/back-gesture.js"],
    "api.Document.freeze_event": ["client/wake.js", "desk/status/alerts.js"],
    "api.Document.resume_event": ["client/wake.js", "desk/status/alerts.js"],
    "api.Element.contextmenu_event": ["desk/lists/row-gestures.js"],
    "api.Element.touch*_event": ["desk/lists/row-gestures.js", "desk/lists/stable-order.js"],
    "api.HTMLElement.inert": ["framed/framed.js", "preview/preview.js"],
    "api.HTMLElement.translate": ["*.js"],  # Firefox had no translator before it had this
    "api.InputEvent.isComposing": ["desk/writing/replies.js", "ui/ime.js"],
    "api.Notification*": NOTIFYING,
    "api.PerformanceResourceTiming.transferSize": ["widget/widget.js"],
    "api.Push*": NOTIFYING,
    "api.ServiceWorkerRegistration.*": NOTIFYING,
    "api.ShadowRoot.adoptedStyleSheets": ["widget/dom.js"],
    # Firefox for Android cannot print.
    "api.Window.print": ["desk/conversation/print.js", "desk/mail/original.js"],
    "javascript.builtins.Intl.Segmenter": ["ui/dom.js"],
}
# A browser skips these, and the page is plainer. No function may depend on them.
OPTIONAL_IN_STYLES = [
    "css.at-rules.container",
    "css.at-rules.media.forced-colors",
    "css.at-rules.page",
    "css.properties.align-content.start",
    "css.properties.break-after.avoid",
    "css.properties.container-type",
    "css.properties.cursor.*",
    "css.properties.field-sizing",
    "css.properties.font-family.ui-monospace",
    "css.properties.forced-color-adjust",
    "css.properties.grid-template-rows.subgrid",
    "css.properties.hyphens",
    "css.properties.overflow-anchor",
    "css.properties.overflow.clip",
    "css.properties.overscroll-behavior",
    "css.properties.place-*.start",
    "css.properties.print-color-adjust",
    "css.properties.resize",
    "css.properties.scrollbar-width",
    "css.properties.text-decoration.dotted",
    "css.properties.text-wrap",
    "css.properties.translate",
    "css.selectors.dir",
    "css.selectors.has",
    "css.types.color.color-mix",
]


def remove_style(script: str, sheet: str) -> str:
    """It is checked as a file. In a script, its declarations would be taken for selectors."""
    return script.replace(json.dumps(read_minified(PAGES_DIR / "widget" / sheet).decode()), '""')


def build_bundles() -> dict[str, str]:
    """The minifier writes their syntax, so it could be newer than that of the modules."""
    return {f"page-{page}.js": page_script(page, "").decode() for page in HTML} | {
        "client.js": client_script("").decode(),
        "widget.js": remove_style(widget_script(""), "widget.css"),
        "widget-card.js": remove_style(card_script(""), "widget-card.css"),
    }


def find_missing(folder: Path, tmp_path: Path, bundles: dict[str, str]) -> dict[str, list[str]]:
    """Return the features that one of the browsers lacks, with the files that use them."""
    if not (TOOLS / "node_modules/@mdn").is_dir():
        pytest.skip("MDN's data is missing; scripts/javascript installs it")
    modules = sorted(folder.rglob("*.js"))
    files = [*modules, *folder.rglob("*.css")]
    job = {
        "browsers": BROWSERS,
        "served": {str(path): read_minified(path).decode() for path in files}
        | {str(folder / name): script for name, script in bundles.items()},
        "modules": list(map(str, modules)),
    }
    (tmp_path / "job.json").write_text(json.dumps(job))
    argv = ["node", Path(__file__).with_name("compatibility.cjs"), TOOLS, tmp_path / "job.json"]
    return {
        feature: [Path(path).relative_to(folder).as_posix() for path in paths]
        for feature, paths in json.loads(subprocess.check_output(argv)).items()
    }


def test_the_pages_need_nothing_newer(tmp_path: Path) -> None:
    optional = {(feature, "*.css") for feature in OPTIONAL_IN_STYLES}
    optional |= {(key, name) for key, names in OPTIONAL_IN_SCRIPTS.items() for name in names}
    needed, used = [], set()
    for feature, names in find_missing(PAGES_DIR, tmp_path, build_bundles()).items():
        for name in names:
            excuses = {
                key
                for key, file in optional
                if fnmatchcase(feature, key) and fnmatchcase(name, file)
            }
            used |= excuses
            if not excuses:
                needed.append((feature, name))
    assert needed == []
    assert used == {key for key, _ in optional}


def test_newer_features_are_found_and_older_ones_pass(tmp_path: Path) -> None:
    files = {
        "new.js": """
            class A { static {} }
            /(?<=a)b/.test("");
            [1].toSorted();
            AbortSignal.timeout(1);
            requestIdleCallback(() => {});
            document.createElement("form").requestSubmit();
            document.body.style.maskImage = "";
            document.querySelector("p:has(b)");""",
        "new.css": "a { & b { height: 1dvh } } i, p:has(b) { user-select: none }",
        "old.js": "[1].at(0); ({ toSorted() {} }).toSorted(); Object.hasOwn({}, 'status:open');",
        "old.css": "a { mask: none; mask-image: none; height: 1vh; height: 1dvh }",
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    assert find_missing(tmp_path, tmp_path, {"bundle.js": "/(?<=a)b/"}) == {
        "a list with a newer selector that is not inside :is()": ["new.css"],
        "api.AbortSignal.timeout_static": ["new.js"],
        "api.HTMLFormElement.requestSubmit": ["new.js"],
        "api.Window.requestIdleCallback": ["new.js"],
        "css.properties.mask-image": ["new.js"],
        "css.properties.user-select": ["new.css"],
        "css.selectors.has": ["new.js", "new.css"],
        "css.selectors.nesting": ["new.css"],
        "css.types.length.viewport_percentage_units_dynamic": ["new.css"],
        "javascript.builtins.Array.toSorted": ["new.js"],
        "javascript.classes.static.initialization_blocks": ["new.js"],
        "javascript.regular_expressions.lookbehind_assertion": ["new.js", "bundle.js"],
    }
