"""Reads and writes tests/nightly.tsv, which has the latest result of each piece."""

import csv
from dataclasses import astuple, dataclass, fields
from pathlib import Path


@dataclass(frozen=True)
class Result:
    piece: str
    # `ok` or `FAILED`
    result: str
    seconds: int
    # When it ended, in UTC. These sort as text.
    ended: str
    commit: str
    seed: str
    # A digest of the piece's sources, or `-` if it has none.
    sources: str

    @property
    def passed(self) -> bool:
        return self.result == "ok"


def read(file: Path) -> dict[str, Result]:
    with file.open() as text:
        rows = list(csv.reader(text, delimiter="\t"))[1:]
    return {piece: Result(piece, result, int(seconds), *rest) for piece, result, seconds, *rest in rows}


def write(file: Path, results: dict[str, Result]) -> None:
    with file.open("w") as text:
        table = csv.writer(text, delimiter="\t", lineterminator="\n")
        table.writerow(field.name for field in fields(Result))
        table.writerows(astuple(results[piece]) for piece in sorted(results))
