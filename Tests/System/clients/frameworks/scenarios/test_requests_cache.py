"""requests-cache, which keeps responses in strings and redirects in a hash."""

import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

from redis import Redis
from requests_cache import CachedSession, RedisCache

from scenario import HOST, REDIS_URLS, await_replication, eventually, expect, main

served: list[str] = []


class Origin(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        served.append(self.path)
        self.send_response(301 if self.path == "/moved" else 200)
        self.send_header("Location", "/page")
        self.end_headers()
        self.wfile.write(self.path.encode())

    def log_message(self, *_: object) -> None:
        pass


def test_responses_and_redirects() -> None:
    origin = HTTPServer((HOST, 0), Origin)
    threading.Thread(target=origin.serve_forever, daemon=True).start()
    site = f"http://{HOST}:{origin.server_port}"
    first, second, third, *_ = (
        CachedSession(backend=RedisCache(connection=Redis.from_url(url)), expire_after=100)
        for url in REDIS_URLS
    )

    expect([first.get(f"{site}/{path}").text for path in ("moved", "other")], ["/page", "/other"])
    await_replication()
    expect([second.get(f"{site}/{path}").from_cache for path in ("moved", "page", "other")], [True] * 3)
    expect([served, len(second.cache.redirects)], [["/moved", "/page", "/other"], 1])

    third.cache.delete(urls=[f"{site}/other"])
    expect(third.get(f"{site}/other").from_cache, False)
    third.cache.clear()
    eventually(lambda: (len(first.cache.responses), len(first.cache.redirects)), (0, 0))


main(globals())
