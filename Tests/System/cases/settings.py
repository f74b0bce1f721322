"""Settings that change while a node runs."""

from Tests.System.cases.stage import Stage

MEBIBYTE = 1 << 20


def limits_in_order(stage: Stage) -> None:
    """A pipeline lowers maxmemory and restores it: the node is trimmed, and has its former limit."""
    client = stage.client(stage.cluster(1).nodes[0])
    former = client.call("CONFIG", "GET", "maxmemory")
    changes = [("CONFIG", "SET", "maxmemory", limit) for limit in ("128mb", "1024mb")]
    client.perform(("SET", number, stage.dice.randbytes(MEBIBYTE // 16)) for number in range(4000))
    client.perform(changes)
    kept = client.number("DBSIZE") // 16
    stage.report(f"{kept} of 250 MiB were kept", holds=kept <= 128)
    turns = stage.vary(1000)
    replies = client.perform([*changes, ("CONFIG", "GET", "maxmemory")] * turns)
    wrong = sum(reply != former for reply in replies[2::3])
    stage.report(f"the lower limit stayed in {wrong} of {turns} turns", holds=wrong == 0)
