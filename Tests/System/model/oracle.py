"""Compares replies with the sequential model, and advances the model."""

import itertools
from collections.abc import Sequence

from Tests.System.model.changes import TTL_UNIT, Change, Untouched
from Tests.System.model.key_model import Key, Read, State
from Tests.System.model.tally import Rule, Tally
from Tests.System.rig.resp import Reply

TTL_OF_MISSING, TTL_OF_PERSISTENT = -2, -1


def has_value(state: State, reply: Reply) -> bool:
    return reply == (state.value if state else None)


def has_ttl(state: State, reply: Reply) -> bool:
    if state is None or state.ttl is None:
        return reply == (TTL_OF_MISSING if state is None else TTL_OF_PERSISTENT)
    return isinstance(reply, int) and state.ttl - TTL_UNIT < reply <= state.ttl + 1


class Oracle:
    def __init__(self, *, evicts: bool) -> None:
        self.tally = Tally()
        # Whether any key may be evicted at any time.
        self.evicts = evicts

    def check_read(self, key: Key, read: Read) -> None:
        if not key.check_read(read, self.tally, evicts=self.evicts):
            key.retire()

    def check_change(self, change: Change, keys: Sequence[Key], node: str, reply: Reply) -> None:
        """Keeps those states of the keys that explain the reply."""
        evicted: set[State] = {None} if self.evicts else set()
        candidates = itertools.product(*(key.states | evicted for key in keys))
        outcomes = ((before, *change.effect(before)) for before in candidates)
        explanations = [(before, after) for before, expected, after in outcomes if expected == reply]
        description = f"{change} at {node} -> {reply!r:.80}"
        if not explanations:
            self.tally.breaks(Rule.CHANGE, f"{description}; {'; '.join(map(str, keys))}")
            for key in keys:
                key.retire()
            return
        needs_eviction = not any(
            all(state in key.states for state, key in zip(before, keys, strict=True))
            for before, _ in explanations
        )
        self.tally.holds(Rule.CHANGE, "evicted" if needs_eviction else None)
        for index, key in enumerate(keys):
            key.trail.append(description)
            self._advance(key, [(before[index], after[index]) for before, after in explanations], node)

    @staticmethod
    def _advance(key: Key, transitions: list[tuple[State, State | Untouched]], node: str) -> None:
        if None not in key.states and all(before is None for before, _ in transitions):
            key.note_missing()
        states = frozenset(before if isinstance(after, Untouched) else after for before, after in transitions)
        writes = [not isinstance(after, Untouched) for _, after in transitions]
        if any(writes):
            key.note_write(states, node if all(writes) else None)
        elif states & key.states:
            # An eviction that is merely possible is no state of its own: every change considers it anew.
            key.states = states & key.states
        else:
            key.states = states
