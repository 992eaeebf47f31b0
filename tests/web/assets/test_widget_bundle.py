"""The widget's script follows its modules' imports."""

import re

import pytest

from zmqchat.web.assets import widget_bundle


@pytest.fixture
def build(tmp_path, monkeypatch):
    monkeypatch.setattr(widget_bundle, "PAGES_DIR", tmp_path)
    (tmp_path / "widget").mkdir()

    def build(**modules):
        (tmp_path / "widget/widget.css").write_text("")
        for name, text in modules.items():
            (tmp_path / f"widget/{name}.js").write_text(text)
        return widget_bundle.widget_script.__wrapped__("")

    return build


def test_an_imported_module_is_included_once_and_before_its_users(build):
    script = build(
        widget='import { b } from "./b.js";\nimport { a } from "./a.js";\nrun(a, b);',
        b='import { a } from "./a.js";\nexport const b = second(a);',
        a="export const a = first();",
        unused="export const c = third();",
    )
    assert re.findall(r"(\w+)\(", script) == ["first", "second", "run"]


def test_two_modules_cannot_declare_one_name(build):
    with pytest.raises(ValueError, match=r"widget\.js and widget/a\.js both declare draw"):
        build(
            widget='import { a } from "./a.js";\nfunction draw() {}',
            a="export const a = 1;\nfunction draw() {}",
        )
