"""Reads a run through `refloat runs --export`, whose format stays the same however the journal packs the run."""

import json
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Bundle:
    run: str
    events: list[str]
    files: dict[str, bytes]


def export(program: Path, folder: Path, run: str) -> Bundle:
    """Exports a run of the journal in `folder/state`."""
    env = {**os.environ, "HOME": str(folder), "REFLOAT_STATE": str(folder / "state")}
    path = folder / f"{run}.refloat"
    subprocess.run([program, "runs", "--export", run, path], cwd=folder, env=env, stdout=subprocess.DEVNULL, check=True)
    with path.open("rb") as bundle:
        head = json.loads(bundle.readline())
        events = [bundle.readline().decode().removesuffix("\n") for _ in range(head["events"])]
        files = {}
        while line := bundle.readline():
            file = json.loads(line)
            files[file["file"]] = bundle.read(file["len"] + 1)[:-1]
    return Bundle(head["run"], events, files)
