"""The forms of what the clients of a plan send, in the notation of `command_forms`."""

from Tests.System.clients.replies.command_forms import FORM_SETS, FORMS

_NEWER = FORM_SETS["valkey-9"]
# A cache mostly stores with an expiry and without a condition.
_EXPIRY = "(EX seconds | PX milliseconds | EXAT time | PXAT millitime)"
# With a negative offset, Valkey's reply depends on the encoding of the sorted set.
_SORTED_SET_FORMS = [form.replace("LIMIT index", "LIMIT count") for form in FORMS["zset"]]

# By topic: the type of its keys, and its forms.
TOPICS = {
    "strings": ("string", FORMS["string"] + _NEWER["string"] + [f"SET string value {_EXPIRY}"] * 6),
    "hashes": ("hash", FORMS["hash"] + _NEWER["hash"]),
    "fields": ("hash", _NEWER["hash"] + [f"HSETEX hash {_EXPIRY} fields 1 member value"] * 6),
    "sets": ("set", FORMS["set"]),
    "sorted sets": ("zset", _SORTED_SET_FORMS),
    "lists": ("list", FORMS["list"]),
}
KEY_FORMS = FORMS["key"]

PUBLISHING = ["(PUBLISH | PUBLISH | PUBLISH | SPUBLISH) channel value"]

# What changes the state of a connection.
SUBSCRIBING = [
    *["(SUBSCRIBE unused | PSUBSCRIBE all_unused | PSUBSCRIBE all_unused | SSUBSCRIBE unused)"] * 5,
    "(UNSUBSCRIBE channel | PUNSUBSCRIBE all_from_channel | SUNSUBSCRIBE channel)",
]
TRACKING = ["CLIENT TRACKING ON"]
WATCHING = ["WATCH {key}"]
# By the type that they wait for.
BLOCKING = {
    "list": "((BLPOP | BRPOP) list 0 | BLMOVE list list LEFT RIGHT 0 | BLMPOP 0 1 list LEFT COUNT positive)",
    "zset": "((BZPOPMIN | BZPOPMAX) zset 0 | BZMPOP 0 1 zset MIN COUNT positive)",
}

# The references share no data, so memcached has keys of its own. Counters only grow, because memcached pads a
# number that gets shorter.
ITEMS = ["item0", "item1", "item2"]
COUNTER = "counter"
MEMCACHED_FORMS = [
    *["SET item flags lifetime value [NOREPLY]"] * 3,
    "(ADD | REPLACE | APPEND | PREPEND) item flags lifetime value [NOREPLY]",
    *["(GET {item} | GAT lifetime {item})"] * 2,
    "(DELETE item | DELETE counter | TOUCH item lifetime) [NOREPLY]",
    "(ADD counter 0 0 7 | INCR counter positive) [NOREPLY]",
    "(MS item value [Q] | MG item V [F] [S] [K] | MD item [Q])",
]

HTTP_FORMS = ["(PUT string value | PUT string value | GET string | DELETE string)"]
