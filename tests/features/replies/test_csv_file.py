"""CSV files as spreadsheets save them."""

import pytest

from zmqchat.errors import Refused
from zmqchat.features.replies.csv_file import read_rows

FILE = 'Title,Text\nGröße,"5 €\n""net"""\n'


@pytest.mark.parametrize(
    "data",
    [
        FILE.encode("utf-8-sig"),
        FILE.replace(",", "\t").encode("utf-16"),
        FILE.replace(",", ";").replace("\n", "\r\n").encode("cp1252"),
        FILE.replace("\n", "\r").encode(),
        f"sep=,\nOur answers,\n\n{FILE},,,\n".encode(),
        FILE.replace("Title,Text", " Frage , ANTWORT,,").encode(),
    ],
)
def test_variants(data):
    (row,) = read_rows(data, "de", None, [])
    assert row.cells == {("title", ""): "Größe", ("text", ""): '5 €\n"net"'}


@pytest.mark.parametrize("heading", ["Question ID", "Question No.", "Reply to", "Text old"])
def test_a_short_word_in_a_heading_is_not_a_language(heading):
    (row,) = read_rows(f"{heading},Question,Answer,text id\n1,a,b,c".encode(), "en", None, [])
    assert list(row.cells) == [("title", ""), ("text", ""), ("text", "id")]


@pytest.mark.parametrize(
    ("header", "meanings"),
    [
        ("Questions,Answers,Examples", "title,text,questions"),
        ("Name,Answers,Questions", "name,text,questions"),
        ("Question,Responses,Answer", "title,text"),
        ("Fragen,Answers (German),Portuguese (Brazil)", "title,text de,text pt-br"),
    ],
)
def test_plurals_and_names_of_languages(header, meanings):
    (row,) = read_rows(f"{header}\n1,2,3".encode(), "en", None, [])
    assert ",".join(" ".join(column).strip() for column in row.cells) == meanings


@pytest.mark.parametrize(
    ("header", "meanings"),
    [
        ("タイトル,本文,カテゴリー", "title,text,section"),
        ("質問内容,回答(英語),回答者", "title,text en"),
        ("標題,內容,語言", "title,text,language"),
        ("中文标题,简体中文内容,中文(繁體)", "title zh,text zh,text zh-tw"),
        ("السؤال,الإجابة,اللغة", "title,text,language"),
        ("رقم السؤال,العنوان,النص بالإنجليزية", "title,text en"),
    ],
)
def test_chinese_japanese_and_arabic_headings(header, meanings):
    (row,) = read_rows(f"{header}\n1,2,3".encode(), "en", None, [])
    assert ",".join(" ".join(column).strip() for column in row.cells) == meanings


def test_translated_headings_change_no_file_that_is_readable_without_them():
    warnings = []
    (row,) = read_rows("標題,內容\ntitle,text,公開\na,b,是".encode(), "en", None, warnings)
    assert row.cells == {("title", ""): "a", ("text", ""): "b"}
    assert warnings == ["the column '公開' is ignored; to import it, name it 'public'"]


@pytest.mark.parametrize(
    ("text", "saved_as", "language", "encoding", "letters"),
    [
        ("Zwrot towarów. Wysyłka trwa pięć dni.", "cp1250", "en", None, "ó ł ę ć"),
        ("Proszę odesłać paczkę w ciągu 14 dni.", "cp1250", "pl", None, "ę ł ć ą"),
        ("Paczka w ciągu 14 dni.", "cp1250", "en", None, "ą"),
        ("Άδεια επιστροφής", "cp1253", "el", None, "Ά δ ε ι α π σ τ ρ ο φ ή ς"),
        ("Возврат в течение 30 дней", "cp1251", "ru", None, "В о з в р а т е ч н и д й"),
        ("图片", "gbk", "en", "gbk", None),
        ("Größe", "mac-roman", "en", "mac-roman", None),
        ("图片 \ufffd", "utf-8", "zh-cn", None, None),
        ("图片", "utf-16", "zh-cn", None, None),
    ],
)
def test_only_a_detected_encoding_gets_a_warning(text, saved_as, language, encoding, letters):
    warnings = []
    (row,) = read_rows(f"title,text\na,{text}".encode(saved_as), language, encoding, warnings)
    assert row.cells["text", ""] == text
    assert [one.split("'")[1] for one in warnings] == ([letters] if letters else [])


def test_a_header_in_another_code_page_is_refused_with_that_cause():
    with pytest.raises(Refused, match=r"header row.*looks wrong.*CSV UTF-8"):
        read_rows("中文標題,中文內容".encode("big5"), "zh", None, [])


def test_headings_and_warnings():
    warnings = []
    data = "ID,No.,Title (pt-BR),text_de,English,zh,fr title\n1,2,a,b,c,退货,d".encode("gbk")
    (row,) = read_rows(data, "zh-cn", None, warnings)
    assert [" ".join(column) for column in row.cells] == [
        "title pt-br",
        "text de",
        "text en",
        "text zh",
        "title fr",
    ]
    assert [warning.split("'")[1] for warning in warnings] == ["退 货", "ID", "No."]


@pytest.mark.parametrize(
    ("data", "encoding", "cause"),
    [
        (b"", None, "header row"),
        (b"PK\x03\x04", None, "workbook"),
        (b"title,text,answer", None, "two columns"),
        (b"title,text\na,Hello, you", None, "line 2 has more cells"),
        (b'title,text\na,"open\nb,c', None, "line 2: .*quotes"),
        ("title,text\na,Возврат".encode("cp1251"), "utf-8", "line 2 is not text"),
        (b"title,text", "unicode_escape", "cannot read"),
    ],
)
def test_unreadable_files(data, encoding, cause):
    with pytest.raises(Refused, match=cause):
        read_rows(data, "en", encoding, [])
