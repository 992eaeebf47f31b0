"""The command line of ``scripts/screenshots``."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import click
from playwright.sync_api import Browser, expect, sync_playwright

from tests.support.isolation import locate
from tests.support.processes import PATIENCE_S
from tests.tools.screenshots.animations import ANIMATIONS
from tests.tools.screenshots.pictures import PICTURES, capture
from tests.tools.screenshots.recording import MAX_BYTES
from tests.tools.screenshots.studio import ORIGIN, SCALE, open_studio
from zmqchat.demo.shop.content import SITE

FOLDER = Path(__file__).parents[3] / "docs/screenshots"
TOOLS = {"pngquant": "pngquant", "fc-list": "fontconfig"}  # with their Debian packages
# The browser gets these fonts and no others: the Debian package of each, and what it is used for.
FONTS = {
    "Inter": ("fonts-inter", ("system-ui", "sans-serif", "sans")),
    "DejaVu Sans Mono": ("fonts-dejavu-core", ("monospace",)),
}
RENDERING = """<match target="font">
  <edit name="hintstyle"><const>hintslight</const></edit>
  <edit name="rgba"><const>none</const></edit>
</match>"""


@click.command()
@click.argument("names", nargs=-1, type=click.Choice([*PICTURES, *ANIMATIONS]))
@click.option("--folder", default=FOLDER, type=click.Path(path_type=Path), help="Output folder.")
def main(names: tuple[str, ...], folder: Path) -> None:
    """Take the named pictures, or all of them, of the shop of `zmqchat demo`.

    On Debian, it needs: apt-get install chromium pngquant fontconfig fonts-inter fonts-dejavu-core
    """
    for program, package in TOOLS.items():
        if shutil.which(program) is None:
            raise missing(program, package)
    chromium = locate("chromium")
    if chromium is None:
        raise missing("Chromium", "chromium")
    expect.set_options(timeout=PATIENCE_S * 1000)
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as scratch, sync_playwright() as playwright:
        env = {**os.environ, "FONTCONFIG_FILE": str(write_font_config(Path(scratch)))}
        args = [f"--force-device-scale-factor={SCALE}"]  # also for the widget's frame
        args.append("--autoplay-policy=no-user-gesture-required")  # as after the first click
        browser = playwright.chromium.launch(executable_path=chromium, args=args, env=env)
        with browser:
            if pictures := [name for name in PICTURES if name in names or not names]:
                take_pictures(browser, pictures, folder)
            for name in (name for name in ANIMATIONS if name in names or not names):
                record_animation(browser, name, folder)


def take_pictures(browser: Browser, names: list[str], folder: Path) -> None:
    with tempfile.TemporaryDirectory() as scratch, open_studio(browser, Path(scratch)) as studio:
        studio.change_settings(f"site/{SITE}", {"origins": [ORIGIN]})
        for name in names:
            save(folder / f"{name}.png", compress(capture(PICTURES[name](studio))))
            close_pages(browser)


def record_animation(browser: Browser, name: str, folder: Path) -> None:
    """Record in a fresh shop, since the pictures change its settings."""
    with tempfile.TemporaryDirectory() as scratch, open_studio(browser, Path(scratch)) as studio:
        gif = ANIMATIONS[name](studio)
        close_pages(browser)
    if len(gif) > MAX_BYTES:
        raise click.ClickException(f"{name} has {len(gif):,} bytes; the limit is {MAX_BYTES:,}")
    save(folder / f"{name}.gif", gif)


def close_pages(browser: Browser) -> None:
    for context in browser.contexts:
        context.close()


def save(path: Path, content: bytes) -> None:
    path.write_bytes(content)
    click.echo(f"{path}: {len(content) // 1000} kB")


def missing(what: str, package: str) -> click.ClickException:
    return click.ClickException(f"{what} is missing; on Debian: apt-get install {package}")


def write_font_config(folder: Path) -> Path:
    """Write a fontconfig file that knows only `FONTS`."""
    fonts = folder / "fonts"
    fonts.mkdir()
    rules = f"<dir>{fonts}</dir><cachedir>{folder}/cache</cachedir>{RENDERING}"
    for family, (package, aliases) in FONTS.items():
        listed = subprocess.check_output(["fc-list", "--format=%{file}\n", family], text=True)
        if not listed:
            raise missing(f"the font {family}", package)
        for file in listed.splitlines():
            shutil.copy(file, fonts)
        for alias in aliases:
            rules += (
                f"<alias><family>{alias}</family><prefer><family>{family}</family></prefer></alias>"
            )
    config = folder / "fonts.conf"
    config.write_text(f"<fontconfig>{rules}</fontconfig>")
    return config


def compress(png: bytes) -> bytes:
    """Reduce a picture to 256 colours, which takes a third of the space."""
    return subprocess.check_output(["pngquant", "--speed=1", "--strip", "-"], input=png)


if __name__ == "__main__":
    main()
