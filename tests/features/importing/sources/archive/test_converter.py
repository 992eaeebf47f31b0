"""Runs the examples of the manual."""

import re
import runpy

from tests.features.importing.sources.archive.archives import import_archive
from tests.support.processes import ROOT


def test_examples_of_the_manual(db, tmp_path, monkeypatch):
    manual = (ROOT / "docs/developers/archive-format.md").read_text()
    blocks = dict(re.findall(r"```(\w+)\n(.*?)```", manual, re.DOTALL))
    (tmp_path / "tickets.csv").write_text(blocks["csv"])
    (tmp_path / "convert.py").write_text(blocks["python"])
    monkeypatch.chdir(tmp_path)
    runpy.run_path("convert.py")
    folder = tmp_path / "converted"
    added = import_archive(db, folder, dry_run=True).added
    assert (added.customers, added.messages, added.notes, added.open) == (1, 2, 1, 0)

    for name, line in re.findall(r"\| `([\w-]+\.jsonl)` \| `(\{.*\})` \|", manual):
        with (folder / name).open("a") as file:
            print(line, file=file)
    (folder / "files").mkdir()
    (folder / "files/f1.txt").write_text("one lamp")
    report = import_archive(db, folder)
    assert (report.skipped, report.warnings) == ({}, {})
    for kind in ("open", "files", "notes", "ratings", "agents", "labels", "replies"):
        assert getattr(report.added, kind) == 1, kind
    texts = [text for (text,) in db.run("SELECT msg FROM message ORDER BY seq")]
    assert texts[:2] == ["Is the blue lamp in stock?", "Yes, we have one."]
    assert db.run("SELECT customer, assignee FROM conversation") == [("mia", "anna")]
    assert db.run("SELECT ended_at - since FROM ended_wait") == [(300_000,)]
