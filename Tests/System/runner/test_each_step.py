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
        (self.root / "Sources").mkdir()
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

    def test_a_run_goes_on_after_a_failure_and_repeats_only_that(self) -> None:
        self.add("10-bad", "exit 3")
        self.add("20-good")

        self.assertEqual(self.results(), (1, ["failed", "passed"]))
        self.assertEqual(self.results(), (1, ["failed", "passed before"]))

    def test_a_step_is_repeated_when_its_inputs_change(self) -> None:
        self.add("10-narrow", "# inputs: Sources")
        self.add("20-wide")
        self.results()

        (self.root / "README.md").write_text("text")
        self.assertEqual(self.results(), (0, ["passed before", "passed"]))
        (self.root / "Sources/code").write_text("text")
        self.assertEqual(self.results(), (0, ["passed", "passed"]))

    def test_a_step_reads_the_scripts_that_it_uses_through_others(self) -> None:
        topics = self.root / "Tests/System"
        for name in ("faults", "rig", "zones"):
            (topics / name).mkdir(parents=True)
        (topics / "faults/cases.py").write_text("import Tests.System.rig.node")
        (self.root / ".ci/flags.sh").write_text("true Tests.System.faults")
        self.add("10-faults", "# inputs: Tests", "# Unlike Tests/System/zones.", ". .ci/flags.sh")
        self.results()

        (topics / "zones/cases.py").write_text("text")
        self.assertEqual(self.results(), (0, ["passed before"]))
        (topics / "rig/node.py").write_text("text")
        self.assertEqual(self.results(), (0, ["passed"]))

    def test_a_step_reads_the_scripts_that_it_calls_by_a_relative_path(self) -> None:
        scripts = self.root / ".ci"
        (scripts / "node").write_text('sh "$(dirname "$0")/program"')
        (scripts / "program").write_text("cd .ci && sh ./innermost")
        for name in ("innermost", "unused"):
            (scripts / name).write_text("true")
        self.add("10-node", "# inputs: Sources", 'here=$(dirname "$0")', 'sh "$here"/../node')
        self.results()

        (scripts / "unused").write_text("true again")
        self.assertEqual(self.results(), (0, ["passed before"]))
        (scripts / "innermost").write_text("true again")
        self.assertEqual(self.results(), (0, ["passed"]))

    def test_a_pass_is_not_kept_if_the_inputs_changed_meanwhile(self) -> None:
        self.add("10-slow", "echo text >Sources/code")
        self.results()
        (self.root / "Sources/code").unlink()

        self.assertEqual(self.results(), (0, ["passed"]))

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


if __name__ == "__main__":
    unittest.main()
