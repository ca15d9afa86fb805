"""Runs pieces side by side, as far as the machine has room."""

import os
import signal
import subprocess
import time
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from statistics import mean

from schedule import Turn

CORES = len(os.sched_getaffinity(0))
# The lab of an outage is busier than that of a drill, and gets busy later. So the limits are below those of `refloat drill`.
MOST_LABS = max(6, min(16, 4 * CORES))
MOST_RUNNABLE = 2 * CORES
TICK = 0.2
# The looks at the load that count, and those after a start in which the new piece shows its load.
WINDOW, SETTLING = 25, 15
# A piece hangs if it takes longer, or twice as long if it has the machine to itself.
MOST_SECONDS = 3600
# After an interrupt, it has this long to take its labs down.
SECONDS_TO_END = 120


@dataclass
class Job:
    turn: Turn
    process: subprocess.Popen[bytes]
    began: float
    hung: bool = False

    @property
    def seconds(self) -> int:
        return round(time.monotonic() - self.began)

    @property
    def passed(self) -> bool:
        return self.process.returncode == 0 and not self.hung

    def send(self, number: signal.Signals) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)


def end(jobs: list[Job]) -> None:
    """Does what Ctrl-C does, and kills what outlasts that."""
    for job in jobs:
        job.send(signal.SIGINT)
    for job in jobs:
        with suppress(subprocess.TimeoutExpired):
            job.process.wait(SECONDS_TO_END)
        job.send(signal.SIGKILL)
        job.process.wait()


def labs_of(turn: Turn) -> int:
    return turn.piece.labs or MOST_LABS


def next_that_fits(waiting: Sequence[Turn], free_labs: int) -> Turn | None:
    """A required piece may pass a larger one. An optional one may not, or the stalest could wait until the night is over."""
    candidates = [turn for place, turn in enumerate(waiting) if place == 0 or not turn.is_optional]
    return next((turn for turn in candidates if labs_of(turn) <= free_labs), None)


def other_runnable_threads() -> int:
    return int(Path("/proc/loadavg").read_text().split()[3].split("/")[0]) - 1


def run(turns: list[Turn], deadline: float, start: Callable[[Turn], subprocess.Popen[bytes]], ended: Callable[[Job], None]) -> None:
    """Starts each turn when there is room. After Ctrl-C, it interrupts those that run, and does not report them."""
    waiting = deque(turns)
    jobs: list[Job] = []
    load: deque[int] = deque(maxlen=WINDOW)
    looks_since_start = 0

    def free_labs() -> int:
        is_calm = not jobs or (looks_since_start >= SETTLING and mean(load) < MOST_RUNNABLE)
        return MOST_LABS - sum(labs_of(job.turn) for job in jobs) if is_calm else 0

    try:
        while waiting or jobs:
            while waiting and not waiting[0].may_start(deadline - time.monotonic()):
                waiting.popleft()
            if turn := next_that_fits(waiting, free_labs()):
                waiting.remove(turn)
                jobs.append(Job(turn, start(turn), time.monotonic()))
                looks_since_start = 0
            time.sleep(TICK)
            load.append(other_runnable_threads())
            looks_since_start += 1
            for job in list(jobs):
                if job.process.poll() is not None:
                    jobs.remove(job)
                    ended(job)
                elif job.seconds > MOST_SECONDS * (1 if job.turn.piece.labs else 2):
                    job.hung = True
                    end([job])
    finally:
        end(jobs)
