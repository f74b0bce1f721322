"""pylibmc, and so libmemcached, in the binary and the text protocol."""

import os

import pylibmc

from scenario import HOST, MEMCACHED_PORTS, eventually, expect, main, together


def clients(binary: bool = True) -> list[pylibmc.Client]:
    behaviors = {"cas": True, "tcp_nodelay": True}
    return [
        pylibmc.Client([f"{HOST}:{port}"], binary=binary, behaviors=behaviors) for port in MEMCACHED_PORTS
    ]


def use_items(binary: bool) -> None:
    first, second, *_ = clients(binary)
    values = {f"key{number}": {"number": number} for number in range(200)} | {"long": os.urandom(500_000)}
    expect(first.set_multi(values, time=100), [])
    eventually(lambda: second.get_multi([*values, "missing"]), values)
    expect([second.add("key1", 1), second.replace("key3", 1), second.add("text", "b")], [False, True, True])
    expect([first.append("text", "c"), first.prepend("text", "a"), first.get("text")], [True, True, "abc"])
    expect([second.delete("key1"), first.delete("key1"), first.touch("key2", 1)], [True, False, True])
    eventually(lambda: second.get("key2"), None)
    expect(int(first.get_stats()[0][1]["version"].split(b".")[0]) > 0, True)
    first.flush_all()
    eventually(lambda: second.get_multi(list(values)), {})


def test_binary_items() -> None:
    use_items(binary=True)


def test_text_items() -> None:
    use_items(binary=False)


def test_counters_and_cas_lose_no_update() -> None:
    def add(client: pylibmc.Client) -> list[int]:
        stored = 0
        for _ in range(5000):
            # With several threads, pylibmc 1.6.3 sometimes misses a key that `gets` is given as `str`.
            value, token = client.gets(b"list")
            client.touch("list", 100)
            stored += client.cas("list", [*value, 0], token)
            if stored == 20:
                break
        return [client.incr("count") for _ in range(25)]

    everyone = clients()
    everyone[0].set_multi({"count": 0, "list": []})
    for client in everyone:
        eventually(lambda client=client: client.get("list"), [])
    numbers = [number for part in together(add, everyone) for number in part]
    expect(sorted(numbers), list(range(1, 25 * len(everyone) + 1)))
    eventually(lambda: len(everyone[0].get("list")), 20 * len(everyone))


def test_touch_keeps_the_token() -> None:
    everyone = clients()
    everyone[0].set("key", "old")
    token = everyone[0].gets("key")[1]
    for seconds, client in enumerate(everyone, 100):
        expect([client.touch("key", seconds), client.gets("key")], [True, ("old", token)])
    expect([everyone[1].cas("key", "old", token), everyone[2].cas("key", "new", token)], [True, False])


def test_sasl() -> None:
    def store(password: str) -> bool:
        server, user = f"{HOST}:{os.environ['SASL_PORT']}", os.environ["SASL_USER"]
        client = pylibmc.Client([server], binary=True, username=user, password=password)
        try:
            return client.set("key", "value") and client.get("key") == "value"
        except pylibmc.Error:
            return False

    expect([store(os.environ["SASL_PASSWORD"]), store("wrong")], [True, False])


main(globals())
