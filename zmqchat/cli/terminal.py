"""Prints the output of all commands, without control characters.

Names, messages, files and the errors of other servers can hold escape sequences, which a terminal
would run, or characters that reverse the text around them.
"""

import re

import click

# Surrogates stand for the undecodable bytes of a file name, which Python can print as they are.
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069\ud800-\udfff]")


def escape_controls(text: str) -> str:
    r"""Escape all but line feeds and tabs as JSON does, so that JSON keeps its meaning.

    >>> print(escape_controls("a\x1b[2J\x9b\u202e"))
    a\u001b[2J\u009b\u202e
    """
    return _CONTROL.sub(lambda match: f"\\u{ord(match[0]):04x}", text)


def echo(
    text: str = "", *, err: bool = False, nl: bool = True, label: str = "", colour: str = ""
) -> None:
    """Print ``text`` after ``label``. Only the label may have our own escape sequences."""
    text = escape_controls(text)
    line = label + (click.style(text, fg=colour, bold=True) if colour else text)
    click.echo(line, err=err, nl=nl)  # noqa: TID251


def echo_json(data: bytes) -> None:
    """Print a line of JSON, in UTF-8 with any locale."""
    click.echo(escape_controls(data.decode()).encode())  # noqa: TID251
