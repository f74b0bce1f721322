"""The checker accepts the histories that some order explains, and no others."""

import random
import unittest
from collections.abc import Sequence

from Tests.System.model.changes import keyed
from Tests.System.rig.resp import CheckError, ErrorReply, Reply
from Tests.System.threads import repertoire
from Tests.System.threads.linearizability import Operation, find_violation
from Tests.System.threads.request import Form, Request, Step


def step(name: str, serial: int = 0) -> Step:
    """A write with the serial number 1 stores b"1000"."""
    return Step(name, "key", repertoire.change(name, "key", serial, random.Random(1)))


def answered(
    request: Request, replies: Sequence[Reply], start: float, end: float, *, may_miss: bool = False
) -> Operation:
    """Times are in milliseconds."""
    ((_, operation),) = request.operations(replies, start / 1000, end / 1000, reads_may_miss=may_miss)
    return operation


def did(name: str, reply: Reply, start: float, end: float, *, may_miss: bool = False) -> Operation:
    return answered(Request(Form.PLAIN, [step(name)]), [reply], start, end, may_miss=may_miss)


def wrote(serial: int, start: float, end: float, name: str = "SET") -> Operation:
    return answered(Request(Form.PLAIN, [step(name, serial)]), ["OK"], start, end)


def flushed(start: float, end: float) -> Operation:
    change = keyed(("FLUSHALL",), ("OK", None), lambda _: ("OK", None))
    return answered(Request(Form.SWEEP, [Step("sweep", "key", change)]), ["OK"], start, end)


class LinearizabilityTests(unittest.TestCase):
    def accepts(self, *connections: Sequence[Operation], evicts: bool = False) -> None:
        self.assertIsNone(find_violation(connections, evicts=evicts))

    def rejects(self, *connections: Sequence[Operation], evicts: bool = False) -> None:
        self.assertIn("no order exists", find_violation(connections, evicts=evicts) or "")

    def test_overlapping_writes_take_effect_in_either_order(self) -> None:
        for value in (b"1000", b"2000"):
            self.accepts([wrote(1, 0, 2), did("GET", value, 4, 5)], [wrote(2, 1, 3)])

    def test_readers_agree_on_that_order(self) -> None:
        self.rejects([wrote(1, 0, 2), did("GET", b"1000", 4, 5)], [wrote(2, 1, 3), did("GET", b"2000", 4, 5)])

    def test_a_write_that_began_after_another_ended_wins(self) -> None:
        self.rejects([wrote(1, 0, 1), did("GET", b"1000", 4, 5)], [wrote(2, 2, 3)])

    def test_a_value_is_not_read_before_it_is_sent(self) -> None:
        self.rejects([did("GET", b"1000", 0, 1)], [wrote(1, 2, 3)])

    def test_a_pipeline_keeps_its_order(self) -> None:
        self.accepts([wrote(1, 0, 1), wrote(2, 0, 1), did("GET", b"2000", 0, 1)])
        self.rejects([wrote(1, 0, 1), wrote(2, 0, 1), did("GET", b"1000", 0, 1)])

    def test_an_edit_does_not_undo_a_write(self) -> None:
        writes, edit = [wrote(1, 0, 1), wrote(2, 2, 3)], [did("EXPIRE", 1, 2, 3)]
        self.accepts([*writes, did("GET", b"2000", 4, 5)], edit)
        self.rejects([*writes, did("GET", b"1000", 4, 5)], edit)

    def test_an_edit_that_changes_nothing_now_may_be_needed_later(self) -> None:
        first = [wrote(1, 0, 1, "SET EX"), did("PERSIST", 1, 2, 5), did("PERSIST", 1, 6, 7)]
        self.accepts(first, [did("EXPIRE", 1, 2, 3)])
        self.rejects(first)

    def test_increments_are_neither_lost_nor_repeated(self) -> None:
        for name in ("INCR", "HINCRBY"):
            self.accepts([did(name, 2, 0, 1)], [did(name, 1, 0, 1)])
            self.rejects([did(name, 1, 0, 1)], [did(name, 1, 0, 1)])
            self.rejects([did(name, 1, 0, 1)], [did(name, 3, 0, 1)])

    def test_a_lock_has_one_holder(self) -> None:
        self.accepts([wrote(1, 0, 1, "SET NX")], [did("SET NX", None, 0, 1)])
        self.rejects([wrote(1, 0, 1, "SET NX")], [wrote(2, 0, 1, "SET NX")])

    def test_nothing_comes_between_the_steps_of_a_transaction(self) -> None:
        for form in (Form.TRANSACTION, Form.SCRIPT):
            request = Request(form, [step("INCR"), step("INCR")])
            self.accepts([answered(request, [[2, 3]], 0, 1)], [did("INCR", 1, 0, 1)])
            self.rejects([answered(request, [[1, 3]], 0, 1)], [did("INCR", 2, 0, 1)])

    def test_a_transaction_fails_after_a_change_of_its_watched_key(self) -> None:
        request, other = Request(Form.WATCHING, [step("GET"), step("INCR")]), [did("INCR", 1, 0, 1)]
        self.accepts([answered(request, ["OK", None, "OK", "QUEUED", None], 0, 1)], other)
        self.rejects([answered(request, ["OK", None, "OK", "QUEUED", [2]], 0, 1)], other)

    def test_only_eviction_excuses_a_miss(self) -> None:
        history = [wrote(1, 0, 1), did("GET", None, 2, 3)]
        self.rejects(history)
        self.accepts(history, evicts=True)

    def test_eviction_excuses_no_older_value(self) -> None:
        self.rejects([wrote(1, 0, 1), wrote(2, 2, 3), did("GET", b"1000", 4, 5, may_miss=True)], evicts=True)

    def test_a_value_returns_only_after_a_read_missed_it_at_one_of_several_owners(self) -> None:
        def history(name: str, *, may_miss: bool) -> list[Operation]:
            return [wrote(1, 0, 1), did(name, None, 2, 3, may_miss=may_miss), did("GET", b"1000", 4, 5)]

        self.accepts(history("GET", may_miss=True), evicts=True)
        self.rejects(history("GET", may_miss=False), evicts=True)
        self.rejects(history("GETEX", may_miss=True), evicts=True)

    def test_an_entry_expires_neither_early_nor_late(self) -> None:
        brief = wrote(1, 0, 0.5, "SET PX")
        self.accepts([brief, did("GET", b"1000", 3, 4), did("GET", None, 4, 5)])
        self.rejects([brief, did("GET", None, 1, 1.5)])
        self.rejects([brief, did("GET", b"1000", 7, 8)])

    def test_an_expiry_ends_with_a_write_and_outlasts_an_edit(self) -> None:
        brief = wrote(1, 0, 0.5, "SET PX")
        self.rejects([brief, wrote(2, 1, 2), did("GET", None, 20, 21)])
        self.rejects([brief, did("INCR", 1001, 3, 4), did("GET", b"1001", 7, 8)])

    def test_a_flush_removes_what_came_before_and_nothing_that_began_after(self) -> None:
        self.rejects([wrote(1, 0, 1), did("GET", b"1000", 4, 5)], [flushed(2, 3)])
        self.rejects([wrote(1, 4, 5), did("GET", None, 6, 7)], [flushed(2, 3)])

    def test_a_flush_may_remove_each_write_made_while_it_runs(self) -> None:
        writes = [wrote(1, 1, 2), did("GET", None, 2, 3), wrote(2, 3, 4)]
        for last in (None, b"2000"):
            self.accepts([*writes, did("GET", last, 6, 7)], [flushed(0, 5)])

    def test_an_edit_carries_no_value_over_a_flush(self) -> None:
        self.rejects([wrote(1, 0, 1), did("INCR", 1001, 2, 3), did("GET", b"1001", 6, 7)], [flushed(2, 5)])

    def test_a_request_that_fails_ends_the_check(self) -> None:
        with self.assertRaisesRegex(CheckError, "TIMEOUT"):
            did("INCR", ErrorReply("TIMEOUT"), 0, 1)


if __name__ == "__main__":
    unittest.main()
