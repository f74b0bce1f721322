"""The checks of the pages fail when they should."""

import unittest
from pathlib import Path

from Tests.System.manual.coverage_rules import check_coverage
from Tests.System.manual.page import Command, Page, PageError


class CoverageTests(unittest.TestCase):
    def test_a_page_with_something_that_nothing_runs_is_rejected(self) -> None:
        quotation = "<!-- quotes: Sources/Examples/Embedded/main.swift#embedded -->\n\n"
        for text, cause in [
            ("```\nredis-cli PING\n```\n", "must be sh or swift"),
            ("~~~yaml\nzone: a\n~~~\n", "must be sh or swift"),
            ("```sh\nmake install\n```\n", "no test runs `make install`"),
            ("```sh\nredis-cli PING\n```\n", "document the output"),
            ("```swift\nprint(1)\n```\n", "quote it from"),
            (quotation + "```swift\nprint(1)\n```\n", "add `swift run Embedded`"),
            ("Run:\n\n    gridsim list\n", "indented block"),
            ("Run `gridsim list`.\n", "inline command"),
        ]:
            with self.subTest(text), self.assertRaisesRegex(PageError, cause):
                check_coverage(Page(Path("page.md"), text))

    def test_a_comment_documents_the_output(self) -> None:
        page = Page(Path("page.md"), 'Run:\n\n```sh\nswift run Embedded  # prints "hello" and "5"\n```\n')

        self.assertEqual(page.commands, [Command("page.md:4", "swift run Embedded", ("hello", "5"))])

    def test_other_output_or_a_failure_is_rejected(self) -> None:
        command = Command("page.md:4", "swift run Embedded", ("hello", "5"))

        command.check(0, "hello\n5\n")
        for status, output in [(1, "hello\n5\n"), (0, "hello\n55\n"), (0, "5\nhello\n"), (0, "")]:
            with self.subTest(output), self.assertRaises(PageError):
                command.check(status, output)


if __name__ == "__main__":
    unittest.main()
