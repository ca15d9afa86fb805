"""tests/project/nightly.rs runs these."""

import subprocess
import time
import unittest
from unittest.mock import patch

import lanes
import schedule
from pieces import Piece
from results import Result


def results(*rows):
    return {name: Result(name, verdict, seconds, f"2027-01-{day:02}T00:00", "c", "1", "old") for name, verdict, seconds, day in rows}


def order(turns):
    return " ".join(turn.piece.name + "?" * turn.is_optional for turn in turns)


class Plan(unittest.TestCase):
    def test_required_pieces_come_longest_first_and_the_others_stalest_first(self):
        pieces = [Piece(name, "") for name in ["fresh", "stale", "new", "red"]]
        pieces += [Piece(name, "", every_night=True) for name in ["short", "long"]] + [Piece("alone", "", every_night=True, labs=None)]
        known = results(("fresh", "ok", 1, 9), ("stale", "ok", 1, 2), ("red", "FAILED", 1, 9))
        known |= results(("short", "ok", 5, 9), ("long", "ok", 900, 9), ("alone", "ok", 1, 9))
        self.assertEqual(order(schedule.one_night(pieces, known, {})), "alone long red new short stale? fresh?")

    def test_a_test_of_tests_waits_for_its_sources(self):
        pieces = [Piece(name, "", sources=("src",)) for name in ["same", "changed", "red"]]
        known = results(("same", "ok", 1, 1), ("changed", "ok", 1, 9), ("red", "FAILED", 1, 9))
        self.assertEqual(order(schedule.one_night(pieces, known, {"same": "old", "changed": "new", "red": "old"})), "red changed")
        self.assertEqual(len(schedule.all_of(pieces, known)), 3)

    def test_a_name_stands_for_whole_words(self):
        pieces = [Piece(name, "") for name in ["kills", "kills-resume", "killsx"]]
        self.assertEqual(schedule.named(pieces, "kills"), pieces[:2])

    def test_only_a_required_piece_passes_one_that_has_no_room(self):
        big = schedule.Turn(Piece("big", "", labs=3), 9, False)
        small = schedule.Turn(Piece("small", ""), 1, False)
        optional = schedule.Turn(Piece("optional", ""), 1, True)
        self.assertEqual(lanes.next_that_fits([big, small, optional], 3), big)
        self.assertEqual(lanes.next_that_fits([big, small, optional], 2), small)
        self.assertIsNone(lanes.next_that_fits([big, optional], 2))
        self.assertEqual(lanes.next_that_fits([optional], 2), optional)


@patch.multiple(lanes, TICK=0.001, other_runnable_threads=lambda: 0)
class Lanes(unittest.TestCase):
    def setUp(self):
        self.processes = {}

    def start(self, turn):
        process = subprocess.Popen(["sh", "-c", turn.piece.command], start_new_session=True)
        self.processes[turn.piece.name] = process
        return process

    def test_only_a_required_piece_starts_without_time_for_it(self):
        turns = [schedule.Turn(Piece(name, "true"), seconds, name != "must") for name, seconds in [("must", 999), ("big", 999), ("fits", 1)]]
        lanes.run(turns, time.monotonic() + 600, self.start, lambda job: None)
        self.assertEqual(list(self.processes), ["must", "fits"])

    @patch.multiple(lanes, MOST_SECONDS=-1, SECONDS_TO_END=0)
    def test_a_piece_that_hangs_is_ended_and_has_failed(self):
        passed = []
        piece = Piece("deaf", "trap '' INT; exec tail -f /dev/null")
        lanes.run([schedule.Turn(piece, 1, False)], 0, self.start, lambda job: passed.append(job.passed))
        self.assertEqual(passed, [False])

    def test_a_stop_interrupts_the_pieces_beside_and_reports_none_of_them(self):
        reported = []

        def stop(job):
            reported.append(job.turn.piece.name)
            raise KeyboardInterrupt

        pieces = [Piece("endless", "exec tail -f /dev/null"), Piece("quick", "true"), Piece("alone", "true", labs=None)]
        with self.assertRaises(KeyboardInterrupt):
            lanes.run([schedule.Turn(piece, 1, False) for piece in pieces], 0, self.start, stop)
        self.assertEqual(reported, ["quick"])
        self.assertEqual({name: process.returncode for name, process in self.processes.items()}, {"endless": -2, "quick": 0})
