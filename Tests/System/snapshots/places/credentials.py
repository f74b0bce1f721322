"""Temporary credentials, from servers on loopback and from a file."""

from collections.abc import Callable
from pathlib import Path

from Tests.System.rig.node import wait_for
from Tests.System.snapshots import bucket
from Tests.System.snapshots.issuer import MARK, ROLE, Issuer
from Tests.System.snapshots.memory import Answer, MemoryBucket, Request, error
from Tests.System.snapshots.places.stage import Stage, require, save_now


def live_on(stage: Stage, source: Callable[[Issuer, Path], dict[str, str]], code: str) -> None:
    """Credentials are kept, replaced when S3 refuses them, and renewed in time; no secret is logged."""
    objects, file = MemoryBucket(), stage.folder / "token"
    with bucket.in_memory(objects) as proxy, bucket.serving(Issuer(objects)) as issuer:
        variables = source(issuer, file) | {"AWS_ENDPOINT_URL_S3": proxy.url}
        file.write_text(issuer.proof + "\n")
        with stage.cluster() as cluster:
            stage.fill(node := stage.start(cluster, variables))
            require(save_now(node) and len(issuer.issued) == 1, f"{len(issuer.issued)} keys for one save")

            issuer.proof = f"{MARK}.second"
            proxy.expired_tokens.update(issuer.issued)
            require(not save_now(node) and code in node.log, "a refused token is not reported")
            file.write_text(issuer.proof)
            require(save_now(node) and len(issuer.issued) == 2, "a rotated token is not used")

            issuer.lifetime_in_seconds = 2
            proxy.expired_tokens.update(issuer.issued)
            require(save_now(node), "expired credentials are not replaced within the request")
            count = len(issuer.issued)
            wait_for("a renewal without a refusal", lambda: save_now(node) and len(issuer.issued) > count)
            cluster.leave(node)
            require(MARK not in node.log, "a secret is in the log")
        stage.restore(variables)


def web_identity(stage: Stage) -> None:
    def source(issuer: Issuer, file: Path) -> dict[str, str]:
        return {
            "AWS_ENDPOINT_URL_STS": issuer.url,
            "AWS_WEB_IDENTITY_TOKEN_FILE": str(file),
            "AWS_ROLE_ARN": ROLE,
        }

    live_on(stage, source, "InvalidIdentityToken")


def container(stage: Stage) -> None:
    def source(issuer: Issuer, file: Path) -> dict[str, str]:
        return {
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{issuer.url}/{MARK}",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(file),
            "AWS_CONTAINER_AUTHORIZATION_TOKEN": f"{MARK}.overridden",
        }

    live_on(stage, source, "AccessDenied")


def container_token(stage: Stage) -> None:
    """The authorization token can be in a variable, where it has to be one line."""
    objects = MemoryBucket()
    with bucket.in_memory(objects) as proxy, bucket.serving(Issuer(objects)) as issuer:
        variables = {"AWS_ENDPOINT_URL_S3": proxy.url, "AWS_CONTAINER_CREDENTIALS_FULL_URI": issuer.url}
        for token, finding in ((issuer.proof, "no snapshot"), (f"{issuer.proof}\r\nA: b", "one line")):
            _, output = stage.control(variables | {"AWS_CONTAINER_AUTHORIZATION_TOKEN": token}, "list")
            require(finding in output and MARK not in output, output)


def renewed_file(stage: Stage) -> None:
    """A request that is refused is repeated with what the credentials file has by then."""
    objects, file = MemoryBucket(), stage.folder / "credentials"

    def write(token: str) -> None:
        objects.keys[token] = bucket.SECRET, token
        file.write_text(
            f"aws_access_key_id={token}\naws_secret_access_key={bucket.SECRET}\naws_session_token={token}"
        )

    def expire(request: Request) -> Answer | None:
        if request.headers["x-amz-security-token"] != "old":
            return None
        write("new")
        return error(400, "ExpiredToken")

    write("old")
    with bucket.in_memory(objects) as proxy:
        proxy.intercept = expire
        status, output = stage.control(
            {"AWS_ENDPOINT_URL": proxy.url}, "list", "--credentials-file", str(file)
        )
        require(status == 0 and proxy.counts["refused"] == 1, output)
