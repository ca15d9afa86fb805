"""Times `diagnose` on three real servers of each system: while they are healthy, and while one of them hangs.

It also times one `check` of all runbooks on the healthy servers.
"""

import argparse
import json
import statistics
import time
from pathlib import Path

from outage import CONNECT_TIMEOUT, Lab, cluster, row

SYSTEMS = ["consul", "etcd", "nomad", "postgres", "vault"]
HEALTHY_LIMIT = 2
HUNG_LIMIT = CONNECT_TIMEOUT + 3


def diagnose(lab: Lab) -> tuple[float, str, list[str]]:
    """Returns the seconds, the state and the codes of the causes."""
    began = time.monotonic()
    found = json.loads(lab.inside("diagnose", "-i", lab.inventory, "--output", "json", check=False))
    return time.monotonic() - began, found["state"], [cause["code"] for cause in found["causes"]]


def median(lab: Lab, rounds: int, state: str, cause: str | None = None) -> float:
    """Counts only the diagnoses with this result, since an election may come first."""
    times = []
    for _ in range(rounds + 30):
        took, found, causes = diagnose(lab)
        if found == state and cause in [None, *causes]:
            times.append(took)
        if len(times) == rounds:
            return statistics.median(times)
    raise SystemExit(f"diagnose says {found} {causes}, and not {state}")


def check(lab: Lab) -> float:
    """Returns the seconds of a check that is green."""
    began = time.monotonic()
    lab.inside("check", "-i", lab.inventory)
    return time.monotonic() - began


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("refloat", type=Path, help="the binary")
    parser.add_argument("--rounds", type=int, default=3, help="the median counts")
    parser.add_argument("--systems", nargs="+", default=SYSTEMS, choices=SYSTEMS)
    args = parser.parse_args()
    print(f"\n{'diagnose, three servers':30}{'median s':>8}   {'compared':32}limit")
    for system in args.systems:
        with cluster(args.refloat.resolve(), system) as lab:
            took = median(lab, args.rounds, "healthy")
            row(f"{system}: healthy", took, "", f"{HEALTHY_LIMIT} s", met=took <= HEALTHY_LIMIT)
            print(f"{system + ': check':30}{check(lab):8.1f}", flush=True)
            lab.lab("ssh", f"{system}-3", f"sudo -n pkill -STOP -x {system}")
            took = median(lab, args.rounds, "degraded", "no_answer")
            compared = f"connect timeout {took - CONNECT_TIMEOUT:+.1f} s"
            row(f"{system}: one hangs", took, compared, f"{HUNG_LIMIT} s", met=took <= HUNG_LIMIT)


if __name__ == "__main__":
    main()
