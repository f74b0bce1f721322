"""Runs the steps of a plan, each first at the reference and then at the cluster.

The reference gets every pipeline from a client that stays and reads, and has no faults: by the consistency
contract, neither the end of a connection nor these faults change what a command does. A step is over when
all its effects have been seen, so the outcome of a plan does not depend on timing.
"""

import time
from collections.abc import Collection, Sequence
from contextlib import closing

from Tests.System.clients.replies import dialects, placeholders
from Tests.System.clients.replies.audience import Audience, without_subscriber_counts
from Tests.System.clients.replies.data_check import DataCheck
from Tests.System.clients.replies.delivery import Delivery, is_dropped
from Tests.System.clients.replies.plan import NODE_COUNT, Ending, Fault, Request, Step
from Tests.System.clients.replies.testbed import CLOCK_OFFSET_SECONDS, MEBIBYTE, PAUSE_SECONDS, Testbed
from Tests.System.clients.replies.twin import Twin
from Tests.System.clients.replies.typed_replies import Value
from Tests.System.clients.replies.verdicts import TooSlowError, ViolationError

# A step has fewer rounds than planned if it reaches one of these.
MAXIMUM_STEP_BYTES = 256 * MEBIBYTE
MAXIMUM_STEP_COMMANDS = 1_000
LIFETIME_SECONDS = 2
# Expired data is left alone for so long, to let the nodes' background work meet it first.
SWEEP_SECONDS = 1
_CLOCK_MARGIN_SECONDS = CLOCK_OFFSET_SECONDS[Fault.CLOCK_AHEAD]


class PlanRun:
    def __init__(self, testbed: Testbed, reads: Collection[str], slowness: int) -> None:
        """`slowness` multiplies the lifetime of what expires."""
        self._testbed, self._reads, self._slowness = testbed, reads, slowness
        self._audience, self._data = Audience(testbed), DataCheck(testbed)
        self._largest_message_bytes = 0
        # Those before the reference got the current pipeline.
        self._disconnections = 0

    def take(self, step: Step) -> None:
        if step.is_beyond_offset:
            self._read_under_wrong_clock(step)
        else:
            self._take_while_healthy(step)
        self._check_memory()

    def finish(self) -> None:
        self._audience.resume_all()
        self._compare_at_all_nodes()
        self._check_memory()

    def _read_under_wrong_clock(self, step: Step) -> None:
        """Such reads may miss, fail or time out, so nobody awaits them; but they must not change the data."""
        # A blocked client tries its pop again every second, and a write may be refused under such a clock.
        if self._audience.awaited_keys:
            return
        protocol = step.client.protocol
        with (
            closing(self._testbed.connect(step.client.node, protocol)) as wire,
            self._testbed.during(step.fault),
        ):
            wire.send(dialects.encoded(protocol, step.requests))
            time.sleep(SWEEP_SECONDS)
        self._compare_at_all_nodes()

    def _take_while_healthy(self, step: Step) -> None:
        twin = self._audience.call_up(step.client)
        step = self._audience.without_races(step, twin)
        commands = dialects.commands_of(step.requests)
        keys = dialects.keys_of([*commands, step.sequel or []]) | self._audience.awaited_keys
        self._take_earlier_rounds(step, twin, keys)
        read = dialects.keys_of(
            request.commands[0]
            for request in step.requests
            if twin.is_tracking and not request.wrapper.value and request.commands[0][0] in self._reads
        )
        for wire in twin.wires:
            wire.cached |= read
        self._take_last_round(step, twin, keys)
        changed = self._data.compare(keys, step.number % NODE_COUNT)
        for wire in twin.wires:
            # A read of these may have come after the change.
            wire.cached -= read & changed
        self._audience.deliver(changed)
        written = dialects.keys_of(command for command in commands if command[0] not in self._reads)
        self._audience.note_idle_writes((keys - dialects.keys_of(commands) | written) - changed, twin)
        twin.is_reading = step.ending is not Ending.STOP_READING

    def _take_earlier_rounds(self, step: Step, twin: Twin, keys: Collection[str]) -> None:
        limit, command_count = twin.reference.byte_count + MAXIMUM_STEP_BYTES, 0
        for index in range(1, step.rounds):
            requests = placeholders.pipeline(step, index, None)
            command_count += len(dialects.commands_of(requests))
            if twin.reference.byte_count > limit or command_count > MAXIMUM_STEP_COMMANDS:
                return
            expected = self._ask_reference(twin, requests, keys)
            twin.subject.send(dialects.encoded(step.client.protocol, requests))
            self._compare(twin, requests, expected, [twin.subject.reply() for _ in expected])
            self._audience.deliver()

    def _take_last_round(self, step: Step, twin: Twin, keys: Collection[str]) -> None:
        if not (step.expires and placeholders.has(placeholders.Expiry, step.requests)):
            self._perform(step, twin, keys, None)
            return
        # A clock takes about as long to step forth and back as a stall lasts.
        fault_seconds = PAUSE_SECONDS.get(step.fault[0], PAUSE_SECONDS[Fault.STALL]) if step.fault else 0
        lifetime = LIFETIME_SECONDS * self._slowness + round(fault_seconds)
        earliest = placeholders.earliest_expiry(time.time(), lifetime)
        try:
            self._perform(step, twin, keys, (earliest, lifetime))
        except ViolationError as violation:
            # An expiry changes replies, and can keep a blocked client from being woken.
            is_affected = violation.invariant == "same replies" or self._audience.awaited_keys
            if not is_affected or time.time() < earliest - _CLOCK_MARGIN_SECONDS:
                raise
        if time.time() >= earliest - _CLOCK_MARGIN_SECONDS:
            raise TooSlowError(f"step {step.number} outlasted its expiries")
        time.sleep(lifetime + _CLOCK_MARGIN_SECONDS + SWEEP_SECONDS)
        self._data.await_expiry()

    def _perform(self, step: Step, twin: Twin, keys: Collection[str], expiry: tuple[int, int] | None) -> None:
        delivery = Delivery(step, twin, self._testbed, placeholders.pipeline(step, 0, expiry))
        expected = [] if is_dropped(step) else self._ask_reference(twin, delivery.requests, keys)
        with delivery.excusing_unplanned_stall():
            actual = delivery.send(len(expected))
            if step.ending.leaves:
                self._audience.dismiss(twin)
                delivery.await_execution()
        if actual is not None:
            self._compare(twin, delivery.requests, expected, actual)
        self._audience.deliver()
        if step.sequel and not step.ending.leaves:
            self._audience.change_state(twin, step.sequel)

    def _ask_reference(self, twin: Twin, requests: Sequence[Request], keys: Collection[str]) -> list[Value]:
        self._disconnections = self._audience.count_disconnections()
        replies = dialects.ask_reference(twin.reference, twin.client.protocol, requests)
        self._data.measure(keys)
        words = (word for command in dialects.commands_of(requests) for word in command)
        sizes = [len(word) for word in words if isinstance(word, bytes)]
        self._largest_message_bytes = max([self._largest_message_bytes, *sizes])
        return replies

    def _compare(
        self, twin: Twin, requests: Sequence[Request], expected: list[Value], actual: list[Value]
    ) -> None:
        try:
            dialects.compare(twin.client.protocol, requests, expected, actual)
        except ViolationError:
            if (
                not twin.client.protocol.is_resp
                or self._audience.count_disconnections() == self._disconnections
            ):
                raise
            rest = [without_subscriber_counts(requests, replies) for replies in (expected, actual)]
            dialects.compare(twin.client.protocol, requests, *rest)

    def _compare_at_all_nodes(self) -> None:
        for node in range(NODE_COUNT):
            self._data.compare(self._data.keys, node)

    def _check_memory(self) -> None:
        largest = max(self._data.largest_value_bytes, self._largest_message_bytes)
        self._testbed.require_memory_within_allowance(largest)
