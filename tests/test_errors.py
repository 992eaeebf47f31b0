"""The tables of error codes and close codes, and error messages."""

from zmqchat.errors import CloseCode, ErrorCode, Refused, may_reconnect


def test_error_message_is_the_code_text_followed_by_the_detail() -> None:
    """The text comes from the table; the caller adds only specifics."""
    assert str(Refused(ErrorCode.DISABLED)) == ErrorCode.DISABLED.text
    assert Refused(ErrorCode.DISABLED, "'u1'").text == f"{ErrorCode.DISABLED.text}: 'u1'"


def test_the_status_of_a_code_is_an_error() -> None:
    """An error never looks like a success."""
    assert all(400 <= code.status < 600 for code in ErrorCode)


def test_close_code_range_determines_whether_to_reconnect() -> None:
    """4500 to 4999 are terminal; all other codes allow reconnecting."""
    final = [
        CloseCode.SIGN_IN_AGAIN,
        CloseCode.LOGGED_IN_ELSEWHERE,
        CloseCode.BANNED,
        CloseCode.PROTOCOL,
        CloseCode.KICKED,
        CloseCode.UNKNOWN,
    ]
    assert [code for code in CloseCode if not may_reconnect(code)] == final
    assert may_reconnect(1006)
    assert not may_reconnect(4999)
