"""Checks the generated tables of the manual, or writes them if REFLOAT_WRITE is set.

Usage: python3 tests/manual/generate.py PROGRAM

Each table lies between the lines `<!-- NAME -->` and `<!-- end of NAME -->` of its page. The sources are the program's
schemas and surveys, the doc comments in `src`, and the lists beside this file.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
SYSTEMS = {"consul": "Consul", "etcd": "etcd", "nomad": "Nomad", "postgres": "PostgreSQL", "vault": "Vault"}
# The heading of each topic in docs/causes.md. It has no table of the causes that no survey lists.
CAUSE_TOPICS = {
    "Network": "Hosts and network",
    "Start": "A server cannot start",
    "Serving": "A server runs and does not serve",
    "Clients": "Clients are not served",
    "Data": "The data",
    "Access": "refloat cannot read or change a server",
    "Postgres": "Only PostgreSQL",
    "NoSurvey": "",
}
FILES = {
    "inventory": "Inventory",
    "config": "refloat.yaml",
    "serve": "serve.yaml",
    "test": "Test",
    "drill": "Drill",
    "kit": "Kit",
}
# The heading, the file below `src` and the type of each table of outputs.
TYPES = [
    ("## launch", "facts/launch/model.rs", "Launch"),
    ("## settings", "facts/settings/mod.rs", "FoundSettings"),
    ("## volume", "facts/volume.rs", "Volume"),
    ("## certificate", "facts/certificate.rs", "Certificate"),
    ("## last_exit", "facts/last_exit/fact.rs", "LastExit"),
    ("## raft_log", "facts/raft/log.rs", "RaftLog"),
    ("### States of a log", "facts/host.rs", "LogState"),
    ("## etcd_log", "facts/etcd/mod.rs", "EtcdLog"),
    ("## A reading for quorum", "quorum/reading.rs", "ServerReading"),
    ("### state", "quorum/reading.rs", "ProcessState"),
    ("### role", "quorum/reading.rs", "ServerRole"),
    ("### moved_votes", "quorum/reading.rs", "MovedVotes"),
    ("## Outputs of quorum", "quorum/advice.rs", "Advice"),
    ("### are", "quorum/advice.rs", "ServerGroups"),
    ("### A way", "quorum/advice.rs", "QuorumWay"),
    ("### fence", "quorum/advice.rs", "LateFence"),
    ("### refused", "quorum/advice.rs", "QuorumRefusal"),
]

Node = dict[str, Any]


def read(path: str) -> str:
    return (ROOT / path).read_text(encoding="utf-8")


def rows_of(name: str) -> list[list[str]]:
    return [line.split("\t") for line in read(f"tests/manual/{name}.tsv").splitlines()[1:]]


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    def line(cells: Sequence[str]) -> str:
        return "| " + " | ".join(cell.replace("\n", " ").replace("|", "\\|") for cell in cells) + " |\n"

    return line(head) + "|---" * len(head) + "|\n" + "".join(map(line, rows)) + "\n"


def anchor(title: str) -> str:
    return "#" + re.sub(r"[^\w -]", "", title).lower().replace(" ", "-")


class Schema:
    """The output of `refloat schema KIND`."""

    def __init__(self, program: str, kind: str) -> None:
        self.root: Node = json.loads(subprocess.check_output([program, "schema", kind]))
        self.types: dict[str, Node] = self.root["definitions"]

    def forms(self, node: object) -> Iterator[Node]:
        """Yields a node, its alternatives, and the items of its lists and maps."""
        if not isinstance(node, dict):
            return
        yield node
        inner: list[object] = [self.types[node["$ref"].split("/")[-1]]] if "$ref" in node else []
        if "properties" not in node:
            inner += [form for key in ("allOf", "anyOf", "oneOf") for form in node.get(key, [])]
            inner += [node.get(key) for key in ("then", "else", "items", "additionalProperties")]
        for form in inner:
            yield from self.forms(form)

    def keys(self, node: Node) -> dict[str, Node]:
        """Returns the described keys of the largest map that a node may be."""
        maps = (form for form in self.forms(node) if "properties" in form)
        largest: Node = max(maps, key=lambda form: len(form["properties"]), default={"properties": {}})
        return {
            key: {**value, "is_required": key in largest.get("required", [])}
            for key, value in largest["properties"].items()
            if isinstance(value, dict) and "description" in value
        }

    def meaning(self, node: Node) -> str:
        text: str = node["description"].split("\n\nEffect:")[0]
        values = [value for form in self.forms(node) for value in form.get("enum", [form.get("const")])]
        names = [f"`{value}`" for value in dict.fromkeys(values) if isinstance(value, str)]
        if len(names) < 20 and not all(name in text for name in names):
            text += f" Values: {', '.join(names)}."
        return text + (" Required." if node["is_required"] else "")


class Keys:
    """Writes a table for each map of the schemas, once, and links to it from every key that takes this map."""

    def __init__(self) -> None:
        self.page = ""
        self.links: dict[str, str] = {}
        self.examples = rows_of("examples")

    def link(self, keys: dict[str, Node], title: str) -> str:
        """Returns the link to the table of these keys, which gets this title if it is new."""
        identity = repr([(key, node["description"]) for key, node in keys.items()])
        return self.links.setdefault(identity, self.page + anchor(title))

    def take_examples(self, title: str, key: str) -> list[str]:
        taken = [row for row in self.examples if row[:2] == [title, key]]
        self.examples = [row for row in self.examples if row not in taken]
        return [f"`{row[2]}`" for row in taken]

    def section(self, schema: Schema, title: str, keys: dict[str, Node], level: int = 2, intro: str = "") -> str:
        rows = [["", "", example] for example in self.take_examples(title, "-")]
        nested = []
        for key, node in keys.items():
            name, inner = f"`{key}`", schema.keys(node)
            if inner:
                inner_title = f"{title}: {key}"
                link = self.link(inner, inner_title)
                name = f"[{name}]({link.removeprefix(self.page)})"
                if link == self.page + anchor(inner_title):
                    nested.append((inner_title, inner))
            first, *more = self.take_examples(title, key) or [""]
            rows += [[name, schema.meaning(node), first], *(["", "", example] for example in more)]
        used = [n for n in range(3) if any(row[n] for row in rows)]
        head, *body = ([row[n] for n in used] for row in [["key", "meaning", "example"], *rows])
        text = f"{'#' * level} {title}\n\n{intro}" + (table(head, body) if body else "")
        for inner_title, inner in nested:
            text += self.nested(schema, inner_title, inner, min(level + 1, 4))
        return text

    def nested(self, schema: Schema, title: str, keys: dict[str, Node], level: int) -> str:
        if "raft_log" not in keys:
            return self.section(schema, title, keys, level)
        probe = schema.keys(schema.types["a-probe"])
        own = {key: node for key, node in keys.items() if key not in probe}
        return self.section(schema, title, own, level, "It also takes the keys of a [probe](#probes).\n\n")

    def runbook(self, schema: Schema) -> str:
        self.page = "keys.md"
        step, guard, probe, param, var, line, undo = (
            schema.keys(schema.types[name])
            for name in ("a-step", "a-guard", "a-probe", "param", "var", "watch-entry", "undo")
        )
        actions = {key: node for key, node in sorted(step.items()) if "\n\nEffect:" in node["description"]}
        titles = ["Steps", "Guards", "Probes", "Params and vars", "Params and vars", "Lines of a watch", "Actions"]
        for keys, title in zip([step, guard, probe, param, var, line, undo], titles, strict=True):
            self.link(keys, title)
        described = "## Actions\n\n"
        for name, node in actions.items():
            keys = schema.keys(node)
            intro = " ".join(node["description"].split(" For example:")[0].split())
            link = self.link(keys, name).removeprefix(self.page)
            if keys and (link != anchor(name) or keys == step):
                intro, keys = f"{intro} See [{link[1:]}]({link}).", {}
            described += self.section(schema, name, keys, 3, intro + "\n\n")
        common = {key: node for key, node in step.items() if key not in actions or key == "watch"}
        text = (
            self.section(schema, "Runbook", schema.keys(schema.root))
            + self.section(schema, "Params and vars", param)
            + self.section(schema, "Steps", common)
            + described
            + self.section(schema, "Lines of a watch", line, 4)
            + self.nested(schema, "Guards", guard, 2)
            + self.section(schema, "Probes", probe)
        )
        if self.examples:
            sys.exit(f"examples.tsv names keys that the schema lacks: {self.examples}")
        return text

    def files(self, schemas: dict[str, Schema]) -> str:
        self.page = "file-keys.md"
        return "".join(self.section(it, FILES[kind], it.keys(it.root)) for kind, it in schemas.items())


def fields(file: str, name: str) -> Iterator[list[str]]:
    """Yields the serialized fields or variants of a Rust type, each with its doc comment."""
    body = re.search(rf"^pub (?:struct|enum) {name} \{{\n(.*?)^\}}", read(f"src/{file}"), re.DOTALL | re.MULTILINE)
    if not body:
        sys.exit(f"src/{file} has no type {name}")
    for above, field in re.findall(r"((?:    (?:///|#).*\n)*)    (?:pub )?(\w+).*\n", body[1]):
        comment = " ".join(re.findall(r"/// (.*)", above)).replace("`None`", "null")
        if "serde(skip)" not in above:
            if not comment:
                sys.exit(f"src/{file}: give `{field}` of {name} a doc comment, for the manual")
            renamed = re.search(r'serde\(rename = "(\w+)"', above)
            key = renamed[1] if renamed else re.sub(r"\B([A-Z])", r"_\1", field).lower()
            yield [f"`{key}`", comment]


def outputs() -> str:
    return "".join(f"{title}\n\n" + table(["name", "meaning"], fields(file, name)) for title, file, name in TYPES)


def cause_codes(program: str, system: str) -> set[str]:
    """Runs a system's survey on an unreachable host. Its output has every code, also those of absent causes."""
    with tempfile.TemporaryDirectory() as folder:
        host = {"connect": {"via": "exec", "command": ["false"]}}
        Path(folder, "none.yaml").write_text(f"inventory: none\nhosts: {json.dumps({'one': host})}\n", encoding="utf-8")
        options = ["--state=state", "--store=", "--output=json", "-i", "none.yaml", "-p", "servers=one"]
        lines = subprocess.check_output([program, "run", f"{system}/survey", *options], cwd=folder).splitlines()
    end = next(event for event in map(json.loads, lines) if event.get("event") == "run_closed")
    return set(end["outputs"]["causes"])


def declared_causes() -> Iterator[tuple[str, str, str]]:
    """Yields the code, the topic and the doc comment of each cause that `src/systems` declares."""
    for file in ROOT.glob("src/systems/**/*.rs"):
        text = file.read_text(encoding="utf-8")
        for comment, code, topic in re.findall(r'((?: +/// .*\n)+) +#\[cause\(\w+ = "(\w+)", (\w+)\)\]', text):
            if topic not in CAUSE_TOPICS:
                sys.exit(f"{file}: the topic of `{code}` must be one of {', '.join(CAUSE_TOPICS)}")
            yield code, topic, " ".join(re.findall(r"/// (.*)", comment)).removesuffix(".")


def causes(program: str) -> str:
    surveyed = {product: cause_codes(program, system) for system, product in SYSTEMS.items()}
    rows: dict[str, list[list[str]]] = {topic: [] for topic in CAUSE_TOPICS}
    for code, topic, meaning in sorted(declared_causes()):
        systems = [product for product, codes in surveyed.items() if code in codes]
        if not systems and topic != "NoSurvey":
            sys.exit(f"no survey has the cause `{code}`: add it to RAFT_CAUSES, or to CAUSES in NAME/outputs.rs")
        rows[topic].append([f"`{code}`", "all" if len(systems) == len(SYSTEMS) else ", ".join(systems), meaning])
    head = ["code", "surveys", "meaning"]
    return "".join(f"## {title}\n\n" + table(head, rows[topic]) for topic, title in CAUSE_TOPICS.items() if title)


def versions() -> str:
    rows = rows_of("versions")
    pinned = re.findall(r"\b(etcd|nomad|patroni|postgresql|vault)[-=](\d[\d.]*)", read("tests/scripts/programs.sh"))
    for program, version in pinned:
        if not any(row[0].lower() == program and f"{row[1]}.".startswith(f"{version}.") for row in rows):
            sys.exit(f"versions.tsv lacks {program} {version}, which programs.sh installs")
    return table(["program", "version", "from", "what ran"], rows)


def reasons(schema: Schema) -> str:
    codes = [code for code in schema.types["reason-code"]["oneOf"] if "const" in code]
    return table(["code", "meaning"], ([f"`{code['const']}`", code["description"]] for code in codes))


def modules() -> str:
    rows = []
    for file in sorted(ROOT.glob("src/*/lib.rs")):
        comment = " ".join(re.findall(r"^//! (.*)", file.read_text(encoding="utf-8"), re.MULTILINE))
        rows.append([f"`{file.parent.name}`", re.sub(r"[][]", "", comment.split(". ")[0].rstrip("."))])
    return table(["crate", "purpose"], rows)


def main(program: str) -> None:
    keys, schemas = Keys(), {kind: Schema(program, kind) for kind in FILES}
    stale = []
    for page, name, text in [
        ("keys", "keys", keys.runbook(Schema(program, "runbook"))),
        ("file-keys", "keys", keys.files(schemas)),
        ("outputs", "outputs", outputs()),
        ("causes", "causes", causes(program)),
        ("versions", "versions", versions()),
        ("reasons", "reasons", reasons(schemas["test"])),
        ("architecture", "modules", modules()),
    ]:
        path, begin, end = f"docs/{page}.md", f"<!-- {name} -->\n", f"<!-- end of {name} -->"
        old = read(path)
        new = old[: old.index(begin)] + begin + text + old[old.index(end) :]
        if new != old and "REFLOAT_WRITE" in os.environ:
            (ROOT / path).write_text(new, encoding="utf-8")
        elif new != old:
            stale.append(path)
    if stale:
        sys.exit(f"stale: {', '.join(stale)}; to write them: REFLOAT_WRITE=1 python3 {sys.argv[0]} {program}")


if __name__ == "__main__":
    main(str(Path(sys.argv[1]).resolve()))
