"""What the clients of a race send besides the forms of `plan_forms`, and what is promised for it."""

CHANNEL = "news"
# A transaction or script that begins by counting this key up tells its place in the order.
TICKET = "ticket"

# Words of the forms that are constants.
TEXTS = {
    "news": CHANNEL,
    "last": "-1",
    "setting": "slowlog-max-len",
    "extend": "return redis.call('SET', KEYS[1], (redis.call('GET', KEYS[1]) or '') .. '1', 'KEEPTTL')",
    "unlock": "return redis.call('GET', KEYS[1]) and redis.call('DEL', KEYS[1])",
}

# What shows all of a key, by its type.
LOOKING = {
    "string": "GET string",
    "hash": "HGETALL hash",
    "set": "SMEMBERS set",
    "zset": "ZRANGE zset 0 last WITHSCORES",
    "list": "LRANGE list 0 last",
}

# Of the commands for several keys, a cache mostly gets these.
BATCHES = [
    "MSET {string value}",
    "MSET {string value}",
    "(MSET {string value} | MGET {string} | DEL {string})",
]

ATTEMPTS = ["SET lock 1 NX (EX 100000 | PX 100000000)", "SETNX lock 1"]
RELEASES = ["(DEL | DEL | UNLINK | GETDEL) lock", "DELIFEQ lock 1", "EVAL unlock 1 lock"]

# In a race with short TTLs, every duration of a key in milliseconds is one of these.
SHORT_MILLISECONDS = [1, 1, 2, 5, 20]
EXPIRING = ["PEXPIRE key milliseconds"]
EXPIRING_STRINGS = ["SET string value [NX] PX milliseconds"] * 2 + ["(INCR string | APPEND string value)"]

# What does more than use its keys, and may stand in a transaction or script; by topic.
GUESTS = [
    ["(PUBLISH | PUBLISH | SPUBLISH) news value"],
    ["SELECT (0 | 0 | 1)"],
    ["MOVE key (0 | 1 | 1)"],
    ["(KEYS (* | pattern) | SCAN 0 COUNT 100000 | DBSIZE | RANDOMKEY)"],
    ["(TIME | TIME | PING | ECHO value)"],
]
# The same for transactions alone.
QUEUED_GUESTS = [
    ["(EVAL extend 1 string | EVAL extend 1 string | UNWATCH)"],
    ["(CONFIG (SET setting 128 | GET setting) | FLUSHDB)", "(CLIENT ID | INFO | PUBSUB NUMPAT | WAIT 0 0)"],
]

# A node may refuse a transaction with one of these, if it then changes nothing.
REFUSABLE = {"CONFIG", "CLIENT", "INFO", "PUBSUB", "WAIT", "FLUSHDB"}
MESSAGES = {"PUBLISH": b"message", "SPUBLISH": b"smessage"}
# Their replies depend on the server, or on keys that no transaction isolates; they only must not fail.
UNCOMPARED = {*REFUSABLE, *MESSAGES, "TIME", "DBSIZE", "RANDOMKEY"}
# Over several primaries, these may see a part of a change that is under way.
KEY_BY_KEY = {"MGET", "EXISTS", "TOUCH"}
# In a pipeline these wait for all earlier changes, as do transactions and the release of a lock.
SIGNALS = {*MESSAGES, "LPUSH", "RPUSH", "LPUSHX", "RPUSHX", "EVAL"}
