"""A nodes.yaml that replaces texts of a release must still load."""

import json
import tomllib

import pytest

from tests.support.releases import RELEASES, released
from zmqchat.config import load


@pytest.mark.parametrize("release", RELEASES[2:])
@pytest.mark.long
def test_every_released_text_can_still_be_replaced(tmp_path, release):
    """If this fails, add the removed key to `RETIRED_KEYS`, or restore the placeholder."""
    tables = tomllib.loads(released(release, "zmqchat/i18n/en.toml"))
    del tables["name"]
    # A key in several tables is checked against the first one, in alphabetical order.
    phrases = {key: text for name in sorted(tables)[::-1] for key, text in tables[name].items()}
    texts = [
        {"key": key, "text": {"en": phrase if isinstance(phrase, str) else phrase["other"]}}
        for key, phrase in phrases.items()
    ]
    file, warnings = tmp_path / "nodes.yaml", []
    file.write_text(json.dumps({"nodes": [{"name": "n1", "http": "127.0.0.1:0"}], "texts": texts}))
    replaced = load(file, {}, warnings).phrases["en"]
    ignored = [text["key"] for text in texts if text["key"] not in replaced]
    assert [warning.split()[1] for warning in warnings] == ignored
