"""Interrupts a built-in recovery after each of its changing steps, and follows the commands that refloat prints.

Usage: interruptions.py RUNBOOK [--reboot] [--after STEP...] [--jobs N]

The outage is the first in tests/outages/fixed.tsv that reaches the runbook. REFLOAT_BIN is the program, and REFLOAT_SEED decides
which steps get Ctrl-C, and which a kill.
"""

import argparse
import csv
import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
TARGET = ROOT / os.environ.get("CARGO_TARGET_DIR", "target")
GOOD_VERDICTS = {"healthy", "announced_loss", "lost_by_faults", "handed_over"}
WAYS_ON = {"resume", "undo"}
# The last is for a service that the reboot has started on emptied data. No run stops what it has not started.
BEGIN_ANEW = re.compile("refloat diagnose|start a new run|its service must be stopped first")

Played = dict[str, Any]


@dataclass(frozen=True)
class Outage:
    system: str
    text: str

    @classmethod
    def reaching(cls, runbook: str) -> "Outage":
        with (ROOT / "tests/outages/fixed.tsv").open() as file:
            rows = csv.DictReader(file, delimiter="\t", quoting=csv.QUOTE_NONE)
            row = next((row for row in rows if runbook in (row["reaches"] or "").split()), None)
        if row is None:
            sys.exit(f"No outage in tests/outages/fixed.tsv reaches {runbook}.")
        return cls(row["system"], re.sub(r"; @\w+ ctrl-c.*", "", row["outage"]))

    def play(self, *more: str) -> Played:
        drill = "postgres/patroni-outages" if self.system == "patroni" else f"{self.system}/outages"
        command = [os.environ["REFLOAT_BIN"], "--state", str(TARGET / "outages"), "--output", "json", "drill", drill]
        command += ["--keep", "--reduce", "0", "--outage", "; ".join([self.text, *more])]
        env = os.environ | {"XDG_CACHE_HOME": str(TARGET / "tmp")}
        output = subprocess.run(command, stdout=subprocess.PIPE, env=env, check=False).stdout
        played: Played = json.loads(output)["outages"][0]
        return played


@dataclass(frozen=True)
class Change:
    """The first turn of a step that has changed a host."""

    # Its place among the changes of all runs, from 1.
    number: int
    step: str
    host: str


def events_of(played: Played, command: Played) -> Iterator[dict[str, Any]]:
    lines = (Path(played["kept"]) / command["ended"]["output"]).read_text().splitlines()
    return (json.loads(line) for line in lines if line.endswith("}"))


def runbook_of(command: Played) -> str | None:
    runbook: str | None = command.get("followed", {}).get("runbook")
    return runbook


def changes_of(played: Played, runbook: str) -> list[Change]:
    """Those of the runbook's first run that more work follows. After the last, nothing is left to interrupt."""
    count = 0
    for command in played["commands"]:
        if command["verb"] not in {"run", "duty"}:
            continue
        hosts: dict[str, str] = {}
        changes: list[Change] = []
        for event in events_of(played, command):
            if event.get("event") == "step_opened" and event["hosts"]:
                hosts[event["step"]] = event["hosts"][0]
            elif event.get("event") == "step_closed" and event["outcome"] == "changed":
                count += 1
                if event["step"] in hosts and all(change.step != event["step"] for change in changes):
                    changes.append(Change(count, event["step"], hosts[event["step"]]))
        if runbook_of(command) == runbook:
            return [change for change in changes if change.number < count]
    sys.exit(f"`{played['outage']}` has not run {runbook}; see {played['kept']}")


def fault_of(played: Played, runbook: str, *, has_rebooted: bool) -> str | None:
    """After a reboot, the person may be told to begin anew. They then follow a diagnosis, and the verdict says how that has gone."""
    if played["verdict"] not in GOOD_VERDICTS:
        return f"{played['verdict']}: {played['why']}"
    if not any(command["ended"].get("interrupted") and runbook_of(command) == runbook for command in played["commands"]):
        return f"{runbook} was not interrupted"
    ways = [command for command in played["commands"] if command["verb"] in WAYS_ON]
    if not ways or ways[-1]["verb"] == "resume" and ways[-1]["ended"]["exit"] == 0:
        return None
    *_, end = (event for event in events_of(played, ways[-1]) if event.get("event") == "run_closed")
    is_given_up = ways[-1]["ended"]["exit"] == 0 or BEGIN_ANEW.search("\n".join([end["reason"], *end["next"]]))
    return None if has_rebooted and is_given_up else f"the printed commands end with: {end['reason']}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runbook")
    parser.add_argument("--reboot", action="store_true", help="reboot the host of the step before the person goes on")
    parser.add_argument("--after", nargs="+", metavar="STEP", help="only after these steps")
    parser.add_argument("--jobs", type=int, default=3, help="labs at once")
    args = parser.parse_args()
    seed = int(os.environ.get("REFLOAT_SEED", "1"))
    outage = Outage.reaching(args.runbook)
    changes = changes_of(outage.play(), args.runbook)
    changes = [change for change in changes if not args.after or change.step in args.after]

    def works_after(change: Change) -> bool:
        how = ["ctrl-c", "kill-refloat"][(change.number + seed + args.reboot) % 2]
        played = outage.play(f"@{change.number} {how}", *[f"reboot {change.host}"] * args.reboot, "resume")
        fault = fault_of(played, args.runbook, has_rebooted=args.reboot)
        print(f"after {change.step}: {fault or 'ok'}\n  {played['outage']}\n  {played['kept']}", flush=True)
        return fault is None

    with ThreadPoolExecutor(args.jobs) as pool:
        results = list(pool.map(works_after, changes))
    print(f"{args.runbook}: the way on works after {sum(results)} of {len(results)} steps")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
