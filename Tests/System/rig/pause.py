"""Stops the processes of nodes for a while."""

import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager

from Tests.System.rig.node import Node


def pause(node: Node) -> None:
    """Returns when all threads of the node have stopped, or it has ended."""
    node.process.send_signal(signal.SIGSTOP)
    if node.process.returncode is None:
        # The other threads run on until the one that takes the signal is scheduled.
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)


def resume(node: Node) -> None:
    node.process.send_signal(signal.SIGCONT)


@contextmanager
def paused(*nodes: Node) -> Iterator[None]:
    try:
        for node in nodes:
            pause(node)
        yield
    finally:
        for node in nodes:
            resume(node)
