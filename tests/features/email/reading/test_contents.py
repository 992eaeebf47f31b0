"""Alternative texts, and contents that are wrapped or badly labelled."""

import binascii
import datetime

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, pkcs7

from tests.features.email.reading import mails
from tests.features.email.reading.mails import GIF, LINK, file, mail, multipart, part
from zmqchat.features.email.intake.content import make_text
from zmqchat.features.email.reading.mail import MailAddress, MailFile
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.protocol.formatted_text import MARK, strike, write_table

FIELDS = "Order: 4711\nSize: M"
FORM = "<table><tr><th>Order<td>4711<tr><th>Size<td>M</table>"


def sign(content):
    key, name = ec.generate_private_key(ec.SECP256R1()), x509.Name.from_rfc4514_string("CN=Ann")
    now = datetime.datetime.now(datetime.UTC)
    certificate = x509.CertificateBuilder(name, name, key.public_key(), 1, now, now).sign(
        key, SHA256()
    )
    builder = pkcs7.PKCS7SignatureBuilder(content).add_signer(certificate, key, SHA256())
    return builder.sign(Encoding.DER, [pkcs7.PKCS7Options.Binary])


@pytest.mark.parametrize(
    ("plain", "markup", "text", "is_folded"),
    [
        ("View this message in your browser.", "Cancel it", "Cancel it", True),
        ("Red\n> Red\n> or not?", "Blue<blockquote>Red<br>or not?", "Red\n\nBlue", False),
        ("1. a cap", "<ol type=a><li>a cap", "a. a cap", False),
        ("&nbsp;", "Cancel it", "Cancel it", False),
        ("Cancel", "Cancel it", "Cancel it", False),
        ("Please cancel it", "Scanned", "Please cancel it\n\nScanned", False),
        ("2 caps\n[cid:logo]", "<s>2 caps</s>", strike("2 caps"), False),
        ("S\nM\n2", "<table><th>S<th>M<tr><td><td>2", write_table([["S", "M"], ["", "2"]]), False),
        (strike("typed"), "typed", "~~typed~~", False),
    ],
)
def test_the_alternative_that_says_more_is_read(plain, markup, text, is_folded):
    content = multipart("alternative", part(plain), part(markup, "text/html"))
    parsed = parse_mail(mail(content, Subject="Re: Caps"))
    assert (parsed.text, plain in parsed.folded) == (text, is_folded)


def read_alternatives(plain, markup):
    return parse_mail(mail(multipart("alternative", part(plain), part(markup, "text/html")))).text


def test_a_form_keeps_its_plain_text():
    assert read_alternatives(FIELDS, FORM) == FIELDS
    assert read_alternatives(FIELDS, f"Return{FORM}Urgent") == f"Return\n\n{FIELDS}\n\nUrgent"


@pytest.mark.parametrize(
    ("plain", "markup"),
    [
        ("Order: 4711", FORM),
        ("Order: 47110\nSize: M", FORM),
        ("Order Size\n4711 M", FORM),
        ("Order: 4711\nSize:", FORM.replace("M", "&check;")),
        (FIELDS, FORM.replace("4711", "-4711")),
        (f"{FIELDS} https://a.example/1", FORM.replace("M", "M https://a.example/11")),
        (FIELDS, FORM.replace("M", "<s>M</s>")),
        (f"{FIELDS}\nPlease send it", f"{FORM}Please never send it"),
        ("Size Chest\nM 96", "<table><tr><th>Size<th>Chest<tr><td>M<td>96"),
        ("Cap M 2\nHat S 1", "<table><tr><td>Cap<td>M<td>2<tr><td>Hat<td>S<td>1"),
    ],
)
def test_other_tables_stay_tables(plain, markup):
    assert f"--- |{MARK}" in read_alternatives(plain, markup)


def test_opaquely_signed_mail_is_opened_and_cleaned():
    signed = sign(multipart("mixed", part(f"Cancel {LINK}"), file(GIF, "image/gif", "a.gif")))
    parsed = parse_mail(mail(file(signed, "application/pkcs7-mime", "smime.p7m")))
    for one in (parsed, parse_mail(parsed.original)):
        assert one.text == "Cancel [link removed]"
        assert one.attachments == (MailFile("a.gif", "image/gif", GIF),)
    assert not mails.has_signature(mails.read_everything(parsed))


def test_a_signed_document_stays_a_file():
    signed = sign(part("<Invoice/>"))
    parsed = parse_mail(mail(file(signed, "application/pkcs7-mime", "invoice.xml.p7m")))
    assert parsed.attachments[0].content == signed


@pytest.mark.parametrize(
    ("mime", "name"), [("ms-tnef", "winmail.dat"), ("pkcs7-mime", "smime.p7m")]
)
def test_a_package_that_is_not_opened_is_explained(mime, name):
    parsed = parse_mail(mail(file(b"0\x82\0\1", f"application/{mime}")))
    assert parsed.attachments[0].name == name
    assert f"[not read: {name} is " in make_text(parsed, has_new_subject=False)


def test_a_mail_that_is_forwarded_as_a_file_is_also_text():
    inner = part(mail(f"Cancel {LINK}"), "message/rfc822")
    parsed = parse_mail(mail(multipart("mixed", part("See this."), inner), Subject="Fwd: Order"))
    assert parsed.text.startswith("See this.\n\n---------- Forwarded message ----------\nFrom: Ann")
    assert parsed.text.endswith("\n\nCancel [link removed]")
    assert [one.name for one in parsed.attachments] == ["My order.eml"]


def test_a_uuencoded_file():
    parsed = parse_mail(
        mail(f"Grüße\nbegin 644 ä b.gif\n{binascii.b2a_uu(GIF).decode()}`\nend\nAnn")
    )
    for one in (parsed, parse_mail(parsed.original)):
        assert one.text == "Grüße\n\nAnn"
        assert one.attachments == (MailFile("ä b.gif", "image/gif", GIF),)


@pytest.mark.parametrize(
    ("text", "codec"), [("我的订单在哪里 王喆", "gbk"), ("Größe für Füße", "cp1252")]
)
def test_a_missing_charset(text, codec):
    assert parse_mail(mail(part(text.encode(codec), "text/plain"))).text == text


@pytest.mark.parametrize("sender", ['"Ann Lee" ann@home.example>', "Ann Lee ann@home.example"])
def test_a_sender_without_brackets(sender):
    assert parse_mail(mail(From=sender)).sender == MailAddress("ann@home.example", "Ann Lee")


@pytest.mark.parametrize("gap", ["\n", " "])
def test_the_header_of_notes_has_no_colons(gap):
    head = f"Shop <support@shop.example>\n04/05/26 10:00\n\nTo{gap}Ann\ncc\n\nSubject{gap}Order"
    assert parse_mail(mail(f"Yes.\n\n{head}\n\nOld text", Subject="Re: Order")).text == "Yes."
