"""Doubtful words, senders and hours stay valid, and get a warning."""

from pathlib import Path

from zmqchat.cli.diagnosis.checks import check_stored_settings
from zmqchat.config import load

NODES = "nodes: [{name: a, http: '127.0.0.1:8001', mesh: 'tcp://127.0.0.1:5601'}]\n"


def test_a_list_in_one_item_stays_a_phrase(tmp_path):
    words = ["invoice, refund", "1,000 euros"]
    file = tmp_path / "nodes.yaml"
    file.write_text(f"{NODES}teams: [{{id: billing, name: Billing, words: {words}}}]")
    warnings = []
    assert load(file, warnings=warnings).teams[0].words == words
    (warning,) = warnings
    assert "'invoice, refund' matches only as one phrase" in warning


def test_the_doctor_names_stored_halves_of_an_entry(run):
    rules = "words: ['1', 000 euros, '404', '500'], senders: [a.de, pay@a.de, b.de, c@c.de]"
    Path("nodes.yaml").write_text(NODES)
    Path("settings.yaml").write_text(f"teams: [{{id: billing, name: Billing, {rules}}}]")
    assert run("settings", "import", "settings.yaml").code == 0
    _, number, sender = check_stored_settings(load(Path("nodes.yaml")))
    assert "'1' and '000 euros' are two words" in number.text
    assert "a.de matches all its senders" in sender.text


def test_hours_without_pm_keep_their_meaning_in_a_file(run):
    hours, readings = "support: {hours: {mon: '9:00-5:00'}}", '"9:00-17:00" for the afternoon, or'
    Path("nodes.yaml").write_text(NODES + hours)
    checked = run("config", "check")
    assert checked.code == 0
    assert any(readings in line and "line 2" in line for line in checked.err)

    Path("nodes.yaml").write_text(NODES)
    Path("old.yaml").write_text(hours)
    assert any(readings in line for line in run("settings", "import", "old.yaml").err)
    assert "mon: 09:00-05:00" in run("settings", "export").out
