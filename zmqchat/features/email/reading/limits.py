"""The limits on one incoming e-mail."""

from zmqchat.features.email.reading.mail import MailProblem

MAX_MAIL_BYTES = 36 * 2**20  # 25 MiB of files, in base64
MAX_PARTS = 200  # including those of attached mails
MAX_NESTING = 20  # levels of parts and attached mails
MAX_HEADER_BYTES = 256 * 2**10  # all headers of the mail, or of one part
MAX_PARSE_S = 30  # of CPU time
MAX_DOCUMENT_S = 10  # of CPU time, to show an original or to make a layout
MAX_WORKER_BYTES = 512 * 2**20  # address space of the worker process
MAX_SIGNED_BYTES = 5 * 2**20  # larger opaquely signed mail stays a file: decoding is quadratic
MAX_PICTURE_CHARS = 16 * 2**20  # of the pictures in a shown original, in base64; each use counts
MAX_LOGO_BYTES = 10_000  # a larger picture within the text is folded only if it is repeated

# Input above these limits is shortened; the original has all of it.
MAX_BODY_CHARS = 1_000_000  # of text or HTML
MAX_SUBJECT_CHARS = 300
MAX_ADDRESSES = 100  # per header
MAX_REFERENCES = 100  # the first and the newest are retained
MAX_ID_CHARS = 998  # a longer Message-ID is ignored
TEXT_CONTINUES = "[the text continues in the original]"  # the message after a shortened text

# What a reply is compared with, besides the mail that it replies to.
MAX_COMPARED_MESSAGES = 20  # of its conversation
MAX_COMPARED_MAILS = 5  # of its writer
MAX_COMPARED_CHARS = 10_000  # of each


def describe_problem(problem: MailProblem) -> str:
    """Explain a problem to an operator."""
    return {
        MailProblem.TOO_LARGE: f"the mail is larger than {MAX_MAIL_BYTES // 2**20} MiB",
        MailProblem.TOO_MANY_PARTS: f"the mail has more than {MAX_PARTS} parts",
        MailProblem.TOO_DEEP: f"the parts are nested more than {MAX_NESTING} levels deep",
        MailProblem.HEADERS_TOO_LONG: f"the headers exceed {MAX_HEADER_BYTES // 2**10} KiB",
        MailProblem.TOO_COMPLEX: f"parsing needs more than {MAX_PARSE_S} seconds"
        f" or {MAX_WORKER_BYTES // 2**20} MiB of memory",
        MailProblem.UNREADABLE: "the data is damaged, or is not a mail with headers such as From",
    }[problem]
