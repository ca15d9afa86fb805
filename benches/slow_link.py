"""Times Consul's forced quorum over a slow link, with a stopped survivor that has much data.

The time runs from the start of `diagnose`, without `--patience`, to the end of the recovery that it offers.
"""

import argparse
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from large import empty_cluster
from outage import recover, row

MBITS, LIMIT_SECONDS = 10, 60

# Limits what the survivor sends.
SLOW = f"""
PATH=$PATH:/usr/sbin:/sbin
card=$(ip -o address show to "$address" | awk '{{ print $2 }}')
tc qdisc replace dev "$card" root tbf rate {MBITS}mbit burst 32kb latency 400ms
"""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("refloat", type=Path, help="the binary")
    parser.add_argument("--megabytes", type=int, default=300, help="the data in Consul")
    args = parser.parse_args()
    with empty_cluster(args.refloat.resolve(), "consul", args.megabytes) as cluster, ThreadPoolExecutor() as pool:
        cluster.fill()
        cluster.cut_power()
        cluster.run(f"halt; {SLOW}")
        name = f"consul: {args.megabytes} MB ({cluster.on_disk()})"
        written, began = pool.submit(cluster.wait, cluster.system.write), time.monotonic()
        try:
            recover(cluster.lab, [])
        except SystemExit:
            # ends the wait for a write
            cluster.lab.lab("down", check=False)
            raise
        took, first_write = time.monotonic() - began, written.result() - began
        cluster.run(cluster.system.has_all)
    print(f"\n{f'{MBITS} Mbit/s (MB on disk)':30}{'seconds':>8}   {'compared':32}limit")
    row(name, took, f"first write after {first_write:.1f} s", f"{LIMIT_SECONDS} s", met=took < LIMIT_SECONDS)


if __name__ == "__main__":
    main()
