"""The examples that test both parsers of formatted text: Python's and that of the pages."""

from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES

# Texts that must stay as they were typed.
ORDINARY = [
    "2*3*4 = 24, and 2 * 3 * 4 too",
    "2**3**4, x**-1 + y**-2 and (a)*(b)*(c)",
    "snake_case, my_file_name.txt, __init__.py and _private_name",
    "_draft_.txt",
    "Price* plus tax* and a * in the middle * of a line",
    "*.txt and *.md, *.* and src/**/a/**/b",
    "Card **** **** **** 1234, j***@a.example and k***@b.example",
    r"C:\*.txt \\server\_share_ ¯\_(ツ)_/¯ ^_^ -_- *_*",
    "https://a.example/_x_/y_(z)_w?a[]=1&b=*c*d",
    "https://ru.example/Москва_(город)_x",
    "长*宽*高，文件_名_称",
    "שם_קובץ_חדש و 2*3*4",
    "it`s Ann`s",
    "** no ** and **open",
    "**two\nlines**",
    "Thanks\n- Anna",
    "1. Mai\n\n-5 degrees\n-3 degrees",
    "- a bullet\n1. and a number",
    "```\nnever closed",
    "````\nclosed by a shorter fence\n```",
    "[1](2) [x](javascript:alert(1)) [x](data:text/html,a) [x](//a.example) [ ](https://a.example)",
    "[bank](https://bank.example@evil.example) [x](https://) [x](mailto:nobody)",
    "[ww`w`.bank.example](https://evil.example)",
    "[https://bank.example](https://evil.example) [WWW.bank.example](https://evil.example)",
    "<b>&amp;</b> # title > quote ~~no~~",
    "| a | b |\n| --- | --- |\n| 1 | 2 |",
    "no header\n| --- |\u2060\n\u2060~~open",
    "",
]

# Each text with its result in the notation of `describe`.
FORMATTED = [
    ("**a** _b_ *c* ***d*** `e`", "{b:a} {i:b} {i:c} {bi:d} {c:e}"),
    ("**a _b_ c** _**d**_", "{b:a }{bi:b}{b: c} {bi:d}"),
    ("(**a**), _b_. **Note:** 2*3", "({b:a}), {i:b}. {b:Note:} 2*3"),
    ("_snake_case_ **my_file**", "{i:snake_case} {b:my_file}"),
    ("**a **b**", "**a {b:b}"),
    ("`**a** [b](https://c.example)`", "{c:**a** [b](https://c.example)}"),
    ("这是**重点**，iPhone**很好**吗，_斜_。", "这是{b:重点}，iPhone{b:很好}吗，{i:斜}。"),
    ("و**مهم** _שלום_، x", "و{b:مهم} {i:שלום}، x"),
    ("**😀** _😀_", "{b:😀} {i:😀}"),
    ("**https://a.example/x_y_**.", "{b:https://a.example/x_y_}."),
    ("_https://a.example/x_", "{i:https://a.example/x}"),
    ("[a](https://a.example/x_(y)?z[]=1).", "{https://a.example/x_(y)?z[]=1:a}."),
    ("([**a**](http://a.example))", "({http://a.example:a})"),
    ("**[us](mailto:a@b.example)**", "{bmailto:a@b.example:us}"),
    ("[https://a.example](https://a.example)", "{https://a.example:https://a.example}"),
    ("To do:\r\n- **a**\r\n* b\r\n\r\nend", "To do:\nbullet|{b:a}\nbullet|b\n\nend"),
    ("3. a\n7. b\n   - c\n- d\n- e", "number3|a\nnumber7|b\n   - c\nbullet|d\nbullet|e"),
    ("```sh\n- **a**\n\n```\n_b_\n```", "code|- **a**\ncode|\n{i:b}\n```"),
    ("````\n```sh\n_a_\n```\n````\n_b_", "code|```sh\ncode|_a_\ncode|```\n{i:b}"),
    (
        "a\u2060~~_b_~~\u2060 \u2060~~https://a.example/~c~~\u2060",
        "a{is:b} {s:https://a.example/~c}",
    ),
    (
        "|a|b|\n|:-|-:|\u2060\n| **1** | 2\\|3 |\n|| x |\nend",
        "row|a | b\nrow|{b:1} | 2|3\nrow| | x\nend",
    ),
    ("| | |\n| - | - |\u2060\n| - | - |", "row|- | -"),
]
EXAMPLES = [(text, text) for text in ORDINARY] + FORMATTED

# Texts of the maximum size, on which a parser that searches ahead takes quadratic time.
EXPENSIVE = [
    (start + part * MAX_MESSAGE_BYTES)[:MAX_MESSAGE_BYTES]
    for start in ("", "[a](https://a", "https://a", "- a\n")
    for part in ("[", "[a](", "[a](b()", "**a ", "_", "`a", " ", "```b\n", "  a\n")
]


def describe(lines):
    """Write lines of ``(kind, spans, number)`` as one text, with each styled span in braces."""

    def describe_span(text, bold, italic, code, url, struck):
        style = "b" * bold + "i" * italic + "c" * code + "s" * struck + url
        return f"{{{style}:{text}}}" if style else text

    return "\n".join(
        ("" if kind == "text" else f"{kind}{number}|")
        + "".join(describe_span(*span) for span in spans)
        for kind, spans, number, *_ in lines
    )
