"""Firefox and WebKitGTK, driven through WebDriver: Playwright needs its own builds of them."""

import contextlib
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from selenium import webdriver
from selenium.webdriver.remote.client_config import ClientConfig
from selenium.webdriver.remote.remote_connection import RemoteConnection
from selenium.webdriver.remote.webdriver import WebDriver

from tests.support.database_clusters import is_listening
from tests.support.ports import free_ports
from tests.support.processes import PATIENCE_S, Process, wait_until


def _program(*names: str) -> str:
    """Selenium would download a program whose path it is not given."""
    for name in names:
        if path := shutil.which(name):
            return path
    pytest.skip(f"{names[0]} is missing")


@contextlib.contextmanager
def firefox(folder: Path) -> Iterator[WebDriver]:
    options = webdriver.FirefoxOptions()
    options.binary_location = _program("firefox-esr", "firefox")
    options.add_argument("-headless")
    options.set_preference("network.dns.disabled", True)  # its own services are not under test
    port, websocket_port = free_ports(2)
    argv = (_program("geckodriver"), f"--port={port}", f"--websocket-port={websocket_port}")
    with _session(folder, argv, port, options) as browser:
        yield browser


@contextlib.contextmanager
def webkit(folder: Path, *env: str) -> Iterator[WebDriver]:
    """WebKitGTK has no headless mode, so it gets a virtual screen."""
    driver, screen = _program("WebKitWebDriver"), _program("Xvfb")
    options = webdriver.WebKitGTKOptions()
    options.binary_location = str(next(Path("/usr/lib").glob("*/webkit2gtk-4.*/MiniBrowser")))
    options.add_argument("--automation")
    (port,) = free_ports(1)
    argv = (screen, "-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1440x960x24")
    with Process(folder / "xvfb.log", argv) as xvfb:
        display = f"DISPLAY=:{xvfb.expect(r'([0-9]+)')[1]}"
        argv = (display, "WEBKIT_DISABLE_COMPOSITING_MODE=1", *env, driver, f"--port={port}")
        with _session(folder, argv, port, options) as browser:
            yield browser


@contextlib.contextmanager
def _session(folder: Path, argv: tuple[str, ...], port: int, options) -> Iterator[WebDriver]:
    with Process(folder / "driver.log", ("env", f"HOME={folder}", *argv)) as driver:
        wait_until(lambda: is_listening(port), "the driver", state=lambda: driver.returncode)
        config = ClientConfig(f"http://127.0.0.1:{port}", timeout=int(PATIENCE_S))
        with webdriver.Remote(RemoteConnection(client_config=config), options=options) as browser:
            browser.set_window_size(1440, 960)
            yield browser
