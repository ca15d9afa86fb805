"""Times `diagnose` and `consul/quorum-loss` on a real Consul lab where two of three hosts are silent.

Each recovery gets a new lab, and is timed from its start to the first write that Consul accepts. refloat takes turns
with a bare script, which stops the service, writes peers.json and starts the service.
"""

import argparse
import json
import os
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

# The default of refloat, in seconds.
CONNECT_TIMEOUT = 5
DIAGNOSE_LIMIT = CONNECT_TIMEOUT + 3
RATIO_LIMIT = 1.2

API = "http://127.0.0.1:8500/v1"
NO_LEADER = f"""until [ "$(curl -s {API}/status/leader)" = '""' ]; do sleep 0.1; done"""
# Without a leader Consul holds a request for seconds, so each one is given up early.
WRITE = f"""until [ "$(curl -s -m 0.5 -X PUT -d x {API}/kv/bench)" = true ]; do sleep 0.05; done"""
BARE = """
sv -w 60 stop consul
cd /var/lib/consul
printf '[{ "id": "%s", "address": "%s", "non_voter": false }]' "$(cat node-id)" "$1" >raft/peers.json
chown --reference=raft raft/peers.json
sv start consul
"""


@dataclass(frozen=True)
class Lab:
    binary: Path
    folder: Path

    @property
    def inventory(self) -> str:
        return str(self.folder / "lab/inventory.yaml")

    def refloat(self, *words: str, stdin: str = "", check: bool = True) -> str:
        env = {**os.environ, "REFLOAT_STATE": str(self.folder / "state"), "XDG_RUNTIME_DIR": str(self.folder)}
        command = [str(self.binary), *words]
        done = subprocess.run(command, cwd=self.folder, env=env, input=stdin, capture_output=True, text=True, check=False)
        if check and done.returncode != 0:
            raise SystemExit(f"refloat {' '.join(words)} ended with {done.returncode}:\n{done.stdout}{done.stderr}")
        return done.stdout

    def lab(self, *words: str, stdin: str = "", check: bool = True) -> str:
        return self.refloat("lab", "--dir", str(self.folder / "lab"), *words, stdin=stdin, check=check)

    def inside(self, *words: str, check: bool = True) -> str:
        """Runs refloat in the lab's network."""
        return self.lab("run", "--", str(self.binary), *words, check=check)

    def survivor(self, script: str, *args: str) -> str:
        """Runs a script as root on the host that stays."""
        return self.lab("ssh", "consul-1", " ".join(["sudo -n timeout 120 sh -es", *args]), stdin=script)

    def wait_for_write(self) -> float:
        self.survivor(WRITE)
        return time.monotonic()


@contextmanager
def outage(binary: Path) -> Iterator[tuple[Lab, str]]:
    """A lab without quorum, and the Raft address of its survivor."""
    with tempfile.TemporaryDirectory(prefix="refloat-bench.") as folder:
        lab = Lab(binary, Path(folder))
        try:
            lab.lab("up", "3")
            lab.wait_for_write()
            servers = json.loads(lab.survivor(f"curl -sf {API}/operator/raft/configuration"))["Servers"]
            address = next(server["Address"] for server in servers if server["Node"] == "consul-1")
            for host in ("consul-2", "consul-3"):
                lab.lab("break", "power-off", host)
            lab.survivor(NO_LEADER)
            yield lab, address
        finally:
            lab.lab("down", check=False)


def time_diagnose(lab: Lab) -> float:
    began = time.monotonic()
    found = lab.inside("diagnose", "-i", lab.inventory, "--output", "json", check=False)
    took = time.monotonic() - began
    if not found or json.loads(found)["state"] != "outage":
        raise SystemExit(f"diagnose found no outage:\n{found}")
    return took


def time_runbook(lab: Lab) -> float:
    subject = ["consul/quorum-loss", "-i", lab.inventory, "-p", "lost=consul-[2:3]"]
    plan = json.loads(lab.refloat("plan", *subject, "--output", "json"))["plan"]
    with ThreadPoolExecutor() as pool:
        written, began = pool.submit(lab.wait_for_write), time.monotonic()
        lab.inside("run", *subject, "--confirm", f"dc1@{plan}", "--reason", "make bench")
        return written.result() - began


def time_script(lab: Lab, address: str) -> float:
    with ThreadPoolExecutor() as pool:
        written, began = pool.submit(lab.wait_for_write), time.monotonic()
        lab.survivor(BARE, address)
        return written.result() - began


def row(name: str, seconds: float, found: str, limit: str, *, met: bool) -> None:
    print(f"{name:30}{seconds:8.1f}   {found:32}{limit:10}{'met' if met else 'MISSED'}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("refloat", type=Path, help="the binary")
    parser.add_argument("--rounds", type=int, default=3, help="the median counts")
    args = parser.parse_args()
    binary: Path = args.refloat.resolve()
    diagnoses, runs, scripts = [], [], []
    for _ in range(args.rounds):
        with outage(binary) as (lab, _):
            diagnoses.append(time_diagnose(lab))
            runs.append(time_runbook(lab))
        with outage(binary) as (lab, address):
            scripts.append(time_script(lab, address))
    diagnose, run, script = (statistics.median(times) for times in (diagnoses, runs, scripts))
    print(f"\n{'two of three hosts silent':30}{'median s':>8}   {'compared':32}limit")
    beyond, ratio = diagnose - CONNECT_TIMEOUT, run / script
    row("diagnose", diagnose, f"connect timeout {beyond:+.1f} s", f"{DIAGNOSE_LIMIT} s", met=diagnose <= DIAGNOSE_LIMIT)
    compared = f"{ratio:.2f} x bare script ({script:.1f} s)"
    row("quorum-loss, to first write", run, compared, f"{RATIO_LIMIT} x", met=ratio <= RATIO_LIMIT)


if __name__ == "__main__":
    main()
