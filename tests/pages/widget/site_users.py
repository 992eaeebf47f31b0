"""Tokens and stored identities of a site's users."""

import time

import jwt

from tests.support.browser.sites import SECRET

# Nodes reject this identity with the same error as an expired one.
END_IDENTITY = """() => {
    const key = Object.keys(localStorage).find((key) => key.endsWith("zmqchat-identity"));
    const identity = JSON.parse(localStorage[key]);
    localStorage[key] = JSON.stringify({ ...identity, token: "ended" });
}"""


def make_token(account: str, *, is_expired: bool = False) -> str:
    site, user = account.split(":")
    expiry = int(time.time()) + (-600 if is_expired else 280)
    return jwt.encode(
        {"iss": site, "sub": user, "name": user, "exp": expiry}, jwt.Key.load(SECRET, "HS256")
    )
