"""Sends random command sequences to redis-server and to GridCache, and compares the replies.

A sequence begins with empty servers, uses RESP2 if its seed is even and RESP3 otherwise, and ends at its
first difference or with a comparison of all keys. `--seed N --sequences 1` repeats one, given the same
other options.

With `--plans`, a seed gives a plan instead: several clients use a cluster through its nodes and protocols,
end their connections in every way, and meet slow and paused nodes and wrong clocks. The references are
Valkey 9 and memcached. A plan that fails is shrunk, and printed with the command that repeats it.

With `--races`, the clients of a plan act at once: they send transactions, scripts, commands on several keys
and locked sections, with short TTLs and in bursts. Valkey 9 must give the same replies and the same final
state in some serial order that the consistency contract allows.

With `--users`, a seed gives the ACL rules of a user, who must be permitted the same commands as on Valkey 9.
"""

import argparse
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path

from Tests.System.clients import references
from Tests.System.clients.replies import permissions, plan_search, race_search
from Tests.System.clients.replies.command_dice import CommandDice
from Tests.System.clients.replies.command_forms import DUMPS, FORM_SETS
from Tests.System.clients.replies.comparison import NOT_QUEUED, Comparison, DifferenceError, RoundingError
from Tests.System.clients.replies.plan import spell
from Tests.System.clients.replies.typed_replies import TypedClient
from Tests.System.rig import program
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.resp import CheckError, Command

TRANSACTION_SHARE = 0.04
SHOWN_COMMAND_COUNT = 8


def sequence(dice: CommandDice, options: argparse.Namespace) -> Iterator[Command]:
    def draw(count: int, excluded: set[str]) -> Iterator[Command]:
        return (command for _ in range(count) if (command := dice.command())[0] not in excluded)

    without = {name.upper() for name in options.without}
    for _ in range(options.length):
        if "MULTI" in without or dice.random.random() >= TRANSACTION_SHARE:
            yield from draw(1, without)
            continue
        if dice.random.random() < 0.2:
            yield ["WATCH", dice.random.choice(dice.keys)]
        yield ["MULTI"]
        yield from draw(dice.random.randrange(6), without | NOT_QUEUED)
        yield ["EXEC" if dice.random.random() < 0.9 else "DISCARD"]


def account(difference: DifferenceError, history: list[Command], keys: list[str]) -> str:
    """The difference, after the latest commands on the same keys."""
    named = {*difference.command} & {*keys}
    related = [each for each in history if not named or {*each} & {*named, "MULTI", "EXEC", "DISCARD"}]
    return "\n    ".join([spell(difference.command), str(difference), "the latest commands:"]) + "".join(
        f"\n        {spell(command)}" for command in related[-SHOWN_COMMAND_COUNT:]
    )


def compare(title: str, ports: tuple[int, int], options: argparse.Namespace) -> list[str]:
    """Returns the first difference for each command."""
    findings: dict[str, str] = {}
    counts: Counter[str] = Counter()
    for seed in range(options.seed, options.seed + options.sequences):
        with ExitStack() as stack:
            clients = [stack.enter_context(closing(TypedClient((references.HOST, port)))) for port in ports]
            for client in clients:
                if client.call(["HELLO", 2 + seed % 2]).is_error or client.call(["FLUSHALL"]).is_error:
                    raise CheckError(f"{title} refuses HELLO or FLUSHALL")
            dice = CommandDice(seed, options.types, options.forms)
            comparison = Comparison(clients[0], clients[1], not options.error_kinds)
            try:
                for command in sequence(dice, options):
                    counts["errors"] += comparison.check(command).is_error
                for key in dice.keys:
                    comparison.check(["PEXPIRETIME", key])
                    if dump := DUMPS.get(comparison.check(["TYPE", key]).text.decode()):
                        comparison.check([dump[0], key, *dump[1:]])
            except RoundingError:
                counts["rounded"] += 1
            except DifferenceError as difference:
                counts["differences"] += 1
                finding = f"{title}, seed {seed}: {account(difference, comparison.history, dice.keys)}"
                findings.setdefault(str(difference.command[0]), finding)
            counts["commands"] += len(comparison.history)
    print(
        f"{title}: {counts['differences']} of {options.sequences} sequences differ,",
        f"{counts['rounded']} end where Redis rounds a sum;",
        f"{counts['commands']} commands, {counts['errors']} of them answered with errors",
        flush=True,
    )
    return list(findings.values())


def check(options: argparse.Namespace) -> list[str]:
    if options.users:
        return permissions.check(options)
    if options.races:
        return race_search.check(options)
    if options.plans:
        return plan_search.check(options)
    with references.redis_server(options.redis_server) as reference:
        if options.reference:
            with references.redis_server(options.redis_server) as second:
                return compare("a second redis-server", (reference, second), options)
        findings = []
        for count in options.nodes:
            with Cluster(copies=2) as cluster:
                cluster.start(options.binaries, count)
                title = "one node" if count == 1 else f"a cluster of {count}"
                findings += compare(title, (reference, cluster.nodes[-1].port("resp")), options)
        return findings


if __name__ == "__main__":
    parser = program.bare_parser(__doc__)
    subject = parser.add_mutually_exclusive_group(required=True)
    subject.add_argument("--binaries", type=Path, help="the folder of the gridcached to check")
    subject.add_argument("--reference", action="store_true", help="check a second redis-server instead")
    parser.add_argument("--redis-server", required=True, metavar="PROGRAM", help="the reference: Redis 7.4")
    parser.add_argument("--forms", choices=list(FORM_SETS), default="redis-7", help="for another reference")
    parser.add_argument("--nodes", type=program.positive, nargs="+", default=[1, 4], help="default: 1 4")
    parser.add_argument(
        "--seed", type=int, default=1, help="of the first sequence, plan or race (default: %(default)s)"
    )
    parser.add_argument("--sequences", type=program.positive, default=200, help="default: %(default)s")
    parser.add_argument("--length", type=program.positive, default=300, help="default: %(default)s")
    parser.add_argument("--types", nargs="+", choices=list(DUMPS), default=list(DUMPS), help="default: all")
    parser.add_argument("--without", nargs="+", default=[], metavar="COMMAND", help="leave these out")
    parser.add_argument("--error-kinds", action="store_true", help="compare only the first word of errors")
    parser.add_argument("--users", type=program.positive, metavar="COUNT", help="compare ACL rules instead")
    plan_search.add_options(parser)
    race_search.add_options(parser)
    program.run(lambda: check(parser.parse_args()))
