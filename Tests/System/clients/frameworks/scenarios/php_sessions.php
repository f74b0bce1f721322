<?php
// PHP's own sessions, with locking, in php-memcached (binary protocol) and php-redis.

require __DIR__ . '/scenario.php';

/** Opens the session, as a request does that is served through this port. */
function openSession(string $handler, int $port): void
{
    $settings = [
        'session.save_handler' => $handler,
        'session.save_path' => ($handler === 'redis' ? 'tcp://' : '') . HOST . ":$port",
        'session.use_cookies' => '0',
        'session.cache_limiter' => '',
        'memcached.sess_binary_protocol' => '1',
        'memcached.sess_lock_wait_min' => '5',
        'memcached.sess_lock_wait_max' => '5',
        'memcached.sess_lock_retries' => '4000',
        'redis.session.locking_enabled' => '1',
        'redis.session.lock_wait_time' => '5000',
        'redis.session.lock_retries' => '4000',
    ];
    foreach ($settings as $name => $value) {
        ini_set($name, $value);
    }
    session_id('visitor');
    expect(session_start(), true);
}

/** A request that changes nothing renews the session's expiry. */
function readSession(string $handler, int $port): array
{
    openSession($handler, $port);
    $content = $_SESSION;
    expect(session_write_close(), true);
    return $content;
}

function followVisitor(string $handler): void
{
    $ports = ports(strtoupper($handler));
    $cart = [];
    foreach ($ports as $port) {
        openSession($handler, $port);
        expect($_SESSION['cart'] ?? [], $cart);
        $_SESSION['cart'][] = $cart[] = "article $port";
        expect(session_write_close(), true);
        awaitReplication();
    }
    foreach ($ports as $port) {
        expect(readSession($handler, $port), ['cart' => $cart]);
    }
    openSession($handler, $ports[1]);
    expect(session_destroy(), true);
    awaitReplication();
    expect(readSession($handler, $ports[2]), []);
}

/** The requests share a node: the lock orders them, but a read through another node could still lag. */
function countConcurrently(string $handler): void
{
    $port = ports(strtoupper($handler))[1];
    together(range(1, 4), function () use ($handler, $port) {
        for ($request = 0; $request < 10; $request++) {
            openSession($handler, $port);
            usleep(2_000);
            $_SESSION['count'] = ($_SESSION['count'] ?? 0) + 1;
            expect(session_write_close(), true);
        }
    });
    expect(readSession($handler, $port), ['count' => 40]);
}

main([
    'memcached_follows_a_visitor' => fn () => followVisitor('memcached'),
    'memcached_locks' => fn () => countConcurrently('memcached'),
    'redis_follows_a_visitor' => fn () => followVisitor('redis'),
    'redis_locks' => fn () => countConcurrently('redis'),
]);
