"""Times the history of runs in journals of growing size. Usage: history.py REFLOAT [sqlite|postgresql] [RUNS...]

Each journal has copies of a real check and a real run of ten steps, under twenty names; every tenth is a run.
"""

import hashlib
import json
import os
import shutil
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

from bundle import Bundle, export

ALL = "runs -n 100000000"
COMMANDS = ["runs", ALL, f"{ALL} --output json", "runs --search absent", "runs --chart", "readiness"]
COMMANDS += ["runs --status failed", "runs --duties"]

# So many runs are migrated. PostgreSQL multiplies them; lists do not read the chains that this breaks.
SEED = 200
MULTIPLY = """
    SET search_path = refloat;
    CREATE TEMP TABLE copies AS
        SELECT lpad((n % {seed})::text, 26, '0') AS run, lpad(n::text, 26, '0') AS copy
        FROM generate_series({seed}, {count} - 3) AS n;
    INSERT INTO events SELECT copy, seq, json, head FROM copies JOIN events USING (run);
    INSERT INTO runs SELECT copy, seq, runbook, mode, drill, state, operator, opened, subject, answer, searched,
        replace(json, run, copy) FROM copies JOIN runs USING (run);
    ANALYZE;
    SELECT count(*) FROM runs WHERE json IS NOT NULL
"""


def refloat(program: Path, folder: Path, words: str, store: str = "") -> float:
    """Runs a command, and returns its milliseconds."""
    env = {**os.environ, "HOME": str(folder), "REFLOAT_STATE": str(folder / "state"), "REFLOAT_STORE": store}
    start = time.perf_counter()
    subprocess.run([program, *words.split()], cwd=folder, env=env, stdout=subprocess.DEVNULL, check=True)
    return (time.perf_counter() - start) * 1000


def digest(*parts: str) -> str:
    """The same as `Digest::of_parts`."""
    return hashlib.sha256(b"".join(len(part).to_bytes(8, "big") + part for part in map(str.encode, parts))).hexdigest()


def copies(originals: list[Bundle], count: int) -> Iterator[tuple[str, int, str, str]]:
    for n in range(count):
        original, run = originals[n % 10 == 0], f"{n:026}"
        head = digest("refloat run", run)
        for seq, event in enumerate(original.events, 1):
            text = event.replace(original.run, run).replace("bench/history", f"bench/history-{n // 10 % 20}")
            head = digest(head, text)
            yield run, seq, text, head


def check_and_run(program: Path, folder: Path, length: int) -> list[Bundle]:
    steps = [{"id": f"step-{n}", "hosts": "here", "require": {"path": "/"}} for n in range(length)]
    (folder / "r.yaml").write_text(f"runbook: bench/history\nrisk: read-only\nsteps: {json.dumps(steps)}\n")
    (folder / "i.yaml").write_text("inventory: bench\nhosts: { here: { connect: { via: local } } }\n")
    for verb in ["check", "run"]:
        refloat(program, folder, f"{verb} r.yaml -i i.yaml")
    return [export(program, folder, run) for run in ["@2", "@1"]]


def fill(program: Path, folder: Path, count: int, length: int = 10) -> float:
    """Makes a journal of runs with `length` steps, and returns the milliseconds of indexing it."""
    return add_copies(program, folder, check_and_run(program, folder, length), count)


def add_copies(program: Path, folder: Path, originals: list[Bundle], count: int) -> float:
    """Fills the journal up to `count` runs, and returns the milliseconds of indexing it."""
    with closing(sqlite3.connect(folder / "state/journal.db")) as db:
        db.executemany("INSERT INTO events VALUES (?, ?, ?, ?)", copies(originals, count - 2))
        db.commit()
        millis = refloat(program, folder, ALL)
        assert db.execute("SELECT count(*) FROM runs").fetchone() == (count,), "not all runs were listed"
    return millis


def medians(program: Path, folder: Path, store: str = "") -> dict[str, float]:
    return {words: statistics.median(refloat(program, folder, words, store) for _ in range(5)) for words in COMMANDS}


def sqlite(program: Path, folder: Path, count: int) -> dict[str, float]:
    return {"indexing an older journal, once": fill(program, folder, count)} | medians(program, folder)


def postgresql(program: Path, folder: Path, count: int) -> dict[str, float]:
    originals = check_and_run(program, folder, 10)
    add_copies(program, folder, originals, SEED + 2)
    for n in range(SEED):
        blobs = folder / f"state/blobs/{n:026}"
        blobs.mkdir(0o700)
        for name, content in originals[n % 10 == 0].files.items():
            (blobs / name).write_bytes(content)
    programs = max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent
    user = "nobody" if os.geteuid() == 0 else None
    with tempfile.TemporaryDirectory() as data:

        def server(name: str, *words: str) -> str:
            return subprocess.check_output([programs / name, *words], cwd=data, env={"PGDATA": data}, user=user, text=True)

        if user:
            shutil.chown(data, user)
        server("initdb", "--auth=trust", "--username=bench", "--encoding=UTF8")
        server("pg_ctl", "start", "-l", "log", "-o", f"-h '' -k {data}")
        try:
            store = f"postgres:///postgres?host={data}&user=bench"
            times = {f"migrating {SEED} runs": refloat(program, folder, "runs --migrate", store)}
            assert int(server("psql", "-XqAtc", MULTIPLY.format(seed=SEED, count=count), store)) == count
            return times | medians(program, folder, store)
        finally:
            server("pg_ctl", "stop", "-m", "immediate")


def main() -> None:
    program, stores = Path(sys.argv[1]).resolve(), [sqlite, postgresql]
    counts = [int(word) for word in sys.argv[2:] if word.isdigit()] or [10_000, 100_000]
    for measure in [store for store in stores if store.__name__ in sys.argv] or stores:
        first: dict[str, float] = {}
        for count in counts:
            print(f"\n{count} runs in {measure.__name__}, and the ratio to {counts[0]}", flush=True)
            with tempfile.TemporaryDirectory() as folder:
                times = measure(program, Path(folder), count)
            first = first or times
            for words, millis in times.items():
                print(f"  {millis:8.0f} ms  {millis / first[words]:5.1f}x  {words}")


if __name__ == "__main__":
    main()
