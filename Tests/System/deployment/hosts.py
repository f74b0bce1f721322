"""The steps of "A cluster on hosts" in the manual."""

import shutil
from contextlib import ExitStack, closing
from functools import partial
from http import HTTPStatus

from Tests.System.deployment.clients import KEYS, Client, await_health, doctor, http_status
from Tests.System.deployment.machines import Site, require
from Tests.System.deployment.sessions import require_fresh_reads
from Tests.System.rig.node import wait_for


def is_ready(ip: str) -> bool:
    return http_status((ip, 7980), "/readyz") == HTTPStatus.OK


def local_reads(site: Site) -> None:
    site.run(site.binaries / "gridctl", "init", "a", "--reads", "local")
    settings = (site.folder / "gridcache/hosts/a/gridcached.yaml").read_text()
    require("\nread_from_primary: false\n" in settings, f"--reads local gave {settings}")


def three_hosts(site: Site) -> None:
    machines = [site.machine() for _ in range(3)]
    hosts = ",".join(f"{machine.ip}={zone}" for machine, zone in zip(machines, "abc", strict=True))
    command = (site.binaries / "gridctl", "init", hosts, "--cluster", "shop", "--memory", "256MB")
    site.run(*command)
    files = site.folder / "shop"
    password = (files / "password").read_text().strip()
    require(site.attempt(*command).returncode == 1, "a second run did not fail")
    require((files / "password").read_text().strip() == password, "a second run changed the password")
    require(
        not any(path.stat().st_mode & 0o077 for path in [files, *files.rglob("*")]), "a file is not private"
    )

    nodes = []
    for machine in machines:
        shutil.copytree(files / "hosts" / machine.ip, machine.etc / "gridcached")
        nodes.append(site.start_node(machine, ["--config", "/etc/gridcached/gridcached.yaml"], {}))
    for machine in machines:
        wait_for(f"{machine.ip} to be ready", partial(is_ready, machine.ip))
        require("configuration.doubtful" not in site.log(machine.name), "the configuration has a warning")
    await_health(site, machines[0].ip, files / "token", 3)
    require(
        http_status((machines[0].ip, 7980), "/metrics") == HTTPStatus.UNAUTHORIZED, "metrics need no token"
    )
    with closing(Client((machines[0].ip, 26379))) as sentinel:
        sentinel.expect("OK", "AUTH", password)
        master = sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")
        require(
            master in [[machine.ip.encode(), b"6380"] for machine in machines], f"the master is {master!r}"
        )
    with ExitStack() as stack:
        pool = [stack.enter_context(closing(Client((machine.ip, 6379)))) for machine in machines]
        for client in pool:
            client.log_in(password)
        require_fresh_reads(pool)
    with closing(Client((machines[2].ip, 6379))) as client:
        client.log_in(password)
        client.write_keys()
        client.pipeline([("GET", KEYS[7])] * 5000)
        client.expect(1, "HSET", "hash", "field", "value")
        client.pipeline([("HGET", "hash", "field")] * 5000)
        client.expect(2, "WAIT", 2, 10_000)
    with closing(Client((machines[1].ip, 6379))) as client:
        client.log_in(password)
        ranks = client.pipeline(("OBJECT", "FREQ", key) for key in [*KEYS[:10], "hash"])
        require(
            [index for index, rank in enumerate(ranks) if rank] == [7, 10],
            f"another node ranks the keys {ranks!r}",
        )
        nodes[2].kill()
        wait_for(
            "the doctor to name the dead node",
            lambda: f"Dead: '{machines[2].ip}'" in doctor(site, machines[0].ip, files / "token"),
        )
        client.require_keys()
