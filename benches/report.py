"""Times `refloat report` of 200 hosts x 30 steps, and of ten times the hosts or steps.

The histories are made up, and added to the journal of one small real run. Ten times the size should
take about ten times the CPU time.
"""

import argparse
import hashlib
import json
import os
import sqlite3
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any, BinaryIO

from bundle import export

Json = dict[str, Any]
RUN = "01bench"


def digest(*parts: str) -> str:
    """The same as `Digest::of_parts`."""
    return hashlib.sha256(b"".join(len(part).to_bytes(8, "big") + part for part in map(str.encode, parts))).hexdigest()


def blob(file: BinaryIO, text: str) -> Json:
    offset, data = file.tell(), text.encode()
    file.write(data)
    return {"file": Path(file.name).name, "offset": offset, "len": len(data), "digest": hashlib.sha256(data).hexdigest()}


def step_events(shape: str, step: str, hosts: list[str], batch: int, output: BinaryIO) -> Iterator[Json]:
    """No two hosts say the same, so nothing can be grouped."""
    place = {"step": step, "phase": "apply"}
    yield {"event": "step_opened", **place, "title": step, "action": "run", "hosts": hosts, "pass": [batch]}
    units = {host: {"run": RUN, **place, "about": host, "on": host, "attempt": 1} for host in hosts}
    if shape == "check":
        for host, unit in units.items():
            forecast = {"forecast": "blocked", "reason": f"no room for {step} on {host}"}
            yield {"event": "unit_foreseen", "unit": unit, "forecast": forecast}
    elif step.endswith(("0", "5")):
        for host in hosts:
            yield {"event": "guard_judged", "step": step, "guard": "path", "host": host, "verdict": "holds", "seen": step}
    else:
        keys = {host: digest(RUN, step, "", f"={host}", f"={host}", "apply", "1") for host in hosts}
        starts = [{"unit": units[host], "key": key, "body": key, "summary": "restart"} for host, key in keys.items()]
        yield {"event": "units_started", "units": starts}
        for host, key in keys.items():
            text = f"{step} is done on {host}\n" * 20
            kept = {"blob": blob(output, text), "omitted": 0, "tail": text[-400:]}
            yield {"event": "unit_output", "key": key, "stream": "stdout", **kept}
            yield {"event": "unit_ended", "key": key, "outcome": "changed", "outputs": {"stdout": text}, "millis": 9}
    yield {"event": "step_closed", **place, "outcome": "ok"}


def events(shape: str, hosts: list[str], steps: list[str], opened: Json, plan: Json, blobs: Path) -> Iterator[Json]:
    plan["hosts"] = dict.fromkeys(hosts, plan["hosts"]["here"])
    (blobs / RUN).mkdir()
    with (blobs / RUN / "plan").open("wb") as file:
        stored = blob(file, json.dumps(plan))
    mode, verdict = ("check", "not_ready") if shape == "check" else ("run", "failed")
    outline = [{"step": step, "title": step, "action": "run", "hosts": hosts} for step in steps]
    yield {**opened, "run": RUN, "stored": stored, "outline": outline, "mode": mode}
    yield from ({"event": "host_reached", "host": host, "facts": {}} for host in hosts)
    with (blobs / RUN / "output").open("wb") as output:
        for n, batch in enumerate([[host] for host in hosts] if shape == "rolling" else [hosts]):
            for step in steps:
                yield from step_events(shape, step, batch, n, output)
    yield {"event": "run_closed", "verdict": verdict, "reason": "made up", "next": [], "outputs": {}}


def make(refloat: Path, folder: Path, shape: str, hosts: int, steps: int) -> None:
    (folder / "i.yaml").write_text("{ inventory: bench, hosts: { here: { connect: { via: local } } } }")
    (folder / "r.yaml").write_text("{ runbook: bench/report, risk: read-only, steps: [{ id: a, hosts: here, note: a }] }")
    measure(refloat, folder, "run", "r.yaml", "-i", "i.yaml")
    real = export(refloat, folder, "@1")
    opened, plan = json.loads(real.events[0]), json.loads(real.files["plan"])
    with closing(sqlite3.connect(folder / "state/journal.db")) as journal, journal:
        names = [f"node-{n}" for n in range(hosts)], [f"step-{n}" for n in range(steps)]
        head = digest("refloat run", RUN)
        for seq, event in enumerate(events(shape, *names, opened, plan, folder / "state/blobs"), 1):
            text = json.dumps({**event, "seq": seq, "at": opened["at"] + seq})
            head = digest(head, text)
            journal.execute("INSERT INTO events (run, seq, json, head) VALUES (?, ?, ?, ?)", (RUN, seq, text, head))


def measure(refloat: Path, folder: Path, *words: str) -> tuple[float, float, int]:
    """CPU seconds, wall seconds and bytes of output."""
    before, began = os.times(), time.monotonic()
    env = {**os.environ, "HOME": str(folder), "REFLOAT_STATE": "state"}
    done = subprocess.run([refloat, *words], cwd=folder, env=env, stdout=subprocess.PIPE, check=True)
    after = os.times()
    cpu = after.children_user + after.children_system - before.children_user - before.children_system
    return max(cpu, 0.01), time.monotonic() - began, len(done.stdout)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("refloat", type=Path, help="the binary")
    parser.add_argument("--shapes", nargs="+", choices=["run", "rolling", "check"], default=["run", "rolling", "check"])
    parser.add_argument("--formats", nargs="+", default=["text", "html", "markdown", "junit", "json"])
    parser.add_argument("--sizes", nargs="+", default=["200x30", "2000x30", "200x300"], metavar="HOSTSxSTEPS")
    parser.add_argument("--rounds", type=int, default=1, help="the fastest counts")
    args = parser.parse_args()
    refloat: Path = args.refloat.resolve()
    print("\nreport   size     format      wall s    CPU s    ratio       KiB")
    for shape in args.shapes:
        first: dict[str, float] = {}
        for size in args.sizes:
            with tempfile.TemporaryDirectory() as folder:
                make(refloat, Path(folder), shape, *map(int, size.split("x")))
                for form in args.formats:
                    words = "report", RUN, "--format", form
                    cpu, wall, length = min(measure(refloat, Path(folder), *words) for _ in range(args.rounds))
                    ratio = cpu / first.setdefault(form, cpu)
                    print(f"{shape:9}{size:9}{form:9}{wall:9.2f}{cpu:9.2f}{ratio:9.1f}{length // 1024:10}", flush=True)


if __name__ == "__main__":
    main()
