"""Configures the S3 library, which is imported only if ``files.store`` is set.

The library takes every option that it is not given from ``AWS_*`` and proxy variables, and would
ask a metadata address for missing credentials. All options that decide where a request goes, and
who signs it, are therefore explicit.
"""

import ssl
from collections.abc import Mapping
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING

from zmqchat.config import Config
from zmqchat.config.proxy import with_password
from zmqchat.config.secrets import read_store_credentials
from zmqchat.config.sections.data import BucketAddress
from zmqchat.errors import ConfigError

if TYPE_CHECKING:
    from obstore.store import ClientConfig, S3Config, S3Credential, S3Store

RETRIES = 2  # within a moment; `retries` adds the pauses of long commands


def make_client(
    config: Config,
    address: BucketAddress,
    environ: Mapping[str, str],
    timeout_s: float,
    *,
    sends_checksums: bool = False,
) -> S3Store:
    key_id, secret = read_store_credentials(environ)
    try:
        from obstore.exceptions import BaseError  # noqa: PLC0415 - an extra
        from obstore.store import S3Store  # noqa: PLC0415 - an extra
    except ImportError:
        raise ConfigError("files.store: needs an extra: pip install 'zmqchat[s3]'") from None

    # Unlike a pair of keys, a provider is not combined with AWS_SESSION_TOKEN.
    def provide() -> S3Credential:
        return {
            "access_key_id": key_id,
            "secret_access_key": secret,
            "token": None,
            "expires_at": None,
        }

    timeout = timedelta(seconds=timeout_s)
    options = _choose_proxy(config, address, environ)
    options["timeout"] = timeout
    options["allow_http"] = not address.is_secure
    if certificates := _read_certificates(environ):
        options["root_certificate"] = certificates
    checksums: S3Config = {"checksum_algorithm": "SHA256"} if sends_checksums else {}
    try:
        return S3Store(
            address.bucket or address.host,  # required, but unused for a bucket in the host name
            config=checksums,
            prefix=address.prefix or None,
            endpoint=address.endpoint,
            aws_endpoint_url_s3=address.endpoint,
            region=config.files.store_region,
            access_key_id=key_id,
            secret_access_key=secret,
            credential_provider=provide,
            virtual_hosted_style_request=not address.bucket,
            s3_express=False,
            skip_signature=False,
            disable_bulk_delete=True,  # some providers lack it
            client_options=options,
            retry_config={"max_retries": RETRIES, "retry_timeout": timeout},
        )
    except (BaseError, ValueError) as error:
        cause = str(error).partition("\n")[0]
        raise ConfigError(f"files.store: cannot create the S3 client: {cause}") from None


def _choose_proxy(
    config: Config, address: BucketAddress, environ: Mapping[str, str]
) -> ClientConfig:
    proxy = config.outgoing_proxy.url
    if proxy and not (config.files.store_internal or address.is_loopback):
        return {"proxy_url": with_password(proxy, environ)}
    # Only a proxy of its own, which is never used here, makes the library ignore HTTPS_PROXY.
    return {"proxy_url": address.endpoint, "proxy_excludes": address.host}


def _read_certificates(environ: Mapping[str, str]) -> bytes:
    """Return the private and the public authorities: the library would trust only the former."""
    private = environ.get("SSL_CERT_FILE", "")
    if not (private or environ.get("SSL_CERT_DIR")):
        return b""
    files = (Path(private), Path(ssl.get_default_verify_paths().openssl_cafile))
    try:
        return b"\n".join(file.read_bytes() for file in files if file.is_file())
    except OSError as error:
        raise ConfigError(f"SSL_CERT_FILE: cannot be read: {error.strerror}") from None
