"""The numbers in the report."""

from tests.features.importing.loading.histories import counts, history, run


def test_the_notes_of_skipped_messages_are_reported(db):
    run(db, history("q5"))
    report = run(db, history("q1 n2 n3", "q5 n6"))
    assert (report.added.notes, counts(report.skipped)) == (1, {"newer_messages": 3})
