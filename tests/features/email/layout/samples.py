"""Random mails whose words are numbered, so that a lost or added one shows."""

import itertools
import re

from tests.features.email.reading.mails import multipart, part

WORD = re.compile(r"-?w\d+")
INLINE = [  # as HTML, and as mail programs write it in the plain part
    ("{}", "{}"),
    ("<b>{}</b>", "*{}*"),
    ("<i>{}</i>", "/{}/"),
    ("<s>{}</s>", "{}"),
    ("<mark>{}</mark>", "{}"),
    ("<font color=white>😀 {}</font>", "😀 {}"),
    ('<a href="https://a.example/x">{}</a>', "{}<https://a.example/x>"),
    ("[{}]", "[{}]"),
    ("({}) | *", "({}) | *"),
    ('<img src="cid:p"> {}', "[cid:p] {}"),
    ("{}<br>", "{}\n"),
]
BLOCKS = [
    ("<p>{} {} {}</p>", "{} {} {}\n"),
    ("<ol><li>{}<li>{}<li>{}</ol>", "1. {}\n2. {}\n3. {}"),
    ("<blockquote>{}</blockquote><p>{} {}</p>", "> {}\n\n{} {}"),
    ("<table border=1><tr><td>{}<td><td>{}<tr><td colspan=3>{}</table>", "{}\n{}\n{}"),
    ("<table border=1><caption>{}</caption><tr><th>{}<th>{}</table>", "{}\n{}: {}"),
]


def alternatives(plain, markup):
    rich = part(markup, "text/html; charset=utf-8")
    return multipart("alternative", part(plain), rich) if plain else rich


def make_sample(chance, blocks):
    """Return the plain text and the HTML. Each may have words that the other one lacks."""
    words = (f"{chance.choice(['', '-'])}w{number}" for number in itertools.count())

    def make_inline():
        markup = plain = next(words)
        for outer, signs in chance.sample(INLINE, 2):
            markup, plain = outer.format(markup), signs.format(plain)
        if chance.random() < 0.1:
            plain += chance.choice([" [{}]", " <https://{}.example>"]).format(next(words))
        if chance.random() < 0.05:
            markup += f"<span hidden>{next(words)}</span>"
        return markup, plain

    plain = markup = ""
    for outer, signs in chance.choices(BLOCKS, k=blocks):
        markups, plains = zip(*(make_inline() for _ in range(3)), strict=True)
        markup += outer.format(*markups)
        plain += signs.format(*plains) + "\n"
    return plain, markup
