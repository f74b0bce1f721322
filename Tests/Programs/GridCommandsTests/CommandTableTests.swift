import Testing

@testable import GridCommands

/// What `COMMAND INFO` of redis-server 7.0.15 says of commands: name, arity, flags, first key, last key, step,
/// categories.
private let recordedSpecifications = [
    "cluster -2 [] 0 0 0 [@slow]",
    "cluster|help 2 [loading stale] 0 0 0 [@slow]",
    "cluster|myid 2 [stale] 0 0 0 [@slow]",
    "cluster|nodes 2 [stale] 0 0 0 [@slow]",
    "cluster|slots 2 [stale] 0 0 0 [@slow]",
    "cluster|shards 2 [stale] 0 0 0 [@slow]",
    "cluster|info 2 [stale] 0 0 0 [@slow]",
    "cluster|countkeysinslot 3 [stale] 0 0 0 [@slow]",
    "cluster|keyslot 3 [stale] 0 0 0 [@slow]",
    "readonly 1 [loading stale fast] 0 0 0 [@fast @connection]",
    "readwrite 1 [loading stale fast] 0 0 0 [@fast @connection]",
    "asking 1 [fast] 0 0 0 [@fast @connection]",
    "subscribe -2 [pubsub noscript loading stale] 0 0 0 [@pubsub @slow]",
    "unsubscribe -1 [pubsub noscript loading stale] 0 0 0 [@pubsub @slow]",
    "psubscribe -2 [pubsub noscript loading stale] 0 0 0 [@pubsub @slow]",
    "punsubscribe -1 [pubsub noscript loading stale] 0 0 0 [@pubsub @slow]",
    "publish 3 [pubsub loading stale fast] 0 0 0 [@pubsub @fast]",
    "bitcount -2 [readonly] 1 1 1 [@read @bitmap @slow]",
    "bitfield -2 [write denyoom] 1 1 1 [@write @bitmap @slow]",
    "bitfield_ro -2 [readonly fast] 1 1 1 [@read @bitmap @fast]",
    "bitop -4 [write denyoom] 2 -1 1 [@write @bitmap @slow]",
    "bitpos -3 [readonly] 1 1 1 [@read @bitmap @slow]",
    "getbit 3 [readonly fast] 1 1 1 [@read @bitmap @fast]",
    "setbit 4 [write denyoom] 1 1 1 [@write @bitmap @slow]",
    // As in Valkey; Redis 7.0 lacks `@blocking`.
    "wait 3 [noscript] 0 0 0 [@slow @blocking @connection]",
    "spublish 3 [pubsub loading stale fast] 1 1 1 [@pubsub @fast]",
    "ssubscribe -2 [pubsub noscript loading stale] 1 -1 1 [@pubsub @slow]",
    "sunsubscribe -1 [pubsub noscript loading stale] 1 -1 1 [@pubsub @slow]",
    "pubsub|shardchannels -2 [pubsub loading stale] 0 0 0 [@pubsub @slow]",
    "pubsub|shardnumsub -2 [pubsub loading stale] 0 0 0 [@pubsub @slow]",
    "pubsub -2 [] 0 0 0 [@slow]",
    "pubsub|numpat 2 [pubsub loading stale] 0 0 0 [@pubsub @slow]",
    "pubsub|help 2 [loading stale] 0 0 0 [@slow]",
    "pubsub|channels -2 [pubsub loading stale] 0 0 0 [@pubsub @slow]",
    "pubsub|numsub -2 [pubsub loading stale] 0 0 0 [@pubsub @slow]",
    "incrbyfloat 3 [write denyoom fast] 1 1 1 [@write @string @fast]",
    "msetnx -3 [write denyoom] 1 -1 2 [@write @string @slow]",
    "copy -3 [write denyoom] 1 2 1 [@keyspace @write @slow]",
    "dump 2 [readonly] 1 1 1 [@keyspace @read @slow]",
    "restore -4 [write denyoom] 1 1 1 [@keyspace @write @slow @dangerous]",
    // Without the flag `asking`, which has no meaning here.
    "restore-asking -4 [write denyoom] 1 1 1 [@keyspace @write @slow @dangerous]",
    "rename 3 [write] 1 2 1 [@keyspace @write @slow]",
    "renamenx 3 [write fast] 1 2 1 [@keyspace @write @fast]",
    "object -2 [] 0 0 0 [@slow]",
    "object|help 2 [loading stale] 0 0 0 [@keyspace @slow]",
    "object|encoding 3 [readonly] 2 2 1 [@keyspace @read @slow]",
    "object|freq 3 [readonly] 2 2 1 [@keyspace @read @slow]",
    "object|idletime 3 [readonly] 2 2 1 [@keyspace @read @slow]",
    "object|refcount 3 [readonly] 2 2 1 [@keyspace @read @slow]",
    "multi 1 [noscript loading stale fast allow_busy] 0 0 0 [@fast @transaction]",
    "exec 1 [noscript loading stale skip_slowlog] 0 0 0 [@slow @transaction]",
    "discard 1 [noscript loading stale fast allow_busy] 0 0 0 [@fast @transaction]",
    "watch -2 [noscript loading stale fast allow_busy] 1 -1 1 [@fast @transaction]",
    "unwatch 1 [noscript loading stale fast allow_busy] 0 0 0 [@fast @transaction]",
    "memory -2 [] 0 0 0 [@slow]",
    "memory|help 2 [loading stale] 0 0 0 [@slow]",
    "memory|usage -3 [readonly] 2 2 1 [@read @slow]",
    "keys 2 [readonly] 0 0 0 [@keyspace @read @slow @dangerous]",
    "randomkey 1 [readonly] 0 0 0 [@keyspace @read @slow]",
    "scan -2 [readonly] 0 0 0 [@keyspace @read @slow]",
    "append 3 [write denyoom fast] 1 1 1 [@write @string @fast]",
    "auth -2 [noscript loading stale fast no_auth allow_busy] 0 0 0 [@fast @connection]",
    "client -2 [] 0 0 0 [@slow]",
    "client|getname 2 [noscript loading stale] 0 0 0 [@slow @connection]",
    "client|help 2 [loading stale] 0 0 0 [@slow @connection]",
    "client|id 2 [noscript loading stale] 0 0 0 [@slow @connection]",
    "client|info 2 [noscript loading stale] 0 0 0 [@slow @connection]",
    "client|list -2 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous @connection]",
    "client|no-evict 3 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous @connection]",
    "client|pause -3 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous @connection]",
    "client|reply 3 [noscript loading stale] 0 0 0 [@slow @connection]",
    "client|setname 3 [noscript loading stale] 0 0 0 [@slow @connection]",
    "command -1 [loading stale] 0 0 0 [@slow @connection]",
    "command|count 2 [loading stale] 0 0 0 [@slow @connection]",
    "command|docs -2 [loading stale] 0 0 0 [@slow @connection]",
    "command|getkeys -4 [loading stale] 0 0 0 [@slow @connection]",
    "command|help 2 [loading stale] 0 0 0 [@slow @connection]",
    "command|info -2 [loading stale] 0 0 0 [@slow @connection]",
    "command|list -2 [loading stale] 0 0 0 [@slow @connection]",
    "config -2 [] 0 0 0 [@slow]",
    "acl -2 [] 0 0 0 [@slow]",
    "acl|list 2 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous]",
    "acl|getuser 3 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous]",
    "acl|help 2 [loading stale] 0 0 0 [@slow]",
    "acl|whoami 2 [noscript loading stale] 0 0 0 [@slow]",
    "acl|users 2 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous]",
    "acl|cat -2 [noscript loading stale] 0 0 0 [@slow]",
    "eval -3 [noscript stale movablekeys] 0 0 0 [@slow @scripting]",
    "eval_ro -3 [readonly noscript stale movablekeys] 0 0 0 [@slow @scripting]",
    "evalsha -3 [noscript stale movablekeys] 0 0 0 [@slow @scripting]",
    "evalsha_ro -3 [readonly noscript stale movablekeys] 0 0 0 [@slow @scripting]",
    "script -2 [] 0 0 0 [@slow]",
    "script|exists -3 [noscript] 0 0 0 [@slow @scripting]",
    "script|help 2 [loading stale] 0 0 0 [@slow @scripting]",
    "script|kill 2 [noscript allow_busy] 0 0 0 [@slow @scripting]",
    "script|flush -2 [noscript] 0 0 0 [@slow @scripting]",
    "script|load 3 [noscript stale] 0 0 0 [@slow @scripting]",
    "latency -2 [] 0 0 0 [@slow]",
    "latency|help 2 [loading stale] 0 0 0 [@slow]",
    "latency|latest 2 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous]",
    "latency|reset -2 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous]",
    "latency|history 3 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous]",
    "slowlog -2 [] 0 0 0 [@slow]",
    "slowlog|len 2 [admin loading stale] 0 0 0 [@admin @slow @dangerous]",
    "slowlog|reset 2 [admin loading stale] 0 0 0 [@admin @slow @dangerous]",
    "slowlog|get -2 [admin loading stale] 0 0 0 [@admin @slow @dangerous]",
    "slowlog|help 2 [loading stale] 0 0 0 [@slow]",
    "move 3 [write fast] 1 1 1 [@keyspace @write @fast]",
    "client|caching 3 [noscript loading stale] 0 0 0 [@slow @connection]",
    "client|getredir 2 [noscript loading stale] 0 0 0 [@slow @connection]",
    "client|tracking -3 [noscript loading stale] 0 0 0 [@slow @connection]",
    "client|trackinginfo 2 [noscript loading stale] 0 0 0 [@slow @connection]",
    "monitor 1 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous]",
    "role 1 [noscript loading stale fast] 0 0 0 [@admin @fast @dangerous]",
    "client|unpause 2 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous @connection]",
    "client|unblock -3 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous @connection]",
    "config|resetstat 2 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous]",
    "client|kill -3 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous @connection]",
    "config|get -3 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous]",
    "config|help 2 [loading stale] 0 0 0 [@slow]",
    "config|set -4 [admin noscript loading stale] 0 0 0 [@admin @slow @dangerous]",
    "bgsave -1 [admin noscript] 0 0 0 [@admin @slow @dangerous]",
    "lastsave 1 [loading stale fast] 0 0 0 [@admin @fast @dangerous]",
    "dbsize 1 [readonly fast] 0 0 0 [@keyspace @read @fast]",
    "decr 2 [write denyoom fast] 1 1 1 [@write @string @fast]",
    "decrby 3 [write denyoom fast] 1 1 1 [@write @string @fast]",
    "del -2 [write] 1 -1 1 [@keyspace @write @slow]",
    "echo 2 [loading stale fast] 0 0 0 [@fast @connection]",
    "exists -2 [readonly fast] 1 -1 1 [@keyspace @read @fast]",
    "expire -3 [write fast] 1 1 1 [@keyspace @write @fast]",
    "expireat -3 [write fast] 1 1 1 [@keyspace @write @fast]",
    "expiretime 2 [readonly fast] 1 1 1 [@keyspace @read @fast]",
    "flushall -1 [write] 0 0 0 [@keyspace @write @slow @dangerous]",
    "flushdb -1 [write] 0 0 0 [@keyspace @write @slow @dangerous]",
    "get 2 [readonly fast] 1 1 1 [@read @string @fast]",
    "getdel 2 [write fast] 1 1 1 [@write @string @fast]",
    "getex -2 [write fast] 1 1 1 [@write @string @fast]",
    "getrange 4 [readonly] 1 1 1 [@read @string @slow]",
    "getset 3 [write denyoom fast] 1 1 1 [@write @string @fast]",
    "hello -1 [noscript loading stale fast no_auth allow_busy] 0 0 0 [@fast @connection]",
    "incr 2 [write denyoom fast] 1 1 1 [@write @string @fast]",
    "incrby 3 [write denyoom fast] 1 1 1 [@write @string @fast]",
    "info -1 [loading stale] 0 0 0 [@slow @dangerous]",
    "mget -2 [readonly fast] 1 -1 1 [@read @string @fast]",
    "mset -3 [write denyoom] 1 -1 2 [@write @string @slow]",
    "persist 2 [write fast] 1 1 1 [@keyspace @write @fast]",
    "pexpire -3 [write fast] 1 1 1 [@keyspace @write @fast]",
    "pexpireat -3 [write fast] 1 1 1 [@keyspace @write @fast]",
    "pexpiretime 2 [readonly fast] 1 1 1 [@keyspace @read @fast]",
    "ping -1 [fast] 0 0 0 [@fast @connection]",
    "psetex 4 [write denyoom] 1 1 1 [@write @string @slow]",
    "pttl 2 [readonly fast] 1 1 1 [@keyspace @read @fast]",
    "quit -1 [noscript loading stale fast no_auth allow_busy] 0 0 0 [@fast @connection]",
    "reset 1 [noscript loading stale fast no_auth allow_busy] 0 0 0 [@fast @connection]",
    "select 2 [loading stale fast] 0 0 0 [@fast @connection]",
    "set -3 [write denyoom] 1 1 1 [@write @string @slow]",
    "setex 4 [write denyoom] 1 1 1 [@write @string @slow]",
    "setnx 3 [write denyoom fast] 1 1 1 [@write @string @fast]",
    "setrange 4 [write denyoom] 1 1 1 [@write @string @slow]",
    "strlen 2 [readonly fast] 1 1 1 [@read @string @fast]",
    "substr 4 [readonly] 1 1 1 [@read @string @slow]",
    "time 1 [loading stale fast] 0 0 0 [@fast]",
    "touch -2 [readonly fast] 1 -1 1 [@keyspace @read @fast]",
    "ttl 2 [readonly fast] 1 1 1 [@keyspace @read @fast]",
    "type 2 [readonly fast] 1 1 1 [@keyspace @read @fast]",
    "unlink -2 [write fast] 1 -1 1 [@keyspace @write @fast]",
    "blmove 6 [write denyoom noscript blocking] 1 2 1 [@write @list @slow @blocking]",
    "blmpop -5 [write blocking movablekeys] 0 0 0 [@write @list @slow @blocking]",
    "blpop -3 [write noscript blocking] 1 -2 1 [@write @list @slow @blocking]",
    "brpop -3 [write noscript blocking] 1 -2 1 [@write @list @slow @blocking]",
    "brpoplpush 4 [write denyoom noscript blocking] 1 2 1 [@write @list @slow @blocking]",
    "bzmpop -5 [write blocking movablekeys] 0 0 0 [@write @sortedset @slow @blocking]",
    "bzpopmax -3 [write noscript blocking fast] 1 -2 1 [@write @sortedset @fast @blocking]",
    "bzpopmin -3 [write noscript blocking fast] 1 -2 1 [@write @sortedset @fast @blocking]",
    "hdel -3 [write fast] 1 1 1 [@write @hash @fast]",
    "hexists 3 [readonly fast] 1 1 1 [@read @hash @fast]",
    "hget 3 [readonly fast] 1 1 1 [@read @hash @fast]",
    "hgetall 2 [readonly] 1 1 1 [@read @hash @slow]",
    "hincrby 4 [write denyoom fast] 1 1 1 [@write @hash @fast]",
    "hincrbyfloat 4 [write denyoom fast] 1 1 1 [@write @hash @fast]",
    "hkeys 2 [readonly] 1 1 1 [@read @hash @slow]",
    "hlen 2 [readonly fast] 1 1 1 [@read @hash @fast]",
    "hmget -3 [readonly fast] 1 1 1 [@read @hash @fast]",
    "hmset -4 [write denyoom fast] 1 1 1 [@write @hash @fast]",
    "hrandfield -2 [readonly] 1 1 1 [@read @hash @slow]",
    "hscan -3 [readonly] 1 1 1 [@read @hash @slow]",
    "hset -4 [write denyoom fast] 1 1 1 [@write @hash @fast]",
    "hsetnx 4 [write denyoom fast] 1 1 1 [@write @hash @fast]",
    "hstrlen 3 [readonly fast] 1 1 1 [@read @hash @fast]",
    "hvals 2 [readonly] 1 1 1 [@read @hash @slow]",
    "lindex 3 [readonly] 1 1 1 [@read @list @slow]",
    "linsert 5 [write denyoom] 1 1 1 [@write @list @slow]",
    "llen 2 [readonly fast] 1 1 1 [@read @list @fast]",
    "lmove 5 [write denyoom] 1 2 1 [@write @list @slow]",
    "lmpop -4 [write movablekeys] 0 0 0 [@write @list @slow]",
    "lpop -2 [write fast] 1 1 1 [@write @list @fast]",
    "lpos -3 [readonly] 1 1 1 [@read @list @slow]",
    "lpush -3 [write denyoom fast] 1 1 1 [@write @list @fast]",
    "lpushx -3 [write denyoom fast] 1 1 1 [@write @list @fast]",
    "lrange 4 [readonly] 1 1 1 [@read @list @slow]",
    "lrem 4 [write] 1 1 1 [@write @list @slow]",
    "lset 4 [write denyoom] 1 1 1 [@write @list @slow]",
    "ltrim 4 [write] 1 1 1 [@write @list @slow]",
    "rpop -2 [write fast] 1 1 1 [@write @list @fast]",
    "rpoplpush 3 [write denyoom] 1 2 1 [@write @list @slow]",
    "rpush -3 [write denyoom fast] 1 1 1 [@write @list @fast]",
    "rpushx -3 [write denyoom fast] 1 1 1 [@write @list @fast]",
    "sadd -3 [write denyoom fast] 1 1 1 [@write @set @fast]",
    "scard 2 [readonly fast] 1 1 1 [@read @set @fast]",
    "sdiff -2 [readonly] 1 -1 1 [@read @set @slow]",
    "sdiffstore -3 [write denyoom] 1 -1 1 [@write @set @slow]",
    "sinter -2 [readonly] 1 -1 1 [@read @set @slow]",
    "sintercard -3 [readonly movablekeys] 0 0 0 [@read @set @slow]",
    "sinterstore -3 [write denyoom] 1 -1 1 [@write @set @slow]",
    "sismember 3 [readonly fast] 1 1 1 [@read @set @fast]",
    "smembers 2 [readonly] 1 1 1 [@read @set @slow]",
    "smismember -3 [readonly fast] 1 1 1 [@read @set @fast]",
    "smove 4 [write fast] 1 2 1 [@write @set @fast]",
    "sort -2 [write denyoom movablekeys] 1 1 1 [@write @set @sortedset @list @slow @dangerous]",
    "sort_ro -2 [readonly movablekeys] 1 1 1 [@read @set @sortedset @list @slow @dangerous]",
    "spop -2 [write fast] 1 1 1 [@write @set @fast]",
    "srandmember -2 [readonly] 1 1 1 [@read @set @slow]",
    "srem -3 [write fast] 1 1 1 [@write @set @fast]",
    "sscan -3 [readonly] 1 1 1 [@read @set @slow]",
    "sunion -2 [readonly] 1 -1 1 [@read @set @slow]",
    "sunionstore -3 [write denyoom] 1 -1 1 [@write @set @slow]",
    "zadd -4 [write denyoom fast] 1 1 1 [@write @sortedset @fast]",
    "zcard 2 [readonly fast] 1 1 1 [@read @sortedset @fast]",
    "zcount 4 [readonly fast] 1 1 1 [@read @sortedset @fast]",
    "zdiff -3 [readonly movablekeys] 0 0 0 [@read @sortedset @slow]",
    "zdiffstore -4 [write denyoom movablekeys] 1 1 1 [@write @sortedset @slow]",
    "zincrby 4 [write denyoom fast] 1 1 1 [@write @sortedset @fast]",
    "zinter -3 [readonly movablekeys] 0 0 0 [@read @sortedset @slow]",
    "zintercard -3 [readonly movablekeys] 0 0 0 [@read @sortedset @slow]",
    "zinterstore -4 [write denyoom movablekeys] 1 1 1 [@write @sortedset @slow]",
    "zlexcount 4 [readonly fast] 1 1 1 [@read @sortedset @fast]",
    "zmpop -4 [write movablekeys] 0 0 0 [@write @sortedset @slow]",
    "zmscore -3 [readonly fast] 1 1 1 [@read @sortedset @fast]",
    "zpopmax -2 [write fast] 1 1 1 [@write @sortedset @fast]",
    "zpopmin -2 [write fast] 1 1 1 [@write @sortedset @fast]",
    "zrandmember -2 [readonly] 1 1 1 [@read @sortedset @slow]",
    "zrange -4 [readonly] 1 1 1 [@read @sortedset @slow]",
    "zrangebylex -4 [readonly] 1 1 1 [@read @sortedset @slow]",
    "zrangebyscore -4 [readonly] 1 1 1 [@read @sortedset @slow]",
    "zrangestore -5 [write denyoom] 1 2 1 [@write @sortedset @slow]",
    // Redis 7.2 has added WITHSCORE to ZRANK and ZREVRANK.
    "zrank -3 [readonly fast] 1 1 1 [@read @sortedset @fast]",
    "zrem -3 [write fast] 1 1 1 [@write @sortedset @fast]",
    "zremrangebylex 4 [write] 1 1 1 [@write @sortedset @slow]",
    "zremrangebyrank 4 [write] 1 1 1 [@write @sortedset @slow]",
    "zremrangebyscore 4 [write] 1 1 1 [@write @sortedset @slow]",
    "zrevrange -4 [readonly] 1 1 1 [@read @sortedset @slow]",
    "zrevrangebylex -4 [readonly] 1 1 1 [@read @sortedset @slow]",
    "zrevrangebyscore -4 [readonly] 1 1 1 [@read @sortedset @slow]",
    "zrevrank -3 [readonly fast] 1 1 1 [@read @sortedset @fast]",
    "zscan -3 [readonly] 1 1 1 [@read @sortedset @slow]",
    "zscore 3 [readonly fast] 1 1 1 [@read @sortedset @fast]",
    "zunion -3 [readonly movablekeys] 0 0 0 [@read @sortedset @slow]",
    "zunionstore -4 [write denyoom movablekeys] 1 1 1 [@write @sortedset @slow]",
    // Of Valkey 9.1, and the last two of Redis 8.8.
    "hexpire -6 [write fast] 1 1 1 [@write @hash @fast]",
    "hexpireat -6 [write fast] 1 1 1 [@write @hash @fast]",
    "hpexpire -6 [write fast] 1 1 1 [@write @hash @fast]",
    "hpexpireat -6 [write fast] 1 1 1 [@write @hash @fast]",
    "httl -5 [readonly fast] 1 1 1 [@read @hash @fast]",
    "hpttl -5 [readonly fast] 1 1 1 [@read @hash @fast]",
    "hexpiretime -5 [readonly fast] 1 1 1 [@read @hash @fast]",
    "hpexpiretime -5 [readonly fast] 1 1 1 [@read @hash @fast]",
    "hpersist -5 [write fast] 1 1 1 [@write @hash @fast]",
    "hgetex -5 [write fast] 1 1 1 [@write @hash @fast]",
    "hsetex -6 [write denyoom fast] 1 1 1 [@write @hash @fast]",
    "hgetdel -5 [write fast] 1 1 1 [@write @hash @fast]",
    "delifeq 3 [write fast] 1 1 1 [@write @string @fast]",
    "msetex -4 [write denyoom movablekeys] 0 0 0 [@write @string @slow]",
    "cluster|myshardid 2 [loading stale] 0 0 0 [@slow]",
    "delex -2 [write fast] 1 1 1 [@write @string @fast]",
    "digest 2 [readonly fast] 1 1 1 [@read @string @fast]",
]

@Suite("CommandTable")
struct CommandTableTests {
    /// The row of a command in the form of the recorded ones.
    private func row(of command: CommandSpecification) -> String {
        let flags = command.flags.names.joined(separator: " ")
        let keys = "\(command.keys.first) \(command.keys.last) \(command.keys.step)"
        let categories = command.categories.joined(separator: " ")
        return "\(command.name) \(command.arity) [\(flags)] \(keys) [\(categories)]"
    }

    @Test("A command is described as Redis describes it")
    func rowsEqualThoseOfRedis() {
        let commands = CommandTable.standard.commands.flatMap { [$0] + $0.subcommands }
        // Redis 7.0 does not know these two; they came with 7.2. No Redis knows the commands with a dot.
        let laterNames = ["client|no-touch", "client|setinfo"]
        let rows = commands.filter { !laterNames.contains($0.name) && !$0.name.contains(".") }.map(row)

        #expect(rows.sorted() == recordedSpecifications.sorted())
    }

    @Test("A command is found in any case of letters, and nothing else is found")
    func lookUp() {
        let table = CommandTable.standard
        for command in table.commands {
            #expect(table.command(named: Array(command.name.utf8).span)?.name == command.name)
            #expect(table.command(named: Array(command.name.uppercased().utf8).span)?.name == command.name)
        }
        for name in ["", "ge", "gett", "\u{0}get", "get\u{0}", "averyveryverylongname", "client|id"] {
            #expect(table.command(named: Array(name.utf8).span) == nil, "\(name)")
        }
    }

    @Test("COMMAND INFO has the ten fields of Redis, with sets in version 3")
    func commandInfo() {
        let harness = SessionHarness()
        let versionTwo =
            "*1\r\n*10\r\n$3\r\nget\r\n:2\r\n*2\r\n+readonly\r\n+fast\r\n:1\r\n:1\r\n:1\r\n"
            + "*3\r\n+@read\r\n+@string\r\n+@fast\r\n*0\r\n*0\r\n*0\r\n"
        #expect(harness.command("COMMAND INFO get") == versionTwo)
        harness.command("HELLO 3")
        let versionThree =
            "*1\r\n*10\r\n$3\r\nget\r\n:2\r\n~2\r\n+readonly\r\n+fast\r\n:1\r\n:1\r\n:1\r\n"
            + "~3\r\n+@read\r\n+@string\r\n+@fast\r\n~0\r\n~0\r\n*0\r\n"
        #expect(harness.command("COMMAND INFO get") == versionThree)
    }

    @Test("COMMAND INFO knows subcommands by their full name")
    func commandInfoOfSubcommand() {
        let reply = SessionHarness().command("COMMAND INFO client|id client|nosuch nosuch|id")

        #expect(
            reply
                == "*3\r\n*10\r\n$9\r\nclient|id\r\n:2\r\n*3\r\n+noscript\r\n+loading\r\n+stale\r\n:0\r\n:0\r\n:0\r\n"
                + "*2\r\n+@slow\r\n+@connection\r\n*0\r\n*0\r\n*0\r\n$-1\r\n$-1\r\n")
    }

    @Test("COMMAND without arguments lists as many commands as COMMAND COUNT says")
    func commandCount() {
        let harness = SessionHarness()
        let count = CommandTable.standard.commands.count

        #expect(harness.command("COMMAND COUNT") == ":\(count)\r\n")
        #expect(harness.command("COMMAND").hasPrefix("*\(count)\r\n*10\r\n$3\r\n"))
        #expect(harness.command("COMMAND INFO") == harness.command("COMMAND"))
    }

    @Test("COMMAND DOCS explains every command, with its arguments")
    func manuals() {
        let harness = SessionHarness()
        let words = harness.command("COMMAND DOCS flushdb nothing").split(separator: "\r\n").filter {
            $0.first != "$"
        }

        #expect(CommandTable.standard.rows.filter { CommandManual.of($0) == nil }.map(\.name) == [])
        #expect(harness.command("COMMAND DOCS").hasPrefix("*\(2 * CommandTable.standard.commands.count)\r\n"))
        #expect(
            words.joined(separator: " ") == """
                *2 flushdb *6 summary Deletes all keys of the selected database. group server arguments *1 \
                *8 name async-sync type oneof flags *1 +optional arguments *2 \
                *6 name async type pure-token token ASYNC *6 name sync type pure-token token SYNC
                """)
    }

    @Test("HELP names the subcommands")
    func help() {
        #expect(
            SessionHarness().command("config HELP")
                == "*5\r\n+CONFIG <subcommand> [<argument> ...]. Subcommands are:\r\n+GET\r\n+HELP\r\n+RESETSTAT\r\n+SET\r\n"
        )
    }

    @Test("COMMAND LIST filters by pattern and by category")
    func commandList() {
        let harness = SessionHarness()

        #expect(
            harness.command("COMMAND LIST FILTERBY PATTERN ms*")
                == "*3\r\n$4\r\nmset\r\n$6\r\nmsetex\r\n$6\r\nmsetnx\r\n")
        #expect(
            harness.command("COMMAND LIST FILTERBY ACLCAT transaction")
                == "*5\r\n$4\r\nexec\r\n$5\r\nmulti\r\n$5\r\nwatch\r\n$7\r\ndiscard\r\n$7\r\nunwatch\r\n"
        )
        #expect(harness.command("COMMAND LIST").hasPrefix("*\(harness.totalCommandCount)\r\n"))
    }
}

extension SessionHarness {
    /// How many commands and subcommands there are.
    fileprivate var totalCommandCount: Int {
        CommandTable.standard.commands.reduce(0) { $0 + 1 + $1.subcommands.count }
    }
}
