"""Times each system's main recovery with much data, on the disk of the temporary folder.

The servers have their product's default settings for snapshots. All hosts but one lose power. refloat recovers it, and then a
bare script, which keeps a plain, synced copy and follows the maker's guide. Both begin with the same files, and are timed to
the first accepted write; refloat from the start of `diagnose`.
"""

import argparse
import json
import statistics
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from outage import CONNECT_TIMEOUT, Lab, cluster, recover, row

SIZES = ["consul:100", "etcd:100", "nomad:100", "postgres:100", "vault:100", "consul:1000", "etcd:1000"]
# The limit is the connect timeout, these seconds, and so many times the script.
SECONDS, SCRIPTS = 3, 1.25
MEMORY_MB = 200
VALUE_BYTES = 16_000

# Precedes each script.
SHELL = r"""
address=$(hostname -I | cut -d' ' -f1)
many='-Z --parallel-max 32 --no-progress-meter --retry 5 --retry-all-errors'
till() { until eval "$1" >/dev/null 2>&1; do sleep 0.2; done; }
halt() { sv down "$name"; sv kill "$name"; till "! pgrep -x $name"; }
start() { sv up "$name"; }
keep() { cp -a "$data" "$data.copy"; sync -f "$data.copy"; }
peers() { printf '[{ "id": "%s", "address": "%s:%s" }]' "$1" "$address" "$2" >"$data/raft/peers.json"; }
"""


@dataclass(frozen=True)
class System:
    """The scripts for one product. `fill` stores `$value` `$count` times."""

    data: str
    fill: str
    write: str
    has_all: str
    is_down: str
    by_hand: str
    defaults: str = ""
    shell: str = ""
    hosts: int = 3


CONSUL = "http://127.0.0.1:8500/v1"
SYSTEMS = {
    "consul": System(
        data="/var/lib/consul",
        fill=f'curl -fs $many "{CONSUL}/kv/large/[1-$count]" -X PUT -d "$value"',
        write=f"curl -fs -m 1 -X PUT -d x {CONSUL}/kv/bench",
        has_all=f"curl -fs {CONSUL}/kv/large/$count?stale",
        is_down=f"curl -fs {CONSUL}/status/leader | grep -x ..",
        by_hand='halt; keep; peers "$(cat "$data/node-id")" 8300; start',
    ),
    "etcd": System(
        data="/var/lib/etcd/default",
        defaults="sed -i 's/--quota-backend-bytes.*/--quota-backend-bytes=8000000000/' /etc/etcd/start-etcd",
        fill="""curl -fs $many "http://127.0.0.1:2379/v3/kv/put?[1-$count]" \
            -d "{ \\"key\\": \\"YmlnIQ==\\", \\"value\\": \\"$(printf %s "$value" | base64 -w0)\\" }" """,
        write="""curl -fs -m 1 http://127.0.0.1:2379/v3/kv/put -d '{ "key": "eA==" }'""",
        has_all="""[ "$(etcdctl get --consistency=s big! -w fields | sed -n 's/^"Version" : //p')" -ge "$count" ]""",
        is_down="curl -fs -m 1 http://$address:2380/version && ! etcdctl get x",
        by_hand="""halt; keep; rm -r "$data"
            etcdctl snapshot restore "$data.copy/member/snap/db" --skip-hash-check --data-dir "$data" --name etcd-3 \
              --initial-cluster "etcd-3=http://$address:2380" --initial-advertise-peer-urls "http://$address:2380"
            chown -R etcd: "$data"; start""",
    ),
    "nomad": System(
        data="/var/lib/nomad/server",
        defaults="sed -i /raft_/d /etc/nomad.d/server.hcl",
        fill="""nomad-api "var/large/[1-$count]" $many -X PUT -d "{ \\"Items\\": { \\"is\\": \\"$value\\" } }" """,
        write="""nomad-api var/bench -m 1 -X PUT -d '{ "Items": { "is": "x" } }'""",
        has_all='nomad-api "var/large/$count?stale"',
        is_down="nomad-api status/leader?stale | grep -x ..",
        by_hand='halt; keep; peers "$(cat "$data/node-id")" 4647; start',
    ),
    "postgres": System(
        data="/var/lib/postgresql/15/main",
        hosts=2,
        shell="halt() { systemctl stop postgresql@15-main; }; start() { systemctl start postgresql@15-main; }",
        fill="""sql "create table large as select '$value' from generate_series(1, $count)" """,
        write="sql 'insert into notes values (0)'",
        has_all="""[ "$(sql 'select count(*) from large')" = "$count" ]""",
        is_down="sql 'select 1' && [ -z \"$(sql 'select 1 from pg_stat_wal_receiver where status = $$streaming$$')\" ]",
        by_hand="keep; sql 'select pg_promote()'",
    ),
    "vault": System(
        data="/var/lib/vault",
        defaults="sed -i '/snapshot_\\|trailing_/d' /etc/vault.d/vault.hcl",
        shell="""start() {
            sv up vault; till 'vault-api sys/seal-status'
            for key in $keys; do vault-api sys/unseal -d "{ \\"key\\": \\"$key\\" }"; done
        }""",
        fill="""vault-api "secret/large/[1-$count]" $many -d "{ \\"value\\": \\"$value\\" }" """,
        write="""vault-api secret/bench -m 1 -d '{ "value": "x" }'""",
        has_all='grep -q "large/$count" "$data/vault.db"',
        is_down="""vault-api sys/leader | grep '"is_self":false'""",
        by_hand="halt; keep; peers vault-3 8201; start",
    ),
}


@dataclass(frozen=True)
class Cluster:
    lab: Lab
    name: str
    megabytes: int

    @property
    def system(self) -> System:
        return SYSTEMS[self.name]

    @property
    def keys(self) -> list[str]:
        if self.name != "vault":
            return []
        made = json.loads((self.lab.folder / "lab/values.json").read_text())
        return [key["secret"] for key in made["values"]["init"]["map"]["keys"]["list"][:3]]

    def run(self, script: str, host: int | str | None = None, seconds: int = 1200) -> str:
        """Runs a script as root, on a server by its number or a host by its name. The default is the last server, which survives."""
        count = self.megabytes * 1_000_000 // VALUE_BYTES
        names = f"name={self.name} data={self.system.data} count={count} keys='{' '.join(self.keys)}'"
        script = f"{{\n{names}\n{SHELL}\n{self.system.shell}\n{script}\n}} </dev/null\n"
        name = host if isinstance(host, str) else f"{self.name}-{host or self.system.hosts}"
        return self.lab.lab("ssh", name, f"sudo -n timeout {seconds} sh -es", stdin=script)

    def wait(self, command: str, host: int | None = None) -> float:
        self.run(f"holds() {{ {command}; }}; till holds", host)
        return time.monotonic()

    def use_defaults(self) -> None:
        """Gives the servers their product's settings for snapshots, and waits for a write."""
        system = self.system
        for host in range(1, system.hosts + 1 if system.defaults else 1):
            self.run(f"{system.defaults}; halt; start", host)
        self.wait(system.write, 1)

    def fill(self) -> None:
        self.run(f"value=$(head -c {VALUE_BYTES * 3 // 4} /dev/urandom | base64 -w0); {self.system.fill} >/dev/null", 1)
        self.wait(self.system.has_all)

    def cut_power(self) -> None:
        """Leaves only the last host, and waits until it has no leader."""
        for host in range(1, self.system.hosts):
            self.lab.lab("break", "power-off", f"{self.name}-{host}")
        self.wait(self.system.is_down)

    def on_disk(self) -> int:
        """The MB in the survivor's data folder."""
        return int(self.run('du -s -BMB "$data"').split("MB")[0])

    def break_down(self) -> int:
        """Fills the cluster, and cuts the power. Returns the MB in the survivor's data folder."""
        self.fill()
        self.cut_power()
        self.run('pkill -STOP -x $name; cp -a "$data" /var/outage; pkill -CONT -x $name')
        return self.on_disk()

    def reset(self) -> None:
        self.run('halt; rm -rf "$data" "$data".*; cp -a /var/outage "$data"; start')
        self.wait(self.system.is_down)

    def time(self, *, by_hand: bool) -> tuple[float, int]:
        """Returns the seconds to the first write, and the peak of refloat's memory in MB."""
        self.run('sync -f "$data"')
        pool, memory = ThreadPoolExecutor(), 0
        written, began = pool.submit(self.wait, self.system.write), time.monotonic()
        if by_hand:
            self.run(self.system.by_hand)
        else:
            memory = recover(self.lab, self.keys)
        took = written.result() - began
        self.run(self.system.has_all)
        return took, memory


@contextmanager
def empty_cluster(binary: Path, name: str, megabytes: int) -> Iterator[Cluster]:
    """A lab on disk, which `fill` brings to that size."""
    options = ["--on-disk", *(["--systemd"] if name == "postgres" else [])]
    with cluster(binary, name, SYSTEMS[name].hosts, options) as lab:
        empty = Cluster(lab, name, megabytes)
        empty.use_defaults()
        yield empty


def one_round(binary: Path, name: str, megabytes: int) -> tuple[int, float, int, float]:
    """Returns the MB on disk, the seconds and the memory of refloat, and the seconds of the script."""
    with empty_cluster(binary, name, megabytes) as broken:
        on_disk = broken.break_down()
        run, memory = broken.time(by_hand=False)
        broken.reset()
        return on_disk, run, memory, broken.time(by_hand=True)[0]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("refloat", type=Path, help="the binary")
    parser.add_argument("--rounds", type=int, default=3, help="the median counts")
    parser.add_argument("--sizes", nargs="+", default=SIZES, metavar="SYSTEM:MB")
    args = parser.parse_args()
    print(f"\n{'data (MB on disk)':30}{'median s':>8}   {'compared':32}limit")
    for name, megabytes in (size.split(":") for size in args.sizes):
        rounds = [one_round(args.refloat.resolve(), name, int(megabytes)) for _ in range(args.rounds)]
        sizes, runs, memories, scripts = zip(*rounds, strict=True)
        script, run, memory = statistics.median(scripts), statistics.median(runs), max(memories)
        limit = CONNECT_TIMEOUT + SECONDS + SCRIPTS * script
        compared = f"script {script:.1f} s; memory {memory} MB"
        row(f"{name}: {megabytes} MB ({max(sizes)})", run, compared, f"{limit:.1f} s", met=run <= limit and memory < MEMORY_MB)


if __name__ == "__main__":
    main()
