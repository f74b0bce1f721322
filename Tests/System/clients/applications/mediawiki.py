"""MediaWiki on SQLite, with a web server at each node; sessions, pages and rate limits are in the cache."""

import json
import os
import re
import secrets
import subprocess
from collections.abc import Sequence
from contextlib import ExitStack
from functools import partial
from itertools import cycle
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from Tests.System.clients.applications import php
from Tests.System.clients.applications.backend import Backend
from Tests.System.clients.applications.browser import Browser
from Tests.System.clients.applications.row import PATIENCE_SECONDS, Observations, Row
from Tests.System.clients.applications.server import SLOWEST_SECONDS, unpacked
from Tests.System.clients.references import HOST
from Tests.System.rig.resp import CheckError

DRIVERS = ("redis", "memcached-php", "memcached-pecl")
PROGRAM = "usr/share/mediawiki"
USER, PASSWORD = "Admin", secrets.token_hex(12)
FORM = {"Content-Type": "application/x-www-form-urlencoded"}


class Visitor:
    """Sends each request to the next web server."""

    def __init__(self, servers: Backend, web_ports: Sequence[int]) -> None:
        self.browser = Browser()
        self._servers = servers
        self._ports = cycle(web_ports)

    def request(self, path: str, form: str | None = None) -> str:
        port = next(self._ports)
        content = self.browser.request(port, path, form, FORM)
        # MediaWiki goes on working after its response. The web server takes this request when it is done.
        self.browser.request(port, "/composer.json")
        self._servers.await_replication()
        return content

    def call(self, action: str, **parameters: str) -> dict[str, Any]:
        reply = json.loads(
            self.request("/api.php", urlencode({"action": action, "format": "json", **parameters}))
        )
        result: dict[str, Any] = reply.get(action) or reply.get("error", {})
        return result

    def token(self, kind: str) -> str:
        return str(self.call("query", meta="tokens", type=kind)["tokens"][f"{kind}token"])

    def name(self) -> str:
        return str(self.call("query", meta="userinfo")["userinfo"]["name"])

    def edit(self, title: str, text: str, token: str) -> str:
        result = self.call("edit", title=title, text=text, token=token)
        return str(result.get("result") or result["code"])

    def view(self) -> tuple[str, str]:
        """The text of the page, and the web server that has rendered it."""
        if not (found := re.search(r"(\w+ draft) rendered by (\w+)", self.request("/index.php?title=Plan"))):
            raise CheckError("the page does not show its text")
        return found[1], found[2]


def install(folder: Path) -> None:
    command = [
        "php",
        str(unpacked(PROGRAM) / "maintenance/install.php"),
        "--dbtype=sqlite",
        "--skins=MonoBook",
    ]
    command += [
        f"--dbpath={folder}",
        f"--confpath={folder}",
        "--scriptpath=",
        f"--pass={PASSWORD}",
        "Wiki",
        USER,
    ]
    environment = {"PATH": os.environ["PATH"], "MW_CONFIG_FILE": str(folder / "LocalSettings.php")}
    result = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=SLOWEST_SECONDS)
    if result.returncode != 0:
        raise CheckError(f"the installer failed: {(result.stdout + result.stderr)[-600:]}")


def work_as_author(author: Visitor, reader: Visitor) -> Observations:
    login_token = author.token("login")
    login = author.call(
        "clientlogin",
        username=USER,
        password=PASSWORD,
        logintoken=login_token,
        loginreturnurl=f"http://{HOST}/",
    )
    seen: dict[str, object] = {"login": login.get("status", login), "name after the login": author.name()}
    token = author.token("csrf")
    for draft in ("first draft", "second draft"):
        outcome = author.edit("Plan", draft + " rendered by {{SITENAME}}", token)
        texts, renderers = zip(reader.view(), reader.view(), strict=True)
        seen[draft] = {"edit": outcome, "views": list(texts), "renderings": len(set(renderers))}
    cookies = dict(author.browser.cookies)
    author.call("logout", token=token)
    author.browser.cookies = cookies
    return {**seen, "name with the old cookies after the logout": author.name()}


def use_wiki(driver: str, servers: Backend, folder: Path) -> Observations:
    install(folder)
    (folder / "errors.log").touch()
    with ExitStack() as stack:
        web_ports = []
        for number, port in enumerate(servers.ports(driver)):
            environment = {
                "MW_CONFIG_FILE": str(Path(__file__).with_suffix(".php")),
                "WIKI_FOLDER": str(folder),
                "WEB_SERVER_NAME": f"web{number}",
                "CACHE_DRIVER": driver,
                "CACHE_SERVER": f"{HOST}:{port}",
                "PATIENCE_SECONDS": str(PATIENCE_SECONDS),
            }
            web_ports.append(stack.enter_context(php.web_server(unpacked(PROGRAM), {}, environment)))
        author, reader = Visitor(servers, web_ports), Visitor(servers, web_ports)
        return {
            **work_as_author(author, reader),
            "anonymous edits": [reader.edit("Sandbox", f"Edit {number}", "+\\") for number in range(5)],
            "errors logged": (folder / "errors.log").read_text(),
        }


EXPECTED = {
    "login": "PASS",
    "name after the login": "Admin",
    "first draft": {"edit": "Success", "views": ["first draft"] * 2, "renderings": 1},
    "second draft": {"edit": "Success", "views": ["second draft"] * 2, "renderings": 1},
    "name with the old cookies after the logout": "127.0.0.1",
    "anonymous edits": ["Success"] * 3 + ["ratelimited"] * 2,
    "errors logged": "",
}
ROWS = [Row(f"mediawiki/{driver}", partial(use_wiki, driver), EXPECTED) for driver in DRIVERS]
