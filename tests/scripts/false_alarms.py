"""Diagnoses healthy labs under writes, while clients come and go, and fails on each alarm. Needs root.

An alarm is any state but `healthy`, or a host's `why` that speaks of unreadable or corrupt files. The diagnoses go on beyond
their count until each kind of change has succeeded during them.
"""

import json
import re
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from itertools import cycle
from pathlib import Path
from threading import Condition
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "benches"))

from clients import WRITERS, WRITES_PER_SECOND, Client
from labs import (
    CONSUL_AGENT,
    CONSUL_TOKEN,
    CONSUL_TOKEN_FILE,
    NOMAD_DRIVER,
    PATIENCE,
    Question,
    Setup,
    agent_group,
    parser_of,
    try_each,
)
from large import CONSUL, Cluster

OF_FILES = re.compile(
    r"unread|(not|n't)( be)? (read|open)|damage|corrupt|\btorn\b|checksum|no valid|not a database|missing|no such file"
    r"|lost entries|has no data",
    re.IGNORECASE,
)
AGENTS = ["agent-1", "agent-2", "agent-3"]
# A writer below this share of its pace has not really run.
LEAST_SHARE = 1 / 4


@dataclass(frozen=True)
class Change:
    """A script for an agent, and the condition on a server that shows it. `$agent` is the agent's name there."""

    kind: str
    script: str
    seen: str


@dataclass(frozen=True)
class Churn:
    """A lab, and what comes and goes in it. The diagnoses take turns among `questions`. `writes` replaces the system's writer."""

    setup: Setup
    clients: list[Client] = field(default_factory=list)
    changes: list[Change] = field(default_factory=list)
    questions: tuple[Question, ...] = (Question(),)
    writes: str = ""
    writes_per_second: int = WRITES_PER_SECOND


def with_agents(files: dict[str, dict[str, str]]) -> dict[str, Any]:
    return {"groups": agent_group(len(AGENTS)), "files": files}


def with_and_without(*tokens: str) -> tuple[Question, ...]:
    return Question(), Question(without=tokens)


CONSUL_WEB = """
service {
  name = "web"
  port = 8500
  check {
    tcp = "127.0.0.1:8500"
    interval = "2s"
  }
}
"""
# The sleeps in the clients set their pace.
CONSUL_SERVICES = f"""
try register curl -fs -m 5 -X PUT {CONSUL}/agent/service/register \
  -d '{{ "ID": "brief-'$turn'", "Name": "brief", "Check": {{ "TCP": "127.0.0.1:8500", "Interval": "1s" }} }}'
sleep 0.7
try deregister curl -fs -m 5 -X PUT {CONSUL}/agent/service/deregister/brief-$turn
sleep 0.2
"""
CONSUL_HEALTH = f"curl -fs {CONSUL}/health/node/$agent"
CONSUL_START = Change("agent-start", "start", f"{CONSUL_HEALTH} | grep 'Agent alive' | grep service:web")
CONSUL_AS_ADMIN = '-H "X-Consul-Token: $(cat /etc/consul.d/token)"'
CONSUL_TLS_WRITES = f"{WRITERS['consul']} {CONSUL_AS_ADMIN} --cacert /etc/consul.d/ca.pem".replace(CONSUL, "https://127.0.0.1:8501/v1")
CONSUL_REMOTE_WRITES = f'try remote-write curl -fs -m 5 {CONSUL_AS_ADMIN} -X PUT -d x "{CONSUL}/kv/remote?dc=$dc"; sleep 0.5'
CONSUL_SECONDARY = """
datacenter = "dc2"
server = true
bootstrap_expect = 1
node_name = "{{host.name}}"
bind_addr = "{{host.address}}"
retry_join_wan = [{{#each groups.consul_servers}}"{{address}}", {{/each}}]
retry_interval_wan = "1s"
disable_update_check = true
"""
CONSUL_FEDERATION = """
primary_datacenter = "dc1"
connect { enabled = true }
acl {
  enabled = true
  default_policy = "deny"
  enable_token_replication = true
  tokens {
    master = "{{values.token}}"
    agent = "{{values.token}}"
    replication = "{{values.token}}"
  }
}
"""
CONSUL_DATACENTERS = {
    "groups": {"secondary": {"prefix": "secondary", "count": 1}},
    "files": {
        "/etc/consul.d/secondary.hcl": {"hosts": "secondary", "content": CONSUL_SECONDARY},
        "/etc/consul.d/federation.hcl": {"content": CONSUL_FEDERATION},
        **CONSUL_TOKEN_FILE,
    },
    **CONSUL_TOKEN,
}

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
NOMAD_PREPARE = f"""{NOMAD_JOB}
ready() {{ [ "$(nomad-api nodes | jq 'map(select(.Status == "ready")) | length')" = {len(AGENTS)} ]; }}
till ready; submit web {len(AGENTS)}; till '{NOMAD_WEB}'
"""
NOMAD_FILES = {
    "/etc/nomad.d/heartbeats.hcl": {"hosts": "nomad_servers", "content": NOMAD_HEARTBEATS},
    "/etc/nomad.d/driver.hcl": {"hosts": "agents", "content": NOMAD_DRIVER},
}
NOMAD_STATUS = """nomad-api nodes | jq -r --arg name "$agent" '.[] | select(.Name == $name).Status' | grep -x"""

POSTGRES_TURNS = "sql 'create table turns as select 0 as n'"
POSTGRES_LOCKS = """
try lock sql begin 'lock table turns' 'update turns set n = n + 1' 'select pg_sleep(0.05)' commit
sleep 0.2
try row-lock sql begin 'select from turns for update' 'select pg_sleep(0.05)' rollback
sleep 0.2
"""
POSTGRES_CLIENTS = [
    *(Client(f"locks-{number}", 1, ("lock", "row-lock"), POSTGRES_LOCKS) for number in (1, 2)),
    Client("reads", 2, ("read",), "try read sql 'select n, pg_sleep(0.05) from turns'; sleep 0.4"),
]

VAULT_TOKENS = r"""
create() { token=$(vault-api auth/token/create -d '{ "ttl": "1m" }' | grep -o '"client_token":"[^"]*' | cut -d'"' -f4) && [ "$token" ]; }
try create create
sleep 0.3
try revoke vault-api auth/token/revoke -d "{ \"token\": \"$token\" }"
"""

CHURNS = {
    "consul": Churn(
        Setup("consul", more=with_agents({"/etc/consul.d/agent.hcl": {"hosts": "agents", "content": CONSUL_AGENT + CONSUL_WEB}})),
        clients=[Client("services", host, ("register", "deregister"), CONSUL_SERVICES) for host in ["consul-2", *AGENTS]],
        changes=[
            Change("agent-kill", "sv once consul; sv kill consul", f"{CONSUL_HEALTH} | grep 'Agent not live'"),
            CONSUL_START,
            Change("agent-leave", "sv once consul; consul leave", f"{CONSUL_HEALTH} | grep -x '..'"),
            CONSUL_START,
        ],
    ),
    "etcd": Churn(
        Setup("etcd"),
        clients=[
            *(Client("watches", host, ("watch",), ETCD_WATCHES) for host in (2, 3)),
            Client("leases", 2, ("lease", "revoke"), ETCD_LEASES),
        ],
    ),
    "nomad": Churn(
        Setup("nomad", more=with_agents(NOMAD_FILES), prepare=NOMAD_PREPARE),
        clients=[Client("jobs", 2, ("submit", "placed", "stop"), NOMAD_JOBS)],
        changes=[
            Change("agent-stop", "sv -w 60 stop nomad", f"{NOMAD_JOB}{NOMAD_STATUS} down && {NOMAD_WEB}"),
            Change("agent-start", "start", f"{NOMAD_STATUS} ready"),
        ],
    ),
    "postgres": Churn(Setup("postgres", prepare=POSTGRES_TURNS), POSTGRES_CLIENTS),
    "vault": Churn(Setup("vault"), [Client("tokens", host, ("create", "revoke"), VAULT_TOKENS) for host in (2, 3)]),
    "consul-secure": Churn(
        Setup("consul", "consul-secure"),
        questions=with_and_without("CONSUL_HTTP_TOKEN", "CONSUL_RECOVERY_TOKEN"),
        writes=CONSUL_TLS_WRITES,
    ),
    "consul-datacenters": Churn(
        Setup("consul", more=CONSUL_DATACENTERS),
        [
            Client("remote", 2, ("remote-write",), f"dc=dc2; {CONSUL_REMOTE_WRITES}"),
            Client("remote", "secondary-1", ("remote-write",), f"dc=dc1; {CONSUL_REMOTE_WRITES}"),
        ],
        questions=tuple(
            Question(("consul", "-p", f"servers={group}"), without)
            for without in [(), ("CONSUL_HTTP_TOKEN",)]
            for group in ["consul_servers", "secondary"]
        ),
        writes=f"{WRITERS['consul']} {CONSUL_AS_ADMIN}",
    ),
    # The gateway refuses a certificate with a name, so each write costs a start of etcdctl.
    "etcd-secure": Churn(Setup("etcd", "etcd-secure"), writes='try write etcd-admin put writer "$turn"; sleep 0.2', writes_per_second=4),
    "nomad-secure": Churn(Setup("nomad", "nomad-secure"), questions=with_and_without("NOMAD_TOKEN")),
    "postgres-secure": Churn(Setup("postgres", "postgres-secure", prepare=POSTGRES_TURNS), POSTGRES_CLIENTS),
    "patroni": Churn(Setup("postgres", "patroni", prepare=POSTGRES_TURNS), POSTGRES_CLIENTS),
    "vault-no-token": Churn(Setup("vault"), questions=(Question(without=("VAULT_TOKEN",)),)),
}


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


def raises_alarm(servers: Cluster, question: Question, file: Path, remarks: Counter[str]) -> bool:
    """Diagnoses once. An alarm is printed, and kept in the file. `remarks` counts each `why` of the other diagnoses."""
    said = question.ask(servers)
    try:
        found = json.loads(said)
        lines = alarms_of(found)
    except (ValueError, KeyError):
        lines = [f"no diagnosis: {said[:500]!r}"]
    if lines:
        file.write_text(said)
        print(f"ALARM {file}, {question}", *lines, sep="\n  ", flush=True)
    else:
        remarks.update(host["why"] for host in found["hosts"] if host.get("why"))
    return bool(lines)


def one_lab(name: str, servers: Cluster, count: int, folder: Path) -> bool:
    """Returns whether all is well."""
    churn = CHURNS[name]
    writes, questions = Client("writer", 1, ("write",), churn.writes or WRITERS[servers.name]), cycle(churn.questions)
    clients, agents = [writes, *churn.clients], Agents(servers, churn.changes)
    for agent in AGENTS if churn.changes else []:
        wait_until_seen(servers, churn.changes[-1], agent)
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
                alarms.append(raises_alarm(servers, next(questions), folder / f"{name}-{len(alarms) + 1}.json", remarks))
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
    if pauses or rate < LEAST_SHARE * churn.writes_per_second:
        faults.append(f"the writer was too slow, or paused: {pauses} diagnoses had no write")
    counts = ", ".join(f"{kind} {number}" for kind, number in sorted(total.items()))
    print(f"{name}: {sum(alarms)} alarms in {len(alarms)} diagnoses; {rate:.0f} writes a second; {counts}", flush=True)
    for remark, number in remarks.most_common():
        print(f"  no alarm, {number} times: {remark}", flush=True)
    for fault in faults:
        print(f"FAILED {name}: {fault}", flush=True)
    return not faults and not any(alarms)


def main() -> None:
    parser = parser_of(__doc__, "false-alarms")
    parser.add_argument("--systems", nargs="+", default=list(CHURNS), choices=list(CHURNS), help="the labs")
    parser.add_argument("--count", type=int, default=30, help="the least diagnoses of each lab")
    args = parser.parse_args()
    if args.count < 1:
        parser.error("--count must be at least 1")
    args.keep.mkdir(parents=True, exist_ok=True)

    def passes(name: str) -> bool:
        for old in args.keep.glob(f"{name}-[0-9]*.json"):
            old.unlink()
        with CHURNS[name].setup.started(args.refloat.resolve()) as servers:
            return one_lab(name, servers, args.count, args.keep)

    try_each(args.systems, passes)


if __name__ == "__main__":
    main()
