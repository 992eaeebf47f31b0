"""Signing and verification of cluster tokens and site tokens."""

import base64
import json
from typing import Any

import jwt
import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from zmqchat.protocol.tokens import (
    MAX_SITE_TOKEN_CHARS,
    MAX_TOKEN_CHARS,
    BadToken,
    Purpose,
    SiteTokens,
    Ticket,
    Tokens,
    UserToken,
)

SECRET = bytes(range(32))
NOW_MS = 1_800_000_000_000
NOW_S = NOW_MS // 1000
TOKENS = Tokens(SECRET, "atp")
IDENTITY_CLAIMS = UserToken("v-1", "customer", "Zoé", NOW_S, NOW_S + 60)
TICKET = Ticket("v-1", "customer", "Zoé", NOW_S + 30, "nonce", 3, 77)


@pytest.mark.parametrize("purpose", [Purpose.IDENTITY, Purpose.COOKIE, Purpose.BEARER])
def test_identity_round_trip(purpose: Purpose) -> None:
    text = TOKENS.make(purpose, IDENTITY_CLAIMS)
    assert TOKENS.read(purpose, UserToken, text, NOW_MS) == IDENTITY_CLAIMS


def test_tokens_are_compatible_with_pyjwt() -> None:
    """Older nodes use PyJWT, and identities last a year."""
    key, claims = TOKENS._keys[Purpose.IDENTITY], msgspec.to_builtins(IDENTITY_CLAIMS)
    signed = jwt.encode(claims, jwt.Key.load(key, "HS256"))
    assert TOKENS.read(Purpose.IDENTITY, UserToken, signed, NOW_MS) == IDENTITY_CLAIMS
    own = TOKENS.make(Purpose.IDENTITY, IDENTITY_CLAIMS)
    read = jwt.PyJWT({"verify_iat": False, "verify_exp": False}).decode(
        own, jwt.Key.load(key, "HS256")
    )
    assert read == claims


def test_longest_names_round_trip() -> None:
    who = UserToken("😀" * 64, "customer", "😀" * 64, NOW_S, NOW_S + 60, 2**31, "x" * 24)
    text = TOKENS.make(Purpose.COOKIE, who)
    assert TOKENS.read(Purpose.COOKIE, UserToken, text, NOW_MS) == who


def test_ticket_round_trip() -> None:
    text = TOKENS.make(Purpose.TICKET, TICKET)
    assert TOKENS.read(Purpose.TICKET, Ticket, text, NOW_MS) == TICKET


@pytest.mark.parametrize("purpose", list(Purpose))
def test_token_is_valid_for_one_purpose(purpose: Purpose) -> None:
    text = TOKENS.make(purpose, IDENTITY_CLAIMS)
    for other in set(Purpose) - {purpose}:
        with pytest.raises(BadToken):
            TOKENS.read(other, UserToken, text, NOW_MS)


@pytest.mark.parametrize("other", [Tokens(SECRET, "other"), Tokens(SECRET[::-1], "atp")])
def test_token_of_other_cluster_is_rejected(other: Tokens) -> None:
    with pytest.raises(BadToken):
        TOKENS.read(Purpose.TICKET, Ticket, other.make(Purpose.TICKET, TICKET), NOW_MS)


def test_token_expires() -> None:
    text = TOKENS.make(Purpose.IDENTITY, IDENTITY_CLAIMS)
    TOKENS.read(Purpose.IDENTITY, UserToken, text, IDENTITY_CLAIMS.exp * 1000 - 1)
    with pytest.raises(BadToken, match="expired"):
        TOKENS.read(Purpose.IDENTITY, UserToken, text, IDENTITY_CLAIMS.exp * 1000)


def forged(header: dict[str, Any], claims: dict[str, Any]) -> str:
    """Write a token without a signature."""
    parts = (json.dumps(part).encode() for part in (header, claims))
    return ".".join(base64.urlsafe_b64encode(part).decode().rstrip("=") for part in parts) + "."


CLAIMS: dict[str, Any] = {
    "sub": "v-1",
    "role": "admin",
    "name": "x",
    "iat": NOW_S,
    "exp": NOW_S + 60,
}


@pytest.mark.parametrize(
    "text",
    [
        "",
        "a.b.c",
        "é" * 50,
        "x" * (MAX_TOKEN_CHARS + 1),
        "." * 1000,
        forged({"alg": "none", "typ": "JWT"}, CLAIMS),
        forged({"alg": "HS256", "typ": "JWT"}, CLAIMS),
        jwt.encode(CLAIMS, jwt.Key.load("x" * 64, "HS512")),
        jwt.encode(CLAIMS, jwt.Key.load(SECRET, "HS256")),
    ],
)
def test_forged_token_is_rejected(text: str) -> None:
    with pytest.raises(BadToken):
        TOKENS.read(Purpose.IDENTITY, UserToken, text, NOW_MS)


def test_error_does_not_quote_token() -> None:
    """Errors are logged, and tokens are untrusted input."""
    text = forged({"alg": "HS256", "crit": ["quoted"]}, {**CLAIMS, "iss": "shop"})
    with pytest.raises(BadToken, match=r"^invalid token: \w+$"):
        TOKENS.read(Purpose.IDENTITY, UserToken, text, NOW_MS)
    with pytest.raises(BadToken, match=r"^invalid token: \w+$"):
        SiteTokens({"shop": SECRET}).read(text, NOW_MS)


@given(st.text(max_size=300) | st.binary(max_size=300).map(lambda b: b.decode("latin-1")))
def test_any_text_is_read_or_rejected(text: str) -> None:
    with pytest.raises(BadToken):
        TOKENS.read(Purpose.IDENTITY, UserToken, text, NOW_MS)
    with pytest.raises(BadToken):
        TOKENS.read(Purpose.TICKET, Ticket, text, NOW_MS)
    with pytest.raises(BadToken):
        SiteTokens({"shop": SECRET}).read(text, NOW_MS)


@given(st.integers(min_value=0), st.integers(min_value=0, max_value=255))
def test_modified_token_is_rejected_or_equivalent(place: int, byte: int) -> None:
    text = TOKENS.make(Purpose.TICKET, TICKET)
    place %= len(text)
    changed = text[:place] + chr(byte) + text[place + 1 :]
    try:
        # The last character of each part has unused bits.
        assert TOKENS.read(Purpose.TICKET, Ticket, changed, NOW_MS) == TICKET
    except BadToken:
        assert changed != text


SITE = SiteTokens({"shop": SECRET, "bank": SECRET[::-1]})


def site_claims(secret: bytes = SECRET, **claims: Any) -> str:
    """Return valid site claims, with the given overrides."""
    whole = {"iss": "shop", "sub": "42", "name": "Zoé", "exp": NOW_S + 300, **claims}
    return jwt.encode(
        {k: v for k, v in whole.items() if v is not None}, jwt.Key.load(secret, "HS256")
    )


def test_site_token_identifies_user() -> None:
    vouched = SITE.read(site_claims(), NOW_MS)
    assert (vouched.iss, vouched.sub, vouched.name) == ("shop", "42", "Zoé")
    assert SITE.read(site_claims(name=None), NOW_MS).name is None
    assert SITE.read(site_claims(nbf=NOW_S + 29.5), NOW_MS).sub == "42"
    assert SITE.read(site_claims(exp=f"{NOW_S + 9}"), NOW_MS).sub == "42"
    assert SITE.read(f"{site_claims(sub=42.0)}\n", NOW_MS).user == "shop:42"


@pytest.mark.parametrize(
    ("text", "why"),
    [
        (site_claims(exp=NOW_S - 31), "`exp` has passed"),
        (site_claims(exp=NOW_S + 331), "more than 5 minutes ahead"),
        (site_claims(exp=NOW_MS), "milliseconds instead of seconds"),
        (site_claims(exp=float("nan")), "exp"),
        (site_claims(nbf=NOW_S + 31), "`nbf` is in the future"),
        (site_claims(nbf="soon"), "`nbf`"),
        (site_claims(nbf=10**400), "`nbf`"),
        (site_claims(exp=None), "`exp`"),
        (site_claims(sub=None), "`sub`"),
        (site_claims(sub=""), "`sub`"),
        (site_claims(sub=True), "`sub`"),
        (site_claims(name=["Zoé"]), "`name`"),
        (site_claims(iss="other"), "with a secret"),
        (site_claims(iss=None), "with a secret"),
        (site_claims(iss="bank"), "invalid token: "),
        (site_claims(SECRET[::-1]), "invalid token: "),
        (
            forged({"alg": "none"}, {"iss": "shop", "sub": "42", "exp": NOW_S + 60}),
            "invalid token: ",
        ),
        (site_claims(sub="x" * MAX_SITE_TOKEN_CHARS), "characters"),
    ],
)
def test_invalid_site_token_error_names_the_cause(text: str, why: str) -> None:
    with pytest.raises(BadToken, match=why):
        SITE.read(text, NOW_MS)


def test_xsrf_token_is_bound_to_cookie_and_cluster() -> None:
    assert TOKENS.xsrf("a") == Tokens(SECRET, "atp").xsrf("a")
    others = {TOKENS.xsrf("b"), Tokens(SECRET, "other").xsrf("a")}
    assert TOKENS.xsrf("a") not in others
