"""Stops the processes of nodes for a while."""

import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager

from Tests.System.rig.node import Node


@contextmanager
def paused(*nodes: Node) -> Iterator[None]:
    try:
        for node in nodes:
            node.process.send_signal(signal.SIGSTOP)
            # The other threads run on until the one that takes the signal is scheduled.
            os.waitid(os.P_PID, node.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        yield
    finally:
        for node in nodes:
            node.process.send_signal(signal.SIGCONT)
