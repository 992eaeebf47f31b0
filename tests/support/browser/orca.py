"""The screen reader Orca, with Chromium on a virtual screen; a test presses keys and reads speech.

Orca runs once per user, so the tests that use it cannot run in parallel, or beside your own Orca.
"""

import contextlib
import json
import re
import socketserver
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from xml.etree import ElementTree as ET

from playwright.sync_api import BrowserType, Page

from tests.support.browser import ARGUMENTS
from tests.support.processes import GUARD, PATIENCE_S, Process, wait_until

CHROMIUM = "/usr/bin/chromium"  # the headless shell has no window for Orca to read
PROGRAMS = (CHROMIUM, "orca", "Xvfb", "xdotool", "openbox", "dbus-daemon", "setpriv")
ONLY_LOOPBACK = "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1"
SETTINGS = {
    "enableKeyEcho": False,  # so that all speech comes from the page
    "sayAllOnLoad": False,
    "enableSound": False,
    "enableBraille": False,
    # Orca sometimes caches the browser's window as the parent of a new frame's document. It then
    # takes the frame for another tab, and by default ignores its live regions.
    "presentLiveRegionFromInactiveTab": True,
}


class Orca:
    """What a blind user does and hears. `page` is the browser's only tab."""

    def __init__(self, page: Page, speech: list[str], env: dict[str, str]) -> None:
        self.page = page
        self.speech = speech
        self._env = env
        self._start = 0  # the first utterance since the last key

    def visit(self, url: str) -> None:
        self._start = len(self.speech)
        self.page.bring_to_front()  # takes the focus from the address bar
        self.page.goto(url)
        self.hears("Finished loading")

    def press(self, key: str) -> None:
        """Press a key of the virtual screen, since Orca does not see those of Playwright."""
        self._send_keys("key", key)

    def type(self, text: str) -> None:
        self._send_keys("type", "--delay", "50", text)

    def hears(self, pattern: str) -> str:
        """Wait until the speech since the last key matches, and return that speech."""

        def find() -> str:
            said = "\n".join(self.speech[self._start :])
            return said if re.search(pattern, said) else ""

        return wait_until(find, f"Orca to say {pattern!r}", state=lambda: "\n".join(self.speech))

    def move_to(self, pattern: str, key: str = "Tab") -> None:
        """Press a key until Orca names this control."""
        for _ in range(12):
            self.press(key)
            if re.search(pattern, self.hears("(push|toggle) button|entry|link")):
                return
        raise AssertionError(f"{key} does not reach {pattern!r}: {self.speech}")

    def _send_keys(self, *arguments: str) -> None:
        self._start = len(self.speech)
        subprocess.run(("xdotool", *arguments), env=self._env, check=True, timeout=PATIENCE_S)


class _Synthesizer(socketserver.StreamRequestHandler):
    """Records texts in place of Speech Dispatcher, whose protocol is SSIP."""

    def handle(self) -> None:
        while command := self.rfile.readline().split():
            if command[0] == b"SPEAK":
                self.wfile.write(b"230 OK RECEIVING DATA\r\n")
                self.server.speech.append(self._read_text())
            # The client takes only an id or a value from a reply, and any number will do.
            self.wfile.write(b"200-1\r\n200 OK\r\n")

    def _read_text(self) -> str:
        ssml = b""
        while (line := self.rfile.readline()) not in {b".\r\n", b""}:
            ssml += line
        return " ".join("".join(ET.fromstring(ssml).itertext()).split())


@contextlib.contextmanager
def _record_speech(socket: str) -> Iterator[list[str]]:
    with socketserver.ThreadingUnixStreamServer(socket, _Synthesizer) as server:
        server.speech = []
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            yield server.speech
        finally:
            server.shutdown()
            thread.join()


@contextlib.contextmanager
def run_orca(chromium: BrowserType, logs: Path) -> Iterator[Orca]:
    """Start a desktop with its own screen, D-Bus and home folder, and Orca and Chromium on it."""
    with contextlib.ExitStack() as stack:
        home = stack.enter_context(TemporaryDirectory())  # a socket's path must be short
        env = {
            "PATH": "/usr/bin:/bin",
            "LANG": "C.UTF-8",
            "HOME": home,
            "XDG_RUNTIME_DIR": home,
            "GSETTINGS_BACKEND": "memory",
            "ACCESSIBILITY_ENABLED": "1",
            "DBUS_SESSION_BUS_ADDRESS": f"unix:path={home}/bus",
            "DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={home}/bus",
            "SPEECHD_ADDRESS": f"unix_socket:{home}/speech",
        }

        def start(program: str, *arguments: str) -> Process:
            name = Path(program).name
            variables = (f"{key}={value}" for key, value in env.items())
            argv = (*GUARD, name, "env", "-i", *variables, program, *arguments)
            return stack.enter_context(Process(logs / f"{name}.log", argv))

        speech = stack.enter_context(_record_speech(f"{home}/speech"))
        screen = start("Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1440x960x24")
        env["DISPLAY"] = ":" + screen.expect("([0-9]+)")[1]
        address = f"--address=unix:path={home}/bus"
        start("dbus-daemon", "--session", "--print-address", address).expect("unix:.*")
        start("openbox", "--startup", "echo ready").expect("ready")  # gives windows the focus

        profiles = {"default": {"profile": ["Default", "default"]}}
        settings = {"general": SETTINGS, "profiles": profiles, "pronunciations": {}}
        Path(home, "user-settings.conf").write_text(json.dumps(settings | {"keybindings": {}}))
        orca = start("orca", "--user-prefs", home)
        wait_until(lambda: speech or orca.returncode, "Orca", state=lambda: orca.output_tail)
        assert speech, orca.output_tail

        browser = chromium.launch(
            executable_path=CHROMIUM,
            headless=False,
            args=[*ARGUMENTS, "--force-renderer-accessibility", ONLY_LOOPBACK],
            env=dict(env),
        )
        stack.callback(browser.close)
        page = browser.new_page(no_viewport=True)
        page.set_default_timeout(PATIENCE_S * 1000)
        yield Orca(page, speech, env)
