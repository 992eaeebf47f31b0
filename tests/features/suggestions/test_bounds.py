"""The work that a visitor's question can cause."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import Mock

from tests.support.client import PATIENCE_S, until
from zmqchat.features.replies import words
from zmqchat.features.replies.records import Reply
from zmqchat.features.suggestions import question_text
from zmqchat.features.suggestions.model.embedder import Embedder
from zmqchat.features.suggestions.suggester import Suggester


def test_only_both_ends_of_very_many_sentences_are_examined(monkeypatch):
    is_thanks = Mock(wraps=question_text.is_thanks)
    monkeypatch.setattr(question_text, "is_thanks", is_thanks)
    assert "Where is it?" in question_text.essence("x. " * 1900 + "Where is it?")
    assert is_thanks.call_count < 100


async def test_questions_that_await_the_word_index_leave_threads_for_sign_ins(monkeypatch):
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(2))
    is_built = threading.Event()
    rank = Mock(side_effect=lambda *_: is_built.wait() and [])
    monkeypatch.setattr(words, "rank", rank)
    suggester, among = Suggester(Mock(), Mock(), Embedder()), [Reply.from_texts("a", {"en": "a"})]
    ranked = asyncio.gather(*(suggester.rank(["My parcel?"], among) for _ in range(3)))
    try:
        await until("the first search", lambda: rank.called, lambda: rank.call_count)
        await asyncio.wait_for(asyncio.to_thread(int), PATIENCE_S)
    finally:
        is_built.set()
        await ranked
