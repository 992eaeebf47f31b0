"""Bytes become text by their label, or else by the detector."""

import subprocess
import sys

import pytest

from zmqchat.protocol.text_decoding import decode_bytes, detect_codec


@pytest.mark.parametrize(
    ("text", "codec", "label"),
    [
        ("郑伟", "gbk", "gb2312"),  # also valid UTF-8, like the next one
        ("Её", "cp1251", "windows-1251"),
        ("Grüße", "utf-8", "latin-1"),
        ("Grüße", "utf-8-sig", "gbk"),
        ("Grüße", "utf-16", "utf-8"),
        ("Grüße", "utf-16-be", "utf-16be"),
        ("Grüße", "utf-8", "utf-16"),
        ("Grüße", "utf-32", "utf-32"),
        ("Grüße", "utf-7", "UTF-7"),
        ("订单", "hz", "hz-gb-2312"),
        ("주문", "iso2022_kr", "iso-2022-kr"),
        ("a\\x41", "ascii", "unicode_escape"),
        ("<meta charset=koi8-r>Grüße", "utf-8", ""),
        ("先週注文した商品がまだ届いていません。", "shift_jis", ""),
        ("", "ascii", ""),
    ],
)
def test_labels(text, codec, label):
    assert decode_bytes(text.encode(codec), label) == text


def test_damage_stays_in_its_place():
    assert decode_bytes("Grüße €".encode()[:-1], "utf-8") == "Grüße \ufffd"
    assert decode_bytes("注文".encode("iso2022_jp") + b"\xa0", "iso-2022-jp") == "注文\ufffd"


@pytest.mark.parametrize(
    ("label", "codec", "sign", "expected"),
    [
        ("big5", "big5", b"\xa3\xe1", "€"),
        ("big5", "big5", b"\x81\xa1", "\ufffd"),
        ("ms950", "big5", b"\x81\xa1", "\ufffd"),
        ("euc-jp", "euc_jp", b"\xad\xa1\xfc\xe2", "①髙"),
        ("euc-jp", "euc_jp", b"\xa9\xa1", "\ufffd"),
        ("shift_jis", "cp932", b"\x85\x9f", "\ufffd"),
        ("s_jis", "cp932", b"\x87\x8a", "㈱"),
        ("euc-kr", "cp949", b"\xc9\xa1", "\ufffd"),
        ("euckr", "cp949", b"\xc9\xa1", "\ufffd"),
        ("gb2312", "gbk", b"\x80", "€"),
        ("euc-cn", "gbk", b"\xe9\x46", "镕"),
    ],
)
def test_a_rare_or_unknown_sign_garbles_no_following_word(label, codec, sign, expected):
    word = "注文".encode(codec)
    assert decode_bytes(word + sign + word, label) == f"注文{expected}注文"


def test_joined_words_of_iso_2022_jp():
    assert decode_bytes("注".encode("iso2022_jp") + "文".encode("iso2022_jp")) == "注文"


@pytest.mark.parametrize(
    ("text", "codec", "language"),
    [("Şifre", "cp1254", "tr"), ("退貨", "big5", "zh-TW"), ("退货", "gbk", "zh-cn"),
     ("Usuń", "cp1250", "pl")],
)  # fmt: skip
def test_the_language_decides_a_short_text(text, codec, language):
    assert decode_bytes(text.encode(codec), "", lambda data: detect_codec(data, language)) == text


@pytest.mark.parametrize("language", ["en", "de", "pt-BR"])
@pytest.mark.parametrize(
    ("text", "codec"),
    [
        ("Złożyłem w środę zamówienie, proszę o pomoc.", "cp1250"),
        ("Złożyłem w środę zamówienie, proszę o pomoc.", "iso8859-2"),
        ("Dobrý den, zboží ještě nepřišlo, děkuji.", "cp1250"),
        ("Dobrý den, zboží ještě nepřišlo, děkuji.", "iso8859-2"),
        ("It costs £5, I paid £50.", "cp1252"),
        ("I ordered 2m³ of gravel at £45, and ¼ and ¾ inch fittings.", "cp1252"),
        ("It\u2019s “£5” \u2013 or €6…", "cp1252"),
        ("Très élevé, à côté, où ça?", "cp1252"),
    ],
)
def test_many_letters_outweigh_a_western_language_but_signs_do_not(text, codec, language):
    assert decode_bytes(text.encode(codec), "", lambda data: detect_codec(data, language)) == text


def test_utf_8_and_labelled_texts_need_no_detector():
    program = (
        "import sys; from zmqchat.protocol.text_decoding import decode_bytes as decode;"
        "decode(b'\\xc3\\xbc'); decode(b'\\xfc', 'latin1'); sys.exit('turbohtml' in sys.modules)"
    )
    subprocess.run([sys.executable, "-c", program], check=True)
