"""Scripted models that read the chooser's prompt."""

import json
import re

from zmqchat.features.first_answers.exam import load_paper


def passages_in(body):
    """Return the passages of a request, in the order of their numbers."""
    return re.findall(r"^\[\d+\] (.*)$", body["messages"][0]["content"], re.MULTILINE)


def messages_in(body):
    return json.loads(body["messages"][1]["content"])["new_messages"]


def picking(text):
    """Return a model that chooses the first passage that contains ``text``."""

    def reply(body):
        numbers = (str(n) for n, one in enumerate(passages_in(body), 1) if text and text in one)
        return next(numbers, "none")

    return reply


def perfect(body):
    """Answer the exam's questions correctly, and decline all others."""
    questions = load_paper().questions
    title = next((one.answer for one in questions if one.messages == messages_in(body)), None)
    return picking(title and f"{title}:")(body)
