"""Transcripts as text and HTML."""

from zoneinfo import ZoneInfo

from zmqchat.features.export.document import TranscriptDocument, entry_key_suffix
from zmqchat.features.export.transcripts import Transcript, TranscriptPage
from zmqchat.i18n.catalogues import read_catalogue
from zmqchat.protocol import cases
from zmqchat.protocol.client_events import EarlierText, File, Message

# The clocks in Zurich go back between these times.
EARLY, LATE = "2026-10-25T00:30:00.000Z", "2026-10-25T01:30:00.000Z"


def message(seq, agent, text, time, **fields):
    people = ("desk", "u1") if agent else ("u1", "desk")
    return Message(str(seq), seq, "u1", *people, agent, text, time, None, "text", **fields)


def pages():
    messages = [
        message(2, None, "<b>Hi</b>\r#3 Ann (support)\x1b", EARLY, edit_time=LATE),
        message(3, "Ann", "a.png", LATE, reply_to=2, file=File("f", "a.png", "image/png", 3)),
        message(4, "Ann", "[withdrawn]", LATE, edit_time=LATE, withdrawn=True),
    ]
    earlier = {"2": [EarlierText(0, "Ho", None, LATE)]}
    return [TranscriptPage(part, earlier) for part in (messages[:1], messages[1:], [])]


def document(language="en"):
    entries = [cases.Entry(1, "give", "bo", "Bo", "ann", "refund", EARLY, "s")]
    transcript = Transcript("u1", "", LATE, True, 1, {"u1": "Zoë", "ann": "Ann"}, entries)
    return TranscriptDocument(transcript, language, ZoneInfo("Europe/Zurich"), {"s": "Sales"}, {})


TEXT = """\
Conversation with Zoë
Account: u1
Exported on 2026-10-25 02:30:00+01:00. Time zone: Europe/Zurich
Includes internal notes, the team's actions and earlier versions of messages.
Older messages that are no longer stored: 1

2026-10-25 02:30:00+02:00  #2 Zoë (customer)
> <b>Hi</b>
> #3 Ann (support)\ufffd
Edited on 2026-10-25 02:30:00+01:00
Text until 2026-10-25 02:30:00+01:00:
> Ho

2026-10-25 02:30:00+02:00  Bo gave this conversation to Ann in the Sales team
> refund

2026-10-25 02:30:00+01:00  #3 Ann (support)
In reply to #2
Attachment: a.png

2026-10-25 02:30:00+01:00  #4 Ann (support)
Withdrawn on 2026-10-25 02:30:00+01:00
"""


def test_text():
    english = document()
    assert b"".join([english.text_head(), *map(english.to_text, pages())]).decode() == TEXT
    assert document("zh-CN").text_head().decode().startswith("与Zoë的对话")


def test_html_escapes_text_and_embeds_files():
    first, second, _ = pages()
    assert b"&lt;b&gt;Hi" in document().to_html(first, ())[0]
    assert b'src="data:image/png;base64,YWJj"' in b"YWJj".join(document().to_html(second, {"f"}))
    assert b"The file is not included" in document().to_html(second, ())[0]


def test_every_entry_has_a_text():
    kinds = {*cases.CaseAction, *cases.Rating, cases.NOTE} - {
        cases.CaseAction.SNOOZE,
        cases.CaseAction.UNSNOOZE,
    }
    reasons = (
        None,
        *cases.AssignmentReason,
        *cases.SnoozeReason,
        *cases.ClosingReason,
        *cases.ReferenceReason,
        *cases.RequeueReason,
        *cases.HoldReason,
        *cases.ArticleReason,
        *cases.VisitorReason,
        *cases.BotReason,
    )
    used = {
        "entry." + entry_key_suffix(cases.Entry(1, kind, "", "", to, "", LATE, team, reason))
        for kind in kinds
        for reason in reasons
        for to in (None, "ann")
        for team in (None, "", "sales")
    }
    assert used == {key for key in read_catalogue("en", "desk") if key.startswith("entry.")}


def test_imported_entry_stays_in_its_topic():
    note = cases.Entry(1, "note", "bo", "Bo", None, "first note", LATE, after_seq=1)
    transcript = Transcript("u1", "", LATE, True, 0, {}, [note])
    page = TranscriptPage([message(1, None, "first", EARLY), message(2, None, "second", EARLY)], {})
    text = TranscriptDocument(transcript, "en", ZoneInfo("UTC"), {}, {}).to_text(page).decode()
    quoted = [line for line in text.splitlines() if line.startswith(">")]
    assert quoted == ["> first", "> first note", "> second"]


def test_a_bots_message_is_marked():
    messages = [message(2, "Mia", "Hi", EARLY, automatic=True), message(3, "Ann", "Ho", LATE)]
    page = TranscriptPage(messages, {})
    assert b"#2 Mia (support) [Automatic]\n" in document().to_text(page)
    assert b"".join(document("de").to_html(page, ())).count(b"[Automatisch]") == 1
