"""Times the history of runs in journals of growing size. Usage: history.py REFLOAT [RUNS...]

Each journal has copies of a real check and a real run of ten steps, under twenty names; every tenth is a run.
"""

import hashlib
import json
import os
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

ALL = "runs -n 100000000"
COMMANDS = ["runs", ALL, f"{ALL} --output json", "runs --search absent", "runs --chart", "readiness"]


def refloat(program: Path, folder: Path, words: str) -> float:
    """Runs a command, and returns its milliseconds."""
    env = {**os.environ, "HOME": str(folder), "REFLOAT_STATE": str(folder / "state")}
    start = time.perf_counter()
    subprocess.run([program, *words.split()], cwd=folder, env=env, stdout=subprocess.DEVNULL, check=True)
    return (time.perf_counter() - start) * 1000


def digest(*parts: str) -> str:
    """The same as `Digest::of_parts`."""
    return hashlib.sha256(b"".join(len(part).to_bytes(8, "big") + part for part in map(str.encode, parts))).hexdigest()


def copies(originals: list[tuple[str, list[str]]], count: int) -> Iterator[tuple[str, int, str, str]]:
    for n in range(count):
        (original, events), run = originals[n % 10 == 0], f"{n:026}"
        head = digest("refloat run", run)
        for seq, event in enumerate(events, 1):
            text = event.replace(original, run).replace("bench/history", f"bench/history-{n // 10 % 20}")
            head = digest(head, text)
            yield run, seq, text, head


def fill(program: Path, folder: Path, count: int, length: int = 10) -> float:
    """Makes a journal of runs with `length` steps, and returns the milliseconds of indexing it."""
    steps = [{"id": f"step-{n}", "hosts": "here", "require": {"path": "/"}} for n in range(length)]
    (folder / "r.yaml").write_text(f"runbook: bench/history\nrisk: read-only\nsteps: {json.dumps(steps)}\n")
    (folder / "i.yaml").write_text("inventory: bench\nhosts: { here: { connect: { via: local } } }\n")
    for verb in ["check", "run"]:
        refloat(program, folder, f"{verb} r.yaml -i i.yaml")
    with closing(sqlite3.connect(folder / "state/journal.db")) as db:
        originals: dict[str, list[str]] = {}
        for run, event in db.execute("SELECT run, json FROM events ORDER BY run, seq"):
            originals.setdefault(run, []).append(event)
        db.executemany("INSERT INTO events VALUES (?, ?, ?, ?)", copies(list(originals.items()), count - 2))
        db.commit()
        millis = refloat(program, folder, ALL)
        assert db.execute("SELECT count(*) FROM runs").fetchone() == (count,), "not all runs were listed"
    return millis


def measure(program: Path, folder: Path, count: int) -> dict[str, float]:
    times = {"indexing an older journal, once": fill(program, folder, count)}
    return times | {words: statistics.median(refloat(program, folder, words) for _ in range(5)) for words in COMMANDS}


def main() -> None:
    program, counts = Path(sys.argv[1]).resolve(), [int(count) for count in sys.argv[2:]] or [10_000, 100_000]
    first: dict[str, float] = {}
    for count in counts:
        print(f"\n{count} runs in the journal, and the ratio to {counts[0]}", flush=True)
        with tempfile.TemporaryDirectory() as folder:
            times = measure(program, Path(folder), count)
        first = first or times
        for words, millis in times.items():
            print(f"  {millis:8.0f} ms  {millis / first[words]:5.1f}x  {words}")


if __name__ == "__main__":
    main()
