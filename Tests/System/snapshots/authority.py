"""A private CA, and a certificate from it for servers on loopback."""

import ssl
import subprocess
from pathlib import Path

SYSTEM_BUNDLE = Path("/etc/ssl/certs/ca-certificates.crt")


class Authority:
    def __init__(self, folder: Path) -> None:
        folder.mkdir()
        self.file = folder / "ca.pem"
        request = "openssl req -x509 -days 2 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 "
        for command in (
            "-subj /CN=authority -keyout ca.key -out ca.pem",
            "-subj /CN=bucket -keyout server.key -out server.pem -CA ca.pem -CAkey ca.key "
            "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE",
        ):
            subprocess.run((request + command).split(), cwd=folder, capture_output=True, check=True)
        self.server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.server.load_cert_chain(folder / "server.pem", folder / "server.key")

    def with_system(self) -> Path:
        """A file with the system's certificates and this CA, which is as costly to load as the system's."""
        bundle = self.file.with_name("bundle.pem")
        bundle.write_bytes(SYSTEM_BUNDLE.read_bytes() + self.file.read_bytes())
        return bundle
