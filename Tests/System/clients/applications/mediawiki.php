<?php
// The settings of one web server of the wiki: those of the installer, and then its cache.

require getenv('WIKI_FOLDER') . '/LocalSettings.php';

$wgServer = 'http://' . $_SERVER['HTTP_HOST'];
// A rendered page shows which web server has rendered it.
$wgSitename = getenv('WEB_SERVER_NAME');

$cacheServers = [getenv('CACHE_SERVER')];
$patienceInSeconds = (int) getenv('PATIENCE_SECONDS');
$wgObjectCaches['redis'] = [
    'class' => 'RedisBagOStuff',
    'servers' => $cacheServers,
    'connectTimeout' => $patienceInSeconds,
];
$wgMemCachedServers = $cacheServers;
$wgMemCachedTimeout = $patienceInSeconds * 1_000_000;
$wgMainCacheType = $wgSessionCacheType = $wgParserCacheType = $wgMessageCacheType = getenv('CACHE_DRIVER');

// MediaWiki carries on after most errors of its cache, so only the log shows them.
foreach (['objectcache', 'redis', 'memcached', 'exception'] as $group) {
    $wgDebugLogGroups[$group] = ['destination' => getenv('WIKI_FOLDER') . '/errors.log', 'level' => 'error'];
}
// The connection pool of the Redis driver has no logger by default. Its options identify it.
$wgExtensionFunctions[] = function () use ($patienceInSeconds) {
    $pool = RedisConnectionPool::singleton(['serializer' => 'none', 'connectTimeout' => $patienceInSeconds]);
    $pool->setLogger(MediaWiki\Logger\LoggerFactory::getInstance('redis'));
};

$wgRateLimits['edit']['ip'] = [3, 86400];
// A job could invalidate a rendered page at any time.
$wgJobRunRate = 0;
$wgCacheDirectory = getenv('WIKI_FOLDER') . '/cache';
