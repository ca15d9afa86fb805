"""Diagnoses a healthy lab of each system under writes, while clients come and go, and fails on each alarm. Needs root.

An alarm is any state but `healthy`, or a host's `why` that speaks of unreadable or corrupt files. The diagnoses go on beyond
their count until each kind of change has succeeded during them.
"""

import argparse
import json
import os
import re
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import cycle
from pathlib import Path
from threading import Condition
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "benches"))

from clients import WRITES_PER_SECOND, Client, writer
from large import CONSUL, SYSTEMS, Cluster
from outage import cluster

OF_FILES = re.compile(
    r"unread|(not|n't)( be)? (read|open)|damage|corrupt|\btorn\b|checksum|no valid|not a database|missing|no such file"
    r"|lost entries|has no data",
    re.IGNORECASE,
)
SERVERS = 3
AGENTS = ["agent-1", "agent-2", "agent-3"]
# The limit of each wait for a change, in seconds.
PATIENCE = 180
# A slower writer has not really run.
LEAST_WRITES_PER_SECOND = WRITES_PER_SECOND / 4


@dataclass(frozen=True)
class Change:
    """A script for an agent, and the condition on a server that shows it. `$agent` is the agent's name there."""

    kind: str
    script: str
    seen: str


@dataclass(frozen=True)
class Churn:
    """What comes and goes. `files` extend the system's kit, which then also has agents. `prepare` runs on a server."""

    clients: list[Client]
    files: dict[str, dict[str, str]] = field(default_factory=dict)
    prepare: str = ""
    changes: list[Change] = field(default_factory=list)


# The sleeps in the clients set their pace.
CONSUL_AGENT = """
node_name = "{{host.name}}"
bind_addr = "{{host.address}}"
retry_join = [{{#each groups.consul_servers}}"{{address}}", {{/each}}]
retry_interval = "1s"
disable_update_check = true
service {
  name = "web"
  port = 8500
  check {
    tcp = "127.0.0.1:8500"
    interval = "2s"
  }
}
"""
CONSUL_SERVICES = f"""
try register curl -fs -m 5 -X PUT {CONSUL}/agent/service/register \
  -d '{{ "ID": "brief-'$turn'", "Name": "brief", "Check": {{ "TCP": "127.0.0.1:8500", "Interval": "1s" }} }}'
sleep 0.7
try deregister curl -fs -m 5 -X PUT {CONSUL}/agent/service/deregister/brief-$turn
sleep 0.2
"""
CONSUL_HEALTH = f"curl -fs {CONSUL}/health/node/$agent"
CONSUL_START = Change("agent-start", "start", f"{CONSUL_HEALTH} | grep 'Agent alive' | grep service:web")

ETCD_WATCHES = """
watch() {
  curl -sN -m 0.7 http://127.0.0.1:2379/v3/watch -d '{ "create_request": { "key": "'$(printf writer | base64)'" } }' | grep events
}
try watch watch
"""
ETCD_LEASES = """
grant() { lease=$(etcdctl lease grant 2 | cut -d' ' -f2) && etcdctl put --lease "$lease" "leased/$turn" x; }
try lease grant
sleep 0.4
# Every other lease expires.
[ $((turn % 2)) = 0 ] || try revoke etcdctl lease revoke "$lease"
"""

# The servers miss a client after 8 to 11 s, in place of 20 to 30.
NOMAD_HEARTBEATS = 'server {\n  min_heartbeat_ttl = "3s"\n  heartbeat_grace = "5s"\n}\n'
NOMAD_DRIVER = 'plugin "raw_exec" {\n  config {\n    enabled = true\n  }\n}\n'
NOMAD_JOB = """
submit() { # NAME COUNT
  nomad-api jobs -d '{ "Job": { "ID": "'$1'", "Type": "service", "Datacenters": ["*"], "TaskGroups": [{
    "Name": "main", "Count": '$2', "EphemeralDisk": { "SizeMB": 10 }, "Tasks": [{
      "Name": "main", "Driver": "raw_exec", "Config": { "command": "/bin/sleep", "args": ["infinity"] },
      "Resources": { "CPU": 50, "MemoryMB": 32 }, "LogConfig": { "Disabled": true, "MaxFiles": 1, "MaxFileSizeMB": 1 } }] }] } }'
}
runs() { [ "$(nomad-api "job/$1/allocations" | jq 'map(select(.ClientStatus == "running")) | length')" -ge "$2" ]; }
"""
NOMAD_JOBS = f"""{NOMAD_JOB}
try submit submit brief-$turn 1
for _ in $(seq 20); do sleep 0.5; runs brief-$turn 1 && echo placed 0 && break; done
try stop nomad-api "job/brief-$turn?purge=$([ $((turn % 2)) = 0 ] && echo true || echo false)" -X DELETE
sleep 1
"""
NOMAD_WEB = f"runs web {len(AGENTS)}"
NOMAD_STATUS = """nomad-api nodes | jq -r --arg name "$agent" '.[] | select(.Name == $name).Status' | grep -x"""

POSTGRES_LOCKS = """
try lock sql begin 'lock table turns' 'update turns set n = n + 1' 'select pg_sleep(0.05)' commit
sleep 0.2
try row-lock sql begin 'select from turns for update' 'select pg_sleep(0.05)' rollback
sleep 0.2
"""

VAULT_TOKENS = r"""
create() { token=$(vault-api auth/token/create -d '{ "ttl": "1m" }' | grep -o '"client_token":"[^"]*' | cut -d'"' -f4) && [ "$token" ]; }
try create create
sleep 0.3
try revoke vault-api auth/token/revoke -d "{ \"token\": \"$token\" }"
"""

CHURNS = {
    "consul": Churn(
        files={"/etc/consul.d/agent.hcl": {"hosts": "agents", "content": CONSUL_AGENT}},
        clients=[Client("services", host, ("register", "deregister"), CONSUL_SERVICES) for host in ["consul-2", *AGENTS]],
        changes=[
            Change("agent-kill", "sv once consul; sv kill consul", f"{CONSUL_HEALTH} | grep 'Agent not live'"),
            CONSUL_START,
            Change("agent-leave", "sv once consul; consul leave", f"{CONSUL_HEALTH} | grep -x '..'"),
            CONSUL_START,
        ],
    ),
    "etcd": Churn(
        clients=[
            *(Client("watches", host, ("watch",), ETCD_WATCHES) for host in (2, 3)),
            Client("leases", 2, ("lease", "revoke"), ETCD_LEASES),
        ],
    ),
    "nomad": Churn(
        files={
            "/etc/nomad.d/heartbeats.hcl": {"hosts": "nomad_servers", "content": NOMAD_HEARTBEATS},
            "/etc/nomad.d/driver.hcl": {"hosts": "agents", "content": NOMAD_DRIVER},
        },
        prepare=f"{NOMAD_JOB}\nsubmit web {len(AGENTS)}; till '{NOMAD_WEB}'",
        clients=[Client("jobs", 2, ("submit", "placed", "stop"), NOMAD_JOBS)],
        changes=[
            Change("agent-stop", "sv -w 60 stop nomad", f"{NOMAD_JOB}{NOMAD_STATUS} down && {NOMAD_WEB}"),
            Change("agent-start", "start", f"{NOMAD_STATUS} ready"),
        ],
    ),
    "postgres": Churn(
        prepare="sql 'create table turns as select 0 as n'",
        clients=[
            *(Client(f"locks-{number}", 1, ("lock", "row-lock"), POSTGRES_LOCKS) for number in (1, 2)),
            Client("reads", 2, ("read",), "try read sql 'select n, pg_sleep(0.05) from turns'; sleep 0.4"),
        ],
    ),
    "vault": Churn(clients=[Client("tokens", host, ("create", "revoke"), VAULT_TOKENS) for host in (2, 3)]),
}


@contextmanager
def healthy_cluster(binary: Path, name: str) -> Iterator[Cluster]:
    churn = CHURNS[name]
    with tempfile.TemporaryDirectory(prefix="refloat-kit.") as folder:
        kit = Path(folder, f"{name}-agents")
        kit.mkdir(mode=0o700)
        groups = {"agents": {"prefix": "agent", "count": len(AGENTS)}}
        (kit / "kit.yaml").write_text(json.dumps({"kit": kit.name, "extends": name, "groups": groups, "files": churn.files}))
        with cluster(binary, str(kit) if churn.files else name, SERVERS, ["--systemd"] if name == "postgres" else []) as lab:
            made = Cluster(lab, name, 0)
            for agent in AGENTS if churn.changes else []:
                wait_until_seen(made, churn.changes[-1], agent)
            made.run(churn.prepare, 1, PATIENCE)
            yield made


def wait_until_seen(servers: Cluster, change: Change, agent: str) -> None:
    servers.run(f"agent={agent}; seen() {{ {change.seen}; }}; till seen", 1, PATIENCE)


@dataclass
class Agents:
    """Changes one agent at a time. Each state lasts until a diagnosis has begun in it, and has ended."""

    servers: Cluster
    changes: list[Change]
    done: list[str] = field(default_factory=list)
    diagnoses: int = 0
    is_over: bool = False
    news: Condition = field(default_factory=Condition)

    def come_and_go(self) -> None:
        pairs = zip(self.changes[::2], self.changes[1::2], strict=True)
        for agent, pair in zip(cycle(AGENTS), cycle(pairs)):
            for change in pair:
                self.servers.run(change.script, agent, PATIENCE)
                wait_until_seen(self.servers, change, agent)
                if not self.hold():
                    return
                self.done.append(change.kind)

    def hold(self) -> bool:
        """Returns whether the diagnoses go on."""
        with self.news:
            enough = self.diagnoses + 2
            self.news.wait_for(lambda: self.is_over or self.diagnoses >= enough)
            return not self.is_over

    def tell(self, *, is_over: bool) -> None:
        with self.news:
            self.diagnoses += 1
            self.is_over = is_over
            self.news.notify()


def alarms_of(found: dict[str, Any]) -> list[str]:
    whys = [f"{host['server']}: {host['why']}" for host in found["hosts"] if OF_FILES.search(host.get("why") or "")]
    if found["state"] == "healthy" and not whys:
        return []
    return [f"{found['state']}: {found['summary']}", *(json.dumps(cause) for cause in found["causes"]), *whys]


def raises_alarm(servers: Cluster, file: Path, remarks: Counter[str]) -> bool:
    """Diagnoses once. An alarm is printed, and kept in the file. `remarks` counts each `why` of the other diagnoses."""
    said = servers.lab.inside("diagnose", "-i", servers.lab.inventory, "--output", "json", check=False)
    try:
        found = json.loads(said)
        lines = alarms_of(found)
    except (ValueError, KeyError):
        lines = [f"no diagnosis: {said[:500]!r}"]
    if lines:
        file.write_text(said)
        print(f"ALARM {file}", *lines, sep="\n  ", flush=True)
    else:
        remarks.update(host["why"] for host in found["hosts"] if host.get("why"))
    return bool(lines)


def one_system(servers: Cluster, count: int, folder: Path) -> bool:
    """Returns whether all is well."""
    name, churn, writes = servers.name, CHURNS[servers.name], writer(servers.name)
    clients, agents = [writes, *churn.clients], Agents(servers, churn.changes)
    for client in clients:
        client.start(servers)
    began, before = time.monotonic(), [client.successes(servers) for client in clients]

    def progress() -> tuple[Counter[str], list[str]]:
        """Returns the successes since the first diagnosis, and the kinds that have none."""
        total = Counter(agents.done)
        idle = sorted({change.kind for change in churn.changes} - set(total))
        for client, earlier in zip(clients, before, strict=True):
            since = client.successes(servers) - earlier
            total += since
            idle += [f"{kind} on host {client.host}" for kind in client.kinds if not since[kind]]
        return total, idle

    alarms: list[bool] = []
    remarks: Counter[str] = Counter()
    pauses, written = 0, before[0]
    with ThreadPoolExecutor() as pool:
        changing, deadline = pool.submit(agents.come_and_go), began + PATIENCE
        try:
            while len(alarms) < count or (time.monotonic() < deadline and progress()[1]):
                alarms.append(raises_alarm(servers, folder / f"{name}-{len(alarms) + 1}.json", remarks))
                agents.tell(is_over=False)
                earlier, written = written, writes.successes(servers)
                pauses += written == earlier
                if changing.done():
                    changing.result()
            total, idle = progress()
            rate = total["write"] / (time.monotonic() - began)
        finally:
            agents.tell(is_over=True)
        changing.result()

    faults = [f"no success of {kind}" for kind in idle]
    if pauses or rate < LEAST_WRITES_PER_SECOND:
        faults.append(f"the writer was too slow, or paused: {pauses} diagnoses had no write")
    counts = ", ".join(f"{kind} {number}" for kind, number in sorted(total.items()))
    print(f"{name}: {sum(alarms)} alarms in {len(alarms)} diagnoses; {rate:.0f} writes a second; {counts}", flush=True)
    for remark, number in remarks.most_common():
        print(f"  no alarm, {number} times: {remark}", flush=True)
    for fault in faults:
        print(f"FAILED {name}: {fault}", flush=True)
    return not faults and not any(alarms)


def main() -> None:
    target = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
    parser = argparse.ArgumentParser(description=__doc__)
    binary = os.environ.get("REFLOAT_BIN") or target / "release/refloat"
    parser.add_argument("refloat", type=Path, nargs="?", default=binary, help="the binary; by default REFLOAT_BIN")
    parser.add_argument("--systems", nargs="+", default=list(SYSTEMS), choices=list(SYSTEMS))
    parser.add_argument("--count", type=int, default=30, help="the least diagnoses of each system")
    parser.add_argument("--keep", type=Path, default=target / "nightly/false-alarms", metavar="FOLDER", help="for the JSON of alarms")
    args = parser.parse_args()
    if args.count < 1:
        parser.error("--count must be at least 1")
    args.keep.mkdir(parents=True, exist_ok=True)
    failed = []
    for name in args.systems:
        for old in args.keep.glob(f"{name}-[0-9]*.json"):
            old.unlink()
        try:
            with healthy_cluster(args.refloat.resolve(), name) as servers:
                if not one_system(servers, args.count, args.keep):
                    failed.append(name)
        # A broken lab does not keep the other systems from their turn.
        except SystemExit as error:
            print(f"FAILED {name}: {error}", flush=True)
            failed.append(name)
    if failed:
        raise SystemExit(f"failed: {', '.join(failed)}")


if __name__ == "__main__":
    main()
