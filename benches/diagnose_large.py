"""Times `diagnose` on each system with much data, and counts the bytes that it takes from each host.

One lab is diagnosed empty, full, under writes, and after all hosts but one have lost power. The bytes are those of the packets
from port 22, with their headers. A row shows the host that sent most, in the round with the most.
"""

import argparse
import json
import os
import shutil
import statistics
import sys
from dataclasses import dataclass
from pathlib import Path

from clients import writer
from diagnose import diagnose
from large import SIZES, SYSTEMS, Cluster, empty_cluster
from outage import Lab, row

# The limit of a full cluster is so many times the empty one.
TIMES_EMPTY = 2
HEALTHY_MB, LEADERLESS_MB = 2, 20
# Elections after a restart or a fill may spoil so many diagnoses.
SPOILT = 30

# The table is in the network of refloat, so reading it needs no SSH. Loading it again clears the counters.
COUNTERS = """
table ip bench
delete table ip bench
table ip bench {
    set senders { type ipv4_addr; flags dynamic; }
    chain input { type filter hook input priority 0; tcp sport 22 add @senders { ip saddr counter }; }
}
"""


@dataclass(frozen=True)
class Diagnosis:
    seconds: float
    megabytes: float
    state: str


def nft(lab: Lab, *words: str, stdin: str = "") -> str:
    program = shutil.which("nft", path=f"{os.environ['PATH']}:/usr/sbin:/sbin")
    if program is None:
        raise SystemExit("nft is missing: install the package nftables")
    return lab.lab("run", "--", program, *words, stdin=stdin)


def measure(lab: Lab, hosts: int) -> Diagnosis:
    """Diagnoses once. So many hosts have power, and each must send something."""
    nft(lab, "-f", "-", stdin=COUNTERS)
    seconds, state, _ = diagnose(lab)
    senders = json.loads(nft(lab, "--json", "list", "set", "ip", "bench", "senders"))["nftables"][-1]["set"].get("elem", [])
    sent = {sender["elem"]["val"]: sender["elem"]["counter"]["bytes"] for sender in senders}
    if len(sent) != hosts:
        raise SystemExit(f"{hosts} hosts have power, but these sent bytes: {sent}")
    return Diagnosis(seconds, max(sent.values()) / 1_000_000, state)


def healthy(cluster: Cluster, rounds: int) -> Diagnosis:
    """Returns the median time and the most bytes of healthy diagnoses, and names the others."""
    found = []
    for _ in range(rounds + SPOILT):
        one = measure(cluster.lab, cluster.system.hosts)
        if one.state == "healthy":
            found.append(one)
        else:
            print(f"{cluster.name}: not counted: {one.state}, {one.seconds:.1f} s, {one.megabytes:.2f} MB", file=sys.stderr)
        if len(found) == rounds:
            return Diagnosis(statistics.median(it.seconds for it in found), max(it.megabytes for it in found), "healthy")
    raise SystemExit(f"diagnose does not call {cluster.name} healthy")


def under_writes(cluster: Cluster) -> Diagnosis:
    """Leaves the writer running, until its host loses power."""
    client = writer(cluster.name)
    client.start(cluster)
    before = client.successes(cluster)
    found = healthy(cluster, 1)
    if client.successes(cluster) == before:
        raise SystemExit(f"the writer of {cluster.name} has stopped")
    return found


def leaderless(cluster: Cluster) -> Diagnosis:
    found = measure(cluster.lab, 1)
    if found.state == "healthy":
        raise SystemExit(f"diagnose calls {cluster.name} healthy without a leader")
    return found


def bytes_row(name: str, found: Diagnosis, limit: int) -> None:
    row(name, found.seconds, f"{found.megabytes:.2f} MB a host; {found.state}", f"{limit} MB", met=found.megabytes < limit)


def one_system(cluster: Cluster, rounds: int) -> None:
    name, empty = cluster.name, healthy(cluster, rounds)
    bytes_row(f"{name}: empty", empty, HEALTHY_MB)

    cluster.fill()
    for host in range(1, cluster.system.hosts):
        cluster.wait(cluster.system.has_all, host)
    full, limit = healthy(cluster, rounds), TIMES_EMPTY * empty.seconds
    title = f"{name}: {cluster.megabytes} MB ({cluster.on_disk()})"
    row(title, full.seconds, f"{full.seconds / empty.seconds:.2f} x empty", f"{limit:.1f} s", met=full.seconds <= limit)
    bytes_row(f"{name}: full", full, HEALTHY_MB)
    bytes_row(f"{name}: under writes", under_writes(cluster), HEALTHY_MB)

    cluster.cut_power()
    bytes_row(f"{name}: survivor runs", leaderless(cluster), LEADERLESS_MB)
    cluster.run("halt")
    bytes_row(f"{name}: survivor stopped", leaderless(cluster), LEADERLESS_MB)


def size(text: str) -> tuple[str, int]:
    name, megabytes = text.split(":")
    if name not in SYSTEMS or int(megabytes) < 1:
        raise ValueError(text)
    return name, int(megabytes)


def main() -> None:
    largest = dict(sorted(map(size, SIZES)))
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("refloat", type=Path, help="the binary")
    parser.add_argument("--rounds", type=int, default=3, help="the median counts")
    parser.add_argument("--sizes", nargs="+", type=size, default=list(largest.items()), metavar="SYSTEM:MB")
    args = parser.parse_args()
    if args.rounds < 1:
        parser.error("--rounds must be at least 1")
    print(f"\n{'diagnose, data (MB on disk)':30}{'seconds':>8}   {'found':32}limit")
    for name, megabytes in args.sizes:
        with empty_cluster(args.refloat.resolve(), name, megabytes) as cluster:
            one_system(cluster, args.rounds)


if __name__ == "__main__":
    main()
