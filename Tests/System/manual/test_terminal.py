"""A command's time limit applies to the wait for its output, not to how long it keeps running."""

import unittest
from contextlib import closing
from pathlib import Path
from unittest import mock

from Tests.System.manual.page import Command, PageError
from Tests.System.manual.terminal import Terminal


class TerminalTests(unittest.TestCase):
    def test_only_missing_output_fails_after_the_time_limit(self) -> None:
        command = Command("page.md:1", "echo ready; exec sleep 120", ())
        with closing(Terminal(command, Path(), 60)) as terminal:
            terminal.wait_for("ready")
            with mock.patch("time.monotonic", return_value=float("inf")):
                terminal.wait_for("ready")
                with self.assertRaisesRegex(PageError, "did not print"):
                    terminal.wait_for("listening")


if __name__ == "__main__":
    unittest.main()
