"""Stands in for STS and for the agent of a container, on loopback: it issues keys for a bucket in memory."""

import json
import time
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl

from Tests.System.snapshots.memory import MemoryBucket

ROLE = "arn:aws:iam::123456789012:role/cache"
# Every secret here begins with it, so that a test can search logs for all of them.
MARK = "hush"


class Issuer(ThreadingHTTPServer):
    def __init__(self, bucket: MemoryBucket) -> None:
        super().__init__(("127.0.0.1", 0), Desk)
        self.bucket = bucket
        # What a caller has to show: the web identity token, or the authorization token.
        self.proof = f"{MARK}.first+/="
        self.lifetime_in_seconds = 3_600
        # The session tokens so far.
        self.issued: list[str] = []

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.server_port}"

    def issue(self, token_name: str) -> dict[str, str]:
        number = len(self.issued)
        key_id, secret, token = f"ASIA{number}", f"{MARK}/secret{number}", f"{MARK}//token+{number}" * 80
        self.bucket.keys[key_id] = secret, token
        self.issued.append(token)
        end = datetime.fromtimestamp(time.time() + self.lifetime_in_seconds, UTC)
        fields = {"AccessKeyId": key_id, "SecretAccessKey": secret, token_name: token}
        return fields | {"Expiration": end.strftime("%Y-%m-%dT%H:%M:%SZ")}


class Desk(BaseHTTPRequestHandler):
    """A refusal repeats what the caller has shown, which must not reach its log."""

    server: Issuer

    def do_GET(self) -> None:
        if (proof := self.headers["Authorization"]) != self.server.proof:
            return self.reply(403, json.dumps({"code": "AccessDenied", "message": f"not {proof}"}))
        # Some writers of JSON escape slashes.
        return self.reply(
            200, json.dumps(self.server.issue("Token"), separators=(",", ":")).replace("/", "\\/")
        )

    def do_POST(self) -> None:
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        wanted = {"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": ROLE}
        if not form.pop("RoleSessionName", "") or form != wanted | {"WebIdentityToken": self.server.proof}:
            refusal = f"<Code>InvalidIdentityToken</Code><Message>not {form}</Message>"
            return self.reply(400, f"<ErrorResponse><Error>{refusal}</Error></ErrorResponse>")
        text = "".join(
            f"<{name}>{value}</{name}>\n" for name, value in self.server.issue("SessionToken").items()
        )
        for name in ("Credentials", "AssumeRoleWithWebIdentityResult", "AssumeRoleWithWebIdentityResponse"):
            text = f"<{name}>\n{text}</{name}>"
        return self.reply(200, text)

    def reply(self, status: int, text: str) -> None:
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_: object) -> None:
        pass
