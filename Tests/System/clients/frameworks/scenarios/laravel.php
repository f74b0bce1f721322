<?php
// Laravel's cache with tags, its locks, and its throttle and funnel.

use Illuminate\Cache\{MemcachedConnector, MemcachedStore, RateLimiter, RedisStore, Repository};
use Illuminate\Container\Container;
use Illuminate\Redis\RedisManager;

require __DIR__ . '/scenario.php';
require 'Illuminate/autoload.php';

function redis(int $node): RedisManager
{
    return new RedisManager(new Container(), 'phpredis', ['default' => ['host' => HOST, 'port' => ports('REDIS')[$node]]]);
}

function redisCache(int $node): Repository
{
    return new Repository(new RedisStore(redis($node), 'app'));
}

function memcachedCache(int $node): Repository
{
    $server = ['host' => HOST, 'port' => ports('MEMCACHED')[$node], 'weight' => 1];
    $connection = (new MemcachedConnector())->connect([$server], null, [Memcached::OPT_BINARY_PROTOCOL => true]);
    return new Repository(new MemcachedStore($connection, 'app'));
}

function nodes(): array
{
    return array_keys(ports('REDIS'));
}

function useValues(callable $cache): void
{
    [$first, $second] = [$cache(0), $cache(1)];
    $values = ['a' => ['x'], 'b' => 'two', 'c' => 'three'];
    expect($first->putMany($values, 100), true);
    eventually(fn () => $second->many(['a', 'b', 'c', 'd']), $values + ['d' => null]);
    expect([$second->add('a', 1, 100), $second->add('n', 1, 100), $first->increment('n', 4)], [false, true, 5]);
    expect([$first->remember('b', 100, fn () => 'loaded'), $first->pull('c'), $first->get('c')], ['two', 'three', null]);
}

function useTags(callable $cache): void
{
    [$first, $second, $third] = [$cache(0), $cache(1), $cache(2)];
    $first->tags(['people', 'artists'])->put('john', 'painter', 100);
    awaitReplication();
    $second->tags(['people', 'authors'])->forever('anne', 'poet');
    awaitReplication();
    $read = fn () => [$first->tags(['people', 'artists'])->get('john'), $first->tags(['people', 'authors'])->get('anne')];
    expect($read(), ['painter', 'poet']);
    $third->tags('authors')->flush();
    eventually($read, ['painter', null]);
    $third->tags('people')->flush();
    eventually($read, [null, null]);
}

function useLock(callable $cache): void
{
    $lock = $cache(0)->lock('job', 100);
    expect([$lock->get(), $cache(1)->lock('job', 100)->get()], [true, false]);
    awaitReplication();
    expect([$cache(2)->lock('job')->release(), $cache(3)->restoreLock('job', $lock->owner())->release()], [false, true]);
    expect(together(nodes(), fn ($node) => $cache($node)->lock('job', 100)->get()), 1);
}

main([
    'redis_values' => fn () => useValues('redisCache'),
    'redis_tags' => function () {
        useTags('redisCache');
        // A flush deletes the values, and does not only hide them.
        expect(preg_grep('/:(john|anne)$/', redis(2)->keys('*')), []);
    },
    'redis_lock' => fn () => useLock('redisCache'),
    'memcached_values' => fn () => useValues('memcachedCache'),
    'memcached_tags' => fn () => useTags('memcachedCache'),
    'memcached_lock' => fn () => useLock('memcachedCache'),

    'rate_limiter' => function () {
        $hits = array_map(fn ($node) => (new RateLimiter(redisCache($node)))->hit('login'), nodes());
        expect($hits, range(1, count(nodes())));
        eventually(fn () => (new RateLimiter(redisCache(0)))->tooManyAttempts('login', count(nodes())), true);
    },

    'throttle' => function () {
        $granted = together(nodes(), function ($node) {
            $throttle = redis($node)->throttle('api')->allow(10)->every(100)->block(0);
            return array_sum(array_map(fn () => $throttle->then(fn () => 1, fn () => 0), range(1, 6)));
        });
        expect($granted, 10);
    },

    'funnel' => function () {
        $enter = fn ($node, $work) => redis($node)->funnel('export')->limit(2)->block(0)->then($work, fn () => 'full');
        expect($enter(0, fn () => $enter(1, fn () => $enter(2, fn () => 'third'))), 'full');
        expect($enter(3, fn () => $enter(2, fn () => 'second')), 'second');

        together(nodes(), function ($node) {
            $redis = redis($node);
            for ($round = 0; $round < 5; $round++) {
                $redis->funnel('import')->limit(2)->block(30)->then(function () use ($redis) {
                    expect($redis->incr('inside') <= 2, true);
                    usleep(20_000);
                    $redis->decr('inside');
                });
            }
        });
    },
]);
