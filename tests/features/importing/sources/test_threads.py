"""Threads become the topics of one history."""

from zmqchat.features.importing.format.records import Entry, File, Message, from_ms
from zmqchat.features.importing.sources.threads import OutsideThread, attach_files, join_threads


def said(time, author="cem", **fields):
    return Message(id=time, author=author, create_time=from_ms(time), **fields)


def noted(time):
    return Entry(id=time, create_time=from_ms(time))


def test_overlapping_threads_are_not_mixed():
    threads = [
        OutsideThread(id="b", items=[said(5), noted(3), said(2)], closed_at=from_ms(9)),
        OutsideThread(id="a", items=iter([said(1), said(4)])),
        OutsideThread(id="empty", items=[], is_open=True),
        OutsideThread(id="only a note", items=[noted(6)]),
    ]
    with join_threads("cem", threads) as history:
        assert [(one.id, one.seq) for one in history.messages] == [(1, 1), (4, 2), (2, 3), (5, 4)]
        assert [(one.id, one.seq) for one in history.entries] == [(3, 3), (6, 4)]
    topics = [(one.first_seq, one.ended_at) for one in history.topics]
    assert topics == [(1, from_ms(4)), (3, from_ms(9))]
    assert history.conversation.done


def test_open_threads_come_last_and_no_question_is_forgotten():
    unanswered = [said(1), said(2, "", interim=True)]
    threads = [
        OutsideThread(id="unanswered", items=unanswered, is_open=True, assignee="ann"),
        OutsideThread(id="answered", items=[said(3), said(4, "ann")], is_open=True),
        OutsideThread(id="closed", items=[said(5)], is_urgent=True, assignee="bob"),
    ]
    with join_threads("cem", threads) as history:
        case = history.conversation
    topics = [(one.id, one.ended_at is None) for one in history.topics]
    assert topics == [("closed", False), ("unanswered", False), ("answered", True)]
    assert (case.done, case.urgent, case.assignee) == (False, False, "ann")
    assert case.waiting_since == from_ms(1)


def test_each_file_gets_a_message():
    messages = attach_files(said(1, msg="Look"), [File(id=name, name=name) for name in "ab"])
    assert [(m.id, m.msg, m.file.name) for m in messages] == [(1, "Look", "a"), ("1/2", "", "b")]
