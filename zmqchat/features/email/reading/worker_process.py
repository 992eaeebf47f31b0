"""The program of the process that parses mail. It ends when the node closes its pipe."""

import contextlib
import os
import resource
import signal
import sys
import traceback
from typing import IO

import msgspec
from msgspec.structs import replace

from zmqchat.features.email.answers.reply_keys import remove_keys
from zmqchat.features.email.layout.presentation import make_presentation
from zmqchat.features.email.layout.records import LayoutSource, Presentation
from zmqchat.features.email.reading.cleaning import Cleaner
from zmqchat.features.email.reading.document import make_document
from zmqchat.features.email.reading.mail import Mail
from zmqchat.features.email.reading.parsing import describe_unread, parse_mail
from zmqchat.features.email.reading.worker import (
    EXIT_NO_MEMORY,
    ParseRequest,
    read_frame,
    write_frame,
)
from zmqchat.features.email.text.folding import fold_reply
from zmqchat.process import return_freed_memory

_NICENESS = 5  # the chat comes first


def main() -> int:
    os.nice(_NICENESS)
    return_freed_memory()
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))  # a core dump would contain the mail
    try:
        write_frame(sys.stdout.buffer, b"")  # ready
        while True:
            _serve(sys.stdin.buffer, sys.stdout.buffer)
    except EOFError, BrokenPipeError:
        return 0
    except MemoryError:
        return EXIT_NO_MEMORY
    except Exception as error:  # noqa: BLE001 - logged without its message, which can quote the mail
        frame = traceback.extract_tb(error.__traceback__)[-1]
        place = f"{frame.filename}:{frame.lineno}"
        sys.stderr.write(f"the e-mail parser failed with {type(error).__name__} at {place}\n")
        return 1


def _serve(requests: IO[bytes], responses: IO[bytes]) -> None:
    request = msgspec.msgpack.decode(read_frame(requests), type=ParseRequest)
    with contextlib.suppress(ValueError, OSError):  # a lower limit applies already
        hard_limit = resource.getrlimit(resource.RLIMIT_AS)[1]
        resource.setrlimit(resource.RLIMIT_AS, (request.memory_bytes, hard_limit))
    signal.setitimer(signal.ITIMER_PROF, request.cpu_s)  # its signal ends the process
    frames = _make_frames(_parse(request, requests))
    signal.setitimer(signal.ITIMER_PROF, 0)
    while frames:  # free each one as soon as the node has it
        write_frame(responses, frames.pop(0))
    write_frame(responses, b"")  # all are freed


def _parse(request: ParseRequest, requests: IO[bytes]) -> Mail:
    if request.as_document:
        document = make_document(
            read_frame(requests), mask_cards=request.mask_cards, language=request.language
        )
        return Mail(identity="", original=document)
    if request.as_layout:
        return Mail(identity="", presentation=_present(request, read_frame(requests)))
    if request.context is not None:
        parts, words = fold_reply(read_frame(requests).decode(), request.context)
        return Mail(identity="", text=parts.text, folded=parts.folded, words=words)
    if request.problem is not None:
        return describe_unread(
            read_frame(requests),
            request.problem,
            mask_cards=request.mask_cards,
            groups=request.groups,
        )
    return parse_mail(
        read_frame(requests),
        mask_cards=request.mask_cards,
        hosts=request.hosts,
        language=request.language,
        groups=request.groups,
    )


def _present(request: ParseRequest, data: bytes) -> Presentation:
    source = msgspec.msgpack.decode(data, type=LayoutSource)
    cleaner = Cleaner(mask_cards=request.mask_cards, hosts=request.hosts)
    return make_presentation(source, lambda url: remove_keys(cleaner.clean_text(url)))


def _make_frames(mail: Mail) -> list[bytes]:
    files = tuple(replace(file, content=b"") for file in mail.attachments)
    record = msgspec.msgpack.encode(replace(mail, original=b"", attachments=files))
    return [record, mail.original, *(file.content for file in mail.attachments)]


if __name__ == "__main__":
    os._exit(main())  # without flushing a closed pipe
