"""Sends the last pipeline of a step to its node, with the step's fault and ending."""

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from Tests.System.clients.replies import dialects
from Tests.System.clients.replies.plan import Ending, Fault, Request, Step
from Tests.System.clients.replies.testbed import STALL_SECONDS, Testbed
from Tests.System.clients.replies.twin import Twin
from Tests.System.clients.replies.typed_replies import Value
from Tests.System.clients.replies.verdicts import TooSlowError, ViolationError

LATE_SECONDS = 0.3
# A client that leaves writes this key last, which shows when the node has come to the end of the pipeline.
_RECEIPT = "receipt"


def is_dropped(step: Step) -> bool:
    """Whether the client leaves while its own node stalls, which must then execute none of the pipeline."""
    return step.ending.leaves and step.fault == (Fault.STALL, step.client.node)


class Delivery:
    def __init__(self, step: Step, twin: Twin, testbed: Testbed, requests: Sequence[Request]) -> None:
        self._step, self._twin, self._testbed = step, twin, testbed
        receipt = dialects.store(step.client.protocol, _RECEIPT, str(step.number))
        self.requests = [*requests, receipt] if step.ending.leaves else requests
        self._seconds = 0.0

    def send(self, reply_count: int) -> list[Value] | None:
        """Returns the replies if the client listens."""
        step, wire = self._step, self._twin.subject
        data = dialects.encoded(step.client.protocol, self.requests, step.ending.listens)
        if step.ending is Ending.QUIT:
            data += dialects.QUIT[step.client.protocol]
        elif step.ending is Ending.ABANDON:
            data += dialects.encoded(step.client.protocol, self.requests[:1], listens=False)[:-3]
        if is_dropped(step):
            self._send_in_stall(data)
            return None
        with self._testbed.during(step.fault):
            wire.send(data)
            if step.ending is Ending.READ_LATE:
                time.sleep(LATE_SECONDS)
            if step.ending is Ending.HALF_CLOSE:
                self._twin.half_close()
            elif not step.ending.listens:
                # Closing with unread replies discards what has not arrived yet.
                self._testbed.patience.wait(
                    "answers arrive", "the node to take the pipeline", wire.has_delivered
                )
                wire.reset() if step.ending is Ending.RESET else wire.close()
                return None
            return [wire.reply() for _ in range(reply_count)]

    def await_execution(self) -> None:
        """To be called as soon as the node has closed the connection."""
        self._seconds = time.monotonic() - self._began
        observer, receipt = self._testbed.observers[self._step.client.node], b"%d" % self._step.number

        def is_executed() -> bool:
            return observer.call(["GET", _RECEIPT]).text == receipt

        if not is_dropped(self._step):
            self._testbed.patience.wait("arrived commands run", "the last write of the client", is_executed)
        elif is_executed():
            raise ViolationError("old commands are dropped", "the last write of the client was executed")

    @contextmanager
    def excusing_unplanned_stall(self) -> Iterator[None]:
        """A busy machine can stall a node too, which may then drop the pipeline of a client that leaves."""
        step = self._step
        if step.ending.leaves:
            self._twin.ping()
        self._began = time.monotonic()
        try:
            yield
        except (ViolationError, ConnectionError) as failure:
            self._testbed.require_alive()
            is_long = (self._seconds or time.monotonic() - self._began) >= STALL_SECONDS
            if (
                step.ending.leaves
                and not is_dropped(step)
                and is_long
                and self._testbed.has_stalled(step.client.node)
            ):
                raise TooSlowError(f"n{step.client.node} stalled in step {step.number}") from failure
            raise

    def _send_in_stall(self, data: bytes) -> None:
        wire = self._twin.subject
        with self._testbed.before_stall_ends(self._step.client.node):
            wire.offer(data)
            time.sleep(LATE_SECONDS)
            # Only a reset overtakes what the stalled node's kernel has no room for.
            if self._step.ending is Ending.RESET or not wire.has_delivered():
                wire.reset()
            elif self._step.ending is Ending.HALF_CLOSE:
                self._twin.half_close()
            else:
                wire.close()
