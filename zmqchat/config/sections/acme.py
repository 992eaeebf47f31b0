"""The ``acme`` section of nodes.yaml."""

from typing import Annotated

import msgspec

from zmqchat.config.formats import (
    EMAIL,
    FILE,
    HTTP_URL,
    LISTEN_ADDRESS,
    Address,
    ValueFormat,
    parse_listen_address,
)

LETS_ENCRYPT = "https://acme-v02.api.letsencrypt.org/directory"
DIRECTORY_URL = ValueFormat(
    HTTP_URL.expected, lambda text: text.startswith("https://") and HTTP_URL.is_valid(text)
)


class Acme(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """HTTPS with a certificate that nodes obtain and renew; see docs/operators/https.md."""

    enabled: Annotated[
        bool,
        "Obtain a certificate for the host of the public URL, and accept only HTTPS. By setting"
        " this, you agree to the certificate authority's terms of service.",
    ] = False
    email: Annotated[str | None, EMAIL, "Contact address for the certificate authority."] = None
    directory: Annotated[
        str, DIRECTORY_URL, "The certificate authority's ACME directory; by default Let's Encrypt."
    ] = LETS_ENCRYPT
    http: Annotated[
        str,
        LISTEN_ADDRESS,
        "Address that answers the authority's challenges, and redirects other requests to HTTPS."
        " Port 80 of the domain must lead to it.",
    ] = "*:80"
    folder: Annotated[
        str | None,
        FILE,
        "Folder for keys and certificates, relative to nodes.yaml. Defaults to 'certificates'"
        " beside the SQLite file, or else in the working directory.",
    ] = None

    @property
    def http_address(self) -> Address:
        if (address := parse_listen_address(self.http)) is None:
            raise ValueError(f"acme.http: expected {LISTEN_ADDRESS.expected}, got {self.http}")
        return address
