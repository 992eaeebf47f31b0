"""The pictures in the manual are the ones that ``scripts/screenshots`` takes."""

from tests.tools.screenshots.__main__ import FOLDER
from tests.tools.screenshots.animations import ANIMATIONS
from tests.tools.screenshots.pictures import PICTURES
from tests.tools.screenshots.recording import MAX_BYTES


def test_script_takes_every_picture():
    taken = {f"{name}.png" for name in PICTURES} | {f"{name}.gif" for name in ANIMATIONS}
    assert {file.name for file in FOLDER.iterdir()} == taken


def test_animations_are_small():
    assert all(file.stat().st_size <= MAX_BYTES for file in FOLDER.glob("*.gif"))
