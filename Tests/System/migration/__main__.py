"""Imports from real Redis and Valkey servers and their dumps, and DUMP and RESTORE in both directions."""

import argparse
import json
import os
import pty
import subprocess
import tempfile
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from Tests.System.migration import append_only, clusters, samples, states
from Tests.System.migration.samples import FAR_FUTURE, contents, require_same
from Tests.System.migration.servers import Server, server, server_cluster
from Tests.System.migration.stage import LIVE_SLACK_MILLISECONDS, Stage, require
from Tests.System.rig import program
from Tests.System.rig.cluster import SMALL_MEMORY, Cluster
from Tests.System.rig.ports import reserve_port
from Tests.System.rig.resp import CheckError, ErrorReply

LIBRARY = "#!lua name=mine\nredis.register_function('f', function() return 1 end)"


def fill(source: Server) -> dict[str, Any]:
    """Gives two databases every encoding, and returns what an import has to leave out."""
    for database in 0, 5:
        source.resp(database).perform(samples.every_encoding())
    client = source.resp()
    client.perform([("XADD", "events", "*", "n", n) for n in range(300)])
    client.perform(
        [("XGROUP", "CREATE", "events", "g", 0), ("XREADGROUP", "GROUP", "g", "c", "STREAMS", "events", ">")]
    )
    client.perform([("DEBUG", "QUICKLIST-PACKED-THRESHOLD", 100), ("RPUSH", "plain", "a", "b" * 200, "c")])
    omitted: dict[str, Any] = {"unsupported_type": ["events"]}
    for name, width in ("fields:large", 100), ("fields:small", 1):
        client.perform([("HSET", name, "a", "1" * width, "b", 2, "c", 3)])
        # Redis 7.0 refuses it.
        client.call("HPEXPIREAT", name, FAR_FUTURE, "FIELDS", 1, "b")
    if not isinstance(client.call("ARSET", "array", 3, "text", 5, "2.5", "a longer text"), ErrorReply):
        omitted["unsupported_type"].insert(0, "array")
    return omitted


def check_file(stage: Stage) -> str:
    for flags in (
        ["--maxmemory-policy", "allkeys-lru"],
        ["--maxmemory-policy", "allkeys-lfu", "--rdbcompression", "no", "--rdbchecksum", "no"],
        [
            "--list-compress-depth",
            "1",
            "--hash-max-listpack-value",
            "100000",
            "--hash-max-listpack-entries",
            "1000",
        ],
    ):
        with server(stage.program, *flags) as source:
            omitted = fill(source) | {"functions": ["mine"]}
            source.resp().expect(b"mine", "FUNCTION", "LOAD", LIBRARY)
            stage.resp().expect("OK", "FLUSHALL")
            require("left out", stage.omissions(source.save()), omitted)
            for database in 0, 5:
                require_same(contents(source.resp(database)), contents(stage.resp(database)))
    return f"{len(contents(stage.resp()))} keys in each of two databases and three dumps"


def check_old_file(stage: Stage) -> str:
    with server(stage.program, dump=samples.old_dump()) as source:
        subprocess.run(
            stage.command("-"), input=samples.old_dump(), capture_output=True, timeout=60, check=True
        )
        require_same(contents(source.resp()), contents(stage.resp()))
    return "read from a pipe as the server reads it"


def check_live(stage: Stage) -> str:
    with server(stage.program, "--databases", "20") as source:
        omitted = fill(source) | {"no_database": ["beyond"], "invalid_key": [""], "too_large": ["big"]}
        source.resp(17).expect("OK", "SET", "beyond", 1)
        source.resp().perform(
            [("SET", "", 1), ("SET", "big", "x" * (2**20 + 1)), ("SET", "most", os.urandom(2**20))]
        )
        require("left out", stage.omissions(source.url), omitted)
        source.resp().expect(2, "DEL", "", "big")
        for database in 0, 5:
            require_same(
                contents(source.resp(database)), contents(stage.resp(database)), LIVE_SLACK_MILLISECONDS
            )
    return "the same replies in two databases"


def check_cluster(stage: Stage) -> str:
    with server_cluster(stage.program, 3) as nodes:
        for node in nodes:
            # Each takes its own keys, and answers the others with MOVED.
            node.resp().pipeline([*samples.every_encoding(), *(("SET", f"key:{n}", n) for n in range(3_000))])
        expected = {key: held for node in nodes for key, held in contents(node.resp()).items()}
        require("left out", stage.omissions(nodes[1].url), {})
        require_same(expected, contents(stage.resp()), LIVE_SLACK_MILLISECONDS)

        stage.resp().expect("OK", "FLUSHALL")
        require("left out of a node's dump", stage.omissions(nodes[0].save()), {})
        require_same(contents(nodes[0].resp()), contents(stage.resp()))

        key, (_, value, _) = next(
            item for item in contents(nodes[1].resp()).items() if item[1][0] == "string"
        )
        nodes[1].resp().expect(
            "OK", "MIGRATE", "127.0.0.1", stage.cluster.nodes[0].port("resp"), key, 0, 10_000
        )
        require("a key that a node of a cluster has migrated", stage.resp().call("GET", key), value)
    return f"{len(expected)} keys of three primaries"


def check_payloads(stage: Stage) -> str:
    with server(stage.program) as source, server(stage.program) as back:
        fill(source)
        expected, theirs, ours = contents(source.resp()), source.resp(), stage.resp()
        # Hashes with expiring fields are dumped as by Redis 7.4; Valkey must refuse them, not misread them.
        foreign = {b"fields:large", b"fields:small"} if "valkey" in stage.program.name else set()
        refusal = ErrorReply("ERR DUMP payload version or checksum are wrong")
        for sender, receiver, refused in (theirs, ours, set()), (ours, back.resp(), foreign):
            for key in expected:
                payload, expiry = sender.call("DUMP", key), max(0, sender.number("PEXPIRETIME", key))
                command = "RESTORE", key, expiry, payload if isinstance(payload, bytes) else b"", "ABSTTL"
                receiver.expect(refusal if key in refused else "OK", *command)
            require_same({key: expected[key] for key in expected.keys() - refused}, contents(receiver))
        port = stage.cluster.nodes[0].port("resp")
        theirs.expect("OK", "MIGRATE", "127.0.0.1", port, "", 3, 60_000, "KEYS", *expected)
        timeless: list[samples.Contents] = [
            {key: (*held[:2], -1) for key, held in side.items()}
            for side in (expected, contents(stage.resp(3)))
        ]
        require_same(timeless[0], timeless[1])
        require("a migrated TTL", stage.resp(3).number("TTL", "hash:small") > 0, True)
    return f"{len(expected)} keys there, back, and by MIGRATE"


def check_options(stage: Stage) -> str:
    with server(stage.program) as source:
        source.resp().store([f"a*{n}" for n in range(20)] + ["ab", "b"], b"old")
        source.resp(1).expect("OK", "SET", "a*0", "other")
        stage.resp().expect("OK", "SET", "a*0", "new")
        require(
            "left out",
            stage.omissions(f"{source.url}/0", "--prefix", "a*"),
            {"exists": ["a*0"], "filtered": 2},
        )
        require("values", stage.resp().call("MGET", "a*0", "a*1", "ab"), [b"new", b"old", None])
        require("another database", stage.resp(1).call("GET", "a*0"), None)

        screen, terminal = pty.openpty()
        command = stage.command(source.save(), "--replace", "--rate", "10")
        subprocess.run(command, stdout=subprocess.DEVNULL, stderr=terminal, timeout=60, check=True)
        os.close(terminal)
        shown = b""
        with suppress(OSError):
            shown = os.read(screen, 65_536)
        os.close(screen)
        require(f"a bar in {shown!r}", b"\rImporting [#" in shown and b" of 23 keys" in shown, True)
        require("a replaced value", stage.resp().call("GET", "a*0"), b"old")
    return "prefix, database, replacement, and the bar of a limited import"


def check_damage(stage: Stage) -> str:
    with server(stage.program) as source:
        source.resp().store([f"key:{n}" for n in range(2_000)], b"value")
        sound, path = source.save().read_bytes(), stage.folder / "damaged.rdb"
    for text, damaged in {
        "checksum at byte": sound.replace(b"key:1999", b"key:199x"),
        "beyond the end": sound[:-100],
        "version 99": b"REDIS0099" + sound[9:],
        'in the key "k\\x1b"': b"REDIS0009\x00\x02k\x1b\xc3\x01\x80\x7f\xff\xff\xff\x00\xff",
        "not an RDB file": b"",
    }.items():
        path.write_bytes(damaged)
        require(f"the advice for {text}", "nothing was imported" in stage.refuses(text, path), True)
    require("keys", contents(stage.resp()), {})
    ended = subprocess.run(
        stage.command("-", "-o", "json"), input=sound[:-100], capture_output=True, timeout=60, check=False
    )
    summary = json.loads(ended.stdout)
    require("a cut pipe", (ended.returncode, summary["complete"]), (1, False))
    require("keys that it has brought", len(contents(stage.resp())), summary["imported"])
    return f"five files refused whole; a cut pipe reports its {summary['imported']} keys"


def check_security(stage: Stage) -> str:
    key, certificate, users, password = (
        str(stage.folder / name) for name in ("key", "pem", "users", "password")
    )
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
        [*request, "-subj", "/CN=t", "-addext", "subjectAltName=IP:127.0.0.1"],
        capture_output=True,
        check=True,
    )
    for path, text in (
        (users, "user default off\nuser loader on >sesame ~* +restore +select\n"),
        (password, "sesame\n"),
    ):
        Path(path).touch(0o600)
        Path(path).write_text(text)
    port = reserve_port()
    theirs = [
        "--tls-port",
        str(port),
        "--tls-cert-file",
        certificate,
        "--tls-key-file",
        key,
        "--tls-ca-cert-file",
    ]
    ours = [
        "--resp-tls-certificate-file",
        certificate,
        "--resp-tls-key-file",
        key,
        "--resp-users-file",
        users,
    ]
    with server(stage.program, *theirs, certificate) as source, Cluster(1, ours) as cluster:
        target = cluster.join("secure", stage.binaries).port("resp")
        source.resp(2).perform([("SET", "a", os.urandom(500_000)), ("RPUSH", "b", 1)])
        source.resp().expect("OK", "ACL", "SETUSER", "reader", "on", ">p@ss", "~*", "+@read", "+select")
        url, login = (
            f"rediss://reader:p%40ss@127.0.0.1:{port}",
            ["--user", "loader", "--password-file", password],
        )
        reading = [
            "--source-ca-file",
            certificate,
            "--source-certificate-file",
            certificate,
            "--source-key-file",
            key,
        ]
        writing = [*login, "--ca-file", certificate]
        stage.refuses("certificate", url, *writing, port=target)
        stage.refuses("certificate", url, *reading, *login, "--tls", port=target)
        stage.refuses("--tls", url, *reading, *login, port=target)
        stage.refuses("--password-file", url, *reading, "--ca-file", certificate, port=target)
        output = stage.refuses(
            "WRONGPASS", url.replace("p%40ss", "mistyped"), *reading, *writing, port=target
        )
        require("the password in the output", "mistyped" in output, False)
        require("the summary", stage.run(url, *reading, *writing, port=target)[:15], "Imported 2 keys")
    return "TLS and users with few rights on both sides"


def check_memory(stage: Stage, key_count: int) -> str:
    """The target is a server that evicts nearly all of it."""
    peaks, path = [], stage.folder / "many.rdb"
    with server(stage.program, "--maxmemory", "32mb", "--maxmemory-policy", "allkeys-random") as sink:
        for count in 50_000, key_count:
            with path.open("wb") as file:
                file.writelines(samples.many_keys(count))
            # GNU time, because a child of this process starts with its peak.
            command = [
                "time",
                "--format",
                "%M",
                *stage.command(path, "--replace", "-o", "json", port=sink.port),
            ]
            ended = subprocess.run(command, capture_output=True, timeout=3_600, check=True)
            require("imported keys", json.loads(ended.stdout)["imported"], count)
            peaks.append(int(ended.stderr.split()[-1]) / 1024)
    figures = f"peak RSS {peaks[0]:.1f} MiB for 50000 keys, {peaks[1]:.1f} MiB for {key_count}"
    require(figures, peaks[1] < peaks[0] + 4, True)
    return figures


CASES: dict[str, Callable[[Stage], str]] = {
    "file": check_file,
    "old-file": check_old_file,
    "live": check_live,
    "cluster": check_cluster,
    "payloads": check_payloads,
    "options": check_options,
    "damage": check_damage,
    "security": check_security,
    "commands": append_only.check_commands,
    "forms": append_only.check_forms,
    "logs": append_only.check_logs,
    "hidden-databases": states.check_hidden_databases,
    "temporary-errors": states.check_temporary_errors,
    "swapped-databases": states.check_swapped_databases,
    "replica": states.check_replica,
    "resharding": states.check_resharding,
    "cluster-certificate": states.check_cluster_certificate,
    "new-encodings": states.check_new_encodings,
    "idle-times": states.check_idle_times,
    "full-target": states.check_full_target,
    "gridcache": clusters.check_gridcache,
    "absent-members": clusters.check_absent_members,
    "old-gridcache": clusters.check_old_gridcache,
}
# These do not depend on the kind of server.
SINGLE_CASES = {"logs", "gridcache", "absent-members", "old-gridcache", "memory", "replay-memory"}


def check(options: argparse.Namespace) -> list[str]:
    findings, binaries = [], options.binaries.resolve()
    cases = CASES | {"memory": lambda stage: check_memory(stage, options.operations)}
    cases["replay-memory"] = lambda stage: append_only.check_replay_memory(stage, options.operations // 10)
    # With every key at every node and all copies confirmed, a read through any node is current.
    flags = ["--storage-max-memory-mb", "256", *SMALL_MEMORY[2:], "--write-concern", "all"]
    with Cluster(3, flags) as cluster:
        cluster.start(binaries, 3)
        for name in options.cases or cases:
            for source in options.server[:1] if name in SINGLE_CASES else options.server:
                try:
                    with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
                        stage = Stage(binaries, source, cluster, Path(folder))
                        stage.resp().expect("OK", "FLUSHALL")
                        print(f"{name}, {source.name}: {cases[name](stage)}", flush=True)
                except (CheckError, subprocess.SubprocessError) as failure:
                    findings.append(f"{name}, {source.name}: {failure}")
    return findings


if __name__ == "__main__":
    parser = program.options(__doc__, 10_000_000, "keys of the case memory")
    parser.add_argument(
        "--server", type=Path, action="append", required=True, help="redis-server or valkey-server"
    )
    parser.add_argument("cases", nargs="*", help=f"some of {', '.join(CASES)}, memory, replay-memory")
    program.run(lambda: check(parser.parse_args()))
