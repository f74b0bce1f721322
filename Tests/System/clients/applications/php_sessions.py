"""PHP's sessions with locking, in php-redis and php-memcached, with a web server at each node."""

from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from Tests.System.clients.applications import php
from Tests.System.clients.applications.backend import Backend
from Tests.System.clients.applications.browser import Browser
from Tests.System.clients.applications.row import PATIENCE_SECONDS, Observations, Row
from Tests.System.clients.applications.server import SLOWEST_SECONDS
from Tests.System.clients.references import HOST

PAGE = "/php_sessions.php"
VISITOR_COUNT = 6
REQUESTS_PER_SERVER = 40

# A request tries for the lock every millisecond, so it reads soon after the previous holder has written.
# It does not give up, and the lock does not expire, on a slow machine.
SETTINGS = {
    "display_errors": 1,
    "redis.session.locking_enabled": 1,
    "redis.session.lock_wait_time": 1000,
    "redis.session.lock_retries": PATIENCE_SECONDS * 1000,
    "redis.session.lock_expire": SLOWEST_SECONDS,
    "memcached.sess_locking": 1,
    "memcached.sess_lock_wait_min": 1,
    "memcached.sess_lock_wait_max": 1,
    "memcached.sess_lock_retries": PATIENCE_SECONDS * 1000,
    "memcached.sess_lock_expire": SLOWEST_SECONDS,
    "memcached.sess_connect_timeout": PATIENCE_SECONDS * 1000,
}


def visit(web_ports: Sequence[int]) -> tuple[int, int, int]:
    """One visitor keeps all web servers busy at once, and then logs out.

    Returns how many different counts it was shown, the count at the logout, and the one after it.
    """
    browser = Browser()

    def reload(port: int) -> list[int]:
        return [int(browser.request(port, PAGE)) for _ in range(REQUESTS_PER_SERVER)]

    counts = {int(browser.request(web_ports[0], PAGE))}
    with ThreadPoolExecutor(len(web_ports)) as tabs:
        counts.update(*tabs.map(reload, web_ports))
    last = int(browser.request(web_ports[1], f"{PAGE}?logout"))
    return len(counts), last, int(browser.request(web_ports[2], PAGE))


def count_requests(handler: str, servers: Backend, _: Path) -> Observations:
    with ExitStack() as stack:
        web_ports = []
        for port in servers.ports(handler):
            path = f"tcp://{HOST}:{port}" if handler == "redis" else f"{HOST}:{port}"
            settings = {**SETTINGS, "session.save_handler": handler, "session.save_path": path}
            web_ports.append(stack.enter_context(php.web_server(Path(__file__).parent, settings, {})))
        visits = [visit(web_ports) for _ in range(VISITOR_COUNT)]
    return dict(zip(EXPECTED, map(list, zip(*visits, strict=True)), strict=True))


EXPECTED = {
    "different counts shown": [161] * VISITOR_COUNT,
    "count at the logout": [162] * VISITOR_COUNT,
    "count after the logout": [1] * VISITOR_COUNT,
}
ROWS = [
    Row(f"php_sessions/{handler}", partial(count_requests, handler), EXPECTED)
    for handler in ("redis", "memcached")
]
