"""The reasons why the language model gives no result."""

import enum

from zmqchat.errors import ErrorCode, Refused


class FailureReason(enum.Enum):
    """Clients get the name in lower case, as ``data.reason``."""

    NOT_CONNECTED = "no language model is connected"
    RESTORE_HOLD = "nothing is sent until the restore is confirmed"
    BUSY = "too many requests are waiting for the language model"
    DAILY_LIMIT = "the daily limit of the language model is reached"
    NOT_PUBLIC = "the model's address is internal"
    UNREACHABLE = "the connection to the model failed"
    TIMEOUT = "the model did not respond in time"
    KEY_REFUSED = "the API key is missing or invalid"
    NOT_FOUND = "the address or the model name is unknown"
    RATE_LIMITED = "the provider's rate limit or credit is exhausted"
    REJECTED = "the endpoint returned an error"
    BAD_RESPONSE = "the response is not an OpenAI-compatible chat completion"
    PROMPT_TOO_LONG = "the text is too long for the model"
    EMPTY = "the model returned no text"
    CUT = "the model's output was cut off"
    TOO_LARGE = "the model's output is too large"
    BAD_OUTPUT = "the model's output does not have the requested format"


class ModelFailure(Refused):
    """``detail`` reaches agents and the health record, so it must not quote a prompt or the key."""

    def __init__(
        self, cause: FailureReason, detail: str = "", *, status: int = 0, has_left: bool = True
    ) -> None:
        super().__init__(
            ErrorCode.SERVICE_FAILED, f"{cause.value} ({detail})" if detail else cause.value
        )
        self.cause = cause
        self.status = status  # of the endpoint's response, if that was an error
        self.has_left = has_left  # false if connecting failed
        self.data = {"reason": cause.name.lower(), "detail": detail}
