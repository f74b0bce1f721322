"""Compares the Sentinel port with Redis Sentinel: its replies, and its events through a failover."""

import re
import subprocess
import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import wait_for
from Tests.System.rig.ports import reserve_port
from Tests.System.rig.resp import ErrorReply, Reply, RESPClient
from Tests.System.rig.sentinels import LOCAL, NAME, SentinelNodes, ask, connect, master_port, says_master

# The replies to these are equal, except that only the first word of an error counts.
EQUAL = f"""PING; PING x; ROLE; ACL WHOAMI; AUTH x; GET key; SELECT 0; MULTI; PUBLISH a b; CLIENT GETNAME;
    CLIENT SETNAME app; CLIENT GETNAME; CLIENT NO-EVICT ON; CLIENT NO-EVICT x; CLIENT CACHING YES;
    CLIENT TRACKING ON OPTIN; CLIENT CACHING YES; CLIENT GETREDIR; CLIENT TRACKING OFF;
    CLIENT TRACKING ON BCAST PREFIX a; CLIENT TRACKINGINFO; CLIENT TRACKING OFF; CLIENT REPLY ON;
    COMMAND INFO get; COMMAND GETKEYS get key; UNSUBSCRIBE a; PUNSUBSCRIBE; SENTINEL; SENTINEL x;
    SENTINEL GET-MASTER-ADDR-BY-NAME x; SENTINEL MASTER x; SENTINEL REPLICAS x; SENTINEL SENTINELS x;
    SENTINEL FAILOVER x; SENTINEL CKQUORUM x; SENTINEL CKQUORUM {NAME}; SENTINEL PENDING-SCRIPTS"""
# The replies to these are equal but for their numbers, IDs and addresses.
ALIKE = f"""HELLO; CLIENT ID; COMMAND COUNT; INFO sentinel; SENTINEL MYID; SENTINEL MASTERS;
    SENTINEL GET-MASTER-ADDR-BY-NAME {NAME}; SENTINEL MASTER {NAME}; SENTINEL REPLICAS {NAME};
    SENTINEL SLAVES {NAME}; SENTINEL SENTINELS {NAME}"""
# The port leaves out what configures a Sentinel, what concerns other connections, and the election.
ABSENT = re.compile(
    r"shutdown|acl\|.*|client\|(kill|list|pause|unblock|unpause)|command\|getkeysandflags"
    r"|sentinel\|(config|debug|flushconfig|info-cache|is-master-down-by-addr|monitor|remove|reset|set"
    r"|simulate-failure)"
)
CHANNELS = ("+switch-master", "+sdown", "-sdown", "+odown", "+slave")


@dataclass
class Subject:
    """A master, two replicas and three Sentinels, one of which is asked."""

    sentinel: int
    crash_master: Callable[[], None]
    restart_master: Callable[[], None]


@contextmanager
def _redis() -> Iterator[Subject]:
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="gridcache-")))

        def start(port: int, settings: str, *flags: str) -> subprocess.Popen[bytes]:
            (file := folder / f"{port}.conf").write_text(
                f"bind {LOCAL}\nport {port}\ndir {folder}\n{settings}"
            )
            process = subprocess.Popen(["redis-server", str(file), *flags], stdout=subprocess.DEVNULL)
            stack.callback(process.wait)
            stack.callback(process.kill)
            return process

        port, sentinels = reserve_port(), [reserve_port() for _ in range(3)]
        master = start(port, "repl-diskless-sync-delay 0\n")
        for _ in range(2):
            start(reserve_port(), f"replicaof {LOCAL} {port}\nrepl-diskless-sync-delay 0\n")
        _await_text(port, ("INFO",), r"(?s)(state=online.*){2}")
        for sentinel in sentinels:
            # Only the first can find a quorum, so that no split vote delays the failover.
            quorum, patience = (1, 1_000) if sentinel == sentinels[0] else (3, 60_000)
            settings = f"sentinel monitor {NAME} {LOCAL} {port} {quorum}\n"
            start(sentinel, f"{settings}sentinel down-after-milliseconds {NAME} {patience}\n", "--sentinel")
        _await_text(sentinels[0], ("INFO",), "slaves=2,sentinels=3")
        _await_text(sentinels[0], ("SENTINEL", "SENTINELS", NAME), r"(b'flags', b'sentinel'.*){2}")

        def restart() -> None:
            start(port, f"replicaof {LOCAL} {master_port(sentinels[0])}\n")

        yield Subject(sentinels[0], master.kill, restart)


@contextmanager
def _gridcache(binaries: Path) -> Iterator[Subject]:
    with Cluster(2) as cluster:
        nodes = SentinelNodes(cluster, binaries)
        nodes.start(3)
        master = nodes.master()
        sentinel = next(node for node in cluster.nodes if node is not master).port("sentinel")

        def restart() -> None:
            nodes.join(master.name, master.address)

        yield Subject(sentinel, lambda: cluster.kill(master), restart)


def _await_text(port: int, command: Sequence[str], pattern: str) -> None:
    def is_found() -> bool:
        with suppress(OSError):
            return re.search(pattern, repr(ask(port, command))) is not None
        return False

    wait_for(f"{pattern} in Redis", is_found, 30)


def _outline(reply: Reply) -> str:
    return re.sub(r"\b[0-9a-f]{40}\b|\d[\d.]*", "N", repr(reply))


def _events(subscriber: RESPClient, names: dict[int, str], last: str) -> list[str]:
    """The events up to `last`, with names for the ports. Redis's Sentinels do not end with their servers."""
    events: list[str] = []
    while last not in events[-1:] and len(events) < 50:
        match subscriber.read():
            case [_, bytes() as channel, bytes() as payload] if not payload.startswith(b"sentinel "):
                if channel == b"+switch-master":
                    names[int(payload.split()[-1])] = "new"
                text = f"{channel.decode()} {payload.decode()}".replace(LOCAL, "ip")
                events.append(re.sub(r"\d{4,5}", lambda port: names.get(int(port[0]), "other"), text))
    return events


def _observe(subject: Subject) -> dict[str, object]:
    seen: dict[str, object] = {}
    with connect(subject.sentinel) as client:
        for number, line in enumerate(EQUAL.split(";")):
            reply = client.call(*line.split())
            is_error = isinstance(reply, ErrorReply)
            seen[f"{line.strip()} ({number})"] = repr(reply).split()[0] if is_error else reply
        seen |= {line.strip(): _outline(client.call(*line.split())) for line in ALIKE.split(";")}
        old = master_port(subject.sentinel)
        client.pipeline(("SUBSCRIBE", channel) for channel in CHANNELS)
        names, former = {old: "old"}, f"slave ip:old ip old @ {NAME} ip new"
        subject.crash_master()
        seen["the events of a crash"] = _events(client, names, f"+sdown {former}")
        subject.restart_master()
        seen["the events of a return"] = _events(client, names, f"-sdown {former}")
    replicas = re.findall(r"b'port', b'(\d+)'", repr(ask(subject.sentinel, ("SENTINEL", "REPLICAS", NAME))))
    seen["the roles"] = [says_master(int(port)) for port in (master_port(subject.sentinel), *replicas)]
    return seen


def _commands(subject: Subject) -> set[str]:
    return set(re.findall(r"b'([^']+)'", repr(ask(subject.sentinel, ("COMMAND", "LIST")))))


def compare(binaries: Path) -> list[str]:
    print("comparison with Redis Sentinel", flush=True)
    with _redis() as subject:
        wanted, expected = _commands(subject), _observe(subject)
    with _gridcache(binaries) as subject:
        offered, found = _commands(subject), _observe(subject)
    print(f"    {len(expected)} observations, among them {found['the events of a crash']}", flush=True)
    missing = [f"{name} is missing" for name in sorted(wanted - offered) if not ABSENT.fullmatch(name)]
    return missing + [
        f"{what}: {found[what]!r}, but Redis has {reply!r}"
        for what, reply in expected.items()
        if found[what] != reply
    ]
