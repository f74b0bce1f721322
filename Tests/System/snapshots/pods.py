"""Nodes that stop and start as Kubernetes has them do."""

import time
from collections.abc import Callable
from contextlib import closing

from Tests.System.rig.node import ANY_PORT, LOOPBACK, Node, wait_for
from Tests.System.rig.resp import Command
from Tests.System.snapshots.site import Site, require

SMALL_MEMORY = ("--storage-max-memory-mb", "32", "--storage-max-value-mb", "1")
# For each number of copies, so many values of 2,000 bytes fit into four such nodes but not into one.
ENTRY_COUNTS = {1: 32_000, 3: 17_000}
HASH_COUNT = 400
CHANGE_COUNT = 50


def change_some(site: Site, node: Node, hashes: list[str], emptied: list[str]) -> None:
    """Changes keys, most of which the cluster has no room for now; some changes then leave no entry."""
    keys = site.chance.sample(list(site.expected), 4 * CHANGE_COUNT)
    commands: list[Command] = []
    for number, key in enumerate(keys):
        kinds: list[Command] = [
            ("DEL", key),
            ("SET", key, "brief", "PX", 1),
            ("SET", key, "new"),
            ("SET", key, "new", "XX"),
        ]
        commands.append(kinds[number % 4])
    emptied += [hashes.pop() for _ in range(CHANGE_COUNT)]
    with closing(node.resp()) as client:
        replies = client.perform(commands)
        client.perform(("HDEL", key, "field") for key in emptied[-CHANGE_COUNT:])
    for command, key, reply in zip(commands, keys, replies, strict=True):
        site.expected[key] = b"new" if "new" in command and reply == "OK" else None


def in_order(copies: int) -> Callable[[Site], str]:
    def ordered(site: Site) -> str:
        """Four nodes that have never saved stop and start one by one, while clients change keys."""
        site.expected = {f"key:{n}": site.chance.randbytes(2_000) for n in range(ENTRY_COUNTS[copies])}
        hashes = [f"hash:{number}" for number in range(HASH_COUNT)]
        emptied: list[str] = []
        with site.cluster(copies, *SMALL_MEMORY) as cluster:
            nodes = site.start(cluster, "abcd")
            with closing(nodes[0].resp()) as client:
                client.perform(("HSET", key, "field", "value") for key in hashes)
                client.perform(("SET", key, value or b"") for key, value in site.expected.items())
            for node in reversed(nodes):
                if node is not nodes[-1]:
                    change_some(site, nodes[0], hashes, emptied)
                cluster.leave(node)
        live_count = sum(value is not None for value in site.expected.values())
        exported = len(site.control("export").stdout.splitlines())
        require(0.95 * live_count <= exported <= live_count + len(hashes), f"{exported} keys are exported")
        with site.cluster(copies, *SMALL_MEMORY) as cluster:
            for name in "abcd":
                if cluster.nodes:
                    change_some(site, cluster.nodes[-1], hashes, emptied)
                site.start(cluster, name)
            # The first node has evicted during its restore, and must still take a handoff.
            if copies == 1:
                cluster.leave(cluster.nodes[-1])
                site.start(cluster, "d")
            outcomes = [site.differences(node) for node in cluster.nodes]
            with closing(cluster.nodes[0].resp()) as client:
                require(not any(client.perform(("EXISTS", key) for key in emptied)), "a field is back")
            cluster.leave(*cluster.nodes)
        missing, wrong = max(outcomes)[0], sum(wrong for _, wrong in outcomes)
        require(wrong == 0 and missing <= live_count / 20, f"{missing} keys are missing, {wrong} wrong")
        require(not any(row["is_held"] for row in site.listing()), "a snapshot is held")
        return f"{missing} of {live_count} keys are missing"

    ordered.__name__ = f"ordered_{copies}"
    return ordered


def replaced(site: Site) -> str:
    """Three nodes get SIGTERM, and three others start shortly after that, with it, or shortly before."""
    notes = []
    with site.cluster(3, "--http-drain-delay", "2s") as cluster:
        site.fill(site.start(cluster, "abc")[0])
        for names, delay in (("def", 0.5), ("ghi", 0), ("jkl", -0.3)):
            old = cluster.nodes
            if delay > 0:
                for node in old:
                    node.begin_leave()
                time.sleep(delay)
            flags = ["--local-address", ANY_PORT, *site.place]
            new = [cluster.launch(name, site.binaries, flags, LOOPBACK) for name in names]
            if delay <= 0:
                time.sleep(-delay)
                for node in old:
                    node.begin_leave()
            for node in old:
                node.finish_leave()
            cluster.nodes = new
            for node in new:
                wait_for(f"{node.name} to be ready", node.is_ready)
            cluster.settle()
            site.check(new)
            notes.append(f"{delay} s: {'restored' if 'snapshot.restored' in new[0].log else 'handed off'}")
    return ", ".join(notes)


CASES = (in_order(1), in_order(3), replaced)
