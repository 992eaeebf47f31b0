"""How a call to a messenger fails. Secrets are removed from the text before it is used."""

from zmqchat.protocol.delivery import FailureReason


class MessengerError(Exception):
    """The base class. Its text names the cause, for an operator."""


class OutageError(MessengerError):
    """The account does not work, and the call had no effect. It is repeated."""

    def __init__(self, text: str, problem: str = "unavailable") -> None:
        super().__init__(text)
        self.problem = problem  # selects the advice for the admin


class TooFastError(MessengerError):
    """The call had no effect, and is repeated after a delay. The account still works."""

    def __init__(self, text: str, wait_s: float, *, for_all: bool = False) -> None:
        super().__init__(text)
        self.wait_s = wait_s
        self.for_all = for_all  # otherwise only this customer must wait


class RejectedError(MessengerError):
    """This message or file was refused permanently."""

    def __init__(self, text: str, reason: FailureReason = FailureReason.REFUSED) -> None:
        super().__init__(text)
        self.reason = reason


class UnconfirmedError(MessengerError):
    """The request has left, and its effect is unknown. A message is then not sent again."""
