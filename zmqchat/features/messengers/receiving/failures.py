"""Describes an error of a messenger for the log, without its secrets."""

import traceback

from zmqchat.features.messengers.interface.errors import MessengerError
from zmqchat.features.messengers.interface.messenger import Messenger


def describe_failure(messenger: Messenger, error: Exception) -> str:
    """An unexpected error gets only its type and place: its text may quote a customer."""
    if isinstance(error, MessengerError):
        return messenger.context.redact(str(error))
    if isinstance(error, TimeoutError):
        return "timeout"
    frame = traceback.extract_tb(error.__traceback__)[-1]
    return f"unexpected {type(error).__name__} in {frame.name}, line {frame.lineno}"
