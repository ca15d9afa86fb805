"""Times `diagnose` and the recovery that it offers, on a real Consul lab.

With two of three hosts silent, each round gets a new lab, and is timed from the start of `diagnose` to the first write that
Consul accepts. All questions are answered at once. refloat takes turns with a bare script, which kills Consul, writes
peers.json and starts it. SHOW=1 prints the screens of refloat.
"""

import argparse
import json
import os
import pty
import re
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

# The default of refloat, in seconds.
CONNECT_TIMEOUT = 5
# The limit of a recovery is the connect timeout, and so many times the script.
SCRIPTS = 2
RECOVERED = "recovered in "
GIVEN_UP = "run ended: (?!recovered)\\w+ |Wait for .*\\? "

API = "http://127.0.0.1:8500/v1"
NO_LEADER = f"""until [ "$(curl -s {API}/status/leader)" = '""' ]; do sleep 0.1; done"""
# Without a leader Consul holds a request for seconds, so each one is given up early.
WRITE = f"""until [ "$(curl -s -m 0.5 -X PUT -d x {API}/kv/bench)" = true ]; do sleep 0.05; done"""
BARE = """
sv down consul
sv kill consul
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

    @property
    def env(self) -> dict[str, str]:
        return {**os.environ, "REFLOAT_STATE": str(self.folder / "state"), "XDG_RUNTIME_DIR": str(self.folder)}

    def refloat(self, *words: str, stdin: str = "", check: bool = True) -> str:
        command = [str(self.binary), *words]
        done = subprocess.run(command, cwd=self.folder, env=self.env, input=stdin, capture_output=True, text=True, check=False)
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
def cluster(binary: Path, kit: str = "consul", hosts: int = 3, options: Sequence[str] = ()) -> Iterator[Lab]:
    with tempfile.TemporaryDirectory(prefix="refloat-bench.") as folder:
        lab = Lab(binary, Path(folder))
        try:
            lab.lab("up", str(hosts), "--kit", kit, *options)
            yield lab
        finally:
            lab.lab("down", check=False)


def lose_quorum(lab: Lab) -> str:
    """Cuts the power of two hosts. Returns the Raft address of the survivor."""
    lab.wait_for_write()
    servers = json.loads(lab.survivor(f"curl -sf {API}/operator/raft/configuration"))["Servers"]
    for host in ("consul-2", "consul-3"):
        lab.lab("break", "power-off", host)
    lab.survivor(NO_LEADER)
    return next(str(server["Address"]) for server in servers if server["Node"] == "consul-1")


def answer(screen: str, secrets: list[str]) -> str | None:
    """Agrees to the question at the end of a screen, if there is one."""
    if screen.endswith("[y/N] "):
        return "y"
    if word := re.search(r"Type (\S+) .* to stop: $", screen):
        return word[1]
    return secrets.pop(0) if secrets and re.search(r"Unseal key.*: $", screen, re.DOTALL) else None


def peak_memory(lab: Lab) -> int:
    """The MB of the running `diagnose`."""
    found = subprocess.run(["pgrep", "-f", f"^{lab.binary} diagnose -i {lab.inventory}"], capture_output=True, text=True, check=False)
    states = (Path(f"/proc/{pid}/status").read_text() for pid in found.stdout.split())
    return max(int(status.split("VmHWM:")[1].split()[0]) for status in states) * 1024 // 1_000_000


def recover(lab: Lab, secrets: list[str]) -> int:
    """Runs the first recovery that `diagnose` offers at a terminal. Returns the peak of its memory in MB."""
    inside = [str(lab.binary), "lab", "--dir", str(lab.folder / "lab"), "run", "--", str(lab.binary)]
    command, env = [*inside, "diagnose", "-i", lab.inventory], {**lab.env, "TERM": "dumb"}
    keys, terminal = pty.openpty()
    with subprocess.Popen(command, cwd=lab.folder, env=env, stdin=terminal, stdout=terminal, stderr=terminal) as run:
        os.close(terminal)
        screen, answered = "", 0
        # the end of the last writer is an error on a terminal
        with suppress(OSError):
            while not re.search(f"{RECOVERED}|{GIVEN_UP}", screen) and (more := os.read(keys, 4096)):
                screen += more.decode(errors="replace")
                if word := answer(screen[answered:], secrets):
                    answered = len(screen)
                    os.write(keys, f"{word}\n".encode())
        memory = peak_memory(lab) if RECOVERED in screen else None
        # hanging up declines whatever it offers next
        os.close(keys)
        run.terminate()
    if memory is None:
        raise SystemExit(f"the recovery ended with {run.returncode}:\n{screen}")
    if "SHOW" in os.environ:
        print(screen)
    return memory


def time_recovery(lab: Lab) -> float:
    with ThreadPoolExecutor() as pool:
        written, began = pool.submit(lab.wait_for_write), time.monotonic()
        recover(lab, [])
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
    runs, scripts = [], []
    for _ in range(args.rounds):
        with cluster(binary) as lab:
            lose_quorum(lab)
            runs.append(time_recovery(lab))
        with cluster(binary) as lab:
            scripts.append(time_script(lab, lose_quorum(lab)))
    run, script = statistics.median(runs), statistics.median(scripts)
    print(f"\n{'three Consul servers':30}{'median s':>8}   {'compared':32}limit")
    limit, compared = CONNECT_TIMEOUT + SCRIPTS * script, f"timeout + {(run - CONNECT_TIMEOUT) / script:.1f} x script ({script:.1f} s)"
    row("two silent: to first write", run, compared, f"{limit:.1f} s", met=run <= limit)


if __name__ == "__main__":
    main()
