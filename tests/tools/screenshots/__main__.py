"""The command line of ``scripts/screenshots``."""

from __future__ import annotations

import tempfile
from pathlib import Path
from typing import Any

import click
from playwright.sync_api import expect

from tests.support.browser import PROGRAMS, chromium
from tests.tools.screenshots.story import TALKS, Story, stage

FOLDER = Path(__file__).parents[3] / "docs/screenshots"
PATIENCE_MS = 20_000
WIDE = {"viewport": {"width": 1280, "height": 760}}
PHONE = {"viewport": {"width": 390, "height": 760}, "has_touch": True, "is_mobile": True}

# Each variant's file name suffix and browser settings.
LOOKS: dict[str, dict[str, Any]] = {
    "light": {**WIDE, "color_scheme": "light"},
    "dark": {**WIDE, "color_scheme": "dark"},
    "light-phone": {**PHONE, "color_scheme": "light"},
    "dark-phone": {**PHONE, "color_scheme": "dark"},
}

SHOPS = {
    "green": 'data-colour="#0b6e4f" data-name="Alpine Shop" data-theme="light"'
    ' data-greeting="Hello! What are you looking for?"',
    "yellow": 'data-colour="#ffd400" data-name="Bike &amp; Coffee" data-theme="light"'
    ' data-greeting="Good to see you! Any questions?"',
    "red": 'data-colour="#a4133c" data-name="La Maison" data-theme="dark"'
    ' data-greeting="Welcome! May we help you choose?"',
}
NARROW = {"viewport": {"width": 440, "height": 740}}


@click.command()
@click.option("--folder", default=FOLDER, type=click.Path(path_type=Path), help="Output folder.")
@click.option(
    "--language",
    default="en",
    type=click.Choice(list(TALKS)),
    show_default=True,
    help="Page language.",
)
def main(folder: Path, language: str) -> None:
    """Take pictures of the customer's page, the desk, the sign-in, the widget and the settings.

    Each is taken light and dark, on a wide screen and on a phone.
    """
    folder.mkdir(parents=True, exist_ok=True)
    with chromium() as browser:
        if browser is None:
            raise click.ClickException(f"expected one of {', '.join(PROGRAMS)}, found none")
        for look, settings in LOOKS.items():
            with tempfile.TemporaryDirectory() as scratch, stage(Path(scratch)) as (shop, urls):
                for name, page in Story(browser, shop, urls, language, settings).pictures():
                    path = folder / f"{name}-{look}.png"
                    for frame in page.frames:  # transient elements would cover the content
                        expect(frame.locator(".toast")).to_have_count(0)
                    page.screenshot(path=path)
                    click.echo(path)
        with tempfile.TemporaryDirectory() as scratch, stage(Path(scratch)) as (shop, urls):
            story = Story(browser, shop, urls, language, NARROW)
            for name, attributes in SHOPS.items():
                path = folder / f"shop-{name}.png"
                story.shop(attributes).screenshot(path=path)
                click.echo(path)


if __name__ == "__main__":
    main()
