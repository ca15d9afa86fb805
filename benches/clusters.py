"""Measures a server that watches many clusters: the time of its board, its CPU, and the growth of its journal.

Each inventory names the same three real Consul servers. The CPU is that of the server and of all that it starts, ssh
included, and not that of the hosts.
"""

import argparse
import ctypes
import hashlib
import json
import os
import sqlite3
import statistics
import subprocess
import sys
import time
from contextlib import closing, suppress
from datetime import datetime
from pathlib import Path
from typing import Any

from outage import cluster, row

from serve import TOKEN, get, started, timed

BOARD_SECONDS = 0.3
CORES = 0.25
PR_SET_CHILD_SUBREAPER = 36


def cpu(server: int) -> float:
    """The seconds of the server, of its ended children, and of the orphans that this process has inherited."""
    with suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    ticks = sum(map(int, Path(f"/proc/{server}/stat").read_text().split()[13:17]))
    return ticks / os.sysconf("SC_CLK_TCK") + os.times().children_user + os.times().children_system


def clusters(address: str) -> list[dict[str, Any]]:
    return list(json.load(get(address, "/api/v1/board"))["clusters"])


def stored(folder: Path) -> int:
    with closing(sqlite3.connect(folder / "state/journal.db")) as db:
        return int(db.execute("SELECT (page_count - freelist_count) * 4096 FROM pragma_page_count, pragma_freelist_count").fetchone()[0])


def measure(program: Path, folder: Path, count: int, minutes: int) -> None:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)
    with started(program, folder, "serve --listen 127.0.0.1:0", subprocess.PIPE) as server:
        address = next(line for line in server.stdout or [] if line.startswith("Listening on")).strip().split("//")[1]
        deadline = time.monotonic() + 300
        while sum(bool(one["found"]) and one["found"]["state"] == "healthy" for one in clusters(address)) < count:
            assert time.monotonic() < deadline, clusters(address)
            time.sleep(2)
        used, size = cpu(server.pid), stored(folder)
        time.sleep(60 * minutes)
        cores, growth = (cpu(server.pid) - used) / 60 / minutes, stored(folder) - size
        oldest = time.time() - min(datetime.fromisoformat(one["read"]).timestamp() for one in clusters(address))
        board = statistics.median(timed(address, "/") for _ in range(21)) / 1000
    print(f"\n{count} clusters, each read every minute, for {minutes} minutes")
    row("the board, ms", board * 1000, "", f"{BOARD_SECONDS * 1000:.0f}", met=board <= BOARD_SECONDS)
    row("watching, % of a core", cores * 100, "", f"{CORES * 100:.0f}", met=cores < CORES)
    row("the oldest reading, seconds", oldest, "", "90", met=oldest <= 90)
    row("the journal grows by KiB", growth / 1024, "", str(count), met=growth < 1024 * count)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("refloat", type=Path, help="the binary")
    parser.add_argument("--clusters", type=int, default=20)
    parser.add_argument("--minutes", type=int, default=3)
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    args = parser.parse_args()
    program: Path = args.refloat.resolve()
    if args.inside:
        measure(program, args.inside, args.clusters, args.minutes)
        return
    with cluster(program) as lab:
        inventories = {f"site-{n}": f"lab/site-{n}.yaml" for n in range(args.clusters)}
        for file in inventories.values():
            (lab.folder / file).write_text(Path(lab.inventory).read_text())
        settings = {
            "tokens": {"bench": {"sha256": hashlib.sha256(TOKEN.encode()).hexdigest()}},
            "roles": [{"users": ["bench"], "may": ["view"]}],
            "inventories": inventories,
            "watch": {"healthy": "1m"},
        }
        (lab.folder / "serve.yaml").write_text(json.dumps(settings))
        words = [str(program), f"--clusters={args.clusters}", f"--minutes={args.minutes}", f"--inside={lab.folder}"]
        print(lab.lab("run", "--", sys.executable, "-B", str(Path(__file__).resolve()), *words), end="")


if __name__ == "__main__":
    main()
