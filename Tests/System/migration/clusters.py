"""Imports from another GridCache cluster, as for a change of replica_count."""

import time

from Tests.System.migration import samples
from Tests.System.migration.proxy import proxy
from Tests.System.migration.samples import contents, require_same
from Tests.System.migration.servers import Server
from Tests.System.migration.stage import LIVE_SLACK_MILLISECONDS, Stage, require
from Tests.System.rig.cluster import SMALL_MEMORY, Cluster
from Tests.System.rig.node import wait_for
from Tests.System.rig.pause import pause, resume
from Tests.System.rig.resp import ErrorReply, Reply

TAGGED = [f"tagged:{n}" for n in range(60)]


def import_cluster(stage: Stage, databases: range, *flags: str) -> None:
    """With one replica, most nodes hold no key of a small database."""
    with Cluster(1, [*SMALL_MEMORY, *flags], name="source") as cluster:
        cluster.start(stage.binaries, 3)
        node = cluster.nodes[0]
        node.resp().perform(samples.every_encoding())
        node.resp().perform(
            ("TAG.SET", key, key, "EX", 10**5, "TAGS", "all", n % 2) for n, key in enumerate(TAGGED)
        )
        for database in databases[1:]:
            node.resp(database).expect("OK", "TAG.SET", f"small:{database}", database, "TAGS", "small")
        item = node.memcached()
        item.socket.sendall(b"set flagged 77 0 2\r\nhi\r\n")
        require("a memcached item", item.read_line(), b"STORED")

        require("left out", stage.omissions(f"redis://127.0.0.1:{node.port('resp')}", "--replace"), {})

        for database in databases:
            expected = {
                key: held for each in cluster.nodes for key, held in contents(each.resp(database)).items()
            }
            require_same(expected, contents(stage.resp(database)), LIVE_SLACK_MILLISECONDS)
    item = stage.cluster.nodes[1].memcached()
    item.socket.sendall(b"get flagged\r\n")
    require("its flags", item.read_line(), b"VALUE flagged 77 2")
    stage.resp().expect("OK", "TAG.INVALIDATE", 0, "small")
    require("keys by tag", [stage.resp().count_present(TAGGED[odd::2]) for odd in (0, 1)], [0, 30])
    require(
        "small databases", [len(contents(stage.resp(n))) for n in databases[1:]], [0] * len(databases[1:])
    )


def check_gridcache(stage: Stage) -> str:
    import_cluster(stage, range(16))
    stage.resp().expect("OK", "FLUSHALL")
    import_cluster(stage, range(1), "--resp-cluster", "true")
    return "all databases, TTLs, tags and flags, also with resp.cluster"


def check_old_gridcache(stage: Stage) -> str:
    def lack_tags(command: list[bytes], reply: Reply) -> Reply:
        return ErrorReply("ERR unknown command 'TAG.DUMP'") if command[0] == b"TAG.DUMP" else reply

    with Cluster(1, SMALL_MEMORY, name="source") as cluster:
        node = cluster.join("old", stage.binaries)
        node.resp(3).expect("OK", "SET", "key", 1)
        with proxy(Server(node.port("resp"), stage.folder), lack_tags) as url:
            stage.refuses("--without-tags", url)
            require("keys after the refusal", contents(stage.resp(3)), {})
            stage.run(url, "--without-tags")
    require("the key", stage.resp(3).call("GET", "key"), b"1")
    return "a source that cannot export tags needs --without-tags"


def check_absent_members(stage: Stage) -> str:
    keys = [f"key:{n}" for n in range(3_000)]
    for copies, status in (2, 0), (1, 1):
        with Cluster(copies, SMALL_MEMORY, name="source") as cluster:
            cluster.start(stage.binaries, 3)
            cluster.nodes[0].resp().store(keys, b"value")
            time.sleep(1)
            import_with_pause(stage, cluster, status)
            if status == 0:
                require("keys with a second copy", stage.resp().count_present(keys), len(keys))
            cluster.kill(cluster.nodes[2])
            cluster.settle()
            output = stage.run(f"redis://127.0.0.1:{cluster.nodes[0].port('resp')}", status=status)
            require("whether a crash is reported", "were dead" in output, status == 1)
    return "a failure if all owners of a slot may be absent"


def import_with_pause(stage: Stage, cluster: Cluster, status: int) -> None:
    """A member is declared dead before the first page of keys, and is back before the import ends."""
    entry, paused = cluster.nodes[0], cluster.nodes[2]
    steps = [(b"INFO gridcache", pause, 2), (b"SELECT 15", resume, 3)]

    def interfere(command: list[bytes], reply: Reply) -> Reply:
        if steps and b" ".join(command) == steps[0][0]:
            _, act, alive = steps.pop(0)
            act(paused)
            wait_for(f"{alive} live members", lambda: f"live_members:{alive}" in info())
        return reply

    def info() -> str:
        return str(entry.resp().call("INFO", "gridcache"))

    with proxy(Server(entry.port("resp"), stage.folder), interfere) as url:
        stage.run(url, status=status)
    require("steps that are left", steps, [])
    cluster.settle()
