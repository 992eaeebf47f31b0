"""`zmqchat mail inspect`."""

import json
from pathlib import Path

from tests.features.email.reading.mails import LINK, PNG, file, mail, multipart, part

TEXT = f"Yes\x1b[2J\u202e!\n\nOn 14 Jan 2027, Shop <support@shop.example> wrote:\n> Open {LINK}"
REPLY = mail(multipart("mixed", part(TEXT), file(PNG, "image/png", "tent.png")))


def test_json(run):
    Path("a.eml").write_bytes(REPLY)
    code, out, err = run("mail", "inspect", "a.eml", "--json")
    shown = json.loads(out)
    assert (code, err, shown["kind"], shown["attachments"]) == (0, [], "reply", ["tent.png"])
    assert shown["text"].startswith("Yes")
    assert shown["folded"].endswith("Open [link removed]")
    assert shown["from"] == {"address": "ann@home.example", "name": "Ann Lee"}


def test_text_without_control_characters(run):
    Path("a.eml").write_bytes(REPLY)
    code, out, _ = run("mail", "inspect", "a.eml")
    assert code == 0
    assert "From:         Ann Lee <ann@home.example>\n" in out
    assert "Attachment:   tent.png (image/png, 264 bytes)\n" in out
    assert out.index("--- Text ---\nYes") < out.index("--- Folded ---\nOn 14 Jan")
    assert "\x1b" not in out
    assert "\u202e" not in out + run("mail", "inspect", "a.eml", "--json").out


def test_a_file_that_is_no_mail(run):
    Path("a.png").write_bytes(PNG)
    code, out, _ = run("mail", "inspect", "a.png")
    assert code == 1
    assert "is not a mail" in out


def test_a_missing_file(run):
    code, _, err = run("mail", "inspect", "a.eml")
    assert code == 2
    assert "No such file" in err[0]
