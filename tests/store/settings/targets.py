"""Builds configurations that differ only in their target."""

from zmqchat.config import Config
from zmqchat.config.sections.desk import AnswerTargets, DeskConfig


def with_target(chat_s):
    return Config(nodes=[], desk=DeskConfig(targets=AnswerTargets(chat_s=chat_s)))
