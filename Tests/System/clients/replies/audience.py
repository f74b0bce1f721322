"""The clients of a run that are connected, and what they are owed between their own steps."""

from collections.abc import Collection, Sequence
from dataclasses import replace

from Tests.System.clients.replies import dialects
from Tests.System.clients.replies.plan import Client, Request, Step, Wrapper
from Tests.System.clients.replies.testbed import Testbed
from Tests.System.clients.replies.twin import Twin
from Tests.System.clients.replies.typed_replies import Value
from Tests.System.clients.replies.wire import PROBE
from Tests.System.rig.resp import Command


class Audience:
    def __init__(self, testbed: Testbed) -> None:
        self._testbed = testbed
        self._twins: dict[Client, Twin] = {}
        self._channels: set[str] = set()
        self._disconnection_count = 0

    @property
    def awaited_keys(self) -> set[str]:
        return dialects.keys_of(twin.blocked_in for twin in self._twins.values() if twin.blocked_in)

    def call_up(self, client: Client) -> Twin:
        """A client that is blocked, or subscribed in RESP2, gives that up and connects again."""
        if client in self._twins:
            self._resume(self._twins[client])
        if client in self._twins and not self._twins[client].takes_commands:
            self.dismiss(self._twins[client])
        if client not in self._twins:
            self._twins[client] = Twin(client, self._testbed)
        return self._twins[client]

    def dismiss(self, twin: Twin) -> None:
        del self._twins[twin.client]
        twin.hang_up()
        if twin.subject.is_subscribed:
            self._await_subscriber_counts()

    def without_races(self, step: Step, twin: Twin) -> Step:
        """Removes what has no single right outcome, given what the clients wait for and watch."""
        # A blocked client is woken some time after a write, and a further request would race with it.
        for index, request in enumerate(step.requests):
            if dialects.keys_of(request.commands) & self.awaited_keys:
                step = replace(step, requests=step.requests[: index + 1], copies=1, rounds=1)
                break
        # Blocked clients of different nodes have no order, and pushes to a blocked client have no time.
        if step.sequel and str(step.sequel[0]).startswith("B"):
            is_contested = dialects.keys_of([step.sequel]) & self.awaited_keys
            step = replace(step, sequel=None) if is_contested or twin.subject.is_subscribed else step
        begins_with_transaction = bool(step.requests) and step.requests[0].wrapper is Wrapper.TRANSACTION
        if twin.watched and not (twin.is_watch_defined and begins_with_transaction):
            twin.exchange([Request((["UNWATCH"],))])
        twin.watched = set()
        return step

    def change_state(self, twin: Twin, command: Command) -> None:
        """Returns when the change is in effect at all nodes."""
        twin.change_state(command)
        if str(command[0]).endswith("SUBSCRIBE"):
            # A channel, or the first one of a pattern.
            self._channels.add(str(command[1]).removeprefix("[")[0])
            self._await_subscriber_counts()
        if twin.blocked_in:
            self._await_blocked_counts()

    def deliver(self, changed: Collection[str] = ()) -> None:
        for twin in self._twins.values():
            twin.take_wakeup()
            twin.take_pushes(changed)

    def note_idle_writes(self, keys: Collection[str], writer: Twin) -> None:
        """Commands have named these keys, and left them as they were."""
        for twin in self._twins.values():
            if twin is not writer and twin.watched & {*keys}:
                twin.is_watch_defined = False

    def resume_all(self) -> None:
        for twin in list(self._twins.values()):
            if twin.client in self._twins:
                self._resume(twin)

    def _await_subscriber_counts(self) -> None:
        """Nodes report their subscribers to each other in the background."""
        probes = [[name, channel, PROBE] for name in ("PUBLISH", "SPUBLISH") for channel in self._channels]

        def agree() -> bool:
            self._drop_disconnected()
            valkey, nodes = self._testbed.valkey, self._testbed.observers
            return all({node.call(probe) for node in nodes} == {valkey.call(probe)} for probe in probes)

        self._testbed.patience.wait("same replies", "all nodes to count the subscribers", agree)

    def _await_blocked_counts(self) -> None:
        blocked = [twin.client.node for twin in self._twins.values() if twin.blocked_in]

        def agree() -> bool:
            reports = [node.call(["INFO", "clients"]).text for node in self._testbed.observers]
            return all(b"blocked_clients:%d\r" % blocked.count(n) in text for n, text in enumerate(reports))

        self._testbed.patience.wait("same replies", f"clients to be blocked at the nodes {blocked}", agree)

    def count_disconnections(self) -> int:
        """How many subscribers that did not read the nodes have disconnected; Valkey loses them too."""
        if self._drop_disconnected():
            self._await_subscriber_counts()
        return self._disconnection_count

    def _drop_disconnected(self) -> bool:
        dropped = [twin for twin in self._twins.values() if twin.was_disconnected()]
        for twin in dropped:
            self._twins.pop(twin.client).hang_up()
        self._disconnection_count += len(dropped)
        return bool(dropped)

    def _resume(self, twin: Twin) -> None:
        if twin.is_reading:
            return
        twin.is_reading = True
        try:
            twin.take_pushes()
        except ConnectionError:
            twin.is_reading = False
            self.count_disconnections()
            if twin.client in self._twins:
                raise


def without_subscriber_counts(requests: Sequence[Request], replies: list[Value]) -> list[Value]:
    """The replies of a pipeline that was overtaken by a disconnection, with 0 for each count of receivers."""
    result, remaining = [], iter(replies)
    for request in requests:
        count = len(request.commands) + 2 if request.wrapper is Wrapper.TRANSACTION else 1
        for reply in [next(remaining) for _ in range(count)]:
            result.append(_zeroed(reply) if str(request.commands[0][0]).endswith("PUBLISH") else reply)
    return result


def _zeroed(reply: Value) -> Value:
    return (
        Value(":", b"0")
        if reply.marker == ":"
        else replace(reply, elements=tuple(map(_zeroed, reply.elements)))
    )
