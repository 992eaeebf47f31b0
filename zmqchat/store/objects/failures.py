"""Turns the S3 library's error texts, which have many lines, into a `BucketError`."""

import html
import re
from collections.abc import Iterable
from http import HTTPStatus

from zmqchat.config.sections.data import STORE_VARIABLES
from zmqchat.store.objects.sealing import (
    BucketError,
    BucketUnavailableError,
    ObjectDamagedError,
    ObjectMissingError,
)

MAX_MESSAGE_CHARS = 160
_BUSY_STATUSES = {408, 429, 500, 502, 503, 504, *range(520, 525)}  # the range is Cloudflare's
_BUSY_CODES = {"SlowDown", "InternalError", "RequestTimeout"}  # these also come with 200 or 400
_HOST_ADVICE = "for a bucket in the host name, use s3:https://BUCKET.HOST, without a path"
# The first match in a response names the cause.
_RESPONSE_CAUSES = {
    "NoSuchBucket": "the bucket does not exist",
    "NoSuchKey|SecondLevelDomain|PathStyle|virtual.host": f"wrong address; {_HOST_ADVICE}",
    "AuthorizationHeaderMalformed": "wrong host or files.store_region",
    "RequestTimeTooSkewed": "this machine's clock is wrong",
    "[Qq]uota|StorageFull": "the bucket is full",
    "InvalidObjectState": "an object is archived",
    "^40[13]$|AccessDenied|Unauthorized|InvalidAccessKeyId|SignatureDoesNotMatch": (
        f"access denied; check {' and '.join(STORE_VARIABLES)}, and that the key may read, write"
        " and list a bucket of this name"
    ),
}


class BucketBusyError(BucketUnavailableError):
    """The provider is overloaded, so the same request may succeed later."""


class BucketUnreachableError(BucketUnavailableError):
    """No connection: the server is down, or the address is wrong."""


class BucketRefusedError(BucketUnavailableError):
    """The provider has rejected the request, which therefore had no effect."""


class ChecksumRequiredError(BucketUnavailableError):
    """The bucket accepts only uploads with a checksum, as with Amazon's Object Lock."""


_OTHER_CAUSES = {
    "[Rr]edirect": (BucketUnavailableError, "wrong host or files.store_region"),
    "InvalidCertificate": (
        BucketUnavailableError,
        "its certificate is invalid; for a private authority, set SSL_CERT_FILE",
    ),
    "Tunnel|ProxyAuth": (
        BucketUnreachableError,
        "the proxy refused the connection; check outgoing_proxy",
    ),
    "TimedOut|timed out": (BucketBusyError, "timeout"),
    "NotPartial": (
        BucketUnavailableError,
        "it does not support range requests; expected status 206",
    ),
    "ConnectionRefused": (BucketUnreachableError, "connection refused"),
    "dns error|failed to lookup": (BucketUnreachableError, "cannot resolve the host name"),
}


def explain(text: str, address: str, name: str | None, hidden: Iterable[str]) -> BucketError:
    """``name`` is the object that was expected to exist. ``hidden`` are the credentials."""
    status = _find(r"status code: (\d{3})", text)
    code = _find(r"<Code>([\w.]{1,64})<", text)
    if name and "NoSuchKey" in text:  # a bare 404 may come from a proxy
        return ObjectMissingError(name)
    if name and status == "416":
        return ObjectDamagedError(name)
    if status or code:
        message = _clean(_find(r"<Message>([^<]*)<", text), hidden)
        kind = _classify_response(int(status or 0), code, text)
        cause = _describe_response(f"{status} {code}".strip(), message)
    else:
        kind, cause = _explain_other(re.sub(r"https?://\S+", "", text))
    return kind(f"files.store: cannot use {address}: {cause}")


def _find(pattern: str, text: str) -> str:
    match = re.search(pattern, text)
    return match[1] if match else ""


def _clean(message: str, hidden: Iterable[str]) -> str:
    """Return one short line. Some providers quote the access key or the signature."""
    message = html.unescape(message)
    for secret in hidden:
        message = re.sub(rf"(?<!\w){re.escape(secret)}(?!\w)", "[hidden]", message)
    message = re.sub(r"[0-9a-f]{64}", "[hidden]", message)
    printable = "".join(one if one.isprintable() else " " for one in message)
    return " ".join(printable.split())[:MAX_MESSAGE_CHARS]


def _classify_response(status: int, code: str, text: str) -> type[BucketError]:
    if status in _BUSY_STATUSES or code in _BUSY_CODES:
        return BucketBusyError
    if status == HTTPStatus.BAD_REQUEST and re.search("(?i)Content-?MD5", text):
        return ChecksumRequiredError
    is_refusal = HTTPStatus.BAD_REQUEST <= status < HTTPStatus.INTERNAL_SERVER_ERROR
    was_repeated = re.search(r"after \d+ retries", text)  # an earlier attempt may have succeeded
    return BucketRefusedError if is_refusal and not was_repeated else BucketUnavailableError


def _describe_response(code: str, message: str) -> str:
    """The advice comes last, because a health record retains only the beginning."""
    response = f"{code}: {message}" if message else code
    for pattern, text in _RESPONSE_CAUSES.items():
        if re.search(pattern, response):
            cause, separator, advice = text.partition("; ")
            return f"{cause} ({response}){separator}{advice}"
    return f"it responds with {response}"


def _explain_other(text: str) -> tuple[type[BucketError], str]:
    for pattern, found in _OTHER_CAUSES.items():
        if re.search(pattern, text):
            return found
    return BucketUnreachableError, "no valid response"
