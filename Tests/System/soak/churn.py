"""The collections of the soak: each keeps its number of elements, while all the time they are replaced."""

from contextlib import closing

from Tests.System.rig.node import Node
from Tests.System.rig.resp import CheckError, Command

KEYS_PER_TYPE, ELEMENT_COUNT = 10, 10
LENGTHS = {"hash": "HLEN", "set": "SCARD", "zset": "ZCARD", "window": "ZCARD", "list": "LLEN"}
LIMITER = """
redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', ARGV[1] - ARGV[3])
redis.call('ZADD', KEYS[1], ARGV[1], ARGV[2])
return redis.call('EXPIRE', KEYS[1], 3600)
"""
# After so many turns all collections have their size.
FILLING_TURN_COUNT = KEYS_PER_TYPE * ELEMENT_COUNT


def commands(turn: int) -> list[Command]:
    """Adds an element to one key of each type, and removes its oldest."""
    step, number = divmod(turn, KEYS_PER_TYPE)
    new, old = f"{step:032}", f"{step - ELEMENT_COUNT:032}"
    removals: list[Command] = [("HDEL", f"hash:{number}", old), ("SREM", f"set:{number}", old)]
    return [
        ("HSET", f"hash:{number}", new, "value"),
        ("SADD", f"set:{number}", new),
        *(removals if step >= ELEMENT_COUNT else []),
        ("ZADD", f"zset:{number}", step, new),
        ("ZREMRANGEBYRANK", f"zset:{number}", 0, -ELEMENT_COUNT - 1),
        ("EVAL", LIMITER, 1, f"window:{number}", step, new, ELEMENT_COUNT),
        ("RPUSH", f"list:{number}", new),
        ("LTRIM", f"list:{number}", -ELEMENT_COUNT, -1),
        *((length, f"{kind}:{number}") for kind, length in LENGTHS.items()),
    ]


def bytes_per_element(node: Node) -> float:
    """Of the collections that have not been evicted."""
    keys = [
        (length, f"{kind}:{number}") for kind, length in LENGTHS.items() for number in range(KEYS_PER_TYPE)
    ]
    with closing(node.resp()) as client:
        sizes, lengths = client.perform(("MEMORY", "USAGE", key) for _, key in keys), client.perform(keys)
    byte_count, element_count = (sum(n for n in each if isinstance(n, int)) for each in (sizes, lengths))
    if element_count == 0:
        raise CheckError(f"all collections are gone at {node.name}")
    return byte_count / element_count
