"""Cases in which machines sleep while keys are deleted."""

import tempfile
import time
from pathlib import Path

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import LOCAL_READS, SLOT_COUNT
from Tests.System.rig.node import ANY_PORT, LOOPBACK, wait_for
from Tests.System.rig.resp import encode
from Tests.System.rig.sleep import Machine

GRACE_SECONDS = 30
# By then the others have dropped the tombstones, which they keep longer just after a death.
SLEEP_SECONDS = 70
VALUE = b"signed in"


def suspended_machine(stage: Stage) -> None:
    """An owner and a guest sleep for longer than tombstone_grace; no deleted key returns."""
    _sleep_through_deletes(stage, by_hypervisor=False)


def suspended_vm(stage: Stage) -> None:
    """The same when a hypervisor stops every clock but the wall clock."""
    _sleep_through_deletes(stage, by_hypervisor=True)


def _sleep_through_deletes(stage: Stage, *, by_hypervisor: bool) -> None:
    folder = Path(stage.enter_context(tempfile.TemporaryDirectory()))
    owner_machine, guest_machine = Machine(folder / "owner"), Machine(folder / "guest")
    cluster = stage.cluster(2, [*LOCAL_READS, "--storage-tombstone-grace", f"{GRACE_SECONDS}s"])
    awake = cluster.nodes[0]
    owner = cluster.join("owner", stage.binaries, host=owner_machine.install(LOOPBACK))
    cluster.settle()
    flags = ["--local-address", ANY_PORT, "--seed-addrs", awake.address, "--weight", "0"]
    flags += ["--near-cache-size", "10000"]
    guest = cluster.launch("guest", stage.binaries, flags, guest_machine.install(LOOPBACK))
    wait_for("the guest to be ready", guest.is_ready)
    client, at_guest = stage.client(awake), stage.client(guest)
    deleted = [f"session:{number}" for number in range(stage.vary(300))]
    kept = [f"profile:{number}" for number in range(100)]
    client.store(deleted + kept, VALUE)
    reads = [("GET", key) for key in deleted]

    def has_near_copies() -> bool:
        before = cluster.total("hits_total")
        at_guest.perform(reads)
        return cluster.total("hits_total") - before < len(reads) / 2

    wait_for("near copies at the guest", has_near_copies)
    guest_machine.suspend(guest)
    owner_machine.suspend(owner)
    wake_at = time.monotonic() + SLEEP_SECONDS
    wait_for(
        "the deaths of both", lambda: awake.metrics()['members{state="alive"}'] == len(cluster.nodes) - 1
    )
    wait_for("a placement without them", lambda: awake.metrics()["synced_slots"] == SLOT_COUNT)
    client.perform([("DEL", key) for key in deleted])
    time.sleep(max(0, wake_at - time.monotonic()))

    # These reads are the first thing that the guest sees.
    at_guest.socket.sendall(b"".join(map(encode, reads)))
    guest_machine.wake(guest, by_hypervisor=by_hypervisor)
    served = [at_guest.read() for _ in reads].count(VALUE)
    stage.report(f"the guest served {served} of {len(deleted)} near copies on waking", holds=served == 0)

    # Neither the guest nor a client may make the owner hear a fresh timestamp before its own gossip does.
    cluster.kill(guest)
    owner_machine.wake(owner, by_hypervisor=by_hypervisor)
    woke_at = time.monotonic()
    while owner.metrics()["entries"] > len(kept) and time.monotonic() < woke_at + GRACE_SECONDS:
        time.sleep(0.05)
    stage.report(f"the owner held deleted keys for {time.monotonic() - woke_at:.1f} s")
    cluster.settle()
    for node in cluster.nodes:
        reader = stage.client(node)
        back, lost = reader.count_present(deleted), len(kept) - reader.count_present(kept)
        figure = f"at {node.name}, {back} of {len(deleted)} deleted keys are back, and {lost} others are lost"
        stage.report(figure, holds=back == 0 and lost == 0)
