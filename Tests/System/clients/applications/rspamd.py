"""rspamd with Debian's configuration: scanners at two nodes share greylist, statistics and history."""

import json
import time
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

from Tests.System.clients.applications.backend import Backend
from Tests.System.clients.applications.browser import Browser
from Tests.System.clients.applications.row import PATIENCE_SECONDS, Observations, Row, eventually
from Tests.System.clients.applications.server import SLOWEST_SECONDS, serving, unpacked
from Tests.System.clients.references import HOST
from Tests.System.rig.ports import reserve_port
from Tests.System.rig.resp import Reply, RESPClient

# All other modules are disabled, and with them DNS queries, fuzzy checks and downloads of maps.
MODULES = {"greylist", "history_redis", "redis"}
GREYLIST_SECONDS = 1
LEARN_COUNT = 3
TEXTS = {
    "spam": "Claim your lottery prize today: cheap pills, luxury watches, "
    "casino bonus and instant loans await winners",
    "ham": "Minutes from Tuesday: the budget review moves because "
    "several colleagues attend another planning workshop",
}


def overrides(port: int, redis_port: int) -> dict[str, str]:
    """The files of override.d."""
    modules = {file.stem for file in unpacked("usr/share/rspamd/plugins").glob("*.lua")} - MODULES
    return {
        **{f"{module}.conf": "enabled = false;" for module in modules},
        "redis.conf": f'servers = "{HOST}:{redis_port}"; timeout = {PATIENCE_SECONDS}s;',
        "classifier-bayes.conf": f"min_learns = {LEARN_COUNT}; timeout = {PATIENCE_SECONDS}s;",
        "greylist.conf": f"timeout = {GREYLIST_SECONDS}s;",
        # Every message is suspicious enough for the greylist, and none for anything else.
        "actions.conf": "greylist = -100; add_header = 100; reject = 200;",
        "options.inc": f"""
            filters = ""; disable_hyperscan = true; disable_monitoring = true;
            url_tld = "$LOCAL_CONFDIR/suffixes";
            task_timeout = {SLOWEST_SECONDS}s; dns {{ nameserver = ["{HOST}"]; }}""",
        "logging.inc": 'type = "console";',
        # The controller also scans.
        "worker-controller.inc": f'bind_socket = "{HOST}:{port}";',
        "worker-normal.inc": "enabled = false;",
        "worker-proxy.inc": "enabled = false;",
    }


@contextmanager
def scanner(folder: Path, redis_port: int) -> Iterator[int]:
    """Gives the port of the controller."""
    port = reserve_port()
    local = folder / str(port)
    (local / "override.d").mkdir(parents=True)
    for name, text in overrides(port, redis_port).items():
        (local / "override.d" / name).write_text(text + "\n")
    # Compiling the full list of public suffixes would take most of the row's time.
    (local / "suffixes").write_text("com\norg\n")
    shared = unpacked("usr/share/rspamd")
    folders = {
        **dict.fromkeys(["LOCAL_CONFDIR", "DBDIR", "RUNDIR", "LOGDIR"], local),
        **{f"{name.upper()}DIR": shared / name for name in ("plugins", "rules", "lualib", "www")},
        "CONFDIR": unpacked("etc/rspamd"),
        "SHAREDIR": shared,
    }
    command = ["rspamd", "--no-fork", "--insecure", "--config", str(unpacked("etc/rspamd/rspamd.conf"))]
    command += [f"--var={name}={path}" for name, path in folders.items()]
    with serving(command, port, {"LD_LIBRARY_PATH": str(unpacked("usr/lib/rspamd"))}):
        yield port


def message(name: str, text: str) -> str:
    headers = f"From: {name}@example.org\r\nTo: staff@example.com\r\nMessage-ID: <{name}@example.org>\r\n"
    return f"{headers}Subject: Hello\r\nContent-Type: text/plain\r\n\r\n{text} {name}\r\n"


def scan(port: int, name: str, text: str) -> dict[str, Any]:
    envelope = {"IP": "192.0.2.1", "From": f"{name}@example.org", "Rcpt": "staff@example.com"}
    result: dict[str, Any] = json.loads(Browser().request(port, "/checkv2", message(name, text), envelope))
    return result


def greylist(servers: Backend, ports: Sequence[int]) -> Observations:
    """A sender is deferred by one scanner, and retries at the other."""

    def deliver(port: int, name: str) -> str:
        return str(scan(port, name, "A short note")["action"])

    first = deliver(ports[0], "patient")
    servers.await_replication()
    time.sleep(GREYLIST_SECONDS)
    return {
        "first delivery": first,
        "retry": deliver(ports[1], "patient"),
        "delivery by another sender": deliver(ports[1], "stranger"),
    }


def classify(servers: Backend, ports: Sequence[int]) -> Observations:
    """Neither scanner learns enough messages by itself to reach `min_learns`."""

    def verdicts(port: int, name: str) -> list[list[str]]:
        results = (scan(port, f"{name}-{kind}", text) for kind, text in TEXTS.items())
        return [[symbol for symbol in result["symbols"] if "BAYES" in symbol] for result in results]

    def learned() -> Reply:
        """The figures of `rspamc stat`, which itself refreshes them only about twice a minute."""
        with closing(RESPClient((HOST, servers.redis_ports[0]))) as redis:
            return redis.call("HMGET", "RS", "learns_spam", "learns_ham")

    untrained = verdicts(ports[0], "early")
    for number in range(LEARN_COUNT):
        for kind, text in TEXTS.items():
            Browser().request(ports[number % len(ports)], f"/learn{kind}", message(f"{kind}{number}", text))
    awaited: Reply = [b"%d" % LEARN_COUNT for _ in TEXTS]
    counts = eventually(learned, awaited)
    servers.await_replication()
    return {
        "verdicts before learning": untrained,
        "messages learned": counts,
        "verdicts of each scanner": [verdicts(port, f"late{index}") for index, port in enumerate(ports)],
    }


def history(port: int) -> list[str]:
    rows = json.loads(Browser().request(port, "/history"))["rows"]
    return [row["message-id"].removesuffix("@example.org") for row in reversed(rows)]


def filter_mail(servers: Backend, folder: Path) -> Observations:
    with scanner(folder, servers.redis_ports[0]) as first, scanner(folder, servers.redis_ports[1]) as second:
        seen = {**greylist(servers, [first, second]), **classify(servers, [first, second])}
        servers.await_replication()
        return {**seen, "history": history(first)}


ROWS = [
    Row(
        "rspamd/two_scanners",
        filter_mail,
        {
            "first delivery": "soft reject",
            "retry": "no action",
            "delivery by another sender": "soft reject",
            "verdicts before learning": [[], []],
            "messages learned": [b"3", b"3"],
            "verdicts of each scanner": [[["BAYES_SPAM"], ["BAYES_HAM"]]] * 2,
            "history": [
                *["patient", "patient", "stranger", "early-spam", "early-ham"],
                *["late0-spam", "late0-ham", "late1-spam", "late1-ham"],
            ],
        },
    )
]
