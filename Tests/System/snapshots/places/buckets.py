"""Buckets as they are found: behind TLS, in another region, locked, or busy."""

from Tests.System.snapshots import bucket
from Tests.System.snapshots.authority import Authority
from Tests.System.snapshots.memory import Answer, MemoryBucket, Request, error
from Tests.System.snapshots.places.stage import Stage, reaching, require, save_now

# Of the threads that reach the bucket at once.
MAXIMUM_CONNECTION_COUNT = 16


def connections(stage: Stage) -> None:
    """A save and a restore reuse their connections, with and without TLS."""
    authority = Authority(stage.folder / "ca")
    for tls in (None, authority.server):
        with bucket.in_memory(tls=tls) as proxy:
            for step in (stage.save, stage.restore):
                proxy.counts.clear()
                step(reaching(proxy) | {"AWS_CA_BUNDLE": str(authority.file)})
                require(proxy.counts["connections"] <= MAXIMUM_CONNECTION_COUNT, f"{proxy.counts}")


def private_ca(stage: Stage) -> None:
    """A CA can be named in four ways, the first of which counts; the server's name is verified."""
    ours, other = Authority(stage.folder / "ours"), Authority(stage.folder / "other")
    good, bad = str(ours.file), str(other.file)
    (stage.folder / ".aws").mkdir()
    (stage.folder / ".aws/config").write_text("[default]\nca_bundle = ~/ours/ca.pem\n")
    home = {"HOME": str(stage.folder)}
    with bucket.in_memory(tls=ours.server) as proxy:
        stage.save(reaching(proxy), "--snapshot-ca-file", good)
        for variables, options, finding in (
            ({"AWS_CA_BUNDLE": bad}, ["--ca-file", good], "is sound"),
            ({"AWS_CA_BUNDLE": good, "SSL_CERT_FILE": bad}, [], "is sound"),
            (home | {"SSL_CERT_FILE": bad}, [], "is sound"),
            ({"SSL_CERT_FILE": good}, [], "is sound"),
            ({}, [], "snapshot.ca_file"),
            (home | {"AWS_CA_BUNDLE": bad, "SSL_CERT_FILE": good}, [], "snapshot.ca_file"),
            ({}, ["--ca-file", str(stage.folder / ".aws/config")], "no certificates in PEM"),
            ({}, ["--ca-file", good + "x"], "No such file"),
            ({}, ["--ca-file", good, "--endpoint", proxy.url.replace("127.0.0.1", "localhost")], "host name"),
        ):
            _, output = stage.control(reaching(proxy) | variables, "verify", *options)
            require(finding in output, f"{variables} {options}: {output}")


def rotated_ca(stage: Stage) -> None:
    """A node follows its CA file, and an open connection does not outlive the trust in it."""
    ours, other = Authority(stage.folder / "ours"), Authority(stage.folder / "other")
    file = stage.folder / "ca.pem"
    file.write_bytes(ours.file.read_bytes())
    with (
        bucket.in_memory(tls=ours.server) as proxy,
        stage.cluster("--snapshot-ca-file", str(file)) as cluster,
    ):
        node = stage.start(cluster, reaching(proxy))
        for authority in (ours, other, ours):
            file.write_bytes(authority.file.read_bytes())
            require(save_now(node) == (authority is ours), f"wrong outcome with {authority.file}")


def region(stage: Stage) -> None:
    """The region of the profile is used, a server's correction is followed, and else it is named."""
    objects = MemoryBucket()
    objects.region = "eu-west-2"
    (stage.folder / "config").write_text("[profile ours]\nregion = eu-west-2\n")
    with bucket.in_memory(objects) as proxy:
        stage.save(reaching(proxy))
        signed: list[str] = []
        proxy.intercept = lambda request: signed.append(request.headers["Authorization"].split("/")[2])
        objects.redirects = True
        profile = {"AWS_CONFIG_FILE": str(stage.folder / "config"), "AWS_PROFILE": "ours"}
        for variables, wrong_count in (({}, 1), (profile, 0)):
            signed.clear()
            status, output = stage.control(reaching(proxy) | variables, "verify")
            require(status == 0 and signed.count("us-east-1") == wrong_count, f"{signed[:3]}: {output}")
        proxy.intercept = lambda _: Answer(301, headers={"x-amz-bucket-region": "ap-south-1"})
        _, output = stage.control(reaching(proxy), "list")
        require("ap-south-1" in output and "snapshot.region" in output, output)


def object_lock(stage: Stage) -> None:
    """Writes carry a checksum, so one that is harmed on its way is repeated."""
    objects, harmed = MemoryBucket(), set[str]()

    def harm_once(request: Request) -> Answer | None:
        if request.method != "PUT" or "/manifests/" not in request.target or request.target in harmed:
            return None
        harmed.add(request.target)
        return objects(Request(request.method, request.target, request.headers, request.body[:-1]))

    with bucket.in_memory(objects) as proxy:
        proxy.requires_checksum, proxy.intercept = True, harm_once
        stage.save(reaching(proxy))
        require(harmed, "no write was harmed")
        stage.restore(reaching(proxy))


def no_rate_limit(stage: Stage) -> None:
    """A rate of 0 is accepted, and a background save ends."""
    with bucket.in_memory() as proxy, stage.cluster("--snapshot-mb-per-sec", "0") as cluster:
        stage.fill(node := stage.start(cluster, reaching(proxy)))
        require(save_now(node), "the save has failed")


def outages(stage: Stage) -> None:
    """A few failures are repeated; lasting ones are never taken for missing or damaged parts."""
    failures: list[Answer] = []
    with bucket.in_memory() as proxy:
        stage.save(reaching(proxy))
        proxy.intercept = lambda request: failures.pop() if failures and "/parts/" in request.target else None
        failures += [error(503, "SlowDown"), error(500, "InternalError"), error(400, "ExpiredToken")]
        status, output = stage.control(reaching(proxy), "verify")
        require(status == 0 and not failures, output)
        for begin, code in ((proxy.throttle, "SlowDown"), (proxy.expire_tokens, "ExpiredToken")):
            begin(600, "/parts/")
            status, output = stage.control(reaching(proxy), "verify")
            require(status != 0 and code in output and "damaged" not in output, output)
        proxy.throttle(0)
        failures.append(Answer(404, b"default backend - 404"))
        _, output = stage.control(reaching(proxy), "verify")
        require("HTTP 404" in output and "missing" not in output, output)
        proxy.failure_rate = 0.1
        stage.restore(reaching(proxy))
