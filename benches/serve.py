"""Measures `refloat serve`: many watchers of a large run against one, and pages with many runs against few.

The run is real, and its hosts are folders on this machine. While it runs, notes are added from the command line. The
delay is from a note's time in the journal until a watcher has read the whole update that shows it.
"""

import argparse
import hashlib
import json
import os
import re
import sqlite3
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from http.client import HTTPConnection, HTTPResponse
from pathlib import Path

from history import fill, refloat

TOKEN = "refloat_token-for-this-benchmark-0123456789"
PAGES = ["/", "/history", "/history?kind=all&text=absent", "/history/recovery-times", "/runbooks/bench/history-0"]
Figures = dict[str, float]


@contextmanager
def started(program: Path, folder: Path, words: str, stdout: int) -> Iterator["subprocess.Popen[str]"]:
    env = {"PATH": os.environ["PATH"], "HOME": str(folder), "REFLOAT_STATE": str(folder / "state")}
    command = [str(program), *words.split()]
    with subprocess.Popen(command, cwd=folder, env=env, stdin=subprocess.DEVNULL, stdout=stdout, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


@contextmanager
def server(program: Path, folder: Path) -> Iterator[tuple[str, int]]:
    """Its address and its process ID."""
    settings = {
        "tokens": {"bench": {"sha256": hashlib.sha256(TOKEN.encode()).hexdigest()}},
        "roles": [{"users": ["bench"], "may": ["view"]}],
    }
    (folder / "serve.yaml").write_text(json.dumps(settings))
    with started(program, folder, "serve -i i.yaml --listen 127.0.0.1:0", subprocess.PIPE) as process:
        line = next(line for line in process.stdout or [] if line.startswith("Listening on"))
        yield line.strip().split("//")[1], process.pid


def get(address: str, path: str) -> HTTPResponse:
    connection = HTTPConnection(address, timeout=120)
    connection.request("GET", path, headers={"Authorization": f"Bearer {TOKEN}"})
    response = connection.getresponse()
    assert response.status == 200, (path, response.status, response.read())
    return response


def watch(address: str, run: str) -> tuple[dict[str, float], int]:
    """When each note arrived, and how many bytes did."""
    arrived: dict[str, float] = {}
    size, notes = len(get(address, f"/runs/{run}").read()), ""
    while "mark-last" not in arrived:
        with get(address, f"/live/runs/{run}") as stream:
            rest = b""
            while "mark-last" not in arrived and (more := stream.read1(1 << 20)):
                size += len(more)
                *events, rest = (rest + more).split(b"\n\n")
                for event in events:
                    if b"live-notes" in event[:60]:
                        notes = event.decode()
                    elif event.startswith(b"event: current"):
                        arrived = dict.fromkeys(re.findall(r"mark-\w+", notes), time.time() * 1000) | arrived
    return arrived, size


def write_fleet(folder: Path, hosts: int, steps: int) -> None:
    """No two hosts print the same, so the page cannot group them."""
    homes = [folder / f"node-{n}" for n in range(hosts)]
    for home in homes:
        home.mkdir()
    fleet = {home.name: {"connect": {"via": "exec", "command": ["env", f"HOME={home}"]}} for home in homes}
    (folder / "i.yaml").write_text(json.dumps({"inventory": "bench", "hosts": fleet}))
    work = {"hosts": "all", "run": 'sleep 1; seq -f "$HOME %g" 10', "undo": "none", "why": "It only prints."}
    book = {"runbook": "bench/fleet", "risk": "reversible", "steps": [{"id": f"step-{n}", **work} for n in range(steps)]}
    (folder / "r.yaml").write_text(json.dumps(book))


def watched(program: Path, folder: Path, watchers: int) -> Figures:
    with (
        ThreadPoolExecutor(watchers) as pool,
        server(program, folder) as (address, pid),
        started(program, folder, "run r.yaml -i i.yaml --yes", subprocess.DEVNULL) as process,
    ):
        while not (runs := json.load(get(address, "/api/v1/runs"))["runs"]):
            assert process.poll() is None, "the run did not start"
            time.sleep(0.2)
        readers = [pool.submit(watch, address, runs[0]["run"]) for _ in range(watchers)]
        while process.poll() is None:
            time.sleep(0.5)
            refloat(program, folder, f"note @1 mark-{time.time_ns()}")
        assert process.returncode == 0, "the run failed"
        refloat(program, folder, "note @1 mark-last")
        read = [reader.result() for reader in readers]
        memory = int(Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0])
        ticks = sum(map(int, Path(f"/proc/{pid}/stat").read_text().split()[13:15]))
    with closing(sqlite3.connect(folder / "state/journal.db")) as db:
        notes = [json.loads(text) for (text,) in db.execute("SELECT json FROM events WHERE json LIKE '%\"mark-%'")]
    delays = [arrived[note["text"]] - note["at"] for arrived, _ in read for note in notes]
    return {
        "MiB of server memory at its peak": memory / 1024,
        "ms of server CPU": ticks * 1000 / os.sysconf("SC_CLK_TCK"),
        "ms from event to watcher, median": statistics.median(delays),
        "ms from event to watcher, slowest": max(delays),
        "KiB for each watcher": statistics.mean(size for _, size in read) / 1024,
    }


def timed(address: str, path: str) -> float:
    start = time.perf_counter()
    get(address, path).read()
    return (time.perf_counter() - start) * 1000


def pages(program: Path, folder: Path, runs: int) -> Figures:
    fill(program, folder, runs, length=1)
    (folder / "runbooks/bench").mkdir(parents=True)
    for name in (f"bench/history-{n}" for n in range(20)):
        (folder / f"runbooks/{name}.yaml").write_text((folder / "r.yaml").read_text().replace("bench/history", name))
    with server(program, folder) as (address, _):
        assert b">ready<" in get(address, "/").read(), "the board does not show the checks"
        return {f"ms for {path}": statistics.median(timed(address, path) for _ in range(5)) for path in PAGES}


def show(title: str, figures: Figures, first: Figures) -> None:
    print(f"\n{title}")
    for name, value in figures.items():
        print(f"  {value / first.setdefault(name, value):6.1f}x {value:9.1f} {name}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("refloat", type=Path, help="the binary")
    parser.add_argument("--watchers", type=int, nargs="*", default=[1, 50])
    parser.add_argument("--hosts", type=int, default=200)
    parser.add_argument("--steps", type=int, default=2)
    parser.add_argument("--runs", type=int, nargs="*", default=[1_000, 100_000])
    args = parser.parse_args()
    program: Path = args.refloat.resolve()
    first: Figures = {}
    for count in args.watchers:
        with tempfile.TemporaryDirectory() as folder:
            write_fleet(Path(folder), args.hosts, args.steps)
            show(f"{count} watching a run of {args.hosts} hosts", watched(program, Path(folder), count), first)
    for count in args.runs:
        with tempfile.TemporaryDirectory() as folder:
            show(f"{count} runs in the journal", pages(program, Path(folder), count), first)


if __name__ == "__main__":
    main()
