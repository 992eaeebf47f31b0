"""Spreadsheets as people write them, and imports beside other writes."""

import pytest

from zmqchat.config.sections.data import Masking
from zmqchat.errors import Refused
from zmqchat.features.replies import csv_import, queries, rules
from zmqchat.features.replies.records import COMMAND_LINE
from zmqchat.store.db.transactions import open_database
from zmqchat.store.models import AuditTable

LONG = "What happens to my order if I am not at home when the parcel arrives"


@pytest.fixture
def shop(db):
    with open_database(db.url, may_create=True, masking=Masking()) as transactions:
        yield transactions


def load(shop, *lines, **options):
    data, options = "\n".join(lines).encode(), csv_import.CsvOptions([], **options)
    report = csv_import.import_csv(shop, data, options, COMMAND_LINE)
    assert report.problems == []
    return report


def stored(shop, field):
    return {reply.name: getattr(reply, field) for reply in queries.read(shop.database)}


def test_languages_by_name_and_code(shop):
    report = load(
        shop, "Questions,Answers,Language", "PayPal,Ja,German", "PayPal,Yes,ENG", "x,y,JP"
    )
    assert stored(shop, "texts")["PayPal"] == {"de": "Ja", "en": "Yes"}
    (warning,) = report.warnings
    assert "'jp'" in warning


def test_languages_and_answers_in_other_scripts(shop):
    names = {"zh": "简体中文", "zh-tw": "中文 (繁体)", "en": "英語", "ja": "اليابانية"}
    rows = (f"a,{tag},{name},はい" for tag, name in names.items())
    assert load(shop, "名前,本文,言語,公開", *rows).articles == 1
    assert stored(shop, "texts") == {"a": {tag: tag for tag in names}}


@pytest.mark.parametrize(
    ("header", "warns"),
    [
        ("title zh,title en", False),
        ("title,title en", False),
        ("name,title en,title zh", False),
        ("title en,title zh", True),
        ("title en,title", True),
        ("title en,title de", True),
    ],
)
def test_a_name_that_depends_on_the_order_of_titles_is_reported(shop, header, warns):
    rows = (f"x,{row}" for row in ("a,b,c", "d,e,f"))
    cells = header.count(",") + 2
    report = load(shop, f"text,{header}", *(row[: 2 * cells] for row in rows), language="zh")
    assert report.added == ["a", "d"]
    assert ["'a', names the reply" in warning for warning in report.warnings] == [True] * warns


@pytest.mark.parametrize(
    "sheet",
    [
        "Questions,Answers\nShipping\nWhere?\nHow long?,2 days\nReturns,\nHow long?,30 days",
        "Section,Q,A\nShipping\n,Where?\n,How long?,2 days\nReturns,How long?,30 days",
    ],
)
def test_headings_become_sections(shop, sheet):
    assert "line 3: 'Where?' has no text, and is skipped" in load(shop, sheet).warnings
    assert stored(shop, "section") == {"How long?": "shipping", "How long? (2)": "returns"}
    assert len(load(shop, sheet).unchanged) == 2


def test_an_unfinished_reply_is_not_a_heading(shop):
    assert len(load(shop, "title,text", "a,1", "b", "c,3").warnings) == 1
    assert load(shop, "title,text", "a", "c,4").changed == ["c"]
    assert stored(shop, "section") == {"a": "", "c": ""}
    assert load(shop, "title,text,section", "Why?,1,A", "Why?,,B").added == ["Why?"]


@pytest.mark.parametrize("rows", [("Why?,1,A", "Why?,2,B"), (f"{LONG}?,1", f"{LONG} again?,2")])
def test_questions_with_one_name_stay_apart(shop, rows):
    header = "title,text,section"
    first, second = load(shop, header, *rows).added
    assert load(shop, header, *reversed(rows)).unchanged == [second, first]
    assert load(shop, header, rows[1].replace("2", "3")).changed == [second]
    assert len(load(shop, header, f"{LONG} late?,4").added) == 1
    texts = stored(shop, "texts")
    assert (len(texts), texts[first], texts[second]) == (3, {"en": "1"}, {"en": "3"})


def test_checks_and_previews_hold_no_lock(shop, monkeypatch):
    apply, lines = rules.apply, ["title,text", *(f"{n},x" for n in range(45))]

    def apply_unlocked(*args):
        assert not shop.database.in_transaction()
        return apply(*args)

    monkeypatch.setattr(rules, "apply", apply_unlocked)
    load(shop, *lines, publish=True)
    assert len(stored(shop, "texts")) == AuditTable.select().count(shop.database) == 45
    monkeypatch.setattr(shop, "serialized", None)
    assert load(shop, *lines, "new,x", dry_run=True).added == ["new"]


def test_changes_during_an_import_are_not_lost(shop, monkeypatch):
    key, commit = queries.save(shop, "a", {"en": "old"}).key, queries.LibraryEdit.commit_draft
    edits = ["neu"]

    def commit_late(edit):
        queries.count_use(shop, key)
        if edits:
            queries.save(shop, "a", {"en": "old", "de": edits.pop()}, replaces="a")
        return commit(edit)

    monkeypatch.setattr(queries.LibraryEdit, "commit_draft", commit_late)
    load(shop, "name,text", "a,new")
    (reply,) = queries.read(shop.database)
    assert (reply.texts, reply.uses) == ({"en": "new", "de": "neu"}, 2)
    edits += "123"
    with pytest.raises(Refused, match="try again"):
        load(shop, "name,text", "b,x")
    assert stored(shop, "texts").keys() == {"a"}
