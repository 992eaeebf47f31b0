"""No sign-in link or token is left in anything that is read from a mail."""

import base64
import html
import quopri

import jwt
import pytest

from tests.features.email.reading.mails import (
    LINK,
    PNG,
    TOKEN,
    broken,
    file,
    has_signature,
    mail,
    multipart,
    part,
    proofpoint_2,
    proofpoint_3,
    read_everything,
    safe_link,
)
from zmqchat.features.email.reading import sign_in_links
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.features.email.reading.sign_in_links import REMOVED, remove_links

ONE_TIME = "https://chat.shop.example/sign-in?invited#link=AB3dEf6hIj9lMn2pQr5tUv8xYz1-_c4e"
MIMECAST = "https://url.uk.m.mimecastprotect.com/s/Ab3dC9xYzQf5kLm2?domain=chat.shop.example"


def in_base64(link):
    return f"https://scanner.example/?u={base64.urlsafe_b64encode(link.encode()).decode()}&i=1"


WRAPPERS = {
    "plain": str,
    "escaped": html.escape,
    "entities": lambda link: "".join(f"&#{ord(char)};" for char in link),
    "all percent-encoded": lambda link: "".join(f"%{ord(char):02x}" for char in link),
    "quoted-printable": lambda link: quopri.encodestring(link.encode()).decode(),
    "Safe Links": safe_link,
    "Safe Links twice": lambda link: safe_link(safe_link(link)),
    "Proofpoint 2": proofpoint_2,
    "Proofpoint 3": proofpoint_3,
    "Proofpoint in Safe Links": lambda link: safe_link(proofpoint_2(link)),
    "base64": in_base64,
}


@pytest.mark.parametrize("wrapper", WRAPPERS)
@pytest.mark.parametrize("link", [LINK, f"{LINK}&rating=5&seq=2", ONE_TIME, TOKEN])
def test_a_link_is_replaced_and_the_text_around_it_stays(wrapper, link):
    cleaned = remove_links(f"Open: {WRAPPERS[wrapper](link)}\nThanks. See you")
    assert cleaned.startswith("Open: ")
    assert cleaned.endswith(f"{REMOVED}\nThanks. See you")
    left = cleaned.removeprefix("Open: ").partition(REMOVED)[0]
    assert len(left) <= len(WRAPPERS[wrapper]("https://chat.shop.example"))
    assert remove_links(cleaned) == cleaned


@pytest.mark.parametrize(
    "gap",
    ["\n", "\r\n> > ", "\nAL> ", "\n: ", "=\r\n", " ", "!\n ", "<wbr>", "<br>&gt; ", "\u200b"],
)
@pytest.mark.parametrize("wrap", [str, safe_link, proofpoint_2, proofpoint_3])
def test_a_link_may_be_broken_anywhere(gap, wrap):
    for width in (7, 30, 61, 72, 76):
        cleaned = remove_links(f"Before\n{broken(wrap(LINK), width, gap)}\nThanks. See you")
        assert not has_signature(cleaned.replace(gap, "")), width
        assert cleaned.startswith("Before\n")
        assert cleaned.endswith("\nThanks. See you"), width


@pytest.mark.parametrize("offset", range(3))
def test_base64_within_a_text_is_removed(offset):
    """Some servers paste the source of the returned mail into their bounce."""
    block = base64.encodebytes(f"{'x' * offset}Open: {LINK}\nBye".encode()).decode()
    cleaned = remove_links(f"Your mail:\n\n{block}\nThe end")
    assert cleaned.endswith(f"{REMOVED}\n\nThe end")
    assert len(cleaned) < 200


def test_an_incomplete_link_takes_no_text_with_it():
    text = "\nPlease call me\ntomorrow. My number is in the order that I have sent you last week"
    assert remove_links(LINK[:120] + text) == REMOVED + text


def test_a_token_is_removed_without_its_constant_start():
    assert remove_links(TOKEN.partition(".")[2]) == REMOVED


def test_a_link_is_found_across_the_windows_of_a_long_text():
    filler = "word " * (sign_in_links._WINDOW_CHARS // 5 - 30)
    assert remove_links(f"{filler}{LINK} and {LINK}") == f"{filler}{REMOVED} and {REMOVED}"


@pytest.mark.parametrize(
    "text",
    [
        "https://files.example/?token="
        + jwt.encode({"sub": "ann", "file": 7}, jwt.Key.load("k" * 32, "HS256")),
        safe_link("https://shop.example/tents?colour=red#reviews"),
        "https://chat.shop.example/mail and https://chat.shop.example/sign-in#name=ann",
        "100% sure: a=3D, &amp; <b>x</b>",
    ],
)
def test_other_links_stay(text):
    assert remove_links(text) == text


def test_a_link_that_hides_its_target_stays_only_if_it_names_another_domain():
    assert remove_links(f"{MIMECAST}\nAB1234") == f"{REMOVED}\nAB1234"
    assert remove_links(MIMECAST, ["chat.shop.example"]) == REMOVED
    assert remove_links(MIMECAST.partition("?")[0], ["other.example"]) == REMOVED
    assert remove_links(MIMECAST, ["other.example"]) == MIMECAST


def encoded_words(text):
    return "\r\n ".join(
        f"=?utf-8?B?{base64.b64encode(text[start : start + 40].encode()).decode()}?="
        for start in range(0, len(text), 40)
    )


QUOTED = f"Thanks!\n\nOn 15 Jan 2027, Shop <support@shop.example> wrote:\n> Open: {LINK}\n"
INNER = mail(file(LINK.encode(), "text/plain"), List_Unsubscribe=f"<{LINK}>")
PLACES = {
    "folded text": mail(QUOTED),
    "quoted-printable": mail(
        part(quopri.encodestring(QUOTED.encode()), Content_Transfer_Encoding="quoted-printable")
    ),
    "flowed": mail(part(broken(LINK, 60, " \r\n"), "text/plain; format=flowed; delsp=yes")),
    "UTF-16": mail(file(LINK.encode("utf-16"), "text/plain; charset=utf-16")),
    "HTML that is not shown": mail(
        multipart("alternative", part("Hi"), part(f'<a href="{LINK}">Open</a>', "text/html"))
    ),
    "markup within": mail(part(broken(LINK, 9, "<b class=x></b><!-- -->"), "text/html")),
    "subject": mail(Subject=encoded_words(LINK)),
    "other header": mail(X_Note=broken(LINK, 70, "\r\n ")),
    "sender's name": mail(From=f'"{TOKEN}" <ann@home.example>'),
    "file name": mail(file(PNG, f'image/png; name*0="{TOKEN[:99]}";\r\n name*1="{TOKEN[99:]}"')),
    "attached mail": mail(multipart("mixed", part("See this"), part(INNER, "message/rfc822"))),
    "mail as a file": mail(file(INNER, "application/octet-stream", "saved.eml")),
    "returned headers": mail(part(f"List-Unsubscribe: <{LINK}>\r\n", "text/rfc822-headers")),
    "text file": mail(file(broken(LINK, 70, "\n").encode(), "application/octet-stream", "a.log")),
    "UTF-16 file": mail(file(broken(LINK, 70, "\n").encode("utf-16"), "text/plain", "a.txt")),
    "PDF": mail(file(f"%PDF-1.7\n/URI ({LINK})".encode(), "application/pdf", "a.pdf")),
    "Outlook's format": mail(file(b"\xd0\xcf\0" + LINK.encode("utf-16-le"), "a/b", "a.msg")),
    "mail with too many parts": mail(multipart("mixed", *[part("x")] * 201), Subject=TOKEN),
}


@pytest.mark.parametrize("place", PLACES)
def test_nothing_in_the_record_has_the_token(place):
    parsed = parse_mail(PLACES[place])
    assert parsed.had_token
    assert not has_signature(read_everything(parsed))
    assert not parse_mail(parsed.original).had_token


def test_text_outside_of_the_parts_is_not_in_the_original():
    parsed = parse_mail(mail(multipart("mixed", part("Hi")) + LINK.encode()))
    assert not has_signature(read_everything(parsed))


def test_files_change_only_where_the_link_was():
    pdf, text = f"%PDF-1.7\n({LINK})\nxref".encode(), b"caf\xe9\r\n%s\r\n"
    parts = file(pdf, "application/pdf", "a.pdf"), file(text % LINK.encode(), "text/plain", "a.txt")
    first, second = parse_mail(mail(multipart("mixed", *parts))).attachments
    assert first.content == pdf.replace(TOKEN.encode(), b"x" * len(TOKEN))
    assert second.content == text % REMOVED.encode()


@pytest.mark.parametrize(
    "raw",
    [
        mail("Card 4111 1111 1111 1111"),
        mail(Subject="=?utf-8?Q?Card_4111_1111_1111_1111?="),
        mail(part("4111&nbsp;<b>1111</b> 1111 1111", "text/html")),
        mail(multipart("alternative", part("Hi"), part("4111 1111 1111 1111", "text/html"))),
        mail(part(mail("4111 1111 1111 1111"), "message/rfc822")),
    ],
    ids=["text", "subject", "markup within", "HTML that is not shown", "attached mail"],
)
def test_card_numbers_are_masked_in_the_original_too(raw):
    masked, plain = parse_mail(raw, mask_cards=True), parse_mail(raw)
    assert "4111" not in read_everything(masked)
    assert "•••• 1111" in read_everything(masked)
    assert "4111" in read_everything(plain)
    assert masked.identity == plain.identity
