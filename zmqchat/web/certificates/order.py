"""Orders one certificate with the http-01 challenge. `order_process` runs this as a program."""

import contextlib
import sys
from pathlib import Path
from urllib.parse import urlsplit

import msgspec
import requests
from acme import challenges, crypto_util, errors, messages
from acme.client import ClientV2
from cryptography import x509
from cryptography.hazmat.primitives.serialization import load_pem_private_key
from josepy.errors import Error as JoseError
from josepy.jwk import JWKEC

from zmqchat.file_access import describe_os_error, replace_file
from zmqchat.process import exit_with_parent
from zmqchat.protocol.names import one_line
from zmqchat.web.certificates.folder import CertificateFolder, now_ms
from zmqchat.web.certificates.keys import new_key, to_pem
from zmqchat.web.certificates.order_process import OrderRequest
from zmqchat.web.certificates.schedule import OrderResult
from zmqchat.web.certificates.transport import AcmeTransport

MAX_ERROR_CHARS = 1000


def place_order(request: OrderRequest) -> OrderResult:
    folder = CertificateFolder(Path(request.folder), request.acme)
    transport = AcmeTransport(_load_account_key(folder), request)
    try:
        client = ClientV2(ClientV2.get_directory(request.acme.directory, transport), transport)
        _register(client, request.acme.email)
        _obtain(client, folder)
    except (errors.Error, JoseError, OSError, KeyError, ValueError) as error:
        cause = _describe(error, folder.domain, urlsplit(request.acme.directory).netloc)
        return OrderResult(one_line(cause)[:MAX_ERROR_CHARS], transport.retry_after_ms)
    finally:
        folder.challenge.unlink(missing_ok=True)
        transport.session.close()
    issued = folder.read_issued()
    if issued is None or issued.renews_at <= now_ms():  # a success would start the next order
        return OrderResult("the new certificate is already due; check this machine's clock")
    return OrderResult()


def _load_account_key(folder: CertificateFolder) -> JWKEC:
    """Replace a missing or damaged key. A new account is as good as the old one."""
    with contextlib.suppress(FileNotFoundError, ValueError):
        return JWKEC(key=load_pem_private_key(folder.account_key.read_bytes(), None))
    key = new_key()
    replace_file(folder.account_key, to_pem(key))
    return JWKEC(key=key)


def _register(client: ClientV2, email: str | None) -> None:
    """Create the account of our key, or find it and update its contact address."""
    wanted = messages.NewRegistration.from_data(email=email, terms_of_service_agreed=True)
    try:
        client.new_account(wanted)
    except errors.ConflictError as existing:
        account = messages.RegistrationResource(uri=existing.location, body=messages.Registration())
        client.net.account = account
        if email:
            client.update_registration(account, messages.Registration(contact=wanted.contact))


def _obtain(client: ClientV2, folder: CertificateFolder) -> None:
    key = new_key()
    order = client.new_order(crypto_util.make_csr(to_pem(key), [folder.domain]))
    for authorization in order.authorizations:
        if authorization.body.status == messages.STATUS_PENDING:  # a recent one may be reused
            _answer_challenge(client, authorization.body, folder)
    chain = client.poll_and_finalize(order).fullchain_pem
    if x509.load_pem_x509_certificates(chain.encode())[0].public_key() != key.public_key():
        raise errors.Error("the certificate is for another key")
    folder.write_issued(to_pem(key), chain)


def _answer_challenge(
    client: ClientV2, authorization: messages.Authorization, folder: CertificateFolder
) -> None:
    for challenge in authorization.challenges:
        if isinstance(challenge.chall, challenges.HTTP01):
            response, answer = challenge.response_and_validation(client.net.key)
            replace_file(folder.challenge, answer.encode())
            if challenge.status == messages.STATUS_PENDING:  # not after an interrupted order
                client.answer_challenge(challenge, response)
            return
    raise errors.Error("the http-01 challenge is not offered")


def _describe(error: Exception, domain: str, authority: str) -> str:
    match error:
        case errors.ValidationError(failed_authzrs=[failed, *_]):
            detail = next(one.error.detail for one in failed.body.challenges if one.error)
            return f"cannot validate {domain}; check its DNS records and port 80: {detail}"
        case errors.IssuanceError(error=problem) | (messages.Error() as problem):
            return (
                f"{authority} refused the order ({problem.code or problem.typ}): {problem.detail}"
            )
        case errors.ClientError(args=[requests.Response(status_code=status)]) if status >= 500:
            return f"{authority} is busy or unavailable (status {status})"
        case errors.ConflictError():
            return f"{authority} is still working on an earlier order"
        case errors.TimeoutError() | requests.Timeout():
            return f"{authority} did not respond in time"
        case requests.RequestException():
            return f"cannot connect to {authority}{_describe_connection(error)}"
        case OSError():
            return f"cannot store the certificate: {describe_os_error(error)}"
    return f"unexpected response from {authority}; check acme.directory: {error}"


def _describe_connection(error: requests.RequestException) -> str:
    cause: BaseException = error
    while earlier := cause.__cause__ or cause.__context__:
        cause = earlier
    if isinstance(error, requests.exceptions.ProxyError):
        return f" through outgoing_proxy: {cause}"
    if isinstance(error, requests.exceptions.SSLError):
        return f"; for a private authority, set tls.ca: {cause}"
    return f": {cause}"


def main() -> None:
    request = msgspec.json.decode(sys.stdin.buffer.read(), type=OrderRequest)
    exit_with_parent(request.parent)
    sys.stdout.buffer.write(msgspec.json.encode(place_order(request)))


if __name__ == "__main__":
    main()
