"""Keeps clients from filling the log through Tornado's own messages."""

import logging
import ssl

from zmqchat.log import RateLimitedLog

log = logging.getLogger("zmqchat.web.server.http")  # logger names are public
_throttled_log = RateLimitedLog(log)


def should_log(record: logging.LogRecord) -> bool:
    """Filter Tornado's log, limiting connection errors to one per minute for each address.

    Client errors are not logged: the response reports them, and rejections appear in the metrics.
    """
    match str(record.msg), record.args:
        case str(message), (int(status), *_) if message.startswith("%d %s: "):
            return status >= 500
        case str(message), _ if message.startswith("Unsatisfiable read"):
            return False
        case str(message), (context, error) if message.startswith("Malformed HTTP message"):
            _throttled_log.warn("invalid HTTP request", str(context), str(error))
            return False
        case str(message), (*_, peer, error) if message.startswith("SSL Error on"):
            reason = error.reason if isinstance(error, ssl.SSLError) else error
            address = peer[0] if isinstance(peer, tuple) else peer
            _throttled_log.warn(f"TLS handshake failed: {reason}", str(address))
            return False
    return True
