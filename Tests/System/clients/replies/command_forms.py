"""The forms of the commands that are compared, by the type that they are about.

Capitals and signs stand for themselves, and small words for what `CommandDice` draws. `[a]` is optional,
`(a | b)` a choice, and `{a}` comes one to three times.
"""

_SCAN = "cursor [MATCH pattern] [COUNT positive]"
_LIMIT = "[LIMIT index index]"
_SOURCES = "(1 scored | 2 scored scored [WEIGHTS weight weight] | 3 scored scored scored)"
_COMBINED = f"{_SOURCES} [AGGREGATE (SUM | MIN | MAX)]"
_EXPIRY = "EX seconds | PX milliseconds | EXAT time | PXAT millitime"
_EXPIRY_CONDITION = "[(NX | XX | GT | LT | XX GT | XX LT | NX GT)]"
_UNIT = "[(BYTE | BIT)]"
_OVERFLOW = "[OVERFLOW (WRAP | SAT | FAIL)]"
_END = "(LEFT | RIGHT)"

# A form that is there several times is drawn more often; collections must grow faster than they shrink.
FORMS = {
    "string": [
        *["SET string value"] * 3,
        f"SET string value [(NX | XX)] [GET] [({_EXPIRY} | KEEPTTL)]",
        "(SETNX | GETSET | APPEND) string value",
        "(SETEX string seconds | PSETEX string milliseconds) value",
        "(GET | GET | STRLEN | GETDEL) string",
        f"GETEX string [({_EXPIRY} | PERSIST)]",
        "MGET {key}",
        "(MSET | MSETNX) {string value}",
        "GETRANGE string index index",
        "SETRANGE string count value",
        f"(SETBIT string bit (0 | 1) | GETBIT string bit | BITCOUNT string [position position {_UNIT}])",
        f"BITPOS string (0 | 1) [position [position {_UNIT}]]",
        f"BITFIELD string {{{_OVERFLOW} (GET field offset | (SET | INCRBY) field offset amount)}}",
        "BITFIELD_RO string {(GET field offset | GET field offset | SET field offset amount)}",
        "BITOP ((AND | OR | XOR) string {string} | NOT string string)",
        "(INCR | DECR) string",
        "(INCRBY | DECRBY) string integer",
        "INCRBYFLOAT string decimal",
    ],
    "hash": [
        *["HSET hash {member value}"] * 4,
        "(HMSET hash {member value} | HSETNX hash member value | HSET hash many_pairs)",
        "(HGET | HEXISTS | HSTRLEN) hash member",
        "(HMGET | HDEL) hash {member}",
        "(HGETALL | HKEYS | HVALS | HLEN) hash",
        "HINCRBY hash member integer",
        "HINCRBYFLOAT hash member decimal",
        "HRANDFIELD hash [index [WITHVALUES]]",
        f"HSCAN hash {_SCAN}",
    ],
    "set": [
        *["SADD set {member}"] * 5,
        "(SREM set {member} | SADD set many)",
        "(SISMEMBER set member | SMISMEMBER set {member})",
        "(SMEMBERS | SCARD) set",
        "(SPOP set [count] | SRANDMEMBER set [index])",
        "SMOVE set set member",
        "(SUNION | SINTER | SDIFF) {set}",
        "(SUNIONSTORE | SINTERSTORE | SDIFFSTORE) set {set}",
        "SINTERCARD (1 set | 2 set set) [LIMIT count]",
        f"SSCAN set {_SCAN}",
    ],
    "zset": [
        *["ZADD zset {score member}"] * 7,
        *["ZADD zset [(NX | XX)] [(GT | LT)] [CH] [INCR] score member [score member]"] * 2,
        "(ZINCRBY zset score member | ZINCRBY zset score member | ZADD zset many_pairs)",
        "(ZREM | ZMSCORE) zset {member}",
        "(ZSCORE zset member | (ZRANK | ZREVRANK) zset member [WITHSCORE])",
        "(ZCARD zset | ZCOUNT zset bound bound)",
        "(ZRANGE zset index index [REV] | ZREVRANGE zset index index) [WITHSCORES]",
        f"ZRANGE zset bound bound BYSCORE [REV] {_LIMIT} [WITHSCORES]",
        f"(ZRANGEBYSCORE | ZREVRANGEBYSCORE) zset bound bound [WITHSCORES] {_LIMIT}",
        f"ZRANGESTORE zset zset (index index [REV] | bound bound BYSCORE [REV] {_LIMIT})",
        "(ZREMRANGEBYRANK zset index index | ZREMRANGEBYSCORE zset bound bound)",
        "((ZPOPMIN | ZPOPMAX) zset [count] | ZMPOP (1 zset | 2 zset zset) (MIN | MAX) [COUNT count])",
        f"(ZUNION | ZINTER) {_COMBINED} [WITHSCORES]",
        f"(ZUNIONSTORE | ZINTERSTORE) zset {_COMBINED}",
        "(ZDIFF 2 scored scored [WITHSCORES] | ZDIFFSTORE zset 2 scored scored)",
        "ZINTERCARD 2 scored scored [LIMIT count]",
        "ZRANDMEMBER zset [index [WITHSCORES]]",
        f"ZSCAN zset {_SCAN}",
        # Ranges of members are defined only where all scores are equal.
        *["ZADD level {zero member}"] * 2,
        f"((ZRANGEBYLEX | ZREVRANGEBYLEX) level edge edge | ZRANGE level edge edge BYLEX [REV]) {_LIMIT}",
        "(ZLEXCOUNT | ZREMRANGEBYLEX) level edge edge",
    ],
    "list": [
        *["(LPUSH | RPUSH) list {member}"] * 5,
        "((LPUSHX | RPUSHX) list {member} | RPUSH list many)",
        "(LPOP | RPOP) list [count]",
        "(LLEN list | LINDEX list index)",
        "(LRANGE | LRANGE | LTRIM) list index index",
        "(LSET | LREM) list index member",
        "LINSERT list (BEFORE | AFTER) member member",
        "LPOS list member [RANK index] [COUNT count] [MAXLEN count]",
        f"(RPOPLPUSH list list | LMOVE list list {_END} {_END})",
        f"(LMPOP (1 list | 2 list list) {_END} [COUNT count] | (BLPOP | BRPOP) {{list}} timeout)",
    ],
    "key": [
        "(DEL | UNLINK | EXISTS | TOUCH) {key}",
        "TYPE key",
        "((RENAME | RENAMENX) key sibling | COPY key sibling [REPLACE])",
        f"(EXPIRE key seconds | PEXPIRE key milliseconds) {_EXPIRY_CONDITION}",
        f"(EXPIREAT key time | PEXPIREAT key millitime) {_EXPIRY_CONDITION}",
        "(TTL | PTTL | EXPIRETIME | PEXPIRETIME | PERSIST) key",
        f"(KEYS pattern | DBSIZE | RANDOMKEY | SCAN {_SCAN} [TYPE type])",
    ],
}

_FIELDS = "fields (1 member | 2 member member | 3 member member member)"
_PAIRS = "fields (1 member value | 2 member value member value)"
_VALUE_CONDITION = "(IFEQ | IFNE) value | (IFDEQ | IFDNE) digest"
_PLAIN_FORMS = {
    "string": ["SET string value", "GET string"],
    "hash": ["HSET hash {member value}", "HGETALL hash"],
    "key": ["(DEL | EXISTS | TYPE | PEXPIRETIME) key", "(RENAME key sibling | COPY key sibling REPLACE)"],
}

# Commands that Redis 7.4 lacks, or that reply as in another server, by the reference that they need.
FORM_SETS = {
    "redis-7": FORMS,
    "valkey-9": {
        "string": [
            *_PLAIN_FORMS["string"],
            f"SET string value IFEQ value [GET] [({_EXPIRY} | KEEPTTL)]",
            "DELIFEQ string value",
            f"MSETEX (1 string value | 2 string value string value) [(NX | XX)] [({_EXPIRY} | KEEPTTL)]",
        ],
        "hash": [
            *_PLAIN_FORMS["hash"],
            "(HSET hash many_pairs | HLEN hash | HDEL hash member | HINCRBY hash member 1)",
            f"(HEXPIRE hash seconds | HPEXPIRE hash milliseconds) {_EXPIRY_CONDITION} {_FIELDS}",
            f"(HEXPIREAT hash time | HPEXPIREAT hash millitime) {_EXPIRY_CONDITION} {_FIELDS}",
            *[f"(HTTL | HPTTL | HEXPIRETIME | HPEXPIRETIME) hash {_FIELDS}"] * 2,
            f"(HPERSIST | HGETDEL) hash {_FIELDS}",
            f"HGETEX hash [({_EXPIRY} | PERSIST)] {_FIELDS}",
            *[f"HSETEX hash [(NX | XX)] [(FNX | FXX)] [({_EXPIRY} | KEEPTTL)] {_PAIRS}"] * 2,
        ],
        "key": _PLAIN_FORMS["key"],
    },
    "redis-8": _PLAIN_FORMS
    | {
        "string": [
            *_PLAIN_FORMS["string"],
            f"SET string value ({_VALUE_CONDITION}) [GET]",
            f"(DELEX string [({_VALUE_CONDITION})] | (DELEX string | SET string value) IFDEQ 12"
            " | DIGEST string)",
        ]
    },
}

# What reads all of a key, by its type.
DUMPS = {
    "string": ["GET"],
    "hash": ["HGETALL"],
    "set": ["SMEMBERS"],
    "zset": ["ZRANGE", "0", "-1", "WITHSCORES"],
    "list": ["LRANGE", "0", "-1"],
}
