<?php
// Symfony's tag-aware cache and its locks.

use Symfony\Component\Cache\Adapter\{MemcachedAdapter, RedisAdapter, RedisTagAwareAdapter, TagAwareAdapter};
use Symfony\Component\Lock\LockFactory;
use Symfony\Component\Lock\Store\{MemcachedStore, RedisStore};

require __DIR__ . '/scenario.php';
require 'Symfony/Component/Cache/autoload.php';
require 'Symfony/Component/Lock/autoload.php';

/** The adapters log errors and go on as after a miss. */
class FailingLogger extends Psr\Log\AbstractLogger
{
    public function log($level, $message, array $context = []): void
    {
        if ($level === 'warning') {
            throw new RuntimeException($message);
        }
    }
}

function logged(object $adapter): object
{
    $adapter->setLogger(new FailingLogger());
    return $adapter;
}

function redis(int $node): Redis
{
    return RedisAdapter::createConnection('redis://' . HOST . ':' . ports('REDIS')[$node]);
}

function memcached(int $node): Memcached
{
    return MemcachedAdapter::createConnection('memcached://' . HOST . ':' . ports('MEMCACHED')[$node]);
}

/** `$cache` makes a new pool each time, because a pool remembers the versions of tags for a moment. */
function useTags(callable $cache): void
{
    $tags = ['john' => ['people', 'artists'], 'anne' => ['people', 'authors'], 'rex' => ['dogs'], 'tom' => ['cats']];
    $writer = $cache(0);
    foreach ($tags as $key => $names) {
        $writer->saveDeferred($writer->getItem($key)->set("about $key")->tag($names)->expiresAfter(100));
    }
    expect($writer->commit(), true);
    awaitReplication();
    $hits = fn () => array_values(array_filter(array_keys($tags), fn ($key) => $cache(1)->getItem($key)->isHit()));
    expect([$hits(), $cache(2)->getItem('rex')->get()], [array_keys($tags), 'about rex']);

    expect($cache(2)->invalidateTags(['authors', 'unused']), true);
    eventually($hits, ['john', 'rex', 'tom']);
    expect([$cache(3)->invalidateTags(['people']), $cache(3)->deleteItem('tom')], [true, true]);
    eventually($hits, ['rex']);
    expect($cache(0)->clear(), true);
    eventually($hits, []);
}

function useLock(callable $store): void
{
    $lock = fn ($node) => (new LockFactory($store($node)))->createLock('job', 100, false);
    $held = $lock(0);
    expect([$held->acquire(), $lock(1)->acquire(), $held->isAcquired()], [true, false, true]);
    $held->refresh(200);
    $held->release();
    awaitReplication();
    expect(together(array_keys(ports('REDIS')), fn ($node) => $lock($node)->acquire()), 1);
}

main([
    'redis_tag_aware_cache' => function () {
        $former = redis(0)->config('GET', 'maxmemory-policy')['maxmemory-policy'];
        redis(0)->config('SET', 'maxmemory-policy', 'volatile-lru');
        useTags(fn ($node) => logged(new RedisTagAwareAdapter(redis($node), 'app')));
        redis(0)->config('SET', 'maxmemory-policy', $former);
    },
    'redis_versioned_tags' => fn () => useTags(fn ($node) => new TagAwareAdapter(logged(new RedisAdapter(redis($node), 'app')))),
    'memcached_versioned_tags' => fn () => useTags(
        fn ($node) => new TagAwareAdapter(logged(new MemcachedAdapter(memcached($node), 'app')))
    ),
    'redis_lock' => fn () => useLock(fn ($node) => new RedisStore(redis($node))),
    'memcached_lock' => fn () => useLock(fn ($node) => new MemcachedStore(memcached($node))),

    'redis_shared_lock' => function () {
        [$first, $second, $writer] = array_map(
            fn ($node) => (new LockFactory(new RedisStore(redis($node))))->createLock('report', 100, false),
            [0, 1, 2]
        );
        expect([$first->acquireRead(), $second->acquireRead(), $writer->acquire()], [true, true, false]);
        $first->release();
        expect($writer->acquire(), false);
        $second->release();
        expect([$writer->acquire(), $first->acquireRead()], [true, false]);
    },
]);
