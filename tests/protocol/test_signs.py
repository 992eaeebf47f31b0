"""Folding of digits and signs, in Python and in the pages."""

import json
import subprocess
import unicodedata

import pytest

from zmqchat.protocol.signs import fold_signs
from zmqchat.web.assets.bundle import PAGES_DIR

PLANE = "".join(chr(code) for code in range(0x10000) if not 0xD800 <= code <= 0xDFFF)


def test_only_digits_signs_and_full_width_letters_change():
    changed = {old: new for old, new in zip(PLANE, fold_signs(PLANE), strict=True) if old != new}
    assert set("０٩۵，؟　Ａ") <= changed.keys()
    for old, new in changed.items():
        assert new.isascii()
        assert not old.isascii()
        assert old.isdecimal() == new.isdecimal()
        assert old.isspace() == new.isspace()
        if old.isalnum():
            assert new == str(unicodedata.decimal(old, unicodedata.normalize("NFKC", old)))


@pytest.mark.programs("node")
def test_the_pages_fold_alike():
    script = f"""import {{ readFileSync }} from "node:fs";
        import {{ foldSigns }} from "{(PAGES_DIR / "ui/signs.js").as_uri()}";
        console.log(JSON.stringify(foldSigns(JSON.parse(readFileSync(0, "utf8")))));"""
    text = f"{PLANE}😀"
    command = ["node", "--input-type=module", "--eval", script]
    result = subprocess.run(
        command, input=json.dumps(text).encode(), capture_output=True, check=True
    )
    assert json.loads(result.stdout) == fold_signs(text)
