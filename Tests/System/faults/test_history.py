"""The history checker finds each anomaly, and each excuse covers no more than it should."""

import math
import unittest

from Tests.System.faults.history import Anomaly, Change, History, Read


def change(
    value: str | None, start: float, *, key: str = "k", end: float | None = None, is_acknowledged: bool = True
) -> Change:
    return Change(key, value, "n0", start, start + 0.1 if end is None else end, is_acknowledged)


def verdict(history: History, value: str | None, start: float = 100) -> Anomaly | None:
    found = list(history.check([Read("k", value, "n1", start, start + 0.1)]))
    return found[0].anomaly if found else None


def diverges(history: History, *values: str | None) -> bool:
    return any(history.check_agreement(Read("k", value, "n1", 100, 101) for value in values))


OVERWRITTEN = [change("a", 10), change("b", 20)]
DELETED = [change("a", 10), change(None, 20)]


class HistoryTests(unittest.TestCase):
    def test_the_last_change_is_allowed(self) -> None:
        self.assertIsNone(verdict(History(OVERWRITTEN), "b"))
        self.assertIsNone(verdict(History(DELETED), None))
        self.assertIsNone(verdict(History(), None))

    def test_nothing_excuses_a_value_that_was_not_written(self) -> None:
        history = History(OVERWRITTEN, evicts=True, fault_began=0, crashes=[20.5])
        self.assertEqual(verdict(history, "c"), Anomaly.INVENTED)

    def test_a_value_of_another_key_or_of_the_future_is_invented(self) -> None:
        self.assertEqual(verdict(History([change("a", 10, key="other")]), "a"), Anomaly.INVENTED)
        self.assertEqual(verdict(History(OVERWRITTEN), "b", start=15), Anomaly.INVENTED)

    def test_an_overwritten_value_is_older(self) -> None:
        self.assertEqual(verdict(History(OVERWRITTEN), "a"), Anomaly.OLDER)

    def test_a_deleted_value_is_resurrected(self) -> None:
        self.assertEqual(verdict(History(DELETED), "a"), Anomaly.RESURRECTED)

    def test_a_miss_is_a_loss_even_after_an_earlier_or_before_a_later_delete(self) -> None:
        self.assertEqual(verdict(History(OVERWRITTEN), None), Anomaly.LOST)
        self.assertEqual(verdict(History([*DELETED, change("b", 30)]), None), Anomaly.LOST)
        self.assertEqual(verdict(History(DELETED), None, start=15), Anomaly.LOST)

    def test_a_read_may_lag_only_briefly(self) -> None:
        self.assertIsNone(verdict(History(OVERWRITTEN), "a", start=20.2))
        self.assertEqual(verdict(History(OVERWRITTEN), "a", start=23), Anomaly.OLDER)

    def test_a_read_from_the_primary_may_not_lag(self) -> None:
        self.assertIsNone(verdict(History(OVERWRITTEN, lag_seconds=0), "a", start=20.05))
        self.assertEqual(verdict(History(OVERWRITTEN, lag_seconds=0), "a", start=20.2), Anomaly.OLDER)

    def test_eviction_excuses_only_a_miss(self) -> None:
        self.assertIsNone(verdict(History(OVERWRITTEN, evicts=True), None))
        self.assertEqual(verdict(History(OVERWRITTEN, evicts=True), "a"), Anomaly.OLDER)
        self.assertEqual(verdict(History(DELETED, evicts=True), "a"), Anomaly.RESURRECTED)

    def test_a_fault_excuses_stale_reads_only_while_it_lasts(self) -> None:
        history = History(DELETED, fault_began=40, converged=60)
        self.assertEqual(verdict(history, "a", start=30), Anomaly.RESURRECTED)
        self.assertIsNone(verdict(history, "a", start=50))
        self.assertEqual(verdict(history, "a", start=60), Anomaly.RESURRECTED)

    def test_a_failed_write_may_or_may_not_count(self) -> None:
        history = History([change("a", 10), change("b", 20, is_acknowledged=False)])
        self.assertIsNone(verdict(history, "a"))
        self.assertIsNone(verdict(history, "b"))
        self.assertEqual(verdict(history, None), Anomaly.LOST)

    def test_only_an_unanswered_write_may_overtake_a_later_one(self) -> None:
        failed = change("a", 10, is_acknowledged=False)
        unanswered = change("a", 10, end=math.inf, is_acknowledged=False)
        self.assertEqual(verdict(History([failed, change("b", 20)]), "a"), Anomaly.OLDER)
        self.assertIsNone(verdict(History([unanswered, change("b", 20)]), "a"))

    def test_either_of_two_concurrent_writes_may_win(self) -> None:
        history = History([change("a", 10, end=21), change("b", 20)])
        self.assertIsNone(verdict(history, "a"))
        self.assertIsNone(verdict(history, "b"))

    def test_a_crash_excuses_only_the_changes_just_before_it(self) -> None:
        self.assertIsNone(verdict(History(OVERWRITTEN, crashes=[20.2]), "a"))
        self.assertEqual(verdict(History(OVERWRITTEN, crashes=[20.2]), None), Anomaly.LOST)
        self.assertEqual(verdict(History(OVERWRITTEN, crashes=[19.9, 23]), "a"), Anomaly.OLDER)

    def test_a_slow_clock_reorders_only_within_its_offset_and_period(self) -> None:
        close = [change("a", 19), change("b", 20)]
        self.assertIsNone(verdict(History(close, slow_clock=(18, 23, 2)), "a"))
        self.assertEqual(verdict(History(close, slow_clock=(10, 15, 2)), "a"), Anomaly.OLDER)
        self.assertEqual(verdict(History(OVERWRITTEN, slow_clock=(18, 23, 2)), "a"), Anomaly.OLDER)

    def test_nodes_must_agree_except_on_what_they_evicted(self) -> None:
        self.assertFalse(diverges(History(), "a", "a"))
        self.assertTrue(diverges(History(), "a", "a", "b"))
        self.assertTrue(diverges(History(), None, "a"))
        self.assertFalse(diverges(History(evicts=True), None, "a", None))
        self.assertTrue(diverges(History(evicts=True), "a", None, "b"))


if __name__ == "__main__":
    unittest.main()
