"""The rate limiters of `limits`: clients of all nodes together get exactly the limit."""

from limits import RateLimitItemPerDay, RateLimitItemPerSecond, strategies
from limits.storage import storage_from_string

from scenario import REDIS_URLS, eventually, expect, main, together


def share_limit(strategy: type[strategies.RateLimiter]) -> None:
    limiters = [strategy(storage_from_string(url)) for url in REDIS_URLS]
    limit = RateLimitItemPerDay(25)
    granted = together(lambda limiter: sum(limiter.hit(limit, "user") for _ in range(15)), limiters)
    expect(sum(granted), 25)
    eventually(lambda: limiters[1].get_window_stats(limit, "user").remaining, 0)
    expect(limiters[2].hit(limit, "other", cost=20), True)

    limiters[0].clear(limit, "user")
    expect(limiters[3].hit(limit, "user"), True)
    limiters[1].storage.reset()
    expect(limiters[2].hit(limit, "other", cost=20), True)


def test_moving_window() -> None:
    share_limit(strategies.MovingWindowRateLimiter)


def test_moving_window_moves() -> None:
    first, second, *_ = (strategies.MovingWindowRateLimiter(storage_from_string(url)) for url in REDIS_URLS)
    limit = RateLimitItemPerSecond(2, 2)
    expect([limiter.hit(limit, "user") for limiter in (first, second, first)], [True, True, False])
    eventually(lambda: second.hit(limit, "user"), True)


def test_fixed_window() -> None:
    share_limit(strategies.FixedWindowRateLimiter)


def test_sliding_window_counter() -> None:
    share_limit(strategies.SlidingWindowCounterRateLimiter)


main(globals())
