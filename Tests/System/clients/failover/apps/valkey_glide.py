"""Valkey GLIDE in cluster mode."""

import asyncio
import importlib
import os
from typing import Any

glide: Any = importlib.import_module("glide")
nodes = [("127.0.0.1", int(port)) for port in os.environ["PORTS"].split(",")]
# It would log to the standard output.
glide.Logger.init(glide.LogLevel.OFF)


async def main() -> None:
    settings = glide.GlideClusterClientConfiguration([glide.NodeAddress(*node) for node in nodes])
    client = await glide.GlideClusterClient.create(settings)
    for number in range(100_000):
        key = f"glide:{number // 2 % 80}"
        try:
            await (client.get(key) if number % 2 else client.set(key, str(number)))
            print("ok", flush=True)
        except glide.GlideError as error:
            print(repr(error), flush=True)
        await asyncio.sleep(0.01)


asyncio.run(main())
