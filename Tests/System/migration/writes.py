"""Random sequences of the write commands of Redis and Valkey, on so few keys that they meet."""

import random
from collections.abc import Iterator

from Tests.System.migration.samples import FAR_FUTURE
from Tests.System.rig.resp import Argument, Command

# Each word after a `$` is replaced by a random choice. A server refuses the commands that it lacks.
FORMS = """
SET $STRING $WORD | SET $STRING $NUMBER $CONDITION | SET $STRING $WORD PXAT $TIME
SET $STRING $WORD KEEPTTL GET | SETEX $STRING 100000 $WORD | PSETEX $STRING 100000000 $NUMBER
SETNX $STRING $WORD | GETSET $STRING $NUMBER | MSET $STRING $WORD $STRING $NUMBER
MSETNX $STRING $WORD $STRING 1 | MSETEX 2 $STRING 1 $STRING 2 PXAT $TIME | GETDEL $STRING
GETEX $STRING PXAT $TIME | GETEX $STRING PERSIST | APPEND $STRING $WORD | SETRANGE $STRING $SMALL $WORD
INCR $STRING | DECR $STRING | INCRBY $STRING $NUMBER | DECRBY $STRING $NUMBER | INCRBYFLOAT $STRING 0.5
INCREX $STRING BYINT 2 | SET $STRING $WORD IFEQ $WORD | DELEX $STRING IFEQ $WORD | DELIFEQ $STRING $WORD
SETBIT $STRING $OFFSET 1 | SETBIT $STRING $OFFSET 0 | BITOP $BITOP $STRING $STRING $STRING $STRING
BITOP NOT $STRING $STRING | BITFIELD $STRING OVERFLOW $OVERFLOW SET $FIELD $OFFSET $WIDE GET u8 0
BITFIELD $STRING OVERFLOW $OVERFLOW INCRBY $FIELD #1 $WIDE INCRBY $FIELD $OFFSET $NUMBER
LPUSH $LIST $WORD $NUMBER $WORD | RPUSH $LIST $WORD $WORD $NUMBER | LPUSHX $LIST $WORD | RPUSHX $LIST $WORD
LPOP $LIST | RPOP $LIST 2 | BLPOP $LIST 0.01 | LMPOP 2 $LIST $LIST $SIDE COUNT 2 | RPOPLPUSH $LIST $LIST
LMOVE $LIST $LIST $SIDE $SIDE | BLMOVE $LIST $LIST $SIDE $SIDE 0.01 | LSET $LIST $NUMBER $WORD
LINSERT $LIST $PLACE $WORD $WORD | LREM $LIST $NUMBER $WORD | LTRIM $LIST $NUMBER $NUMBER | LTRIM $LIST 1 -2
SORT $LIST ALPHA LIMIT $NUMBER $NUMBER STORE $LIST | SORT $SET ALPHA DESC STORE $LIST | SORT $LIST STORE $LIST
SADD $SET $WORD $NUMBER $WORD | SADD $SET $WORD | SREM $SET $WORD $NUMBER | SPOP $SET | SPOP $SET 2
SMOVE $SET $SET $WORD | SUNIONSTORE $SET $SET $SET | SINTERSTORE $SET $SET $SET | SDIFFSTORE $SET $SET $SET
HSET $HASH $WORD $NUMBER $WORD $WORD | HMSET $HASH $WORD 1 | HSETNX $HASH $WORD $WORD | HDEL $HASH $WORD $WORD
HINCRBY $HASH $WORD $NUMBER | HINCRBYFLOAT $HASH $WORD 0.25 | HPEXPIREAT $HASH $TIME FIELDS 2 $WORD $WORD
HEXPIRE $HASH 100000 $WHEN FIELDS 1 $WORD | HPEXPIREAT $HASH 1 FIELDS 1 $WORD | HPERSIST $HASH FIELDS 1 $WORD
HSETEX $HASH PXAT $TIME FIELDS 1 $WORD $WORD | HSETEX $HASH FNX KEEPTTL FIELDS 2 $WORD 1 $WORD 2
HGETDEL $HASH FIELDS 1 $WORD | HGETEX $HASH EX 100000 FIELDS 1 $WORD
ZADD $ZSET $SCORE $WORD $SCORE $WORD $SCORE $WORD | ZADD $ZSET $WHEN CH $SCORE $WORD $SCORE $WORD
ZADD $ZSET $WHEN INCR $NUMBER $WORD | ZINCRBY $ZSET 0.1 $WORD | ZREM $ZSET $WORD | ZPOPMIN $ZSET
ZPOPMAX $ZSET 2 | BZPOPMIN $ZSET 0.01 | ZMPOP 1 $ZSET MAX COUNT 2 | ZREMRANGEBYRANK $ZSET $NUMBER $NUMBER
GEOADD $ZSET 13.4 52.5 $WORD | ZREMRANGEBYSCORE $ZSET $BOUND $BOUND | ZRANGESTORE $ZSET $ZSET $NUMBER $NUMBER
ZRANGESTORE $ZSET $ZSET 0 $NUMBER REV | ZRANGESTORE $ZSET $ZSET $BOUND $BOUND BYSCORE REV LIMIT $SMALL $NUMBER
ZDIFFSTORE $ZSET 2 $ZSET $SET | ZUNIONSTORE $ZSET 2 $ZSET $SET WEIGHTS $NUMBER 2
ZINTERSTORE $ZSET 2 $ZSET $ZSET AGGREGATE $AGGREGATE | ZADD $LEX 0 $WORD 0 $WORD 0 $WORD
ZREMRANGEBYLEX $LEX $NAME $NAME | ZRANGESTORE $ZSET $LEX $NAME + BYLEX LIMIT 1 2 | DEL $KEY | UNLINK $KEY
PEXPIREAT $KEY $TIME $WHEN | EXPIRE $KEY 100000 | PERSIST $KEY | PEXPIREAT $KEY 1 | RENAME $KEY $KEY
RENAMENX $KEY $KEY | COPY $KEY $KEY REPLACE | COPY $KEY $KEY DB $DATABASE | MOVE $KEY $DATABASE
SELECT $DATABASE | PUBLISH news $WORD
"""
DATABASES = (0, 1, 5)
KEY_KINDS = ("STRING", "LIST", "SET", "HASH", "ZSET")
CHOICES: dict[str, list[Argument]] = {
    "WORD": ["a", "b", "c", "d", "e", b"\0\r\n"],
    "NUMBER": [*range(-4, 5)],
    "SMALL": [0, 1, 3],
    "OFFSET": [0, 5, 7, 13, 100],
    "WIDE": [-(2**62), -129, -1, 3, 200, 70_000, 2**62],
    "TIME": [FAR_FUTURE - 1000, FAR_FUTURE],
    "SCORE": ["1", "2", "-3", "0.1", "inf"],
    "BOUND": ["-inf", "(1", "1", "(2", "2", "+inf"],
    "NAME": ["-", "[b", "(b", "[d", "(d", "+"],
    "CONDITION": ["NX", "XX"],
    "WHEN": ["NX", "XX", "GT", "LT"],
    "SIDE": ["LEFT", "RIGHT"],
    "PLACE": ["BEFORE", "AFTER"],
    "AGGREGATE": ["SUM", "MIN", "MAX"],
    "BITOP": ["AND", "OR", "XOR", "DIFF", "DIFF1", "ANDOR", "ONE"],
    "OVERFLOW": ["WRAP", "SAT", "FAIL"],
    "FIELD": ["u1", "i5", "u8", "i16", "u63", "i64"],
    "DATABASE": [*DATABASES],
}


def random_writes(noise: random.Random, groups: range) -> Iterator[Command]:
    """Each group has keys of its own, so that the result of a command is seldom lost to later ones."""
    forms = [form.split() for line in FORMS.strip().splitlines() for form in line.split("|")]
    filling = [form for form in forms if form[0] in {"SET", "RPUSH", "SADD", "HSET", "ZADD"}]
    for group in groups:

        def fill(word: str, group: int = group) -> Argument:
            kind = noise.choice(KEY_KINDS) if word == "$KEY" else word.removeprefix("$")
            if not word.startswith("$"):
                return word
            return noise.choice(CHOICES[kind]) if kind in CHOICES else f"{group}:{kind}:{noise.randrange(2)}"

        commands: list[Command] = [
            [fill(word) for word in form] for form in filling * 2 + noise.choices(forms, k=25)
        ]
        yield ["MULTI"]
        yield from commands[:5]
        yield ["EXEC"]
        yield from commands[5:]
