"""The faults of unknown_faults.py: ten for each system, for which docs/causes.md has no cause of their own.

Each leaves a trace on a host that refloat asks: in a log, in its settings, or in the API. Do not add a cause to pass one.
"""

from dataclasses import dataclass, field
from typing import Literal

from labs import (
    CONSUL_AGENT,
    CONSUL_TOKEN,
    CONSUL_TOKEN_FILE,
    NOMAD_DRIVER,
    Question,
    Setup,
    agent_group,
)

Place = Literal["leader", "follower", "servers", "agent", "lab"]


@dataclass(frozen=True)
class Fault:
    """`breaks` and `mends` are scripts for `place`, or for `lab` the words of `lab break`. All know `$leader` and `$follower`.

    `missed` says why a diagnosis cannot see the fault. The test then fails if one does.
    """

    name: str
    place: Place
    breaks: str
    client: str
    mends: str
    missed: str = ""


@dataclass(frozen=True)
class Target:
    """A lab with its faults. `shell` precedes each script, and `leads` succeeds only on the leader."""

    setup: Setup
    shell: str
    leads: str
    faults: list[Fault]
    clients_on: Place = "follower"
    question: Question = field(default_factory=Question)
    log: str = "/var/log/$name/current"


# Precedes the shell of each system. `restore` undoes `edit`, which takes a script of sed, and `remove` undoes `add`.
SHELL = """
added=/etc/$name.d/zz-fault.hcl
apply() { halt; start; }
edit() { cp -p "$1" /var/tmp/sound; echo "$1" >/var/tmp/edited; sed -i "$2" "$1"; apply; }
restore() { cp -p /var/tmp/sound "$(cat /var/tmp/edited)"; apply; }
add() { printf '%s\\n' "$1" >$added; apply; }
remove() { rm $added; apply; }
unique() { date +%s%N; }
"""

CONSUL_ACLS = """
primary_datacenter = "dc1"
connect { enabled = true }
acl {
  enabled = true
  default_policy = "deny"
  token_ttl = "1s"
  policy_ttl = "1s"
  tokens {
    master = "{{values.token}}"
    agent = "{{#if (in "agents" host.groups)}}aaaaaaaa-0000-0000-0000-000000000001{{else}}{{values.token}}{{/if}}"
  }
}
"""
CONSUL_SHELL = r"""
api() { path=$1; shift; curl -fsS -m 8 -H "X-Consul-Token: $token" "$@" "http://127.0.0.1:8500/v1/$path"; }
admin() { token=$(cat /etc/consul.d/token); api "$@"; }
app() { token=aaaaaaaa-0000-0000-0000-000000000002; api "$@"; }
rights() { # POLICY ACCESS RESOURCE...
  policy=$1 access=$2; shift 2
  id=$(admin acl/policies | jq -r --arg name $policy '.[] | select(.Name == $name) | "/" + .ID')
  printf "%s_prefix \"\" { policy = \"$access\" }\n" "$@" | jq -Rs --arg name $policy '{ Name: $name, Rules: . }' |
    admin acl/policy$id -X PUT -d @-
}
issue() { # POLICY NUMBER
  admin acl/token -X PUT -d '{ "AccessorID": "bbbbbbbb-0000-0000-0000-00000000000'$2'",
    "SecretID": "aaaaaaaa-0000-0000-0000-00000000000'$2'", "Policies": [{ "Name": "'$1'" }] }'
}
signs() { admin connect/ca/configuration | jq ".Config.CSRMaxPerSecond = $1" | admin connect/ca/configuration -X PUT -d @-; }
put() { app kv/app -X PUT -d x; }
resolve() { busybox nslookup -type=a consul.service.consul 127.0.0.1:8600 | grep '^Address: 10'; }
lock() { app session/create -X PUT -d '{ "TTL": "15s", "Checks": [] }'; }
register() { app agent/service/register -X PUT -d '{ "ID": "'$(unique)'", "Name": "app" }'; }
"""
CONSUL_PREPARE = f"""{CONSUL_SHELL}
till 'rights app write key session service'; rights agent write node service; rights dns read node service
issue agent 1; issue app 2
admin acl/token/00000000-0000-0000-0000-000000000002 -X PUT -d '{{ "Policies": [{{ "Name": "dns" }}] }}'
"""
CONSUL_FILES = {
    "/etc/consul.d/agent.hcl": {"hosts": "agents", "content": CONSUL_AGENT},
    "/etc/consul.d/acls.hcl": {"content": CONSUL_ACLS},
    **CONSUL_TOKEN_FILE,
}
CONSUL = Target(
    Setup("consul", more={"groups": agent_group(1), "files": CONSUL_FILES, **CONSUL_TOKEN}, prepare=CONSUL_PREPARE),
    CONSUL_SHELL,
    leads='admin status/leader | grep "$address:"',
    clients_on="agent",
    question=Question(("consul", "-p", "servers=consul_servers,agent-1")),
    faults=[
        Fault("rpc-blocked", "lab", "drop agent-1 / $servers 8300", "put", "heal"),
        Fault("token-deleted", "leader", "admin acl/token/bbbbbbbb-0000-0000-0000-000000000002 -X DELETE", "put", "issue app 2"),
        Fault("writes-denied", "leader", "rights app read key", "put", "rights app write key session service"),
        Fault("dns-denied", "leader", "rights dns deny node service", "resolve", "rights dns read node service"),
        Fault("ca-throttled", "leader", "signs 0.0001", "app agent/connect/ca/leaf/app-$(unique)", "signs 50"),
        Fault("services-unwritable", "agent", "chmod 500 $data/services", "register", "chmod 700 $data/services"),
        Fault("snapshots-unwritable", "servers", "chmod 500 $data/raft/snapshots", "put && admin snapshot", "chmod 755 $data/raft/snapshots"),
        Fault("endpoint-blocked", "agent", """add 'http_config { block_endpoints = ["/v1/kv"] }'""", "put", "remove"),
        Fault("writers-restricted", "agent", """add 'http_config { allow_write_http_from = ["127.0.0.2/32"] }'""", "put", "remove"),
        Fault("sessions-too-short", "servers", """add 'session_ttl_min = "1h"'""", "lock", "remove"),
    ],
)

ETCD_SHELL = r"""
flag() { edit /etc/etcd/start-etcd "\$s|\$| $1|"; }
admin() { etcdctl --user "root:$(cat /etc/etcd/root)" "$@"; }
app() { timeout -s KILL 8 etcdctl --user app:sound "$@"; }
password() { echo $1 | admin user passwd app --interactive=false; }
grant() { admin role grant-permission app --prefix $1 ''; }
put() { app put app x; }
renew() { app lease keep-alive --once "$(app lease grant 60 | cut -d' ' -f2)"; }
transact() { printf '\nput a x\nput b x\n\n\n' | app txn; }
look_back() { revision=$(app put app x -w json | jq -e .header.revision) && put && sleep 4 && app get app --rev $revision; }
http() { path=$1; shift; curl -fsS -m 8 "$@" "http://127.0.0.1:2379/v3/$path"; }
login() { token=$(http auth/authenticate -d '{ "name": "app", "password": "sound" }' | jq -er .token) && [ "$token" ]; }
post() { http kv/put -H "Authorization: $token" -d '{ "key": "eA==" }'; }
"""
ETCD_PREPARE = f"""{ETCD_SHELL}
etcdctl user add "root:$(cat /etc/etcd/root)"; etcdctl user add app:sound; etcdctl role add app; etcdctl user grant-role app app
etcdctl auth enable; grant readwrite
"""
ETCD_KIT = {
    "values": {"password": {"run": "cat /proc/sys/kernel/random/uuid"}, "key": {"run": "openssl genrsa 2048 | openssl rsa -pubout"}},
    "env": {"ETCDCTL_PASSWORD": "{{values.password}}"},
    "files": {"/etc/etcd/root": {"content": "{{values.password}}", "mode": "0600"}, "/etc/etcd/jwt.pub": {"content": "{{values.key}}\n"}},
}
ETCD = Target(
    Setup("etcd", more=ETCD_KIT, prepare=ETCD_PREPARE),
    ETCD_SHELL,
    leads="curl -fsS http://127.0.0.1:2379/metrics | grep -x 'etcd_server_is_leader 1'",
    faults=[
        Fault("peer-port-blocked", "lab", "drop $follower / $leader 2380", "renew", "heal"),
        Fault("writes-denied", "leader", "grant read", "put", "grant readwrite"),
        Fault("password-changed", "leader", "password other", "put", "password sound"),
        Fault("transactions-limited", "follower", "flag --max-txn-ops=1", "transact", "restore"),
        Fault("streams-limited", "follower", "flag --max-concurrent-streams=1", "app lock $(unique) true", "restore"),
        Fault("tokens-expire", "follower", "flag --auth-token-ttl=1", "login && sleep 3 && post", "restore"),
        Fault("tokens-unsigned", "follower", "flag --auth-token=jwt,pub-key=/etc/etcd/jwt.pub,sign-method=RS256", "put", "restore"),
        Fault("hosts-restricted", "follower", "flag --host-whitelist=$follower", "login && post", "restore"),
        Fault("gateway-off", "follower", "flag --enable-grpc-gateway=false", "login && post", "restore"),
        Fault("history-compacted", "servers", "flag --auto-compaction-retention=1s", "look_back", "restore"),
    ],
)

NOMAD_SHELL = r"""
driver() { add "$(printf 'plugin "raw_exec" {\n config {\n enabled = %s\n %s\n }\n}' "$1" "${2-}")"; }
store() { nomad-api var/app -X PUT -d '{ "Items": { "is": "x" } }'; }
drop_key() { # A new one, since the first has signed the identity of the agent.
  nomad-api operator/keyring/rotate -X PUT; till store
  key=$(nomad-api operator/keyring/keys | jq -r '.[] | select(.State == "active").KeyID')
  nomad-api operator/keyring/rotate -X PUT; nomad-api "operator/keyring/key/$key?force=true" -X DELETE
}
work() { # Runs a batch job to its end. The argument has more keys for its task.
  job=job-$(unique)
  nomad-api jobs -d '{ "Job": { "ID": "'$job'", "Type": "batch", "Datacenters": ["dc1"], "TaskGroups": [{
    "Name": "main", "Count": '${copies-1}', "EphemeralDisk": { "SizeMB": 10 }, "Networks": [{ "DynamicPorts": [{ "Label": "http" }] }],
    "RestartPolicy": { "Attempts": 0 }, "ReschedulePolicy": { "Attempts": 0 }, "Tasks": [{ '"${1-}"'
      "Name": "main", "Driver": "raw_exec", "Config": { "command": "/bin/true" }, "Resources": { "CPU": 50, "MemoryMB": 32 },
      "LogConfig": { "Disabled": true, "MaxFiles": 1, "MaxFileSizeMB": 1 } }] }] } }' || return
  for _ in $(seq 30); do
    sleep 0.5
    case $(nomad-api job/$job/allocations | jq -r '.[0].ClientStatus') in complete) return ;; failed) break ;; esac
  done
  false
}
render() { work '"Templates": [{ "EmbeddedTmpl": "{{ env \"NOMAD_DC\" }}", "DestPath": "local/dc" }],'; }
"""
NOMAD_FILES = {"/etc/nomad.d/driver.hcl": {"hosts": "agents", "content": NOMAD_DRIVER}}
NOMAD = Target(
    Setup("nomad", more={"groups": agent_group(1), "files": NOMAD_FILES}, prepare=f"{NOMAD_SHELL}\nstore"),
    NOMAD_SHELL,
    leads='nomad-api status/leader | grep "$address:"',
    question=Question(("nomad", "-p", "servers=nomad_servers,agent-1")),
    faults=[
        Fault("rpc-blocked", "lab", "drop agent-1 / $servers 4647", "work", "heal"),
        Fault("jobs-limited", "servers", "add 'server { job_max_count = 1 }'", "copies=2; work", "remove"),
        Fault("key-removed", "leader", "drop_key", "nomad-api var/app", "store"),
        Fault("allocations-unwritable", "agent", "chmod 500 /var/lib/nomad/alloc", "work", "chmod 711 /var/lib/nomad/alloc"),
        Fault("user-denied", "agent", """driver true 'denied_host_uids = "1-65534"'""", "work", "remove"),
        Fault("driver-off", "agent", "driver false", "work", "remove"),
        Fault("wrong-datacenter", "agent", """add 'datacenter = "dc-1"'""", "work", "remove"),
        Fault("cpu-reserved", "agent", "add 'client { reserved { cpu = 990 } }'", "work", "remove"),
        Fault("ports-reserved", "agent", """add 'client { reserved { reserved_ports = "20000-32000" } }'""", "work", "remove"),
        Fault("function-denied", "agent", """add 'client { template { function_denylist = ["env"] } }'""", "render", "remove"),
    ],
)

POSTGRES_SHELL = r"""
etc=/etc/postgresql/15/main
apply() { systemctl reload postgresql@15-main; }
added=$etc/conf.d/fault.conf
sequence() { sql "select setval('orders_id_seq', $1)"; }
mode() { chmod $1 "$data/$(sql "select pg_relation_filepath('orders')")"; }
app() { timeout 8 /usr/lib/postgresql/15/bin/psql -Xq -h $leader -U app postgres -c "$1"; }
order() { app 'insert into orders default values'; }
report() { app 'select count(*) from (select from generate_series(1, 300000) n order by -n) sorted'; }
"""
POSTGRES_PREPARE = "sql 'create table orders (id serial)' 'grant all on orders, orders_id_seq to app'"
POSTGRES = Target(
    Setup("postgres", prepare=POSTGRES_PREPARE),
    POSTGRES_SHELL,
    leads="sql 'select pg_is_in_recovery()' | grep -x f",
    log="/var/log/postgresql/postgresql-15-main.log",
    faults=[
        Fault("port-blocked", "lab", "drop $follower / $leader 5432", "order", "heal"),
        Fault("hba-rejects", "leader", "edit $etc/pg_hba.conf '/ app /s/trust/reject/'", "order", "restore"),
        Fault("login-denied", "leader", "sql 'alter role app nologin'", "order", "sql 'alter role app login'"),
        Fault("writes-denied", "leader", "sql 'revoke insert on orders from app'", "order", "sql 'grant insert on orders to app'"),
        Fault("role-limited", "leader", "sql 'alter role app connection limit 0'", "order", "sql 'alter role app connection limit -1'"),
        Fault("short-timeout", "leader", "sql 'alter role app set statement_timeout = 1'", "report", "sql 'alter role app reset all'"),
        Fault("sequence-ends", "leader", "sequence 2147483647", "order", "sequence 1"),
        Fault("table-unreadable", "leader", "sql checkpoint; mode 0", "order", "mode 600"),
        Fault("no-temporary-files", "leader", "add 'temp_file_limit = 0'", "report", "remove"),
        Fault("library-missing", "leader", "add 'session_preload_libraries = gone'", "order", "remove"),
    ],
)

VAULT_SHELL = r"""
tls=/etc/vault.d/tls
listener() { edit /etc/vault.d/vault.hcl "/^listener/a $1"; }
want_certificate() { listener "tls_require_and_verify_client_cert = true\ntls_client_ca_file = \"$tls/ca.pem\""; }
storage() { edit /etc/vault.d/vault.hcl "/^storage/a $1"; }
files() { sudo -u vault prlimit --pid "$(pgrep -x vault)" --nofile=$1:; }
password() { vault-api auth/userpass/users/app -d '{ "password": "'$1'" }'; }
unlock() {
  accessor=$(vault-api sys/auth/userpass | jq -r .data.accessor)
  password sound; vault-api sys/locked-users/$accessor/unlock/app -X POST
}
quota() { vault-api sys/quotas/rate-limit/app "$@"; }
lifetime() { vault-api sys/auth/userpass/tune -d '{ "default_lease_ttl": "'$1'" }'; }
authority() {
  vault-api pki/root -X DELETE
  vault-api pki/root/generate/internal -d '{ "common_name": "ca", "key_type": "ec", "ttl": "'$1'" }'
}
app() { # as behind a load balancer: without a certificate, and a redirect is a failure
  path=$1; shift
  curl -sS -m 8 -o /dev/null -w '%{http_code}' --cacert $tls/ca.pem -H "X-Vault-Token: $(cat /root/token)" "$@" \
    "https://$follower:8200/v1/$path" | grep ^2
}
put() { app secret/app -d '{ "value": "'"$(printf %08000d 0)"'" }' "$@"; }
login() { app auth/userpass/login/app -d '{ "password": "sound" }'; }
session() {
  token=$(vault-api auth/userpass/login/app -d '{ "password": "sound" }' | jq -r .auth.client_token) && sleep 3 &&
    curl -fsS -m 8 --cacert $tls/ca.pem -H "X-Vault-Token: $token" "https://$follower:8200/v1/auth/token/lookup-self"
}
"""
VAULT_PREPARE = f"""{VAULT_SHELL}
vault-api sys/auth/userpass -d '{{ "type": "userpass" }}'; password sound
vault-api sys/mounts/pki -d '{{ "type": "pki" }}'; authority 720h
vault-api pki/roles/app -d '{{ "allow_any_name": true, "key_type": "ec", "ttl": "1h", "no_store": true }}'
"""
VAULT_TINY_QUOTA = """quota -d '{ "path": "secret/", "rate": 1, "interval": "1h" }'"""
VAULT_ISSUE = """app pki/issue/app -d '{ "common_name": "app" }'"""
NEEDS_TOKEN = "Vault shows it only to a token, and a diagnosis has none"
VAULT = Target(
    Setup("vault", prepare=VAULT_PREPARE),
    VAULT_SHELL,
    leads="vault-api sys/leader | jq -e .is_self",
    faults=[
        Fault("forwarding-blocked", "lab", "drop $follower / $leader 8201", "put", "heal"),
        Fault("user-locked", "leader", "password other", "login", "unlock"),
        Fault("quota-tiny", "leader", VAULT_TINY_QUOTA, "put", "quota -X DELETE", missed=NEEDS_TOKEN),
        Fault("issuer-expired", "leader", "authority 2s; sleep 2", VAULT_ISSUE, "authority 720h", missed=NEEDS_TOKEN),
        Fault("tokens-expire", "leader", "lifetime 1s", "session", "lifetime 1h", missed=NEEDS_TOKEN),
        Fault("few-files", "follower", "files 3", "put", "files 1024"),
        Fault("requests-limited", "follower", "listener 'max_request_size = 1024'", "put", "restore"),
        Fault("only-tls-13", "follower", """listener 'tls_min_version = "tls13"'""", "put --tls-max 1.2", "restore"),
        Fault("certificate-required", "follower", "want_certificate", "put", "restore"),
        Fault("entries-limited", "servers", "storage 'max_entry_size = 6000'", "put", "restore"),
    ],
)

TARGETS = {"consul": CONSUL, "etcd": ETCD, "nomad": NOMAD, "postgres": POSTGRES, "vault": VAULT}
