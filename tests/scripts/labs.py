"""Starts and diagnoses the labs of false_alarms.py and unknown_faults.py, which put `benches` on the path."""

import argparse
import json
import os
import tempfile
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from large import Cluster
from outage import cluster

ROOT = Path(__file__).resolve().parents[2]
SERVERS = 3
# The limit of each wait for a change, in seconds.
PATIENCE = 180

CONSUL_AGENT = """
node_name = "{{host.name}}"
bind_addr = "{{host.address}}"
retry_join = [{{#each groups.consul_servers}}"{{address}}", {{/each}}]
retry_interval = "1s"
disable_update_check = true
"""
# The keys of a kit that gives refloat, and root on each host, a token of Consul.
CONSUL_TOKEN = {"values": {"token": {"run": "cat /proc/sys/kernel/random/uuid"}}, "env": {"CONSUL_HTTP_TOKEN": "{{values.token}}"}}
CONSUL_TOKEN_FILE = {"/etc/consul.d/token": {"content": "{{values.token}}", "mode": "0600"}}
NOMAD_DRIVER = 'plugin "raw_exec" {\n  config {\n    enabled = true\n  }\n}\n'


@dataclass(frozen=True)
class Setup:
    """A lab: a built-in kit, by default the system's own, and the keys that extend it. `prepare` runs on a server."""

    system: str
    kit: str = ""
    more: dict[str, Any] = field(default_factory=dict)
    prepare: str = ""

    @contextmanager
    def started(self, binary: Path) -> Iterator[Cluster]:
        base, options = self.kit or self.system, ["--systemd"] if self.system == "postgres" else []
        with tempfile.TemporaryDirectory(prefix="refloat-kit.") as folder:
            kit = Path(folder, f"{base}-extended")
            kit.mkdir(mode=0o700)
            (kit / "kit.yaml").write_text(json.dumps({"kit": kit.name, "extends": base, **self.more}))
            with cluster(binary, str(kit) if self.more else base, SERVERS, options) as lab:
                servers = Cluster(lab, self.system, 0)
                servers.run(self.prepare, 1, PATIENCE)
                yield servers


@dataclass(frozen=True)
class Question:
    """A way to call `diagnose`: with further arguments, and without some variables of the lab."""

    words: tuple[str, ...] = ()
    without: tuple[str, ...] = ()

    def ask(self, servers: Cluster) -> str:
        lab, unset = servers.lab, [f"--unset={name}" for name in self.without]
        diagnose = [str(lab.binary), "diagnose", *self.words, "-i", lab.inventory, "--output", "json"]
        return lab.lab("run", "--", "env", *unset, *diagnose, check=False)


def agent_group(count: int) -> dict[str, Any]:
    """The `groups` of a kit with agent-1, agent-2 and so on."""
    return {"agents": {"prefix": "agent", "count": count}}


def parser_of(description: str, folder: str) -> argparse.ArgumentParser:
    target = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
    parser = argparse.ArgumentParser(description=description)
    binary = os.environ.get("REFLOAT_BIN") or target / "release/refloat"
    parser.add_argument("refloat", type=Path, nargs="?", default=binary, help="the binary; by default REFLOAT_BIN")
    parser.add_argument("--keep", type=Path, default=target / "nightly" / folder, metavar="FOLDER", help="for the JSON of diagnoses")
    return parser


def try_each(names: Iterable[str], passes: Callable[[str], bool]) -> None:
    """Ends the program with an error unless each lab passes."""
    failed = []
    for name in names:
        try:
            if not passes(name):
                failed.append(name)
        # A broken lab does not keep the others from their turn.
        except SystemExit as error:
            print(f"FAILED {name}: {error}", flush=True)
            failed.append(name)
    if failed:
        raise SystemExit(f"failed: {', '.join(failed)}")
