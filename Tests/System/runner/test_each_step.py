"""Runs .ci/each-step in a checkout of a few small steps."""

import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path


class EachStepTests(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="gridcache-")))
        (self.root / ".ci/steps").mkdir(parents=True)
        shutil.copy(".ci/each-step", self.root / ".ci")

    def add(self, name: str, *lines: str) -> None:
        step = self.root / ".ci/steps" / name
        step.write_text("\n".join(["#!/bin/sh", *lines, ""]))
        step.chmod(0o755)

    def results(self) -> tuple[int, list[str]]:
        run = subprocess.run(
            [self.root / ".ci/each-step", ".ci/steps"], capture_output=True, text=True, timeout=120
        )
        return run.returncode, re.findall(r"^\.ci/\S+ +(\D+?) +\d+ s ", run.stdout, re.MULTILINE)

    def test_a_run_goes_on_after_a_failure(self) -> None:
        self.add("10-bad", "exit 3")
        self.add("20-good")

        self.assertEqual(self.results(), (1, ["failed", "passed"]))

    def test_a_step_that_was_stopped_has_not_passed(self) -> None:
        runner = "$(cut -d ' ' -f 4 /proc/$PPID/stat)"
        self.add("10-polite", "trap 'exit 0' TERM", "sleep 60 &", f"kill {runner}", "wait")
        self.add("20-next")

        self.assertEqual(self.results(), (1, ["stopped", "not run"]))

    def test_nothing_checks_the_products_of_an_earlier_build(self) -> None:
        self.add("10-build", "# schedule: builds", "exit 1")
        self.add("20-tests")

        self.assertEqual(self.results(), (1, ["failed", "not run"]))

    def test_a_step_that_waits_runs_beside_one_that_computes(self) -> None:
        self.add("05-pipe", "# schedule: builds", "mkfifo .build/pipe")
        self.add("10-writer", "# schedule: computes", "timeout 60 sh -c 'echo >.build/pipe'")
        self.add("20-reader", "# schedule: waits", "timeout 60 cat .build/pipe")

        self.assertEqual(self.results(), (0, ["passed"] * 3))

    def test_two_steps_load_the_machine_when_none_is_left_that_waits(self) -> None:
        self.add("05-pipe", "# schedule: builds", "mkfifo .build/pipe")
        self.add("10-writer", "# schedule: loads", "timeout 60 sh -c 'echo >.build/pipe'")
        self.add("20-reader", "# schedule: loads", "timeout 60 cat .build/pipe")

        self.assertEqual(self.results(), (0, ["passed"] * 3))


if __name__ == "__main__":
    unittest.main()
