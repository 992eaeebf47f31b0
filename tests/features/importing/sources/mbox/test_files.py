"""The variants of the mbox format, and of folder names."""

import mailbox
from pathlib import Path

import pytest

from tests.features.email.reading.mails import mail
from zmqchat.features.email.reading.mime import read_head
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.sources.mbox import files, folders

FIRST = "From: a@b.example\n\nFrom me:\nNote: none\n\nFrom Mon Jan 5 09:00 on\nI am away\n"
SECOND = "From: c@d.example\n\n" + "x" * 2**16 + "From \nTo: e\n"


def read(path):
    (path,) = files.list_files([path, path])
    return [files.read_mail(path, span) for span in files.find_mails(path, lambda _: None)]


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
@pytest.mark.parametrize(
    "line",
    [
        "From 182625943453455425@xxx Tue Mar 11 01:31:25 +0000 2025",
        "From - Mon Jan  5 09:00:00 2026",
        "From - Mon, 05 Jan 2026 09:00:00 GMT",
        "From ann@home.example  Mon Jan 05 09:00 2026",
        "From ",
    ],
)
def test_only_separators_end_a_mail(tmp_path, line, newline):
    (path := tmp_path / "Inbox").write_text(
        f"\ufeff\n{line}\n{FIRST}{line}\n{SECOND}", newline=newline
    )
    assert read(path) == [one.replace("\n", newline).encode() for one in (FIRST, SECOND)]


def test_reads_what_the_standard_library_has_escaped(tmp_path):
    box = mailbox.mbox(path := tmp_path / "a.mbox")
    assert read(path) == []
    box.add(FIRST)
    box.add(FIRST)
    box.close()
    assert read(path) == [f"{FIRST}\n".encode()] * 2


def test_other_files_are_refused_by_name(tmp_path):
    (tmp_path / "takeout.zip").write_bytes(b"PK\3\4...")
    (tmp_path / "one.eml").write_text(FIRST)
    (tmp_path / "mail.pst").write_bytes(b"!BDN...")
    for name, error in {
        "mail.pst": "mail.pst: Outlook.* Thunderbird",
        "takeout.zip": "takeout.zip: .* unpack it",
        "one.eml": "one.eml, line 1: not an mbox file",
        "missing": "missing: no such file",
        ".": "contains no mbox file",
    }.items():
        with pytest.raises(BadImport, match=error):
            read(tmp_path / name)


@pytest.mark.parametrize(
    ("path", "headers", "expected"),
    [
        ("/trash/All mail Including Spam and Trash.mbox", {}, "OTHER"),
        ("a", {"X_Gmail_Labels": 'Inbox,"Orders,Spam",Draft contracts'}, "OTHER"),
        ("a", {"X_Gmail_Labels": "=?UTF-8?Q?Archiviert,Entw=C3=BCrfe?="}, "DRAFTS"),
        ("a", {"X_Gmail_Labels": "Sent,\r\n Trash"}, "TRASH"),
        ("a", {"X_Mozilla_Status": "0009"}, "TRASH"),
        ("a", {"X_Mozilla_Status": "?", "X_Mozilla_Status2": "00200000"}, "TRASH"),
        ("a", {"X_Mozilla_Draft_Info": "internal/draft"}, "DRAFTS"),
        ("a", {"X_Unsent": "1", "Received": "by mx"}, "OTHER"),
        ("Sent-1", {}, "SENT"),
        ("INBOX.Drafts", {}, "DRAFTS"),
        ("Entwu\u0308rfe.mbox/mbox", {}, "DRAFTS"),
        ("Trash.sbd/Old", {}, "TRASH"),
        ("Junk.mbox", {}, "SPAM"),
    ],
)
def test_folders(path, headers, expected):
    names = folders.list_names(Path(path))
    assert folders.find_folder(names, read_head(mail(**headers))).name == expected
