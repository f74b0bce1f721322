"""Imports of append-only files and folders, and of files in gzip."""

import gzip
import json
import random
import shutil
import subprocess
from pathlib import Path

from Tests.System.migration import samples
from Tests.System.migration.samples import FAR_FUTURE, contents, require_same
from Tests.System.migration.servers import Server, server
from Tests.System.migration.stage import Stage, require
from Tests.System.migration.writes import DATABASES, random_writes
from Tests.System.rig.node import wait_for
from Tests.System.rig.resp import Command, encode

APPENDING = (
    "--appendonly",
    "yes",
    "--appendfsync",
    "no",
    "--auto-aof-rewrite-percentage",
    "0",
    "--hz",
    "200",
)


def rewrite(source: Server) -> None:
    client = source.resp()
    client.call("BGREWRITEAOF")
    idle = ("aof_rewrite_in_progress:0", "aof_rewrite_scheduled:0")
    wait_for("the rewrite", lambda: all(line in str(client.call("INFO")) for line in idle))


def parts(source: Server) -> tuple[Path, Path]:
    """The base and the incremental file."""
    folder = source.folder / "appendonlydir"
    return next(folder.glob("*.base.*")), next(folder.glob("*.incr.aof"))


def check_commands(stage: Stage) -> str:
    """The server itself says what its commands come to."""
    seed, count = random.randrange(2**32), 0
    for preamble in "yes", "no":
        with server(stage.program, *APPENDING, "--aof-use-rdb-preamble", preamble) as source:
            client, noise = source.resp(), random.Random(seed)
            client.perform([("SET", "flushed", 1), ("FLUSHALL",), *samples.every_encoding()])
            client.pipeline(random_writes(noise, range(40)), depth=1)
            rewrite(source)
            client.perform(
                [("SELECT", 7), ("SET", "flushed", 1), ("FLUSHDB",), ("SWAPDB", 1, 5), ("SELECT", 0)]
            )
            client.perform(
                [("EVAL", "redis.call('LPUSH', 'list:large', redis.call('SPOP', 'set:large'))", 0)]
            )
            payload = client.call("DUMP", "zset:large")
            client.expect("OK", "RESTORE", "restored", 10**8, payload if isinstance(payload, bytes) else b"")
            client.perform([("ZREMRANGEBYRANK", "restored", 200, 600), ("XADD", "events", "*", "n", 1)])
            client.pipeline(random_writes(noise, range(20, 120)), depth=1)
            # A BITFIELD that overflows can lengthen a string without being logged.
            client.expect("OK", "DEBUG", "LOADAOF")
            stage.resp().expect("OK", "FLUSHALL")
            omitted = stage.omissions(source.folder, "--replace")
            require(f"left out with seed {seed}", omitted, {"unsupported_type": ["events"]})
            for database in DATABASES:
                expected = contents(source.resp(database))
                require_same(expected, contents(stage.resp(database)))
                count += len(expected)
            require("a flushed database", contents(stage.resp(7)), {})
    return f"{count} keys after random commands with seed {seed}"


def check_forms(stage: Stage) -> str:
    with server(stage.program, *APPENDING) as source:
        client, keys = source.resp(), [f"session:{n}" for n in range(90)]
        client.store(keys, b"old")
        dump, old = source.save().read_bytes(), contents(client)
        rewrite(source)
        client.expect(30, "DEL", *keys[:30])
        client.store(keys[30:60], b"new")
        expected, (base, increment) = contents(client), parts(source)
        folder = Path(shutil.copytree(base.parent, stage.folder / "copy"))
        single, commands = base.read_bytes() + increment.read_bytes(), increment.read_bytes()
        for part in base, increment:
            stage.refuses("name the folder", part)
        (stage.folder / "renamed.rdb").write_bytes(base.read_bytes())
        stage.refuses("name the folder", stage.folder / "renamed.rdb")

    def imports(path: Path | str, wanted: samples.Contents, piped: bytes = b"") -> None:
        stage.resp().expect("OK", "FLUSHALL")
        subprocess.run(stage.command(path), input=piped, capture_output=True, timeout=60, check=True)
        require_same(wanted, contents(stage.resp()))

    def written(content: bytes) -> Path:
        (stage.folder / "file").write_bytes(content)
        return stage.folder / "file"

    require("keys after the refusals", contents(stage.resp()), {})
    imports(folder, expected)
    imports(next(folder.glob("*.manifest")), expected)
    for content, wanted in (single, expected), (gzip.compress(single), expected), (gzip.compress(dump), old):
        imports(written(content), wanted)
        imports("-", wanted, content)
    imports(written(dump + commands), expected)
    piped = subprocess.run(
        stage.command("-"), input=dump + commands, capture_output=True, timeout=60, check=False
    )
    require("commands that a pipe did not announce", piped.returncode, 1)
    for path in list(folder.iterdir()):
        path.with_name(path.name + ".gz").write_bytes(gzip.compress(path.read_bytes()))
        path.unlink()
    imports(folder, expected)

    stage.resp().expect("OK", "FLUSHALL")
    for content in dump, single:
        stage.refuses("gzip stream is incomplete", written(gzip.compress(content)[:-4]))
    stage.refuses("another dump", written(dump + dump))
    (folder / (increment.name + ".gz")).unlink()
    stage.refuses("is missing", folder)
    require("keys after the failures", contents(stage.resp()), {})
    return "folders, single files, pipes and gzip; a part of a folder is refused"


def check_logs(stage: Stage) -> str:
    """Files of commands alone, as old servers write them."""

    def log(*commands: Command, tail: bytes = b"", name: str = "appendonly.aof") -> Path:
        (stage.folder / name).write_bytes(b"#TS:1\r\n" + b"".join(map(encode, commands)) + tail)
        return stage.folder / name

    stage.resp().perform([("SET", "own", 1), ("SET", "both", "own")])
    kept: list[Command] = [("FLUSHALL",), ("SET", "both", 1), ("SET", "a", 1, "PXAT", 1), ("INCR", "a")]
    kept += [("PEXPIREAT", "a", FAR_FUTURE), ("SET", "gone", 1), ("PEXPIREAT", "gone", 1), ("INCR", "gone")]
    path = log(*kept, ("MULTI",), ("INCR", "a"), tail=encode(("SET", "b", 1))[:-3])
    require(
        "left out", stage.omissions(path), {"exists": ["both"], "expired": 1, "truncated_tail": [str(path)]}
    )
    require(
        "values", stage.resp().call("MGET", "own", "both", "a", "b", "gone"), [b"1", b"own", b"2", None, None]
    )
    require("a TTL", stage.resp().call("PEXPIRETIME", "a"), FAR_FUTURE)

    stage.resp().expect("OK", "FLUSHALL")
    log(("SET", "a", 1), tail=b"*3\r\n", name="first")
    manifest = stage.folder / "x.manifest"
    manifest.write_text("file first seq 1 type i\nfile appendonly.aof seq 2 type i\n")
    stage.refuses("another file follows", manifest)
    manifest.unlink()
    stage.refuses('"EVAL" at byte 34', log(("SET", "a", 1), ("EVAL", "return 1", 0)))
    stage.refuses("damaged command at byte 34", log(("SET", "a", 1), tail=b"\0\0\0" + encode(("DEL", "a"))))
    require("keys after the failures", contents(stage.resp()), {})
    stage.refuses('"visitors" (database 0, after PFADD)', log(("PFADD", "visitors", 1), ("SET", "a", 1)))

    log(("SET", "x", "1" * 2000), ("RENAME", "x", "y:1"), ("SET", "z", 2), ("COPY", "z", "y:2"))
    omitted = stage.omissions(path, "--prefix", "y:", "--max-value-size", "1KiB")
    require(
        "left out by options",
        (omitted, stage.resp().call("GET", "y:2")),
        ({"filtered": 1, "too_large": ["y:1"]}, b"2"),
    )
    return "expiry after the last command, a cut tail, and what cannot be replayed"


def check_replay_memory(stage: Stage, key_count: int) -> str:
    """Each key is changed again after all others, so it has to come back from the temporary file."""
    peaks, path = [], stage.folder / "many.aof"
    for count in key_count // 10, key_count:
        with path.open("wb") as file, server(stage.program) as sink:
            for suffix in "a", "b" * 40:
                file.writelines(encode(("APPEND", f"key:{n}", suffix)) for n in range(count))
            file.flush()
            command = ["time", "--format", "%M", *stage.command(path, "-o", "json", port=sink.port)]
            ended = subprocess.run(command, capture_output=True, timeout=3_600, check=True)
            require("imported keys", json.loads(ended.stdout)["imported"], count)
            values = sink.resp().perform(("GET", f"key:{n}") for n in range(0, count, 7))
            require("values", all(value == b"a" + b"b" * 40 for value in values), True)
            peaks.append(int(ended.stderr.split()[-1]) / 1024)
    figures = f"peak RSS {peaks[0]:.1f} MiB for {key_count // 10} keys, {peaks[1]:.1f} MiB for {key_count}"
    require(figures, peaks[1] < peaks[0] + 4, True)
    return figures
