"""Records a page as an animated GIF, at its real speed."""

import base64
import io
import itertools
from typing import Any

from PIL import Image
from playwright.sync_api import Page

MAX_BYTES = 1_000_000
TICK_MS = 100
LAST_FRAME_MS = 4000  # time to read the result
PALETTE_SAMPLES = 6


class Recording:
    """Collects what the browser paints from now on, at most one frame per tick."""

    def __init__(self, page: Page) -> None:
        self._png_by_tick: dict[int, bytes] = {}
        self._session = page.context.new_cdp_session(page)
        self._session.on("Page.screencastFrame", self._add_frame)
        width = page.evaluate("innerWidth")
        self._session.send("Page.startScreencast", {"format": "png", "maxWidth": width})

    def finish(self) -> bytes:
        """Stop recording, and return the GIF."""
        self._session.send("Page.stopScreencast")
        return encode_gif(self._png_by_tick)

    def _add_frame(self, frame: dict[str, Any]) -> None:
        tick = round(frame["metadata"]["timestamp"] * 1000 / TICK_MS)
        self._png_by_tick[tick] = base64.b64decode(frame["data"])
        self._session.send("Page.screencastFrameAck", {"sessionId": frame["sessionId"]})


def encode_gif(png_by_tick: dict[int, bytes]) -> bytes:
    """Return a looping GIF. With one palette and no dithering, a frame stores only its changes."""
    ticks = sorted(png_by_tick)
    frames = [Image.open(io.BytesIO(png_by_tick[tick])).convert("RGB") for tick in ticks]
    palette = _choose_palette(frames)
    first, *rest = (frame.quantize(palette=palette, dither=Image.Dither.NONE) for frame in frames)
    durations = [(end - start) * TICK_MS for start, end in itertools.pairwise(ticks)]
    durations.append(LAST_FRAME_MS)
    gif = io.BytesIO()
    first.save(gif, "GIF", save_all=True, append_images=rest, duration=durations, loop=0)
    return gif.getvalue()


def _choose_palette(frames: list[Image.Image]) -> Image.Image:
    samples = frames[:: max(1, len(frames) // PALETTE_SAMPLES)]
    width, height = frames[0].size
    sheet = Image.new("RGB", (width, height * len(samples)))
    for row, frame in enumerate(samples):
        sheet.paste(frame, (0, row * height))
    return sheet.quantize(255, Image.Quantize.MAXCOVERAGE)  # the 256th marks unchanged pixels
