"""Clients that run on the hosts of a lab until it ends, and count their successes."""

from collections import Counter
from dataclasses import dataclass

from large import CONSUL, Cluster

WRITES_PER_SECOND = 20

# Precedes each client. Its log has a line for each attempt: the kind, and the exit code.
SHELL = rf"""
try() {{ kind=$1; shift; "$@" >/dev/null; echo "$kind $?"; }}
paced() {{ "$@" --rate {WRITES_PER_SECOND}/s -w '%{{stderr}}write %{{exitcode}}\n' >/dev/null; }}
"""

# The keys are few, since refloat does not compare long lists.
WRITERS = {
    "consul": f'paced curl -fsS "{CONSUL}/kv/writer/[1-50]" -X PUT -d "$turn"',
    "etcd": """paced curl -fsS 'http://127.0.0.1:2379/v3/kv/put?[1-50]' -d "{ \\"key\\": \\"$(printf writer | base64)\\" }" """,
    "nomad": """paced nomad-api 'var/writer/[1-50]' -X PUT -d "{ \\"Items\\": { \\"is\\": \\"$turn\\" } }" """,
    "postgres": rf"""printf '%s\n' "insert into notes values (0) returning 'write 0' \watch {1 / WRITES_PER_SECOND}" | sql""",
    "vault": """paced vault-api 'secret/writer/[1-50]' -d "{ \\"value\\": \\"$turn\\" }" """,
}


@dataclass(frozen=True)
class Client:
    """Repeats a script, with its number in `$turn`. `kinds` names what it attempts."""

    name: str
    host: int | str
    kinds: tuple[str, ...]
    script: str

    @property
    def log(self) -> str:
        return f"/var/tmp/{self.name}.log"

    def start(self, cluster: Cluster) -> None:
        """Returns after the first success."""
        loop = f"{SHELL}\nturn=0\nwhile turn=$((turn + 1)); do\n{self.script}\ndone"
        script = f"""cat >/var/tmp/{self.name}.sh <<'END_OF_CLIENT'\n{loop}\nEND_OF_CLIENT
            setsid -f sh /var/tmp/{self.name}.sh >{self.log} 2>&1
            trap 'tail -n 5 {self.log}; exit 1' TERM
            till "grep -x '{self.kinds[0]} 0' {self.log}" """
        cluster.run(script, self.host, seconds=60)

    def successes(self, cluster: Cluster) -> Counter[str]:
        return Counter(cluster.run(rf"sed -n 's/^\([a-z-]*\) 0$/\1/p' {self.log}", self.host).split())


def writer(system: str) -> Client:
    return Client("writer", 1, ("write",), WRITERS[system])
