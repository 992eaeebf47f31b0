"""The limits on one incoming e-mail."""

MAX_MAIL_BYTES = 36 * 2**20  # 25 MiB of files, in base64
MAX_PARTS = 200  # including those of attached mails
MAX_NESTING = 20  # levels of parts and attached mails
MAX_HEADER_BYTES = 256 * 2**10  # all headers of the mail, or of one part
MAX_PARSE_S = 30
MAX_WORKER_BYTES = 512 * 2**20  # address space of the worker process

# Input above these limits is shortened; the original has all of it.
MAX_BODY_CHARS = 1_000_000  # of text or HTML
MAX_SUBJECT_CHARS = 300
MAX_ADDRESSES = 100  # per header
MAX_REFERENCES = 100  # the first and the newest are retained
MAX_ID_CHARS = 998  # a longer Message-ID is ignored
