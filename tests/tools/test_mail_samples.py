"""The tool that measures sample e-mails notices each kind of miss."""

import json

import pytest

from tests.tools.mail_samples import measure

REPLY = "Size M\n\nOn 3 Mar 2025, at 09:14, Shop <help@shop.example> wrote:\n> Which size?"


@pytest.mark.parametrize(
    ("expected", "miss"),
    [
        ({"kind": "reply", "new": "Size M"}, None),
        ({"kind": "forward", "original_text": "Which size?"}, None),
        ({"kind": "reply", "new": "Size M. Which size?"}, "text hidden"),
        ({"kind": "reply", "new": "M"}, "quote kept"),
        ({"kind": "bounce"}, "taken for a person's"),
    ],
)
def test_verdicts(tmp_path, capsys, expected, miss):
    (tmp_path / "a.txt").write_text(REPLY)
    (tmp_path / "expected.json").write_text(json.dumps({"a.txt": expected}))
    assert measure(tmp_path) is (miss is None)
    assert (f"a.txt: {miss or ''}" in capsys.readouterr().out) is (miss is not None)
