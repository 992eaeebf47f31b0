"""Recognises an off-site target that would be lost together with the moved files."""

import re

WARNING = (
    "the off-site target is in the same bucket as files.store, so losing the bucket loses the"
    " moved files and their backups"
)
ADVICE = "choose a target at another provider"
_ADDRESS = re.compile(r"s3:(?:https?://)?(?P<server>[^/]+)/*(?P<folder>[^/]*)")
_DEFAULT_PORT = re.compile(r":(80|443)$")
_AMAZON_REGION = re.compile(r"\bs3(\.dualstack)?[.-][\w-]+(?=\.amazonaws\.com$)")


def is_same_bucket(target: str, store: str | None) -> bool:
    """Compare only the addresses: a second name for the same server is not recognised."""
    offsite = _ADDRESS.match(target.lower())
    files = _ADDRESS.match((store or "").lower())
    if not offsite or not files:
        return False
    bucket_host = f"{offsite['folder']}.{_normalize(offsite['server'])}"
    server = _normalize(files["server"])
    # files.store has its bucket either in the host name or in the path.
    return bucket_host in (server, f"{files['folder']}.{server}")


def _normalize(server: str) -> str:
    return _AMAZON_REGION.sub("s3", _DEFAULT_PORT.sub("", server))
