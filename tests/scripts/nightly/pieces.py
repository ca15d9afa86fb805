"""The pieces of `make nightly`: every regression test that the gate leaves out."""

import csv
import re
from collections.abc import Iterator
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path
from shlex import quote

ROOT = Path(__file__).resolve().parents[3]


@dataclass(frozen=True)
class Piece:
    """A command for bash. Unless it runs every night or has sources, it takes its turn with the others."""

    name: str
    command: str
    # What programs.sh must install for it.
    programs: tuple[str, ...] = ()
    every_night: bool = False
    # It tests the tests or the build, so it runs only after one of these paths has changed.
    sources: tuple[str, ...] = ()
    # How many labs it has at once. `None` takes the whole machine.
    labs: int | None = 1


PRODUCTS = ("etcd-3.5", "nomad", "vault-2.0")
PODS = ("kubernetes", "etcd-3.5", "vault-2.0")
PROGRAMS_OF_SYSTEM = {
    "consul": (),
    "etcd": ("etcd-3.5",),
    "nomad": ("nomad",),
    "postgres": ("postgresql-18",),
    "patroni": ("etcd-3.5",),
    "vault": ("vault-2.0", "nomad"),
}
# Each night interrupts these. The other recoveries take turns.
MAIN_RECOVERIES = ("consul/quorum-loss", "consul/snapshot-restore", "consul/failed-server-rejoin", "postgres/failover", "postgres/rejoin")
# The tests of a set that run at once.
THREADS = 3
# A cluster of Kubernetes is as busy as so many other labs, but only some minutes after its start.
CLUSTER = 3


def script(name: str) -> str:
    return (ROOT / "tests/scripts" / name).read_text()


def test_set(name: str) -> str:
    """The command for a profile of .config/nextest.toml."""
    return f"TEST_THREADS={THREADS} sh tests/scripts/test.sh {name}"


def drills() -> Iterator[Piece]:
    command = "N=1 STATE=$REFLOAT_NIGHT/drills sh tests/scripts/drills.sh"
    programs = (*PRODUCTS, "kubernetes", "postgresql-18", "terraform")
    # `refloat drill` fills the machine from a queue of its own.
    yield Piece("drills", command, programs, every_night=True, labs=None)
    command = "N=1 STATE=$REFLOAT_NIGHT/patroni-4 JOBS=2 PATH=$PATRONI_4:$PATH"
    command += " DRILLS=$(git ls-files 'runbooks/postgres/*/patroni-*.drill.yaml') sh tests/scripts/drills.sh"
    yield Piece("patroni-4", command, ("patroni-4.1", "etcd-3.5"), labs=2)


def test_sets() -> Iterator[Piece]:
    hosts = ("openssh", "uutils", "sudo-rs-0.2.8", "sudo-rs-0.2.15")
    for name, programs in {"browser": ("kubernetes", "etcd-3.5"), "hosts": hosts, "kills-resume": ()}.items():
        yield Piece(name, test_set(name), programs, every_night=True, labs=THREADS)
    for name, programs in {
        "drifts-consul": (),
        "drifts-others": PRODUCTS,
        "examples": ("kubernetes", "etcd-3.5", "terraform"),
        "first-check": (*PRODUCTS, "postgresql-18"),
        "kills-servers": (),
        "labs": ("nomad",),
        "pods-tests": PODS,
        "recoveries": PRODUCTS,
        "sittings": PRODUCTS,
    }.items():
        yield Piece(name, test_set(name), programs, labs=THREADS)
    for name in ["kills-consul", "kills-report"]:
        yield Piece(name, f"REFLOAT_POINTS=${{REFLOAT_POINTS:-60}} {test_set(name)}", labs=THREADS)
    yield Piece("load", "sh tests/scripts/test.sh load", labs=None)


def fixed_outages() -> list[dict[str, str]]:
    with (ROOT / "tests/outages/fixed.tsv").open() as file:
        return list(csv.DictReader(file, delimiter="\t", quoting=csv.QUOTE_NONE, restval=""))


def regressions() -> Iterator[Piece]:
    """An outage for each piece. Those that must reach a recovery run every night."""
    for row in fixed_outages():
        system, outage = row["system"], row["outage"]
        name = f"regressions-{system}-{sha256(outage.encode()).hexdigest()[:4]}"
        command = f"SYSTEM={system} OUTAGE={quote(outage)} RESULTS=$REFLOAT_NIGHT/outages.tsv sh tests/scripts/outages.sh"
        yield Piece(name, command, PROGRAMS_OF_SYSTEM[system], every_night=bool(row["reaches"]))


def interruptions() -> Iterator[Piece]:
    """Two pieces for each recovery, without and with a reboot."""
    first_rows = {runbook: row for row in reversed(fixed_outages()) for runbook in row["reaches"].split()}
    for runbook, row in sorted(first_rows.items()):
        name = f"interruptions-{runbook.replace('/', '-')}"
        command = f"python3 -B tests/scripts/interruptions.py {runbook} --jobs {THREADS}"
        programs = PROGRAMS_OF_SYSTEM[row["system"]]
        every_night = runbook in MAIN_RECOVERIES
        yield Piece(f"{name}-plain", command, programs, every_night=every_night, labs=THREADS)
        # Where an election decides which host a step has, the one to reboot is not known beforehand.
        if not re.search("leader|follower|given_up", row["outage"]):
            yield Piece(f"{name}-reboot", f"{command} --reboot", programs, every_night=every_night, labs=THREADS)


def diagnoses() -> Iterator[Piece]:
    systems = ["consul", "etcd", "nomad", "postgres", "vault"]
    setups = [*(f"{system}-secure" for system in systems[:4]), "consul-datacenters", "patroni", "vault-no-token"]
    for lab in systems + setups:
        # Its writers never rest, so it counts as two labs.
        yield Piece(f"false-alarms-{lab}", f"python3 -B tests/scripts/false_alarms.py --systems {lab}", PRODUCTS, labs=2)
    for system in systems:
        yield Piece(f"faults-{system}", f"python3 -B tests/scripts/unknown_faults.py --systems {system}", PRODUCTS)
    yield Piece("pager", 'python3 -B tests/scripts/pager.py "$REFLOAT_BIN"')


def worlds() -> Iterator[Piece]:
    for world in re.findall(r"^[^#\n]+", script("worlds/merged.txt"), re.MULTILINE):
        parts = world.split("+")
        programs = (name for part in parts for name in re.findall(r"# program: (.+)", script(f"worlds/{part}.sh")))
        yield Piece(f"worlds-{parts[0]}", f"ONLY={world} sh tests/scripts/worlds.sh", tuple(programs))


def pods() -> Iterator[Piece]:
    # The outages of a piece share a lab. `secure` changes it for good, and so comes last.
    for number, outages in enumerate(
        [
            "nodes_off bad_setting only_copy_crashes scaled_down",
            "cordoned all_made_anew rollout restored secure",
            "claims_replaced node_deleted reinstalled out_of_memory shell_only",
        ],
        start=1,
    ):
        yield Piece(f"pods-consul-{number}", f"bash tests/scripts/pods.sh {outages}", PODS, labs=CLUSTER)
    for case in re.findall(r"^recovers (\w+) ", script("containers.sh"), re.MULTILINE):
        yield Piece(f"pods-containers-{case}", f"ONLY={case} sh tests/scripts/containers.sh", PODS, labs=CLUSTER)


def tests_of_tests() -> Iterator[Piece]:
    judge = ("src/lab/random", "runbooks/*/tests/outages.drill.yaml", "tests/scripts/outages-red.sh")
    for case in re.findall(r"^goes_red (\w+) ", script("outages-red.sh"), re.MULTILINE):
        yield Piece(f"judge-{case}", f"ONLY={case} sh tests/scripts/outages-red.sh", ("etcd-3.5",), sources=judge)
    model = "PIECES='1:1:1 2:2:2 3:3:0' sh tests/scripts/quorums.sh; sh tests/scripts/quorums.sh red"
    yield Piece("model", model, sources=("src/quorum", "tests/scripts/quorums.sh"), labs=THREADS)
    needs = ("runbooks", "src/plan", "src/exec/check", "tests/e2e/needs.rs", "tests/fixtures/unknowable")
    yield Piece("needs", test_set("needs"), PRODUCTS, sources=needs, labs=THREADS)
    # Builds of the whole program take the cores, and hold cargo's lock.
    yield Piece("reworded", "sh tests/scripts/reworded.sh", sources=("src/event", "tests/scripts/reworded.sh"), labs=None)
    packages = ("packaging", "build.rs", "Cargo.toml", "tests/scripts/install.sh", "tests/scripts/rebuilds.sh")
    yield Piece("installs-packages", "sh tests/scripts/install.sh; sh tests/scripts/rebuilds.sh", sources=packages, labs=None)
    tutorials = ("README.md", "docs", "tests/e2e/scripts.rs", "tests/e2e/tutorial.rs")
    yield Piece("installs-tutorials", test_set("installs"), sources=tutorials, labs=THREADS)


def all_pieces() -> list[Piece]:
    return [*drills(), *test_sets(), *regressions(), *interruptions(), *diagnoses(), *worlds(), *pods(), *tests_of_tests()]
