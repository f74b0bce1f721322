"""A bucket in memory, which verifies signatures (AWS Signature Version 4) and checksums as S3 does."""

import base64
import hashlib
import hmac
import re
from dataclasses import dataclass, field
from email.message import Message
from urllib.parse import parse_qsl, quote, unquote
from xml.sax.saxutils import escape

KEY_ID, SECRET, BUCKET = "test-key", "test/secret+1", "snapshots"
AUTHORIZATION = re.compile(
    r"AWS4-HMAC-SHA256 Credential=([^/]+)/(\S+), ?SignedHeaders=(\S+), ?Signature=(\w+)"
)


@dataclass(frozen=True)
class Request:
    method: str
    target: str
    headers: Message
    body: bytes


@dataclass(frozen=True)
class Answer:
    status: int
    content: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)


def error(status: int, code: str, more: str = "") -> Answer:
    return Answer(status, f"<Error><Code>{code}</Code>{more}</Error>".encode())


def signature(request: Request, scope: str, names: str, secret: str) -> str:
    path, _, query = request.target.partition("?")
    parameters = sorted((quote(name, ""), quote(value, "")) for name, value in parse_qsl(query, True))
    canonical = [request.method, quote(unquote(path)), "&".join(map("=".join, parameters))]
    canonical += [f"{name}:{request.headers.get(name, '').strip()}" for name in names.split(";")]
    canonical += ["", names, request.headers["x-amz-content-sha256"]]
    digest = hashlib.sha256("\n".join(canonical).encode()).hexdigest()
    key = f"AWS4{secret}".encode()
    for step in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{request.headers['x-amz-date']}\n{scope}\n{digest}"]:
        key = hmac.digest(key, step.encode(), "sha256")
    return key.hex()


class MemoryBucket:
    def __init__(self) -> None:
        self.objects: dict[str, bytes] = {}
        # The secret and the session token of each access key.
        self.keys: dict[str, tuple[str, str | None]] = {KEY_ID: (SECRET, None)}
        self.region = "us-east-1"
        # Whether the region is named by a 301 with a header, instead of a 400 with an element.
        self.redirects = False

    def __call__(self, request: Request) -> Answer:
        if refusal := self.refusal(request):
            return refusal
        path, _, query = request.target.partition("?")
        bucket, _, name = unquote(path[1:]).partition("/")
        if bucket != BUCKET:
            return error(404, "NoSuchBucket")
        if request.method == "PUT":
            digest = base64.b64encode(hashlib.md5(request.body).digest()).decode()
            if request.headers.get("Content-MD5", digest) != digest:
                return error(400, "BadDigest")
            self.objects[name] = request.body
            return Answer(200)
        if request.method == "DELETE":
            self.objects.pop(name, None)
            return Answer(204)
        return self.read(name, request.headers["Range"]) if name else self.listing(dict(parse_qsl(query)))

    def refusal(self, request: Request) -> Answer | None:
        if not (found := AUTHORIZATION.fullmatch(request.headers.get("Authorization", ""))):
            return error(403, "AccessDenied")
        key_id, scope, names, given = found.groups()
        if scope.split("/")[1] != self.region:
            if self.redirects:
                return Answer(
                    301, error(301, "PermanentRedirect").content, {"x-amz-bucket-region": self.region}
                )
            return error(400, "AuthorizationHeaderMalformed", f"<Region>{self.region}</Region>")
        if key_id not in self.keys:
            return error(403, "InvalidAccessKeyId")
        secret, token = self.keys[key_id]
        if request.headers["x-amz-security-token"] != token:
            return error(400, "InvalidToken")
        return (
            None if given == signature(request, scope, names, secret) else error(403, "SignatureDoesNotMatch")
        )

    def read(self, name: str, byte_range: str | None) -> Answer:
        if (content := self.objects.get(name)) is None:
            return error(404, "NoSuchKey")
        if byte_range is None:
            return Answer(200, content)
        first, last = map(int, byte_range.removeprefix("bytes=").split("-"))
        return Answer(206, content[first : last + 1]) if first < len(content) else error(416, "InvalidRange")

    def listing(self, query: dict[str, str]) -> Answer:
        """All objects after the one that the token names."""
        entries = "".join(
            f"<Contents><Key>{escape(name)}</Key><Size>{len(content)}</Size></Contents>"
            for name, content in sorted(self.objects.copy().items())
            if name.startswith(query.get("prefix", "")) and name > query.get("continuation-token", "")
        )
        return Answer(
            200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{entries}</ListBucketResult>".encode()
        )
