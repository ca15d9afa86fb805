"""Runs pieces side by side, as far as the machine has room."""

import os
import signal
import subprocess
import time
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from statistics import mean

from schedule import Turn

CORES = len(os.sched_getaffinity(0))
# The lab of an outage is busier than that of a drill, and gets busy later. So the limits are below those of `refloat drill`.
MOST_LABS = max(6, min(16, 3 * CORES))
MOST_RUNNABLE = 2 * CORES
TICK = 0.2
# The looks at the load that count, and those after a start in which the new piece shows its load.
WINDOW, SETTLING = 25, 15
# A piece that shares the machine hangs if it takes longer.
MOST_SECONDS = 3600


@dataclass
class Job:
    turn: Turn
    process: subprocess.Popen[bytes]
    began: float

    @property
    def seconds(self) -> int:
        return round(time.monotonic() - self.began)

    def interrupt(self) -> None:
        """Does what Ctrl-C does, so that it takes its labs down."""
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGINT)


def labs_of(turn: Turn) -> int:
    return turn.piece.labs or MOST_LABS


def other_runnable_threads() -> int:
    return int(Path("/proc/loadavg").read_text().split()[3].split("/")[0]) - 1


def run(turns: list[Turn], deadline: float, start: Callable[[Turn], subprocess.Popen[bytes]], ended: Callable[[Job], None]) -> None:
    """Starts the turns in order. After Ctrl-C, it interrupts those that run, and does not report them."""
    waiting = deque(turns)
    jobs: list[Job] = []
    load: deque[int] = deque(maxlen=WINDOW)
    looks_since_start = 0

    def has_room(turn: Turn) -> bool:
        is_calm = looks_since_start >= SETTLING and mean(load) < MOST_RUNNABLE
        return is_calm and sum(labs_of(job.turn) for job in jobs) + labs_of(turn) <= MOST_LABS

    try:
        while waiting or jobs:
            while waiting and not waiting[0].may_start(deadline - time.monotonic()):
                waiting.popleft()
            if waiting and (not jobs or has_room(waiting[0])):
                turn = waiting.popleft()
                jobs.append(Job(turn, start(turn), time.monotonic()))
                looks_since_start = 0
            time.sleep(TICK)
            load.append(other_runnable_threads())
            looks_since_start += 1
            for job in list(jobs):
                if job.process.poll() is not None:
                    jobs.remove(job)
                    ended(job)
                elif job.turn.piece.labs and job.seconds > MOST_SECONDS:
                    job.interrupt()
    finally:
        for job in jobs:
            job.interrupt()
        for job in jobs:
            job.process.wait()
