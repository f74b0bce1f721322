"""PHP's built-in web server, which serves one request at a time."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from Tests.System.clients.applications.server import serving
from Tests.System.clients.references import HOST
from Tests.System.rig.ports import reserve_port


@contextmanager
def web_server(
    documents: Path, settings: Mapping[str, object], environment: Mapping[str, str]
) -> Iterator[int]:
    """Takes the settings of php.ini; gives the port."""
    port = reserve_port()
    options = [f'--define={name}="{value}"' for name, value in {"max_execution_time": 0, **settings}.items()]
    with serving(["php", *options, "-S", f"{HOST}:{port}", "-t", str(documents)], port, environment):
        yield port
