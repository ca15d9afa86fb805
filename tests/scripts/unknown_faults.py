"""Makes faults for which refloat has no cause, and fails if a diagnosis overlooks one that a client feels. Needs root.

A diagnosis sees a fault if its state is not `healthy`, or if it has a cause, a risk or a remark that the sound cluster's
diagnosis lacks. It must not advise a destructive runbook. The faults are in faults.py.
"""

import json
import re
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from string import Template
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "benches"))

from faults import SHELL, TARGETS, Fault, Place, Target
from labs import PATIENCE, ROOT, SERVERS, parser_of, try_each
from large import Cluster

Diagnosis = dict[str, Any]

NUMBERS_AND_AGES = re.compile(r"[\w.-]*\d[\w.-]*|\b(an?|and|ago|once|twice|(time|second|minute|hour|day)s?|ms|s|min|h)\b")
# Matches a last resort, for a repair that is impossible. It does not count as advice.
LAST_RESORT = re.compile(r"If you cannot, .*?\.( |$)")
# A client has 30 s to feel a fault. Then it tries again, as real ones do: 20 times, or for 10 s.
FEEL = """
end=$(($(date +%s) + 30)); while client && [ "$(date +%s)" -lt $end ]; do sleep 0.2; done >/dev/null
end=$(($(date +%s) + 10)); for _ in $(seq 20); do client || true; [ "$(date +%s)" -lt $end ] || break; done >/dev/null
"""


def statements(found: Diagnosis) -> dict[str, str]:
    """The causes, risks and remarks of a diagnosis, by their words without numbers and ages."""
    coded = [f"{entry['code']}: {entry['message']}" for entry in found["causes"] + found["risks"]]
    remarks = [str(remark) for survey in found["surveys"] for remark in survey.get("remarks", [])]
    return {" ".join(re.findall(r"\w+", NUMBERS_AND_AGES.sub("", text))): text for text in coded + remarks}


def destructive_advice(found: Diagnosis) -> list[str]:
    """The destructive runbooks that a diagnosis proposes, or names in a sentence."""
    proposed = [proposal["runbook"] for proposal in found["recommended"] + found.get("needs_input", [])]
    sentences = [LAST_RESORT.sub("", text) for text in [found["summary"], *statements(found).values()]]
    advice = " ".join(proposed + sentences)
    files = (file for file in ROOT.glob("runbooks/*/*.yaml") if "\nrisk: destructive" in file.read_text())
    names = (f"{file.parent.name}/{file.stem}" for file in files)
    return sorted(name for name in names if re.search(rf"(?<![\w/]){name}(?![\w-])", advice))


def judge(found: Diagnosis, sound: list[Diagnosis], *, is_felt: bool) -> tuple[str, str]:
    """Returns the verdict, which is in capitals if the test fails, and its reason."""
    known = {words for diagnosis in sound for words in statements(diagnosis)}
    news = [text for words, text in statements(found).items() if words not in known]
    if advice := destructive_advice(found):
        return "DESTRUCTIVE", f"{found['state']}; it advises {', '.join(advice)}"
    if not is_felt:
        return "harmless", f"no client fails; {found['state']}"
    if found["state"] == "healthy" and not news:
        return "MISSED", "healthy, and nothing new"
    return "seen", f"{found['state']}; {' | '.join(news) or found['summary']}"


def with_known_miss(fault: Fault, verdict: str, reason: str) -> tuple[str, str]:
    """A declared miss passes, and fails once it is none."""
    if not fault.missed or verdict == "DESTRUCTIVE":
        return verdict, reason
    if verdict == "MISSED":
        return "known miss", fault.missed
    return "NOT MISSED", f"take `missed` out of faults.py: it is {verdict}; {reason}"


@dataclass
class Trial:
    """The lab of a system. `roles` has the hosts of each place, as they were before the present fault."""

    servers: Cluster
    target: Target
    roles: dict[str, list[str]] = field(default_factory=dict)

    @property
    def names(self) -> list[str]:
        return [f"{self.servers.name}-{number}" for number in range(1, SERVERS + 1)]

    @property
    def hosts(self) -> list[str]:
        return self.names + (["agent-1"] if "groups" in self.target.setup.more else [])

    @property
    def variables(self) -> dict[str, str]:
        return {place: " ".join(hosts) for place, hosts in self.roles.items()}

    def run(self, hosts: list[str], script: str) -> list[str]:
        variables = " ".join(f"{place}='{names}'" for place, names in self.variables.items())
        whole = f"{variables}\n{SHELL}\n{self.target.shell}\n{script}"
        with ThreadPoolExecutor() as pool:
            return list(pool.map(lambda host: self.servers.run(whole, host, PATIENCE), hosts))

    def act(self, place: Place, script: str) -> None:
        if place == "lab":
            self.servers.lab.lab("break", *Template(script).substitute(self.variables).split())
        else:
            self.run(self.roles[place], script)

    def as_client(self, fault: Fault, script: str) -> str:
        return self.run(self.roles[self.target.clients_on], f"client() {{ {fault.client}; }}\n{script}")[0]

    def find_roles(self) -> None:
        answers = self.run(self.names, f"if {self.target.leads} >/dev/null; then echo leads; fi")
        leaders = [name for name, answer in zip(self.names, answers, strict=True) if answer]
        if len(leaders) != 1:
            raise SystemExit(f"the leaders are {leaders}")
        follower = next(name for name in self.names if name not in leaders)
        self.roles = {"leader": leaders, "follower": [follower], "servers": self.names, "agent": ["agent-1"]}

    def diagnose(self, file: Path) -> Diagnosis:
        file.write_text(said := self.target.question.ask(self.servers))
        try:
            return dict(json.loads(said))
        except ValueError:
            raise SystemExit(f"no diagnosis: {said[:500]!r}") from None

    def sound(self, file: Path, *, forget: bool) -> Diagnosis:
        """Waits until the cluster is healthy. `forget` empties the logs, so that one fault does not speak for the next."""
        deadline = time.monotonic() + PATIENCE
        while True:
            if forget:
                self.run(self.hosts, f"truncate -s 0 {self.target.log}")
            found = self.diagnose(file)
            if found["state"] == "healthy":
                return found
            if time.monotonic() > deadline:
                raise SystemExit(f"the sound cluster is {found['state']}, see {file}: {found['summary']}")

    def suffer(self, fault: Fault, file: Path) -> tuple[Diagnosis, bool]:
        """Makes and mends a fault. Returns its diagnosis, and whether the client still failed after that."""
        self.find_roles()
        self.as_client(fault, "till client")
        self.act(fault.place, fault.breaks)
        self.as_client(fault, FEEL)
        found = self.diagnose(file)
        is_felt = bool(self.as_client(fault, "client >/dev/null || echo failed"))
        file.with_suffix(".log").write_text("".join(self.run(self.hosts, f'echo "== $(hostname)"; tail -n 50 {self.target.log}')))
        self.act(fault.place, fault.mends)
        self.as_client(fault, "till client")
        return found, is_felt


def one_system(trial: Trial, faults: list[Fault], folder: Path) -> bool:
    """Returns whether all is well."""
    name, began = trial.servers.name, time.monotonic()
    mended = folder / f"{name}-mended.json"
    # The first diagnosis has the noise of a start, which many faults bring too.
    first = before = trial.sound(folder / f"{name}-first.json", forget=False)
    verdicts: Counter[str] = Counter()
    for fault in faults:
        try:
            found, is_felt = trial.suffer(fault, folder / f"{name}-{fault.name}.json")
        except SystemExit as error:
            raise SystemExit(f"{fault.name}: {error}") from None
        verdict, reason = with_known_miss(fault, *judge(found, [first, before], is_felt=is_felt))
        print(f"{verdict:12}{name:9}{fault.name:23}{reason[:300]}", flush=True)
        verdicts[verdict] += 1
        trial.sound(mended, forget=True)
        # A diagnosis leaves lines in the logs itself, and only the next one can quote them.
        before = trial.sound(mended, forget=False)
    counts = ", ".join(f"{number} {verdict.lower()}" for verdict, number in verdicts.most_common())
    print(f"{name}: {counts}; {time.monotonic() - began:.0f} s", flush=True)
    return not any(verdict.isupper() for verdict in verdicts)


def main() -> None:
    parser = parser_of(__doc__, "unknown-faults")
    parser.add_argument("--systems", nargs="+", default=list(TARGETS), choices=list(TARGETS))
    parser.add_argument("--faults", nargs="+", default=[], metavar="NAME", help="by default all")
    args = parser.parse_args()
    names = {fault.name for system in args.systems for fault in TARGETS[system].faults}
    if unknown := set(args.faults) - names:
        parser.error(f"no fault {', '.join(sorted(unknown))}; choose from {', '.join(sorted(names))}")
    chosen = {system: [fault for fault in TARGETS[system].faults if fault.name in (args.faults or names)] for system in args.systems}
    args.keep.mkdir(parents=True, exist_ok=True)

    def passes(system: str) -> bool:
        with TARGETS[system].setup.started(args.refloat.resolve()) as servers:
            return one_system(Trial(servers, TARGETS[system]), chosen[system], args.keep)

    try_each((system for system, faults in chosen.items() if faults), passes)


if __name__ == "__main__":
    main()
