<?php

// phpredis, which has no Sentinel mode of its own: an app asks for the master whenever it connects.

declare(strict_types=1);

function connect(string $mode, array $nodes): Redis|RedisCluster
{
    if ($mode === 'cluster') {
        return new RedisCluster(null, array_map(fn ($node) => implode(':', $node), $nodes));
    }
    $master = $nodes[0];
    foreach ($mode === 'sentinel' ? $nodes : [] as [$host, $port]) {
        try {
            $master = (new RedisSentinel($host, $port))->getMasterAddrByName('mymaster');
            break;
        } catch (RedisException) {
            continue;
        }
    }
    $client = new Redis();
    $client->connect($master[0], (int) $master[1]);
    return $client;
}

$nodes = array_map(fn ($port) => ['127.0.0.1', (int) $port], explode(',', getenv('PORTS')));
$client = null;
for ($number = 0; $number < 100000; $number++) {
    $key = 'php:' . intdiv($number, 2) % 80;
    try {
        $client ??= connect($argv[1], $nodes);
        $number % 2 ? @$client->get($key) : @$client->set($key, $number);
        echo $client->getLastError() ?? 'ok', "\n";
        $client->clearLastError();
    } catch (RedisException | RedisClusterException $error) {
        echo $error->getMessage(), "\n";
        $client = null;
    }
    usleep(10000);
}
