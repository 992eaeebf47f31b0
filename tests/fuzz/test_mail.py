"""Damaged mail never makes the parser raise, and its record can always be stored."""

import random

import msgspec
import pytest
from hypothesis import given, seed
from hypothesis import strategies as st

from tests.features.email.reading.mails import (
    LINK,
    PNG,
    file,
    has_signature,
    mail,
    multipart,
    part,
)
from tests.fuzz.hostile import scaled_examples
from zmqchat.features.email.reading.mail import Mail
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.features.email.reading.sign_in_links import remove_links

MAILS = (
    mail(
        multipart(
            "mixed",
            multipart(
                "alternative",
                part(
                    "Gr=FC=\r\n=DFe \r\n> x",
                    "text/plain; charset=latin1; format=flowed",
                    Content_Transfer_Encoding="quoted-printable",
                ),
                part(f'<blockquote><a href="{LINK}">4111 1111 1111 1111</a>', "text/html"),
            ),
            file(PNG[:40], "image/png; name*0*=utf-8''%C3%A4; name*1=.png"),
            file(LINK.encode("utf-16"), "text/plain", "a.txt"),
        ),
        Cc='Team: "Lee, Bo" <bo@straße.de> (Bo);',
        Subject="=?utf-8?B?R3LDvA==?= =?iso-2022-jp?Q?=1B$B$3=1B(B?=",
        Authentication_Results="mx; dmarc=pass (p=none) header.from=home.example",
    ),
    mail(
        multipart(
            "report; report-type=delivery-status",
            part("<ann@home.example>: 550 5.1.1\n\nMessage-ID: <a@b>", "text/plain; charset=utf-7"),
            part("Final-Recipient: rfc822; a@b.example\nAction: failed", "message/delivery-status"),
            part(mail(LINK, References="<a@b> <c@d>"), "message/rfc822"),
        ),
        Return_Path="<>",
    ),
)
FRAGMENTS = (
    *(bytes([byte]) for byte in b"\0\r\n\t \"'\\()<>@,;:=*%&-\x1b\x80\xff"),
    *(b"\r\n\r\n", b"=?", b"?=", b"=?utf-16?B?2AA?=", b"\xff\xfe", b"\xed\xa0\x80", b"+2AA-"),
    *(b"&#0;", b"&#xD800;", b"&#99999999;", b"9" * 30, b"xn--", b"\x1b$B", b"; charset=idna"),
    *(b"\nContent-Transfer-Encoding: base64\n", b"\nContent-Type: message/rfc822\n\n"),
)


def damage(raw: bytes, chance: random.Random) -> bytes:
    for _ in range(chance.randint(1, 12)):
        start, source = chance.randrange(len(raw) + 1), chance.randrange(len(raw) + 1)
        new = chance.choice([b"", raw[source : source + 60], *chance.sample(FRAGMENTS, 4)])
        raw = raw[:start] + new + raw[start + chance.choice([0, 0, 1, 5, 80]) :]
    return raw


@seed(1)
@scaled_examples(3)
@given(st.sampled_from(MAILS), st.integers(0, 2**32), st.booleans())
@pytest.mark.long
def test_damaged_mail(raw, number, mask_cards):
    parsed = parse_mail(damage(raw, random.Random(number)), mask_cards=mask_cards)
    assert msgspec.msgpack.decode(msgspec.msgpack.encode(parsed), type=Mail) == parsed
    assert b"\\u0000" not in msgspec.json.encode(parsed).replace(b"\\\\", b"")
    assert all(one.name for one in parsed.attachments)
    assert parsed.problem or parse_mail(parsed.original).problem is None


@seed(1)
@scaled_examples(2)
@given(
    st.dictionaries(
        st.integers(0, len(LINK) - 1),
        st.sampled_from(["{0}\n> ", "{0}=\r\n", "{0} ", "%{1:02X}", "%25{1:02x}", "&#{1};"]),
        max_size=40,
    )
)
def test_any_mix_of_breaks_and_escapes_in_a_link(changes):
    link = "".join(changes.get(at, "{0}").format(char, ord(char)) for at, char in enumerate(LINK))
    cleaned = remove_links(f"Hello\n{link}\n\nBye. Ann")
    assert not has_signature(cleaned)
    assert cleaned.startswith("Hello\n")
    assert cleaned.endswith("\nBye. Ann")
