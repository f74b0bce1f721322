"""A client of a plan, connected both to its reference and to its node."""

import socket
from collections.abc import Collection, Sequence

from Tests.System.clients.replies import dialects
from Tests.System.clients.replies.plan import Client, Protocol, Request
from Tests.System.clients.replies.testbed import Testbed
from Tests.System.clients.replies.verdicts import ViolationError
from Tests.System.clients.replies.wire import MAXIMUM_PUSH_COUNT, Wire
from Tests.System.rig.accepted_socket import AcceptedSocket
from Tests.System.rig.resp import Command, encode


class Twin:
    def __init__(self, client: Client, testbed: Testbed) -> None:
        self.client, self._testbed = client, testbed
        self.reference = testbed.connect_to_reference(client.protocol)
        self.subject = testbed.connect(client.node, client.protocol)
        self.is_reading, self.is_tracking = True, False
        self.blocked_in: Command | None = None
        self.watched: set[str] = set()
        # A write without an effect may abort a transaction here, and does not in Valkey.
        self.is_watch_defined = True
        if client.protocol.is_resp:
            for wire in self.wires:
                wire.greet()
            self._ids = [int(wire.call(["CLIENT", "ID"]).text) for wire in self.wires]
        self.ping()
        self._accepted = AcceptedSocket(testbed.cluster.nodes[client.node].process.pid, self.subject.socket)

    @property
    def wires(self) -> tuple[Wire, Wire]:
        return self.reference, self.subject

    @property
    def takes_commands(self) -> bool:
        return not self.blocked_in and not (
            self.subject.is_subscribed and self.client.protocol is Protocol.RESP2
        )

    def ping(self) -> None:
        self.exchange([Request((["GET", "absent"],))])

    def exchange(self, requests: Sequence[Request]) -> None:
        protocol = self.client.protocol
        expected = dialects.ask_reference(self.reference, protocol, requests)
        self.subject.send(dialects.encoded(protocol, requests))
        dialects.compare(protocol, requests, expected, [self.subject.reply() for _ in expected])

    def change_state(self, command: Command) -> None:
        if str(command[0]).startswith("B"):
            self._block(command)
            return
        self.exchange([Request((command,))])
        if command[0] == "WATCH":
            self.watched, self.is_watch_defined = dialects.keys_of([command]), True
        elif command[0] == "CLIENT":
            self.is_tracking = True
        else:
            self.reference.is_subscribed = self.subject.is_subscribed = "P" in self._flags(0)

    def take_wakeup(self) -> None:
        """If Valkey has served the blocking command, the node must serve it too."""
        if self.blocked_in and "b" not in self._flags(0):
            dialects.require_equal(
                "same replies", self.blocked_in, self.reference.reply(), self.subject.reply()
            )
            self.blocked_in = None

    def take_pushes(self, changed: Collection[str] = ()) -> None:
        """Requires Valkey's messages, and its invalidations of keys that have changed."""
        if self.blocked_in or not (self.reference.is_subscribed or self.is_tracking):
            return
        self.reference.call(["PING"])
        if not self.is_reading:
            return
        expected, actual = self.reference.messages, self.subject.messages
        due = {key for key in changed if key not in self.reference.cached}
        for _ in range(MAXIMUM_PUSH_COUNT):
            if actual.total() >= expected.total() and not due & self.subject.cached:
                break
            try:
                self.subject.take_push()
            except ViolationError as violation:
                lack = f"{(expected - actual).total()} messages and {sorted(due & self.subject.cached)}"
                raise ViolationError(
                    violation.invariant, f"{self.client.name} lacks {lack}; {violation}"
                ) from None
        if actual != expected:
            details = (
                f"{self.client.name} lacks {expected - actual!s:.200}, and got {actual - expected!s:.200}"
            )
            raise ViolationError("same messages", details)
        expected.clear()
        actual.clear()

    def was_disconnected(self) -> bool:
        """A node may do that to a subscriber that does not read, if it counts it."""
        if self.is_reading or not self.subject.is_subscribed or self._flags(1):
            return False
        node = self._testbed.cluster.nodes[self.client.node]
        counted = lambda: node.metrics()["client_backlog_overflows_total"] > 0  # noqa: E731
        self._testbed.patience.wait("connections last", f"{node.name} to count a disconnection", counted)
        return True

    def half_close(self) -> None:
        self.subject.socket.shutdown(socket.SHUT_WR)

    def hang_up(self) -> None:
        """Returns when both servers are done with the client."""
        self.subject.close()
        if self.client.protocol.is_resp:
            self._testbed.valkey.call(["CLIENT", "KILL", "ID", self._ids[0]])
        self.reference.close()
        self._testbed.patience.wait(
            "connections end", f"the end of {self.client.name}", self._accepted.is_closed
        )

    def _block(self, command: Command) -> None:
        self.blocked_in = command
        self.reference.call(["PING"])
        for wire in self.wires:
            wire.send(encode(command))
        name, patience = f"cmd={str(command[0]).lower()} ", self._testbed.patience
        patience.wait("answers arrive", "Valkey to take the command", lambda: name in self._description(0))
        self.take_wakeup()

    def _description(self, side: int) -> str:
        """The line of `CLIENT LIST` at the reference (0) or the node (1); empty if there is none."""
        observer = self._testbed.observers[self.client.node] if side else self._testbed.valkey
        return observer.call(["CLIENT", "LIST", "ID", self._ids[side]]).text.decode()

    def _flags(self, side: int) -> str:
        return self._description(side).partition(" flags=")[2].partition(" ")[0]
