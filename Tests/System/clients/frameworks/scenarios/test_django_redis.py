"""Django's cache and sessions through django-redis."""

import time

import django
from django.conf import settings
from django.contrib.sessions.backends.cache import SessionStore
from django.core.cache import caches

from scenario import REDIS_URLS, await_replication, eventually, expect, main, together

NAMES = ["default", *(f"node{number}" for number in range(1, len(REDIS_URLS)))]
settings.configure(
    SECRET_KEY="scenario",
    CACHES={
        name: {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": url}
        for name, url in zip(NAMES, REDIS_URLS, strict=True)
    },
)
django.setup()
first, second = caches[NAMES[0]], caches[NAMES[1]]


def test_values_and_patterns() -> None:
    values = {f"user:{number}": [number] for number in range(50)}
    first.set_many(values | {"other": 1}, timeout=100)
    eventually(lambda: second.get_many(values), values)
    expect([second.add("other", 2), second.persist("other"), second.ttl("other")], [False, True, None])
    expect(90 < first.ttl("user:1") <= 100, True)
    expect(sorted(first.iter_keys("user:*")), sorted(values))
    expect(second.delete_pattern("user:*"), len(values))
    eventually(lambda: first.keys("*"), ["other"])


def test_counters_and_locks() -> None:
    def work(name: str) -> None:
        cache = caches[name]
        for _ in range(10):
            with cache.lock("lock", timeout=20, sleep=0.005, blocking_timeout=20):
                expect(cache.incr("holders"), 1)
                time.sleep(0.002)
                cache.decr("holders")
            cache.incr("count")

    first.set_many({"holders": 0, "count": 0})
    together(work, NAMES)
    eventually(lambda: first.get("count"), 10 * len(NAMES))


def test_sets_and_hashes() -> None:
    expect([first.sadd("left", "a", "b", "c"), second.sadd("right", "b", "c", "d")], [3, 3])
    await_replication()
    expect([second.sinter("left", "right"), first.sdiff("left", "right")], [{"b", "c"}, {"a"}])
    expect([first.smove("left", "right", "a"), first.scard("right")], [True, 4])
    expect([first.hset("hash", "field", 1), second.hset("hash", "other", 2), second.hlen("hash")], [1, 1, 2])


def test_sessions() -> None:
    session = SessionStore()
    session["user"] = 7
    session.create()
    settings.SESSION_CACHE_ALIAS = NAMES[2]
    key = session.session_key
    eventually(lambda: SessionStore(key).get("user"), 7)
    session.flush()
    eventually(lambda: SessionStore(key).get("user"), None)


main(globals())
