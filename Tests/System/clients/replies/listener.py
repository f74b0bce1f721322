"""The subscriber of all races, which must get the messages of what has committed, each once."""

from collections import Counter
from collections.abc import Iterable

from Tests.System.clients.replies import race_forms as forms
from Tests.System.clients.replies.history import Event
from Tests.System.clients.replies.plan import Protocol
from Tests.System.clients.replies.testbed import Testbed
from Tests.System.clients.replies.verdicts import ViolationError
from Tests.System.clients.replies.wire import MAXIMUM_PUSH_COUNT, PROBE, checksum
from Tests.System.rig.resp import Command


class Listener:
    def __init__(self, testbed: Testbed) -> None:
        self._wire = testbed.connect(0, Protocol.RESP2)
        self._wire.call(["SUBSCRIBE", forms.CHANNEL])
        self._wire.call(["SSUBSCRIBE", forms.CHANNEL])
        self._wire.is_subscribed = True

        def is_known() -> bool:
            probes: list[Command] = [[name, forms.CHANNEL, PROBE] for name in forms.MESSAGES]
            return all(node.call(probe).text == b"1" for node in testbed.observers for probe in probes)

        testbed.patience.wait("same replies", "all nodes to count the subscriber", is_known)

    def require_messages(self, events: Iterable[Event]) -> None:
        """A message too many can also come from an earlier round."""
        expected: Counter[tuple[bytes, ...]] = Counter(
            (forms.MESSAGES[name], forms.CHANNEL.encode(), checksum(str(command[2]).encode()))
            for event in events
            for command, reply in event.results()
            if (name := str(command[0])) in forms.MESSAGES and not reply.is_error
        )
        actual = self._wire.messages
        for _ in range(MAXIMUM_PUSH_COUNT):
            if actual >= expected:
                break
            self._wire.take_push()
        surplus = actual - expected
        actual.clear()
        if surplus:
            raise ViolationError("same messages", f"nothing that committed has published {surplus!s:.200}")
