"""An installation in a temporary folder. tests/system/server runs a real one under systemd."""

from pathlib import Path

import pytest

from zmqchat.cli.server.layout import ServerLayout


@pytest.fixture
def layout(tmp_path: Path) -> ServerLayout:
    layout = ServerLayout(tmp_path)
    for folder in (layout.config.parent, layout.data, layout.units, layout.release_link.parent):
        folder.mkdir(parents=True)
    return layout
