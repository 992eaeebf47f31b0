"""Short texts in legacy encodings that are valid UTF-8, and UTF-8 with a wrong label."""

import itertools

import pytest

from zmqchat.protocol.codec_choice import choose_codec, describe_doubt

LABELS = ("gb18030", "cp950", "cp949", "cp932", "euc_jp", "cp1252", "cp1251", "cp1256", "cp874")


@pytest.mark.parametrize(
    ("codec", "surnames", "given"),
    [
        ("gb18030", "郑谢肖叶袁魏卢谭陆石史毛钱莫姚詹欧鲁梅", "伟强平萍小笑微维英玫硕时圆知志展"),
        ("cp949", "천채표홍황호", "창철치화호환"),
        ("euc_jp", "辻谷竹堤", "太誠大達貞"),
        ("cp950", "羅蘇嚴譚", "麗寶瓊蘭馨"),
    ],
)
def test_a_label_wins_for_names(codec, surnames, given):
    names = ["".join(one) for one in itertools.product(surnames, given, ["", *given])]
    accidents = [one for one in names if "\ufffd" not in one.encode(codec).decode(errors="replace")]
    assert accidents
    assert [one for one in accidents if choose_codec(one.encode(codec), codec) != codec] == []


@pytest.mark.parametrize(
    ("text", "codec"),
    [
        *((one, "gb18030") for one in ("Re: 图片", "PDF图片", "小票.txt", "猫.jpg", "谢谢", "3楼")),
        ("Её", "cp1251"),
        ("รถ", "cp874"),
    ],
)
def test_a_label_wins_for_short_texts(text, codec):
    assert text.encode(codec).decode() != text
    assert choose_codec(text.encode(codec), codec) == codec


@pytest.mark.parametrize(
    "text",
    ["Müller", "café", "Non è qui", "dov'è", "¿Y?", "Price: £5", "25°", "Dvořák", "Işık", "Hương",
     "Цена", "Да", "нема", "καλά", "שלום", "سارة", "ترک",
     "สวัสดี", "你好", "订单", "はい", "안녕", "👍"],
)  # fmt: skip
def test_mislabelled_utf_8_is_recognized(text):
    assert {choose_codec(text.encode(), label) for label in LABELS} == {"utf-8"}
    assert describe_doubt(text.encode()) == ""


@pytest.mark.parametrize(("text", "codec"), [("é", "cp1252"), ("Ян", "cp1251")])
def test_a_label_loses_if_its_result_is_no_word(text, codec):
    assert choose_codec(text.encode(), codec) == "utf-8"
