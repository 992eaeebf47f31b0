"""Finds the part of a message that asks something. Mailboxes have already folded most quotes."""

import re

from zmqchat.store.cases.thanks import ends_with_question, is_question, is_thanks

MAX_READ_CHARS = 6000
MAX_QUESTION_BYTES = 240  # bytes are a better measure of the model's work than characters
MAX_PASSAGES = 4
_MAX_PASSAGE_BYTES = 160
_MIN_CLAUSE_BYTES = 10
_SENTENCES_PER_END = 30  # the middle of a longer message is skipped

HELLO = (
    "hi|hello|hey|good (?:morning|afternoon|evening|day)|hallo|moin|servus|grüezi"
    "|guten (?:morgen|tag|abend)|bonjour|bonsoir|salut|hola|buenos días|buenas tardes|ciao"
    "|buongiorno|olá|bom dia|hej|merhaba|привет|здравствуйте|добрый день|مرحبا|안녕하세요"
    "|buenas noches|buonasera|salve|boa (?:tarde|noite)|hoi|goede(?:morgen|middag|navond)"
    "|dzień dobry|cześć|witam|iyi günler|السلام عليكم"
)
GREETING = re.compile(
    rf"(?:(?:{HELLO})(?: there)?(?![\w-])|[你您]好|こんにちは)[\s,.!，。！、]*", re.IGNORECASE
)
_SALUTATION = re.compile(
    rf"(?:{HELLO}|dear|sehr geehrter?|lieber?|liebes|cher|chère|madame|estimad[oa]s?|gentile)"
    r",?(?: [\w.-]+){0,3} ?,|尊敬的.{0,10}[：:，]",
    re.IGNORECASE,
)
SIGN_OFF = re.compile(
    r"(?:--|(?:\w+ ){0,2}(?:regards|wishes|sincerely|faithfully|grü(?:ß|ss)en?|cordialement"
    r"|saludos|saluti|groet)|cheers|atentamente|с уважением|此致|祝好)[,.!，！]?",
    re.IGNORECASE,
)
FILLER = re.compile(
    r"(?:ok(?:ay)?|yes|no|sure|please|(?:one|just a) (?:moment|second)|ja|nein|bitte"
    r"|einen moment|oui|non|un instant|好的?|是的|在吗|请?稍等"
    r"|(?:my name is|ich heiße|mein name ist|je m'appelle)(?: \w+){1,2}|我叫\w{1,3}"
    r"|(?:(?:my|the|meine|die) )?(?:order number|bestellnummer)(?: ist?)?(?=\W+\d)"
    r"|订单号是?(?=\W*\d)|[\W\d_])*+",
    re.IGNORECASE,
)
_ADDRESS = re.compile(r"https?://[!-~]+|(?<![a-z0-9._+-])[a-z0-9._+-]++@[a-z0-9.-]+", re.IGNORECASE)
_SENTENCE_END = re.compile(r"(?<=[.!?؟।])\s+|(?<=[。！？])|\n\n+")
_CLAUSE_END = re.compile(rf"{_SENTENCE_END.pattern}|[,;،]\s+|[，；]")
_REQUEST = re.compile(
    r"请|\b(?:please|could you|would like|wonder|need|bitte|möchte|voudrais|souhaite"
    r"|merci de|por favor)",
    re.IGNORECASE,
)
_COMMON_WORD = re.compile(
    r"\b(?:a|an|the|i|me|my|we|you|your|it|is|are|am|do|does|can|could|have|to|of|for|in|and|that"
    r"|this|there|what|how|why|please|help|question|ich|mir|meine?|sie|ihr|es|der|die|das|eine?n?"
    r"|ist|sind|habe|kann|können|und|was|wie|bitte|frage|je|j|ai|mon|ma|vous|le|la|les|une?|de|est"
    r"|et|que|quoi)\b|请问|什么|怎么|可以|[我你]们?|[吗呢的了]",
    re.IGNORECASE,
)


def keywords(text: str) -> str:
    """Remove the words that any reply could contain."""
    return _COMMON_WORD.sub(" ", text)


def essence(text: str) -> str:
    """Return a short form of a message, or "" for greetings, thanks and bare numbers.

    >>> essence("Hello! Where is my parcel? Thanks!"), essence("Hi there")
    ('Where is my parcel?', '')
    """
    return _shorten(" ".join(passages(text)), MAX_QUESTION_BYTES)


def passages(text: str) -> list[str]:
    """Return a short message whole, and of a long one the likeliest sentences, best first."""
    sentences = _SENTENCE_END.split(_body(text))
    del sentences[_SENTENCES_PER_END:-_SENTENCES_PER_END]
    sentences = [" ".join(one.split()) for one in sentences]
    sentences = [one for one in sentences if not (FILLER.fullmatch(one) or is_thanks(one))]
    if len((whole := " ".join(sentences)).encode()) <= MAX_QUESTION_BYTES:
        return [whole] if whole else []
    if len(sentences) == 1:  # without punctuation, the question is often at the end
        end = whole.encode()[-_MAX_PASSAGE_BYTES:].decode(errors="ignore")
        return [_shorten(whole, _MAX_PASSAGE_BYTES), end]
    requests = [one for one in sentences if is_question(one) or _REQUEST.search(one)]
    requests.sort(key=ends_with_question, reverse=True)
    # The first sentence of an e-mail is its subject.
    best = dict.fromkeys([*requests[: MAX_PASSAGES - 1], *sentences[:2], sentences[-1], *sentences])
    return [_shorten(one, _MAX_PASSAGE_BYTES) for one in best][:MAX_PASSAGES]


def asking_clause(passage: str) -> str:
    """Return the last question among several clauses, else the last one; "" if there is one."""
    clauses = [one for one in _CLAUSE_END.split(passage) if len(one.encode()) >= _MIN_CLAUSE_BYTES]
    return max(reversed(clauses), key=ends_with_question) if len(clauses) > 1 else ""


def _body(text: str) -> str:
    lines: list[str] = []
    for line in map(str.strip, _ADDRESS.sub("", text[:MAX_READ_CHARS]).splitlines()):
        if SIGN_OFF.fullmatch(line) and any(lines):
            break
        if not (line.startswith(">") or _SALUTATION.fullmatch(line)):
            lines.append(line[greeting.end() :] if (greeting := GREETING.match(line)) else line)
    return "\n".join(lines)


def _shorten(text: str, size: int) -> str:
    return text.encode()[:size].decode(errors="ignore")
