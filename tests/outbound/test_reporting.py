"""Which delivery failures are logged."""

from zmqchat.outbound import reporting


def test_a_lasting_failure_is_logged_once_among_many_receivers(monkeypatch, caplog):
    monkeypatch.setattr(reporting, "MAX_RECEIVERS", 3)
    reporter = reporting.Reporter()
    for number in range(10):
        reporter._log("broken", "timeout")
        reporter._log(f"working {number}", None)
    assert caplog.messages == ["broken: delivery failed: timeout"]
    assert len(reporter._logged) == 3
