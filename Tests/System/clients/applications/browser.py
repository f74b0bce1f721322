"""A client of HTTP that sends its cookies to every port, as if a load balancer were in front of them."""

import http.client
from collections.abc import Mapping
from contextlib import closing
from http.cookies import SimpleCookie

from Tests.System.clients.applications.server import SLOWEST_SECONDS
from Tests.System.clients.references import HOST
from Tests.System.rig.resp import CheckError


class Browser:
    def __init__(self) -> None:
        self.cookies: dict[str, str] = {}

    def request(
        self, port: int, path: str, body: str | None = None, headers: Mapping[str, str] | None = None
    ) -> str:
        """Sends a POST if there is a body, or else a GET; the status must be one of success."""
        cookies = "; ".join(f"{name}={value}" for name, value in self.cookies.items())
        with closing(http.client.HTTPConnection(HOST, port, timeout=SLOWEST_SECONDS)) as connection:
            all_headers = {**({"Cookie": cookies} if cookies else {}), **(headers or {})}
            connection.request("GET" if body is None else "POST", path, body, all_headers)
            response = connection.getresponse()
            content = response.read().decode(errors="replace")
        if response.status >= http.HTTPStatus.MULTIPLE_CHOICES:
            raise CheckError(f"{path} was answered with status {response.status}: {content:.600}")
        for line in response.headers.get_all("Set-Cookie", []):
            for name, cookie in SimpleCookie(line).items():
                if cookie["max-age"] == "0":
                    self.cookies.pop(name, None)
                else:
                    self.cookies[name] = cookie.coded_value
        return content
