"""`make simulate` and `make simulate-red`: builds the simulation with optimizations, and runs a search.

Usage: simulate.py [red [MISTAKE...]]

N is the number of stories and SEED the first one. STORY is a file to replay; with JOURNAL=1, its events are shown too.
`red` builds a copy with all of tests/simulation/mistakes.toml, and turns on one at a time.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Generator
from contextlib import closing
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TARGET = (ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / "simulate").resolve()
SEARCH = ["--ignored", "--nocapture", "search"]
SWITCH = '''
fn planted(mistake: &str) -> bool {
    static CHOSEN: std::sync::OnceLock<String> = std::sync::OnceLock::new();
    CHOSEN.get_or_init(|| std::env::var("MISTAKE").unwrap_or_default()) == mistake
}
'''


def build(workspace: Path) -> str:
    """Unlike a release build, this keeps the checks of overflows, and compiles a change to the executor in a minute or two."""
    command = ["cargo", "test", "--locked", "-p", "refloat-simulation", "--test", "simulation", "--no-run"]
    command += ["--config", "profile.dev.opt-level=1", "--config", "profile.dev.package.refloat-exec.incremental=true"]
    command += ["--target-dir", str(TARGET), "--message-format", "json-render-diagnostics"]
    output = subprocess.run(command, cwd=workspace, stdout=subprocess.PIPE, text=True, check=True).stdout
    artifacts = [json.loads(line) for line in output.splitlines()]
    return str(next(it["executable"] for it in reversed(artifacts) if it.get("executable")))


def plant(workspace: Path, name: str, mistake: dict[str, str]) -> None:
    file = workspace / "src/exec" / mistake["file"]
    text = file.read_text()
    if text.count(mistake["right"]) != 1:
        sys.exit(f"{mistake['file']} has changed, so the mistake {name} no longer applies.")
    wrong = mistake["wrong"].replace("PLANTED", f'crate::planted("{name}")')
    file.write_text(text.replace(mistake["right"], wrong))


def settings(**defaults: str) -> dict[str, str]:
    """The environment. make passes an unset variable as an empty one."""
    return {"N": "10000", **defaults} | {name: value for name, value in os.environ.items() if value}


def broken_rules(program: str, **chosen: str) -> Generator[tuple[int, str], None, None]:
    """The seeds that break a rule, each with its charge. Closing this ends the search."""
    env = settings(SEED="0") | chosen
    with subprocess.Popen([program, *SEARCH], env=env, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as search:
        try:
            for line in search.stdout or []:
                if "stories were played" in line:
                    return
                if found := re.match(r"Seed (\d+) breaks (.*)", line):
                    yield int(found[1]), found[2]
        finally:
            search.kill()


def find(program: str, mistake: str) -> tuple[int, str] | None:
    """The first seed that breaks a rule with this mistake, and none without it. Pauses are random, so it must do that twice."""

    def breaks(seed: int, mistake: str) -> bool:
        return bool(list(broken_rules(program, N="1", SEED=str(seed), MISTAKE=mistake)))

    with closing(broken_rules(program, MISTAKE=mistake)) as search:
        return next((found for found in search if breaks(found[0], mistake) and not breaks(found[0], "")), None)


def red(chosen: list[str]) -> int:
    mistakes = tomllib.loads((ROOT / "tests/simulation/mistakes.toml").read_text())
    with tempfile.TemporaryDirectory() as folder:
        workspace = Path(folder)
        for name in ["Cargo.toml", "Cargo.lock", "build.rs", "benches", "src", "tests", "runbooks", "docs", "assets"]:
            if (ROOT / name).exists():
                subprocess.run(["cp", "-a", ROOT / name, workspace], check=True)
        for name, mistake in mistakes.items():
            plant(workspace, name, mistake)
        with (workspace / "src/exec/lib.rs").open("a") as lib:
            lib.write(SWITCH)
        program = str(shutil.copy(build(workspace), workspace / "simulation"))
        # The copy shares the build folder, and cargo would take its newer executor for that of the project.
        (ROOT / "src/exec/lib.rs").touch()
        missed = []
        for name in chosen or mistakes:
            found = find(program, name)
            print(f"{name}: seed {found[0]} breaks {found[1]}" if found else f"{name}: NOT FOUND", flush=True)
            missed += [] if found else [name]
    print(f"{len(chosen or mistakes) - len(missed)} of {len(chosen or mistakes)} mistakes were found.")
    return 1 if missed else 0


def main(arguments: list[str]) -> int:
    if arguments[:1] == ["red"]:
        return red(arguments[1:])
    env = settings(SEED=f"{int(time.time())}000000")
    return subprocess.run([build(ROOT), *SEARCH], env=env, check=False).returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
