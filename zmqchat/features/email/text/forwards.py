"""Recognises a forward by its subject. Outlook, QQ and Foxmail mark it nowhere else."""

from __future__ import annotations

from zmqchat.features.email.text.vocabulary import FORWARD_PREFIX


def is_forward_subject(subject: str) -> bool:
    """Whether the first prefix marks a forward; ``Re: Fwd:`` is a reply."""
    return FORWARD_PREFIX.match(subject) is not None
