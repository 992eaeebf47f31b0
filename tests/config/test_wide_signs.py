"""Files from Chinese and Japanese keyboards and editors."""

import pytest

from tests.config.loading import load_errors
from zmqchat.config import load

NODES = "nodes: [{name: n1, http: '127.0.0.1:0'}]\n"


def read_name(folder, written, encoding="utf-8"):
    file, warnings = folder / "nodes.yaml", []
    file.write_text(
        f"{NODES}auth:\n  sites:\n  - name: shop\n    look:\n      name: {written}\n", encoding
    )
    return load(file, {}, warnings).auth.sites[0].look.name, "\n".join(warnings)


@pytest.mark.parametrize(
    ("written", "encoding"),
    [
        ("СС", "utf-8-sig"),
        ("СС", "utf-16"),
        ("СС  # Цена", "utf-8"),
        ("Café", "utf-8"),
        ("青山，茶铺＃1", "utf-8"),
        ("'青山 ＃1'", "utf-8"),
    ],
)
def test_no_warning_for_ordinary_text(tmp_path, written, encoding):
    assert read_name(tmp_path, written, encoding)[1] == ""


@pytest.mark.parametrize("rest", ["\u3000# 店名", " ＃ 店名", "\u3000＃店名"])
def test_a_comment_that_stays_in_the_value_gets_a_warning(tmp_path, rest):
    name, warning = read_name(tmp_path, f"青山茶铺{rest}")
    assert name.endswith("店名")
    assert "店名" in warning
    assert "is not a comment" in warning


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("log: {level: info，format: json}", "line 1, column 18: found a full-width comma"),
        ("operators: ['::1'，'127.0.0.1']", "line 1, column 18: found a full-width comma"),
        ("operators: [127.0.0.1，10.0.0.1]", "line 1: operators[0]: a full-width comma"),
        ("＃ 配置", "line 1, column 1: found a full-width ＃"),
        ("＃ 注意: 配置", "a full-width ＃"),
        ("log: ＃ 日志\n  level: info", "line 1, column 6: found a full-width ＃"),
        ("cluster: shop ＃ 名称", "a full-width ＃"),
        ("cluster: shop\u3000# 名称", "a # after a full-width or no-break space"),
        ("cluster: 'shop'\u3000# 名称", "line 1, column 16: found a full-width space (U+3000)"),
        ("cluster:\u3000shop", "line 1, column 9: found a full-width space (U+3000)"),
        ("log:\n\u3000level: info", "full-width space (U+3000)"),
        ("log:\n\u3000level: info\n  format: json", "full-width space (U+3000)"),
    ],
)
def test_a_refusal_names_the_sign(tmp_path, text, cause):
    assert cause in "\n".join(load_errors(tmp_path, f"{text}\n{NODES}"))
