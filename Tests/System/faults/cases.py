"""The cases of the fault suite. Five nodes and three copies, unless a case says otherwise."""

import re
import time
from collections.abc import Callable, Sequence
from contextlib import closing
from dataclasses import dataclass
from http import HTTPStatus

from Tests.System.faults.load import Mixture
from Tests.System.faults.recorder import BALLAST
from Tests.System.faults.trial import NAMES, Trial
from Tests.System.rig import pause as pausing
from Tests.System.rig.node import Node, wait_for
from Tests.System.rig.resp import encode
from Tests.System.rig.wall_clock import CACHE_SECONDS, WallClock

TRANSPORTS, MEMORIES = ("tcp", "quic"), ("room", "full")
# How long after a lasting fault requests may fail.
DETOUR_SECONDS, CLOCK_CORRECTION_SECONDS, MTU_RECOVERY_SECONDS = 5, 5, 2
FIRST_SYNC_SECONDS = 3
MINIMUM_SHARE_BEFORE_EVICTION = 0.9
SMALL_MTU = 1280
# What a process may have resident: a share of its limit, and a constant for the program and its buffers.
RESIDENT_SHARE, RESIDENT_CONSTANT_MEBIBYTES = 1.10, 48


@dataclass(frozen=True)
class Case:
    run: Callable[[Trial], None]
    transports: Sequence[str] = TRANSPORTS
    memories: Sequence[str] = MEMORIES

    @property
    def name(self) -> str:
        return self.run.__name__.replace("_", "-")


def leave_one_copy(trial: Trial) -> None:
    """Three nodes get SIGTERM together, with one copy."""
    _leave_together(trial, 3, copies=1, load=Mixture(key_count=20_000), flags=["--leave-timeout", "30s"])


def leave_all_but_one(trial: Trial) -> None:
    """Four nodes get SIGTERM together, with two copies."""
    _leave_together(trial, 4, copies=2, load=Mixture(key_count=20_000), flags=["--leave-timeout", "30s"])


def leave_two_copies(trial: Trial) -> None:
    """Three nodes get SIGTERM together, with two copies; no request fails at the others."""
    # Requests would fail only for a moment, which the usual load can miss.
    _leave_together(trial, 3, copies=2, load=Mixture(pause_seconds=0.001))


def _leave_together(trial: Trial, count: int, copies: int, load: Mixture, flags: Sequence[str] = ()) -> None:
    trial.start(copies=copies, flags=flags)
    trial.run_load(load)
    seconds_apart = 0 if trial.variant.seed % 2 else trial.dice.uniform(0, 0.3)
    began = time.monotonic()
    trial.cluster.leave(*trial.pick(count)[0], seconds_apart=seconds_apart)
    trial.figures.append(f"left in {time.monotonic() - began:.1f} s")
    trial.finish()


def clock_behind(trial: Trial) -> None:
    """A node joins whose clock is 2 s behind; it follows the cluster's time and says so."""
    clock, seconds = WallClock(trial.folder), trial.vary(2)
    clock.set_offset(-seconds)
    trial.start(len(NAMES) - 1)
    trial.run_load()
    trial.begin_fault()
    node = trial.launch(trial.cluster, NAMES[-1], NAMES[:-1], clock.install(trial.network.host(NAMES[-1])))
    trial.cluster.nodes = [*trial.cluster.nodes, node]
    _follow_clock(trial, node, seconds, CLOCK_CORRECTION_SECONDS)


def clock_steps_back(trial: Trial) -> None:
    """The clock of a member steps back by 2 s; it follows the cluster's time and says so."""
    clock, seconds = WallClock(trial.folder), trial.vary(2)
    trial.start(len(NAMES) - 1)
    node = trial.join(NAMES[-1], clock.install(trial.network.host(NAMES[-1])))
    trial.cluster.settle()
    trial.run_load()
    trial.begin_fault()
    clock.set_offset(-seconds)
    _follow_clock(trial, node, seconds, CLOCK_CORRECTION_SECONDS + CACHE_SECONDS)


def clock_steps_ahead(trial: Trial) -> None:
    """The clock of a member steps ahead by an hour; no read fails, and no write after 5 s."""
    clock = WallClock(trial.folder)
    trial.start(len(NAMES) - 1)
    node = trial.join(NAMES[-1], clock.install(trial.network.host(NAMES[-1])))
    trial.cluster.settle()
    trial.run_load()
    sessions = trial.keys("session", 20)
    with closing(node.resp()) as client:
        client.perform([("SET", key, "value", "EX", 600) for key in sessions])
        trial.begin_fault()
        clock.set_offset(3600)
        time.sleep(CLOCK_CORRECTION_SECONDS)
        replies = client.pipeline(("GET", key) for key in sessions)
    trial.require(all(reply is None for reply in replies), f"keys that it takes for expired gave {replies}")
    trial.finish()
    trial.limit_failures(CLOCK_CORRECTION_SECONDS)
    failed_reads = [
        failure for failure in trial.history.failures if failure.message.startswith(("GET", "MGET"))
    ]
    trial.require(not failed_reads, f"{len(failed_reads)} reads failed, such as {failed_reads[:1]}")


def _follow_clock(trial: Trial, slow: Node, seconds: float, grace: float) -> None:
    began = trial.history.fault_began
    trial.history.slow_clock = (began, began + grace, seconds)
    time.sleep(grace + trial.vary(6))
    trial.require(slow.is_ready(), f"{slow.name} is not ready")
    trial.finish()
    trial.limit_failures(grace)
    for node in trial.cluster.nodes:
        correction = node.metrics().get("clock_correction_seconds")
        expected = seconds if node is slow else 0
        if node is slow:
            trial.figures.append(f"correction {correction} for {seconds:.2f} s")
        if correction is None or abs(abs(correction) - expected) > 0.5:
            trial.findings.append(
                f"gridcache_clock_correction_seconds is {correction} at {node.name}, not about {expected:.1f}"
            )
            break
    trial.require(" clock.behind " in slow.log, f"{slow.name} did not log clock.behind")


def pause_and_forget(trial: Trial) -> None:
    """A node is paused while the others overwrite keys, delete many, and fill their memory."""
    # Memory is small in both variants; with room, it is empty until the pause.
    trial.history.evicts = True
    trial.start()
    trial.run_load()
    (paused,), others = trial.pick(1)
    deleted, overwritten = trial.keys("deleted", 1000), trial.keys("overwritten", 1000)
    trial.client.write(paused, deleted + overwritten)
    # What has been read outlasts the entries that the node receives when it returns.
    for _ in range(2):
        trial.client.read(paused, deleted + overwritten)
    waiting = paused.resp()
    waiting.expect("PONG", "PING")
    time.sleep(1)
    trial.begin_fault()
    pausing.pause(paused)
    _await_members(others, len(others))
    _insist(trial, lambda keys: trial.client.delete(others[0], keys), deleted)
    _insist(trial, lambda keys: trial.client.write(others[1], keys), overwritten)
    # Long keys make tombstones large: with small memory these outgrow the share that tombstones may take.
    ballast = trial.keys(BALLAST + "x" * 1000, 12_000)
    trial.client.write(others[2], ballast)
    trial.client.delete(others[2], ballast)
    trial.fill(others, trial.vary(1.5), passes=3)
    # An edit of an outdated copy would give it a new stamp. These are the first thing that the node sees.
    edited = deleted[:200] + overwritten[:200]
    with closing(waiting):
        waiting.socket.sendall(b"".join(encode(("EXPIRE", key, 3600)) for key in edited))
        pausing.resume(paused)
        for _ in edited:
            waiting.read()
    trial.finish()


def delete_in_partition(trial: Trial) -> None:
    """Keys are deleted at the smaller side of a partition, which lacks many of them."""
    _delete_apart(trial, trial.dice.choice([1, 2]), trial.network.partition)


def delete_in_one_way_cut(trial: Trial) -> None:
    """Keys are deleted at a node that hears no other, and lacks many of them."""
    _delete_apart(trial, 1, lambda side: trial.network.cut(set(NAMES) - set(side), side))


def _delete_apart(trial: Trial, count: int, separate: Callable[[list[str]], None]) -> None:
    trial.start()
    trial.run_load()
    side, others = trial.pick(count)
    before, during = trial.keys("before", 500), trial.keys("during", 500)
    trial.client.write(others[0], before)
    time.sleep(1)
    trial.begin_fault()
    separate([node.name for node in side])
    _await_members(side, count)
    _insist(trial, lambda keys: trial.client.write(others[0], keys), during)
    time.sleep(trial.vary(0.5))
    _insist(trial, lambda keys: trial.client.delete(side[0], keys), before + during)
    time.sleep(trial.vary(1))
    trial.network.heal()
    trial.finish()


def _await_members(nodes: Sequence[Node], count: int) -> None:
    def are_others_dead() -> bool:
        samples = [node.metrics() for node in nodes]
        return all(s['members{state="alive"}'] + s['members{state="suspected"}'] <= count for s in samples)

    wait_for("the silent members to be declared dead", are_others_dead)


def _insist(trial: Trial, change: Callable[[list[str]], list[str]], keys: list[str]) -> None:
    """Repeats a change for the keys at which it failed, since only an acknowledged one must last."""
    for _ in range(10):
        if not (keys := change(keys)):
            return
        time.sleep(1)
    trial.findings.append(f"the change of {len(keys)} keys was never acknowledged")


def one_way_cut(trial: Trial) -> None:
    """One node cannot hear one other for 40 s; no request fails after 5 s."""
    trial.start()
    trial.run_load()
    sender, receiver = trial.pick(2)[0]
    trial.begin_fault()
    trial.network.cut([sender.name], [receiver.name])
    time.sleep(trial.vary(40))
    trial.network.heal()
    trial.figures.append(f"{receiver.name} did not hear {sender.name}")
    trial.finish()
    trial.limit_failures(DETOUR_SECONDS)


def path_mtu_falls(trial: Trial) -> None:
    """The path silently drops packets above 1,280 bytes; large reads recover within 2 s."""
    _lower_mtu(trial, trial.network.drop_longer_than)


def link_mtu_falls(trial: Trial) -> None:
    """The MTU of the hosts' own links falls to 1,280 bytes; large reads recover within 2 s."""
    _lower_mtu(trial, trial.network.set_link_mtu)


def _lower_mtu(trial: Trial, lower: Callable[[int], None]) -> None:
    trial.start()
    trial.run_load(Mixture(key_count=200, value_size=30_000, read_share=0.9))
    trial.begin_fault()
    lower(SMALL_MTU)
    time.sleep(trial.vary(12))
    trial.finish()
    trial.limit_failures(MTU_RECOVERY_SECONDS)


def refused_replica_count(trial: Trial) -> None:
    """A node with another replica count is never ready, and says why."""
    _be_refused(trial, copies=2, secret="secret", reason="replica")


def refused_secret(trial: Trial) -> None:
    """A node with another secret is never ready, and says why."""
    _be_refused(trial, copies=3, secret="another-secret", reason="secret|authenticat|handshake")


def _be_refused(trial: Trial, copies: int, secret: str, reason: str) -> None:
    trial.start(trial.dice.randint(1, 3))
    name, seeds = NAMES[-1], [node.name for node in trial.cluster.nodes]
    # Nodes often share one list of seeds, which then names the node itself.
    if trial.variant.seed % 2 == 0:
        seeds.append(name)
    node = trial.launch(trial.make_cluster(copies, secret=secret), name, seeds)
    answers = []
    for _ in range(round(trial.vary(80))):
        answers.append(node.get("/readyz"))
        time.sleep(0.1)
    status, body = answers[-1]
    ready_count = sum(answer[0] == HTTPStatus.OK for answer in answers)
    trial.figures.append(f"/readyz ends as {status} {body.strip()!r}")
    trial.require(ready_count == 0, f"the refused node was ready in {ready_count} of {len(answers)} probes")
    trial.require(re.search(reason, body, re.IGNORECASE) is not None, f"the reason does not match /{reason}/")
    trial.require(all(seed.is_ready() for seed in trial.cluster.nodes), "a seed is no longer ready")


def one_hash_tag(trial: Trial) -> None:
    """Keys with one {tag} fill 90 % of the memory limit before any is evicted."""
    mebibytes, size = round(trial.vary(256)), round(trial.vary(20_000))
    trial.start(flags=["--storage-max-memory-mb", str(mebibytes), "--storage-max-value-mb", "4"])
    value, keys_per_percent = trial.dice.randbytes(size), mebibytes * 2**20 // size // 100
    peaks = dict.fromkeys(trial.cluster.nodes, 0.0)
    with closing(trial.cluster.nodes[0].resp()) as client:
        for percent in range(150):
            client.store([f"{{tag}}:{percent}:{number}" for number in range(keys_per_percent)], value)
            for node in peaks:
                sample = node.metrics()
                peaks[node] = max(peaks[node], sample["memory_used_bytes"] / sample["memory_limit_bytes"])
                if sample["evictions_total"]:
                    trial.figures.append(f"eviction began at {peaks[node]:.0%} of {mebibytes} MiB")
                    trial.require(peaks[node] >= MINIMUM_SHARE_BEFORE_EVICTION, "eviction began too early")
                    return
    trial.findings.append("nothing was evicted after 150 % of the limit was written")


def resident_memory(trial: Trial) -> None:
    """Resident memory stays within its bound while value sizes shift, and through a join and a leave."""
    mebibytes = round(trial.vary(256))
    flags = ["--storage-max-memory-mb", str(mebibytes), "--leave-timeout", "30s"]
    trial.start(count=2, copies=2, flags=flags)
    nodes = list(trial.cluster.nodes)

    def fill(size: int, share: float) -> None:
        keys = [f"{trial.dice.random()}" for _ in range(round(share * mebibytes * 2**20 / size))]
        with closing(nodes[0].resp()) as client:
            client.store(keys, trial.dice.randbytes(size))

    for size in (1_000, round(trial.vary(40_000)), 2_000, 40_000):
        fill(size, 1.2)
    nodes.append(trial.join(NAMES[2]))
    fill(40_000, 2)
    trial.cluster.settle()
    leaver_peak = nodes[0].peak_resident_bytes()
    trial.cluster.leave(nodes[0])
    trial.cluster.settle()
    peak = max(leaver_peak, *(node.peak_resident_bytes() for node in nodes[1:])) / 2**20
    bound = RESIDENT_SHARE * mebibytes + RESIDENT_CONSTANT_MEBIBYTES
    trial.figures.append(f"at most {peak:.0f} MiB resident with a limit of {mebibytes} MiB")
    trial.require(peak <= bound, f"that is more than {bound:.0f} MiB")


def fresh_cluster(trial: Trial) -> None:
    """Nodes that start together with one list of seeds have synced all slots within 3 s."""
    cluster = trial.make_cluster()
    for name in trial.dice.sample(NAMES, len(NAMES)):
        time.sleep(0 if trial.variant.seed % 2 else trial.dice.uniform(0, 0.2))
        trial.launch(cluster, name, NAMES)
    cluster.nodes = list(cluster.started)
    # The time counts from when the last process runs, because loading a program is slow on a busy machine.
    wait_for("all nodes to start", lambda: all(" node.started " in node.log for node in cluster.nodes))
    began = time.monotonic()
    wait_for("a settled cluster", cluster.is_settled)
    seconds = time.monotonic() - began
    trial.figures.append(f"synced after {seconds:.1f} s")
    trial.require(seconds <= FIRST_SYNC_SECONDS, f"that is more than {FIRST_SYNC_SECONDS} s")


def kill(trial: Trial) -> None:
    """One or two nodes get SIGKILL, and are started again."""
    trial.start()
    trial.run_load()
    victims = trial.pick(2 - trial.variant.seed % 2)[0]
    trial.begin_fault()
    for node in victims:
        trial.cluster.kill(node)
        trial.history.crashes.append(time.monotonic())
    time.sleep(trial.vary(4))
    for node in victims:
        trial.join(node.name)
    trial.finish()


def pause(trial: Trial) -> None:
    """A node is paused briefly, and then another for long enough to be declared dead."""
    trial.start()
    trial.run_load()
    trial.begin_fault()
    for node, seconds in zip(trial.pick(2)[0], (1, 7), strict=True):
        with pausing.paused(node):
            time.sleep(trial.vary(seconds))
        time.sleep(1)
    trial.finish()


def partition(trial: Trial) -> None:
    """Two nodes are apart from the other three for 10 s, and both sides take writes."""
    trial.start()
    trial.run_load()
    trial.begin_fault()
    trial.network.partition(node.name for node in trial.pick(2)[0])
    time.sleep(trial.vary(10))
    trial.network.heal()
    trial.finish()


def packet_loss(trial: Trial) -> None:
    """One in ten packets between nodes is lost for 10 s."""
    trial.start()
    trial.run_load()
    trial.begin_fault()
    trial.network.lose(10)
    time.sleep(trial.vary(10))
    trial.network.heal()
    trial.finish()


def rolling_restart(trial: Trial) -> None:
    """Each node is restarted as soon as the one before is ready; no request fails at the others."""
    trial.start()
    trial.run_load()
    for node in trial.pick(len(NAMES))[0]:
        trial.cluster.leave(node)
        trial.join(node.name)
    trial.finish()


CASES = (
    Case(leave_one_copy),
    Case(leave_all_but_one),
    Case(leave_two_copies),
    Case(clock_behind),
    Case(clock_steps_back),
    Case(pause_and_forget),
    Case(delete_in_partition),
    Case(delete_in_one_way_cut),
    Case(one_way_cut),
    Case(path_mtu_falls, transports=["quic"]),
    Case(link_mtu_falls, transports=["quic"]),
    Case(refused_replica_count, memories=["room"]),
    Case(refused_secret, memories=["room"]),
    Case(one_hash_tag, memories=["room"]),
    Case(fresh_cluster, memories=["room"]),
    Case(kill),
    Case(pause),
    Case(partition),
    Case(packet_loss),
    Case(rolling_restart),
    Case(resident_memory, memories=["room"]),
    Case(clock_steps_ahead, memories=["room"]),
)
