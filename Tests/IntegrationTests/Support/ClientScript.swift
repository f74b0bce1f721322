import Foundation
import Testing

/// What apps do with cache libraries for Python; each script takes the port of a node, and ends with success.
///
/// The same scripts end with success at a redis-server.
enum ClientScript: String, CaseIterable, CustomTestStringConvertible {
    case djangoCache
    case flaskCaching
    case celeryResults
    case aiocache
    case dogpile
    case djangoRedis
    case redisLock
    case glide
    case coredis
    case parsers

    var testDescription: String {
        switch self {
        case .djangoCache: "Django's cache"
        case .flaskCaching: "Flask-Caching"
        case .celeryResults: "Celery's result back end"
        case .aiocache: "aiocache"
        case .dogpile: "dogpile.cache"
        case .djangoRedis: "django-redis"
        case .redisLock: "Locks and scripts of redis-py"
        case .glide: "Valkey GLIDE"
        case .coredis: "coredis"
        case .parsers: "hiredis, and the parser of redis-py"
        }
    }

    var text: String {
        switch self {
        case .djangoCache: Self.djangoCacheText
        case .flaskCaching: Self.flaskCachingText
        case .celeryResults: Self.celeryResultsText
        case .aiocache: Self.aiocacheText
        case .dogpile: Self.dogpileText
        case .djangoRedis: Self.djangoRedisText
        case .redisLock: Self.redisLockText
        case .glide: Self.glideText
        case .coredis: Self.coredisText
        case .parsers: Self.parsersText
        }
    }

    private static let parsersText = """
        import redis, sys
        from redis._parsers import _HiredisParser, _RESP2Parser, _RESP3Parser
        for parser, protocol in [(_HiredisParser, 2), (_HiredisParser, 3), (_RESP2Parser, 2), (_RESP3Parser, 3)]:
            r = redis.Redis(connection_pool=redis.ConnectionPool(port=int(sys.argv[1]), parser_class=parser, protocol=protocol))
            large = bytes(range(256)) * 1000
            found = r.pipeline(transaction=False).set('a', large, ex=60).get('a').mget('a', 'none').delete('a').execute()
            assert found == [True, large, [large, None], 1], (parser, protocol)
            assert r.info()['role'] == 'master'
        print('done')
        """

    private static let glideText = """
        import asyncio, sys
        from glide import Batch, ExpirySet, ExpiryType, GlideClient, GlideClientConfiguration, NodeAddress, Script
        async def main():
            address = NodeAddress('127.0.0.1', int(sys.argv[1]))
            # The default timeout of 250 ms is too short under a sanitizer.
            configuration = GlideClientConfiguration([address], database_id=2, client_name='app', request_timeout=10_000)
            client = await GlideClient.create(configuration)
            assert await client.set('a', '1', expiry=ExpirySet(ExpiryType.SEC, 10)) == 'OK'
            assert await client.get('a') == b'1' and await client.incr('a') == 2 and await client.mget(['a', 'b']) == [b'2', None]
            batch = Batch(is_atomic=True); batch.set('a', '5'); batch.get('a')
            assert await client.exec(batch, True) == ['OK', b'5']
            assert await client.invoke_script(Script('return {KEYS[1], ARGV[1]}'), ['a'], ['x']) == [b'a', b'x']
            await client.close()
        asyncio.run(main())
        print('done')
        """

    private static let coredisText = """
        import asyncio, sys, coredis
        async def main():
            client = coredis.Redis(port=int(sys.argv[1]), decode_responses=True)
            async with client:
                assert await client.set('a', 1) and await client.get('a') == '1'
                assert await client.mget(['a', 'b']) == ('1', None) and await client.incr('a') == 2
        asyncio.run(main())
        print('done')
        """

    private static let djangoCacheText = """
        import sys
        from django.conf import settings
        settings.configure(CACHES={'default': {'BACKEND': 'django.core.cache.backends.redis.RedisCache', 'LOCATION': 'redis://127.0.0.1:%s' % sys.argv[1], 'KEY_PREFIX': 'site'}})
        from django.core.cache import cache
        cache.set('a', {'x': 1}, 100)
        assert cache.get('a') == {'x': 1} and cache.get('b', 'none') == 'none'
        assert cache.add('a', 2) is False and cache.add('b', 5) is True
        assert cache.incr('b', 3) == 8 and cache.decr('b') == 7
        assert cache.set_many({'c': 1, 'd': 'two'}, 50) == [] and cache.get_many(['c', 'd', 'e']) == {'c': 1, 'd': 'two'}
        assert cache.get_or_set('f', lambda: 6) == 6
        assert cache.touch('c', 10) is True and cache.has_key('c')
        assert cache.delete_many(['c', 'd']) is None and cache.get('c') is None
        assert cache.delete('f') is True and cache.delete('f') is False
        cache.set('n', None); assert cache.get('n', 'x') is None
        print('done')
        """

    private static let flaskCachingText = """
        import sys
        from flask import Flask
        from flask_caching import Cache
        app = Flask('x'); cache = Cache(config={'CACHE_TYPE': 'RedisCache', 'CACHE_REDIS_PORT': int(sys.argv[1]), 'CACHE_REDIS_HOST': '127.0.0.1', 'CACHE_KEY_PREFIX': 'flask_'})
        cache.init_app(app)
        with app.app_context():
            count = 0
            @cache.memoize(100)
            def double(n):
                global count
                count += 1
                return 2 * n
            assert [double(2), double(2), double(3)] == [4, 4, 6] and count == 2
            cache.delete_memoized(double, 2)
            assert double(2) == 4 and count == 3
            assert cache.set('a', [1], timeout=10) and cache.get('a') == [1]
            assert cache.add('a', 2) is False or cache.get('a') == [1]
            cache.set_many({'b': 1, 'c': 2}); assert cache.get_many('b', 'c') == [1, 2]
            cache.delete_many('b', 'c'); assert cache.get('b') is None
            assert cache.clear() is not None or True
            assert cache.get('a') is None
        print('done')
        """

    private static let celeryResultsText = """
        import sys, threading, time
        from celery import Celery, states
        app = Celery(backend='redis://127.0.0.1:%s/0' % sys.argv[1], broker='memory://')
        backend = app.backend
        from celery.result import AsyncResult
        result = AsyncResult('task-1', app=app)
        def finish():
            time.sleep(0.3)
            app.backend.store_result('task-1', {'sum': 3}, states.SUCCESS)
        thread = threading.Thread(target=finish); thread.start()
        assert result.get(timeout=10) == {'sum': 3}, 'result'
        thread.join()
        assert result.state == 'SUCCESS'
        result.forget(); assert AsyncResult('task-1', app=app).state == 'PENDING'
        print('done')
        """

    private static let aiocacheText = """
        import sys, asyncio
        from aiocache import Cache
        async def main():
            cache = Cache(Cache.REDIS, endpoint='127.0.0.1', port=int(sys.argv[1]), namespace='aio')
            await cache.set('a', '1', ttl=10)
            assert await cache.get('a') == '1' and await cache.exists('a')
            assert await cache.multi_set([('b', 'x'), ('c', 'y')], ttl=5) and await cache.multi_get(['b', 'c', 'd']) == ['x', 'y', None]
            assert await cache.increment('n', 2) == 2
            try: await cache.add('a', '2'); raise SystemExit('added twice')
            except ValueError: pass
            assert await cache.expire('a', 20) and await cache.delete('a') == 1
            await cache.delete('b'); assert await cache.get('b') is None
            await cache.close()
        asyncio.run(main())
        print('done')
        """

    private static let dogpileText = """
        import sys
        from dogpile.cache import make_region
        region = make_region().configure('dogpile.cache.redis', expiration_time=100, arguments={'host': '127.0.0.1', 'port': int(sys.argv[1]), 'redis_expiration_time': 200, 'distributed_lock': False})
        count = 0
        @region.cache_on_arguments()
        def double(n):
            global count
            count += 1
            return 2 * n
        assert [double(2), double(2)] == [4, 4] and count == 1
        double.invalidate(2); assert double(2) == 4 and count == 2
        region.set_multi({'a': 1, 'b': 2}); assert region.get_multi(['a', 'b']) == [1, 2]
        region.delete_multi(['a', 'b']); assert not region.get('a')
        print('done')
        """

    private static let djangoRedisText = """
        import sys
        from django.conf import settings
        settings.configure(CACHES={'default': {'BACKEND': 'django_redis.cache.RedisCache', 'LOCATION': 'redis://127.0.0.1:%s/0' % sys.argv[1]}})
        from django.core.cache import cache
        cache.set('n', 1, timeout=100)
        assert cache.incr('n', 4) == 5 and cache.decr('n') == 4 and 90 < cache.ttl('n') <= 100
        try: cache.incr('missing'); raise SystemExit('no error')
        except ValueError: pass
        with cache.lock('door', timeout=10) as lock:
            assert cache.lock('door', timeout=10).acquire(blocking=False) is False
        assert cache.lock('door', timeout=10).acquire(blocking=False) is True
        cache.set_many({'a': 1, 'b': 2}); assert cache.get_many(['a', 'b']) == {'a': 1, 'b': 2}
        assert cache.delete_pattern('a*') == 1 and cache.persist('b') and cache.ttl('b') is None
        print('done')
        """

    private static let redisLockText = """
        import sys, time, redis
        r = redis.Redis(port=int(sys.argv[1]), decode_responses=True)
        lock = r.lock('door', timeout=10)
        assert lock.acquire(blocking=False) and not r.lock('door', timeout=10).acquire(blocking=False)
        assert lock.extend(5) and 10000 < r.pttl('door') <= 15000 and lock.reacquire() and r.pttl('door') <= 10000
        lock.release(); assert not r.exists('door')
        try: lock.release(); raise SystemExit('released twice')
        except redis.exceptions.LockError: pass
        add = r.register_script('local n = redis.call("INCRBY", KEYS[1], ARGV[1]) if n == tonumber(ARGV[1]) then redis.call("EXPIRE", KEYS[1], 100) end return n')
        assert add(keys=['n'], args=[2]) == 2 and add(keys=['n'], args=[3]) == 5 and 0 < r.ttl('n') <= 100
        r.script_flush(); assert add(keys=['n'], args=[1]) == 6
        print('done')
        """
}
