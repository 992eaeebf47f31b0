"""The behaviour that both readers share."""

import pytest

from tests.features.importing.sources.remote.reading import Reading
from tests.support.messengers.service import Response
from zmqchat.features.importing.format.errors import BadImport


def test_everything_comes_along(desk):
    desk.fill(3)
    desk.page_size = 3
    read = Reading(desk)
    first = read.histories[0]
    assert read.texts[:3] == ["Where is order 1?", "It ships today.", "Can I return it?"]
    assert read.notes == ["Private: the warehouse lost it"] * 3
    assert [one.conversation.done for one in read.histories] == [False, True, True]
    assert [topic.labels for topic in first.topics] == [["shipping"], []]
    assert first.account.display_name == "Customer 1"
    assert first.details == {"email": "customer1@example.com", "said": {"fields": {"plan": "pro"}}}
    assert read.messages[0].create_time.isoformat() == "2019-01-01T00:00:00+00:00"
    (agent,), answer, rating = read.catalog.agents, read.messages[1], read.entries[1]
    assert (answer.agent, answer.file.name) == ("Ann", "your receipt.txt")
    assert (rating.kind, rating.msg) == ("good", "Quick help")
    assert agent.name == answer.author == rating.to == first.conversation.assignee
    assert [reply.texts for reply in read.catalog.replies] == [{"en": "Hi {first name}!"}]
    assert (list(read.report.skipped), read.report.warnings) == (["activity"], {})


def test_only_changed_customers_are_fetched_again(desk):
    desk.fill(2)
    conversation = desk.start(3, "Hello")
    desk.resolve(conversation)
    marks = Reading(desk).marks
    desk.requests.clear()
    desk.rate(conversation, 3)
    assert [entry.kind for entry in Reading(desk, marks).entries] == ["bad"]
    assert sum("/conversations/" in request.path for request in desk.requests) == 1


def test_the_file_of_a_note_is_never_a_message(desk):
    desk.note(desk.start(1, "Hi"), "Secret", attachments=[desk.attachment("costs.txt", b"1")])
    read = Reading(desk)
    assert (read.texts, read.notes) == (["Hi"], ["Secret\n\n[costs.txt]"])
    assert read.report.skipped["unsupported"].count == 1


def test_rate_limits_and_brief_failures_are_retried(desk):
    desk.start(1, "Hi")
    desk.faults[""] = [Response(status=429)] * 8 + [None, Response(status=503)]
    assert Reading(desk).texts == ["Hi"]


def test_an_unreadable_conversation_is_left_out_whole_and_tried_again(desk):
    desk.start(1, "Fine")
    conversation = desk.start(1, "Broken")
    answer = desk.answer(conversation, "Answer")
    time, answer["created_at"] = answer["created_at"], 1e300
    read = Reading(desk)
    (example,) = read.report.skipped["invalid"].examples
    assert read.texts == ["Fine"]
    assert f"/conversations/{conversation}" in example
    assert "created_at" in example
    answer["created_at"] = time
    assert Reading(desk, read.marks).texts == ["Fine", "Broken", "Answer"]


@pytest.mark.parametrize(
    ("response", "cause"),
    [
        (Response(status=429), "rate limit"),
        (Response(status=503), "HTTP 503: run the import again"),
        (Response(b"<html>"), "not JSON"),
        (Response({}), "missing required field"),
        (Response(b"", 302, {"Location": "/elsewhere"}), "redirects"),
    ],
)
def test_a_failing_list_ends_the_import(desk, response, cause):
    desk.faults["/conversations"] = [response] * 30
    with pytest.raises(BadImport, match=f"GET .*/conversations: .*{cause}"):
        Reading(desk)


def test_a_token_that_is_revoked_during_the_run_ends_it(desk):
    def revoke(*_):
        if any("/conversations/" in request.path for request in desk.requests):
            desk.token = "another"

    desk.fill(1)
    with pytest.raises(BadImport, match="token was rejected") as raised:
        Reading(desk, progress=revoke)
    assert type(desk).token not in str(raised.value)


def test_bad_arguments_cause_no_request(desk):
    for changes, cause in [
        ({"token": "a\nb"}, "access token"),
        ({"token": ""}, "access token"),
        ({"url": desk.url.replace("//", "//a:b@")}, "no password"),
        ({"url": desk.url + "x"}, "expected an address"),
        ({"allow_internal": False}, "https://"),
        ({"allow_internal": False, "url": desk.url.replace("http", "https")}, "internal server"),
    ]:
        with pytest.raises(BadImport, match=cause):
            Reading(desk, **changes)
    assert not desk.requests
