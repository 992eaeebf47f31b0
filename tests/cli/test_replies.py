"""`zmqchat replies import`, and replies in `zmqchat settings export` and `import`."""

import base64
from pathlib import Path

import yaml

from tests.features.replies.samples import picture_of_size
from zmqchat.cli.common import SUCCESS, USAGE


def import_file(run, group, text, *options):
    Path("file").write_text(text, encoding="utf-8")
    return run(group, "import", "file", *options)


def exported(run):
    return yaml.safe_load(run("settings", "export").out)


def test_csv_adds_and_updates_all_rows_or_none(run):
    run("init")
    run("db", "migrate")
    file = (
        "name,language,title,text,section,public,questions\n"
        "back,,Returns,30 days,Orders,WAHR,Swap? | Refund?\n"
        "back,Deutsch,Rückgabe,30 Tage,Bestellungen,,Umtausch?\n"
        ",,Hello,Hi {name},orders\n"
    )
    invalid = "a,,,x,,maybe\nb,,,{name},,yes\nback,,,other\nc\n,,,x\nd,Klingon,,x\n"
    failed = import_file(run, "replies", file + invalid)
    assert failed.code == USAGE
    assert [line.split(": ")[1] for line in failed.err[:-1]] == [f"line {n}" for n in range(5, 11)]
    assert "Would import 2 replies (1 public)" in import_file(run, "replies", file, "--dry-run").out
    assert "replies" not in exported(run)
    assert import_file(run, "replies", file).code == SUCCESS
    assert "1 changed" in import_file(run, "replies", "name;fr\nback;30 jours").out
    assert "2 unchanged" in import_file(run, "replies", file).out
    document = exported(run)
    titles = {"en": "Orders", "de": "Bestellungen"}
    assert document["reply_sections"] == [{"key": "orders", "titles": titles}]
    assert document["replies"][0] == {
        "name": "back",
        "titles": {"en": "Returns", "de": "Rückgabe"},
        "texts": {"en": "30 days", "de": "30 Tage", "fr": "30 jours"},
        "public": True,
        "slug": "returns",
        "section": "orders",
        "sites": [],
        "questions": ["Swap?", "Refund?", "Umtausch?"],
    }


def test_settings_include_replies_sections_and_pictures(run):
    run("init")
    run("db", "migrate")
    key = "4111111111111111" + "a" * 16
    texts = {"no": f"## Kart\n![]({'/api/pictures/' + key})", "en": "note:x #1\n\n  y"}
    reply = {"name": "404", "titles": {}, "texts": texts, "public": True, "slug": "map"}
    reply |= {"section": "shop", "sites": [], "questions": ["yes"]}
    document = {
        "reply_sections": [{"key": "shop", "titles": {"en": "Our shop"}}],
        "replies": [reply],
        "reply_pictures": {key: base64.b64encode(picture_of_size(100)).decode()},
    }
    for invalid, cause in (
        ({"replies": [reply, reply]}, "replies[1]: duplicate name"),
        ({"replies": [reply | {"visible": False}]}, "unknown field"),
        ({"reply_pictures": {key: "AAAA"}}, "expected a PNG"),
        ({"reply_sections": []}, "no section"),
        ({"routing": {"default_team": "unknown"}}, "default_team"),
    ):
        text = yaml.safe_dump(document | {"retention": {"files_days": 9}} | invalid)
        assert cause in import_file(run, "settings", text).err[0]
        assert not exported(run).keys() & {"retention", *document}
    before = exported(run)
    assert import_file(run, "settings", yaml.safe_dump(document)).code == SUCCESS
    saved = run("settings", "export").out
    assert import_file(run, "settings", "replies: [{name: renamed, slug: map}]").code == SUCCESS
    assert import_file(run, "settings", saved).code == SUCCESS
    assert exported(run) == before | document
