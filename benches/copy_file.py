"""Times a `copy` between two sshds on this machine beside `ssh cat | ssh cat`, and measures its memory.

The two take turns, and each gets new connections. The program is the argument, or REFLOAT_BIN.
"""

import argparse
import filecmp
import json
import os
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

RATIO_LIMIT = 1.3
MEMORY_LIMIT = 100e6

BOOK = """
runbook: bench/copy
risk: reversible
params: { folder: { type: path } }
steps:
  - id: send
    hosts: b
    copy: { from: "{{params.folder}}/source", from_host: a, to: "{{params.folder}}/copy" }
"""
PIPE = 'ssh -F ssh_config a "cat $PWD/source" | ssh -F ssh_config b "cat >$PWD/copy"'
# As root, sshd wants /run/sshd. A /run of its own leaves this machine as it is.
AS_ROOT = ["unshare", "-m", "sh", "-ec", 'mount -t tmpfs none /run; mkdir -m 755 /run/sshd; exec "$@"', "sh"]


@dataclass(frozen=True)
class Measured:
    seconds: float
    # The peak of the program and of the ssh processes that it has started, together.
    memory: int


@contextmanager
def host(folder: Path, name: str) -> Iterator[None]:
    """An sshd on loopback with a home of its own, and its entry in the client's files."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    home, config, log = folder / name, folder / f"{name}.conf", folder / f"{name}.log"
    home.mkdir()
    log.touch()
    config.write_text(
        f"Port {port}\nListenAddress 127.0.0.1\nHostKey {folder}/key\nAuthorizedKeysFile {folder}/key.pub\n"
        f"StrictModes no\nUsePAM no\nPidFile none\nPermitRootLogin yes\nSetEnv HOME={home}\n"
    )
    with (folder / "ssh_config").open("a") as client:
        client.write(f"Host {name}\nHostName 127.0.0.1\nPort {port}\nIdentityFile {folder}/key\n")
        client.write(f"IdentitiesOnly yes\nUserKnownHostsFile {folder}/known\n")
    with (folder / "known").open("a") as known:
        known.write(f"[127.0.0.1]:{port} {(folder / 'key.pub').read_text()}")
    wrapper = AS_ROOT if os.geteuid() == 0 else []
    with subprocess.Popen([*wrapper, "/usr/sbin/sshd", "-D", "-f", str(config), "-E", str(log)]) as sshd:
        try:
            while "Server listening" not in log.read_text():
                if sshd.poll() is not None:
                    raise SystemExit(f"sshd has ended:\n{log.read_text()}")
                time.sleep(0.05)
            yield
        finally:
            sshd.terminate()


def peaks(pid: int) -> Iterator[tuple[int, int]]:
    """The peak resident set of a process and of each one below it, in bytes."""
    with suppress(OSError):
        status = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text().splitlines())
        if "VmHWM" in status:
            yield pid, int(status["VmHWM"].split()[0]) * 1024
        for task in Path(f"/proc/{pid}/task").iterdir():
            for child in (task / "children").read_text().split():
                yield from peaks(int(child))


def measure(folder: Path, command: list[str]) -> Measured:
    """Runs a command that copies `source` to `copy`, and verifies the copy."""
    (folder / "copy").unlink(missing_ok=True)
    # what the one before has left unwritten is not this one's work
    os.sync()
    env = {**os.environ, "PWD": str(folder), "REFLOAT_STATE": str(folder / "state")}
    memory, began = 0, time.monotonic()
    with (
        (folder / "output").open("w") as output,
        subprocess.Popen(command, cwd=folder, env=env, stdin=subprocess.DEVNULL, stdout=output, stderr=output) as child,
    ):
        while child.poll() is None:
            memory = max(memory, sum(dict(peaks(child.pid)).values()))
            with suppress(subprocess.TimeoutExpired):
                child.wait(0.25)
    seconds = time.monotonic() - began
    filecmp.clear_cache()
    if child.returncode != 0 or not filecmp.cmp(folder / "source", folder / "copy", shallow=False):
        raise SystemExit(f"{' '.join(command)} has made no copy:\n{(folder / 'output').read_text()}")
    return Measured(seconds, memory)


def prepare(folder: Path, mib: int) -> None:
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(folder / "key")], check=True)
    with (folder / "source").open("wb") as source:
        for _ in range(mib):
            source.write(os.urandom(1 << 20))
    inventory = {"inventory": "bench", "connect": {"ssh_config": str(folder / "ssh_config")}, "hosts": {"a": {}, "b": {}}}
    (folder / "inventory.yaml").write_text(json.dumps(inventory))
    (folder / "book.yaml").write_text(BOOK)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path, nargs="?", default=os.environ.get("REFLOAT_BIN", "target/release/refloat"))
    parser.add_argument("--mib", type=int, default=2048, help="the size of the file")
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    ratios, memory = [], 0
    with tempfile.TemporaryDirectory(prefix="refloat-bench.") as name, ExitStack() as hosts:
        folder = Path(name)
        prepare(folder, args.mib)
        for one in ("a", "b"):
            hosts.enter_context(host(folder, one))
        run = [str(args.binary.resolve()), "run", "book.yaml", "-i", "inventory.yaml", "-p", f"folder={folder}"]
        for _ in range(args.rounds):
            pipe, copy = measure(folder, ["sh", "-c", PIPE]), measure(folder, run)
            ratios.append(copy.seconds / pipe.seconds)
            memory = max(memory, copy.memory)
            print(f"pipe {pipe.seconds:.1f} s, copy {copy.seconds:.1f} s: {ratios[-1]:.2f} x", flush=True)
    ratio = statistics.median(ratios)
    print(f"copy of {args.mib} MiB: {ratio:.2f} x the pipe (median of {args.rounds}; the limit is {RATIO_LIMIT})")
    print(f"memory with ssh: {memory / 1e6:.0f} MB (the limit is {MEMORY_LIMIT / 1e6:.0f})")
    if ratio > RATIO_LIMIT or memory >= MEMORY_LIMIT:
        raise SystemExit("a limit is exceeded")


if __name__ == "__main__":
    main()
