"""Compares what random ACL rules permit on a node and on Valkey.

Each command is only queued, which is when both check it, so no reply depends on the data.
"""

import argparse
import random
import tempfile
from contextlib import closing

from Tests.System.clients import references
from Tests.System.clients.replies.command_dice import CommandDice
from Tests.System.clients.replies.command_forms import DUMPS
from Tests.System.clients.replies.plan import spell
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.resp import Command, ErrorReply, Reply, RESPClient

COMMANDS_PER_USER = 60
CATEGORIES = (
    "all all read write string hash set sortedset list bitmap keyspace pubsub fast slow blocking "
    "dangerous admin connection scripting"
)
NAMES = "get set del publish psubscribe config config|get client client|list object|encoding select|1 eval"
KEY_PATTERNS = ["s*", "*0", "*1", "[hl]*", "?set*", "string?"]
CHANNELS = ["room:1", "room:12", "room:?", "room:*", "*", "news"]
MALFORMED = (
    "EXECABORT",
    "syntax error",
    "not an integer",
    "Invalid bitfield",
    "at least 1",
    "greater than number of args",
)
OTHER_COMMANDS: list[Command] = [
    *(("PUBLISH", channel, "text") for channel in CHANNELS),
    *(("SPUBLISH", channel, "text") for channel in CHANNELS),
    *((name, channel) for name in ("SUBSCRIBE", "PSUBSCRIBE") for channel in CHANNELS),
    *(("SELECT", number) for number in range(2)),
    ("CONFIG", "GET", "port"),
    ("CONFIG", "RESETSTAT"),
    ("CLIENT", "LIST"),
    ("CLIENT", "ID"),
    ("EVAL", "return 1", 2, "string0", "hash1"),
    ("EVAL_RO", "return 1", 1, "string1"),
    ("MEMORY", "USAGE", "set0"),
    ("FLUSHDB",),
    ("INFO",),
    ("WAIT", 0, 0),
]


def _rules(dice: random.Random) -> str:
    keys = [f"{dice.choice(['', '', '%R', '%W'])}~{pattern}" for pattern in dice.sample(KEY_PATTERNS, 2)]
    keys = [f"{dice.choice(['', '%R', '%W'])}~*"] if dice.random() < 1 / 3 else keys
    channels = [f"&{channel}" for channel in dice.sample(CHANNELS, 2)]
    channels = ["&*"] if "&*" in channels else channels
    targets = [*(f"@{name}" for name in CATEGORIES.split()), *NAMES.split()]
    commands = [dice.choice("++-") + target for target in dice.sample(targets, 4)]
    commands = [rule for rule in commands if rule != "-select|1"]
    return " ".join([*keys, *channels, *dice.choice([[], ["+@all"]]), *commands])


def _verdict(reply: Reply) -> str:
    """What is refused: the command, a key or a channel."""
    if not isinstance(reply, ErrorReply):
        return "permitted"
    if not reply.message.startswith("NOPERM"):
        return "invalid"
    return "command" if "to run" in reply.message else reply.message.split()[-1]


def _is_malformed(command: Command, valkey: RESPClient) -> bool:
    """Such a command does nothing, whichever keys a server takes it to name."""
    reply = valkey.pipeline([("AUTH", "default", "any"), ("MULTI",), command, ("EXEC",)])[-1]
    error = reply[0] if isinstance(reply, list) else reply
    return isinstance(error, ErrorReply) and any(words in error.message for words in MALFORMED)


def _ask(client: RESPClient, user: str, commands: list[Command]) -> list[str]:
    replies = client.pipeline([("AUTH", user, "secret"), ("MULTI",), *commands, ("DISCARD",)])
    return [_verdict(reply) for reply in replies[2:-1]]


def check(options: argparse.Namespace) -> list[str]:
    """Returns the first difference for each command."""
    users = {}
    for seed in range(options.seed, options.seed + options.users):
        dice = random.Random(seed)
        selectors = [f"({_rules(dice)})" for _ in range(dice.randrange(2))]
        users[seed] = ["on", ">secret", *_rules(dice).split(), "+multi", "+discard", *selectors]
    findings: dict[str, str] = {}
    verdicts: list[str] = []
    with (
        tempfile.NamedTemporaryFile("w", prefix="gridcache-") as file,
        references.redis_server(options.redis_server) as port,
        closing(RESPClient((references.HOST, port))) as valkey,
        Cluster(1, ["--resp-users-file", file.name]) as cluster,
    ):
        print(
            *(f"user u{seed} {' '.join(rules)}" for seed, rules in users.items()),
            sep="\n",
            file=file,
            flush=True,
        )
        valkey.perform(("ACL", "SETUSER", f"u{seed}", *rules) for seed, rules in users.items())
        with closing(cluster.join("node", options.binaries).resp()) as node:
            for seed, rules in users.items():
                forms = CommandDice(seed, list(DUMPS), "redis-7")
                drawn = [forms.command() for _ in range(COMMANDS_PER_USER)]
                # The manual names this difference.
                commands = [*(each for each in drawn if "INCR" not in each[1:]), *OTHER_COMMANDS]
                expected, found = (_ask(client, f"u{seed}", commands) for client in (valkey, node))
                verdicts += expected
                for command, theirs, ours in zip(commands, expected, found, strict=True):
                    if theirs != ours and not _is_malformed(command, valkey):
                        text = f"seed {seed}, {' '.join(rules[2:])}: {spell(command)}: {ours}, not {theirs}"
                        findings.setdefault(str(command[0]), text)
    print({verdict: verdicts.count(verdict) for verdict in sorted(set(verdicts))}, flush=True)
    return list(findings.values())
