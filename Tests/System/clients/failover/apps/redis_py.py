"""redis-py with its default settings."""

import importlib
import os
import sys
import time
from typing import Any

redis: Any = importlib.import_module("redis")
nodes = [("127.0.0.1", int(port)) for port in os.environ["PORTS"].split(",")]

if sys.argv[1] == "sentinel":
    client = redis.Sentinel(nodes).master_for("mymaster")
elif sys.argv[1] == "cluster":
    client = redis.RedisCluster(startup_nodes=[redis.cluster.ClusterNode(*node) for node in nodes])
else:
    client = redis.Redis(*nodes[0])

for number in range(100_000):
    key = f"python:{number // 2 % 80}"
    try:
        _ = client.get(key) if number % 2 else client.set(key, number)
        print("ok", flush=True)
    except (redis.RedisError, redis.exceptions.RedisClusterException) as error:
        print(repr(error), flush=True)
    time.sleep(0.01)
