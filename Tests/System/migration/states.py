"""Imports from running servers that are busy, behind, resharding, or hide something."""

import itertools
import subprocess
from collections import Counter

from Tests.System.migration import samples
from Tests.System.migration.proxy import proxy
from Tests.System.migration.samples import contents, require_same
from Tests.System.migration.servers import Server, server, server_cluster
from Tests.System.migration.stage import Stage, require
from Tests.System.rig.node import wait_for
from Tests.System.rig.ports import reserve_port
from Tests.System.rig.resp import ErrorReply, Reply

KEYS = [f"{{u}}:{n}" for n in range(1_200)]


def is_linked(replica: Server) -> bool:
    return "master_link_status:up" in str(replica.resp().call("INFO", "replication"))


def check_hidden_databases(stage: Stage) -> str:
    with server(stage.program) as source:
        for database in 0, 9:
            source.resp(database).expect("OK", "SET", "key", database)
        with proxy(source, lambda command, reply: b"" if command[0] == b"INFO" else reply) as url:
            require("one database", stage.run(f"{url}/9")[:14], "Imported 1 key")
            require("left out", stage.omissions(url), {"exists": ["key"]})
            stage.refuses("already in the target", url, "--strict")
            stage.run(url, "--strict", "--replace")
        require("values", [stage.resp(database).call("GET", "key") for database in (0, 9)], [b"0", b"9"])
        source.resp().expect("OK", "ACL", "SETUSER", "reader", "on", ">p", "~*", "+@read")
        url = source.url.replace("//", "//reader:p@")
        stage.refuses("cannot tell which databases", url)
        stage.run(f"{url}/0")
    return "found without INFO, or refused"


def check_temporary_errors(stage: Stage) -> str:
    counts: Counter[bytes] = Counter()
    cursors: list[bytes] = []
    errors = {(b"INFO", 1): "BUSY", (b"SCAN", 1): "BUSY", (b"DUMP", 9): "BUSY", (b"PTTL", 40): "BUSY"}
    errors[b"DUMP", 700] = "LOADING"

    def disturb(command: list[bytes], reply: Reply) -> Reply:
        counts[command[0]] += 1
        if error := errors.get((command[0], counts[command[0]])):
            return ErrorReply(f"{error} for a moment")
        if command[0] == b"SCAN":
            cursors.append(command[1])
        return reply

    with server(stage.program) as source, proxy(source, disturb) as url:
        source.resp().store(KEYS, b"value")
        stage.run(url)
        require_same(contents(source.resp()), contents(stage.resp()))
    require("scans from the start, the second after LOADING", cursors.count(b"0"), 2)
    return "BUSY and LOADING are waited out"


def check_swapped_databases(stage: Stage) -> str:
    with server(stage.program) as source:
        source.resp().store(KEYS, b"value")
        scans = itertools.count()

        def swap(command: list[bytes], reply: Reply) -> Reply:
            if command[0] == b"SCAN" and next(scans) == 0:
                source.resp().expect("OK", "SWAPDB", 0, 1)
            return reply

        with proxy(source, swap) as url:
            stage.refuses("swapped databases", url)
        stage.run(source.url)
    return "a failure for a swap during the import"


def check_replica(stage: Stage) -> str:
    with server(stage.program, "--repl-diskless-sync-delay", "0") as primary:
        primary.resp().store(KEYS, b"value")
        following = ("--replicaof", "127.0.0.1", str(primary.port))
        with server(stage.program, *following) as replica:
            wait_for("the sync", lambda: is_linked(replica))
            replica.resp().expect("OK", "ACL", "SETUSER", "reader", "on", ">p", "~*", "+@read", "+select")
            stage.refuses("allow the user INFO", replica.url.replace("//", "//reader:p@"))
            stage.run(replica.url)
            require("keys of a replica in sync", stage.resp().count_present(KEYS), len(KEYS))

            client, scans = primary.resp(), itertools.count()

            def cut_link(command: list[bytes], reply: Reply) -> Reply:
                if command[0] == b"SCAN" and next(scans) == 0:
                    client.perform(
                        [("CONFIG", "SET", "requirepass", "x"), ("CLIENT", "KILL", "TYPE", "replica")]
                    )
                    wait_for("the loss of the link", lambda: not is_linked(replica))
                return reply

            with proxy(replica, cut_link) as url:
                stage.refuses("not in sync", url)
            stage.resp().expect("OK", "FLUSHALL")
            stage.refuses("not in sync", replica.url)
        with server(stage.program, *following) as empty:
            stage.refuses("not in sync", empty.url)
    require("keys of replicas that are behind", contents(stage.resp()), {})
    return "accepted only in sync"


def check_resharding(stage: Stage) -> str:
    with server_cluster(stage.program, 2) as nodes:
        slot = nodes[0].resp().number("CLUSTER", "KEYSLOT", "{u}")
        old, new = sorted(nodes, key=lambda node: node.resp().call("GET", "{u}") is not None)
        names = [node.resp().call("CLUSTER", "MYID") for node in (old, new)]
        old_id, new_id = (name if isinstance(name, bytes) else b"" for name in names)
        old.resp().store(KEYS, b"value")
        new.resp().expect("OK", "CLUSTER", "SETSLOT", slot, "IMPORTING", old_id)
        old.resp().expect("OK", "CLUSTER", "SETSLOT", slot, "MIGRATING", new_id)
        old.resp().expect("OK", "MIGRATE", "127.0.0.1", new.port, "", 0, 60_000, "KEYS", *KEYS[:600])
        for node in nodes:
            stage.refuses(f"migrating slot {slot}", node.url)
        require("keys", contents(stage.resp()), {})
        old.resp().expect("OK", "MIGRATE", "127.0.0.1", new.port, "", 0, 60_000, "KEYS", *KEYS[600:])
        for node in new, old:
            node.resp().expect("OK", "CLUSTER", "SETSLOT", slot, "NODE", new_id)
        stage.run(old.url)
        require("keys after the move", stage.resp().count_present(KEYS), len(KEYS))
    return "refused while a slot moves"


def check_cluster_certificate(stage: Stage) -> str:
    """The cluster lists its node by an address that the certificate does not name."""
    key, certificate, port = str(stage.folder / "key"), str(stage.folder / "pem"), reserve_port()
    request = [
        "openssl",
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-keyout",
        key,
        "-out",
        certificate,
    ]
    subprocess.run(
        [*request, "-subj", "/CN=t", "-addext", "subjectAltName=DNS:localhost"],
        capture_output=True,
        check=True,
    )
    flags = ["--tls-port", str(port), "--tls-cert-file", certificate, "--tls-key-file", key]
    flags += ["--tls-ca-cert-file", certificate, "--tls-auth-clients", "no", "--tls-cluster", "yes"]
    flags += [
        "--cluster-enabled",
        "yes",
        "--cluster-port",
        str(reserve_port()),
        "--cluster-announce-ip",
        "127.0.0.1",
    ]
    with server(stage.program, *flags) as source:
        client = source.resp()
        client.expect("OK", "CLUSTER", "ADDSLOTSRANGE", 0, 16_383)
        wait_for("the cluster", lambda: client.call("SET", "key", 1) == "OK")
        stage.refuses("certificate", f"rediss://127.0.0.1:{port}", "--source-ca-file", certificate)
        stage.run(f"rediss://localhost:{port}", "--source-ca-file", certificate)
    require("the key", stage.resp().call("GET", "key"), b"1")
    return "the name in the URL counts for every primary"


def check_new_encodings(stage: Stage) -> str:
    """No release that the checks can install writes these, so a proxy and a file stand in."""
    names = b"\x02" + samples.string(b"f") + samples.string(b"g")
    values = samples.string(b"1") + samples.string(b"2")
    payloads = {b"template": b"\x1f\x01" + names + values, b"hash": b"\x63", b"stream": b"\x63"}

    def encode_anew(command: list[bytes], reply: Reply) -> Reply:
        return samples.sealed(payloads[command[1]], 15) if command[0] == b"DUMP" else reply

    with server(stage.program) as source, proxy(source, encode_anew) as url:
        source.resp().perform([("HSET", "template", "f", 1, "g", 2), ("XADD", "stream", "*", "f", 1)])
        require("left out", stage.omissions(url), {"unsupported_type": ["stream"]})
        require_same(contents(source.resp()), contents(stage.resp()))
        stage.resp().expect("OK", "FLUSHALL")
        path = stage.folder / "new.rdb"
        path.write_bytes(b"REDIS0015\xf2\x07" + names + b"\x20\x08template\x07" + values + b"\xff" + bytes(8))
        stage.run(path)
        require_same(contents(source.resp()), contents(stage.resp()))
        source.resp().expect(1, "HSET", "hash", "f", 1)
        stage.refuses("newer than this gridctl", url)
    return "hash templates arrive, and a hash in an unknown encoding fails the import"


def check_idle_times(stage: Stage) -> str:
    with server(stage.program) as source:
        client = source.resp()
        if isinstance(source.resp().call("CLIENT", "NO-TOUCH", "ON"), ErrorReply):
            return "this server has no CLIENT NO-TOUCH"
        client.expect("OK", "RESTORE", "key", 0, samples.sealed(b"\x00\x01v", 9), "IDLETIME", 5_000)
        stage.run(source.url)
        require("an old key stays old", client.number("OBJECT", "IDLETIME", "key") >= 5_000, True)
    return "unchanged"


def check_full_target(stage: Stage) -> str:
    flags = ("--maxmemory", "4mb", "--maxmemory-policy", "allkeys-random")
    with server(stage.program) as source, server(stage.program, *flags) as sink:
        source.resp().store(KEYS, b"x" * 8_000)
        require("a warning", "the target node evicted" in stage.run(source.url, port=sink.port), True)
    return "evictions are reported"
