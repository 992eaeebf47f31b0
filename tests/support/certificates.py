"""Test certificates, generated with openssl."""

import subprocess
from pathlib import Path

NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes"


def make_certificates(folder: Path) -> None:
    """Create two CAs, and a server certificate for localhost signed by the first."""
    for name in ("ca", "stranger"):
        make_authority(folder, name)
    openssl(folder, f"req {NEW_KEY} -subj /CN=server -keyout server.key -out server.csr")
    (folder / "names").write_text("subjectAltName=DNS:localhost\n")
    signing = "-CA ca.pem -CAkey ca.key -CAcreateserial -days 2 -extfile names"
    openssl(folder, f"x509 -req -in server.csr -out server.pem {signing}")


def make_authority(folder: Path, name: str, names: str = "DNS:localhost,IP:127.0.0.1") -> None:
    """Create a self-signed CA certificate as NAME.pem and NAME.key."""
    openssl(
        folder,
        f"req -x509 {NEW_KEY} -subj /CN={name} -addext subjectAltName={names}"
        " -addext keyUsage=keyCertSign,digitalSignature"  # Python's default context requires it
        f" -keyout {name}.key -out {name}.pem -days 2",
    )


def openssl(folder: Path, command: str) -> None:
    words = ["openssl", *command.split()]
    done = subprocess.run(words, check=False, cwd=folder, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
