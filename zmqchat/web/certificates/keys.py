"""Creates private keys, and the certificate that a node serves until it has a real one."""

import datetime

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat


def new_key() -> ec.EllipticCurvePrivateKey:
    return ec.generate_private_key(ec.SECP256R1())


def to_pem(key: ec.EllipticCurvePrivateKey) -> bytes:
    return key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())


def make_placeholder() -> bytes:
    """Return a self-signed certificate and its key. It has expired, so no check accepts it."""
    key, name = new_key(), x509.Name.from_rfc4514_string("CN=zmqchat has no certificate yet")
    past = datetime.datetime.now(datetime.UTC) - datetime.timedelta(minutes=1)
    builder = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(past)
        .not_valid_after(past)
    )
    return builder.sign(key, SHA256()).public_bytes(Encoding.PEM) + to_pem(key)
