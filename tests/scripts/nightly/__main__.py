"""`make nightly`: runs the regression tests that the gate leaves out, for as long as a night lasts. Needs root.

Some pieces run every night, and the others take turns. Each replaces its line in tests/nightly.tsv, and keeps its output in
target/nightly. The seed is the date, or REFLOAT_SEED. REFLOAT_BIN names an optimized refloat that is built already.
With CONTINUE=1, the last command with the same arguments goes on with the pieces and the drills that have not passed.
A piece that failed keeps its seed until it passes.
"""

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from dataclasses import asdict, dataclass, field
from datetime import UTC, datetime
from hashlib import sha256
from pathlib import Path
from shlex import quote

import lanes
import results
import schedule
from pieces import ROOT, Piece, all_pieces
from results import Result

TARGET = ROOT / os.environ.get("CARGO_TARGET_DIR", "target")
FOLDER = TARGET / "nightly"
RESULTS = ROOT / "tests/nightly.tsv"
# With the builds. The pieces that start last may overrun it, and a night must end within 150 minutes.
MINUTES = 135


@dataclass
class Night:
    """What CONTINUE=1 goes on from."""

    # It has this record, and the state of the drills.
    folder: str
    seed: str
    seconds: float = 0
    passed: list[str] = field(default_factory=list)


def open_night(args: argparse.Namespace) -> Night:
    """Each choice of pieces has a folder, so trying one piece does not end the night that waits for it."""
    choice = " ".join([*args.names, *["--all"] * args.all, *["--stale"] * args.stale])
    folder = FOLDER / ("night" + (f"-{sha256(choice.encode()).hexdigest()[:8]}" if choice else ""))
    if os.environ.get("CONTINUE") == "1" and (folder / "night.json").exists():
        return Night(**json.loads((folder / "night.json").read_text()))
    if not args.list:
        # The drills must not take an earlier night's results for their own.
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
    return Night(str(folder), os.environ.get("REFLOAT_SEED") or f"{datetime.now(UTC):%Y%m%d}")


def output(*command: str) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def digest_of_sources(piece: Piece) -> str:
    """It needs no history, which a shallow clone lacks."""
    return sha256(output("git", "ls-files", "--stage", "--", *piece.sources).encode()).hexdigest()[:8] if piece.sources else "-"


def current_commit() -> str:
    changes = output("git", "diff", "--name-only", "HEAD", "--", ".", ":!tests/nightly.tsv", ":!tests/outages", ":!*.md")
    return output("git", "rev-parse", "--short=8", "HEAD") + ("-dirty" if changes else "")


def prepare(pieces: list[Piece]) -> str:
    """Installs and builds all beforehand: beside a compiler, labs would miss their limits. Returns the shell's variables."""
    print(output("sh", "tests/scripts/packages.sh", "nightly"), end="")
    programs = sorted({program for piece in pieces for program in piece.programs})
    variables = output("sh", "tests/scripts/programs.sh", *programs) if programs else ""
    if not os.environ.get("REFLOAT_BIN"):
        output("cargo", "build", "--release", "--locked")
        os.environ["REFLOAT_BIN"] = str(TARGET / "release/refloat")
    os.environ["REFLOAT_BIN"] = str(Path(os.environ["REFLOAT_BIN"]).resolve())
    if any("test.sh" in piece.command for piece in pieces):
        output("cargo", "test", "--locked", "--no-run", "--test", "all")
    return variables


def minutes(seconds: float) -> str:
    return f"{seconds / 60:.0f} min"


def run(turns: list[schedule.Turn], night: Night, limit: float, sources: dict[str, str]) -> list[str]:
    """Returns the pieces that failed."""
    began = time.monotonic() - night.seconds
    commit = current_commit()
    failed: list[str] = []
    seeds = {piece: last.seed for piece, last in results.read(RESULTS).items() if not last.passed}

    def save() -> None:
        night.seconds = time.monotonic() - began
        Path(night.folder, "night.json").write_text(json.dumps(asdict(night)))

    def start(turn: schedule.Turn) -> subprocess.Popen[bytes]:
        log = FOLDER / f"{turn.piece.name}.log"
        if turn.piece.labs is None:
            print(f"{turn.piece.name} has the machine to itself. Follow it in {log}", flush=True)
        with log.open("wb") as file:
            script = f"export REFLOAT_SEED={quote(seeds.get(turn.piece.name, night.seed))}\n{variables}\n{turn.piece.command}"
            command = ["bash", "-euo", "pipefail", "-c", script]
            return subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=file, stderr=file, start_new_session=True)

    def record(job: lanes.Job) -> None:
        name = job.turn.piece.name
        verdict = "ok" if job.passed else "FAILED"
        seed = seeds.get(name, night.seed)
        result = Result(name, verdict, job.seconds, f"{datetime.now(UTC):%Y-%m-%dT%H:%M}", commit, seed, sources[name])
        kept = {piece: last for piece, last in results.read(RESULTS).items() if piece in sources}
        results.write(RESULTS, {**kept, name: result})
        (night.passed if result.passed else failed).append(name)
        save()
        print(f"{minutes(night.seconds):>7}  {verdict:6} {job.seconds:5} s  {name}{' hung' * job.hung}", flush=True)

    try:
        variables = prepare([turn.piece for turn in turns])
        lanes.run(turns, began + limit, start, record)
    finally:
        save()
    return failed


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="nightly", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="PIECE", help="runs these; `worlds` also stands for worlds-cis and so on")
    parser.add_argument("--all", action="store_true", help="runs every piece, however long it takes")
    parser.add_argument("--stale", action="store_true", help="runs the pieces that have no result, or that failed")
    parser.add_argument("--list", action="store_true", help="prints the chosen pieces in their order, with their commands")
    parser.add_argument("--minutes", type=int, default=MINUTES, help="when optional pieces should have ended (%(default)s)")
    return parser.parse_args()


def choose(args: argparse.Namespace, pieces: list[Piece], sources: dict[str, str]) -> list[schedule.Turn]:
    known = results.read(RESULTS)
    if not args.names and not args.all and not args.stale:
        return schedule.one_night(pieces, known, sources)
    if unknown := [name for name in args.names if not schedule.named(pieces, name)]:
        raise SystemExit(f"There is no piece `{unknown[0]}`. To see them: make nightly ONLY='--all --list'")
    chosen = [piece for piece in pieces if not args.names or any(schedule.named([piece], name) for name in args.names)]
    if args.stale:
        chosen = [piece for piece in chosen if piece.name not in known or not known[piece.name].passed]
    return schedule.all_of(chosen, known)


def main() -> int:
    args = arguments()
    pieces = all_pieces()
    sources = {piece.name: digest_of_sources(piece) for piece in pieces}
    if os.geteuid() != 0 and not args.list:
        raise SystemExit("The nightly tests need root: their labs have users, systemd and containers of their own.")
    night = open_night(args)
    turns = [turn for turn in choose(args, pieces, sources) if turn.piece.name not in night.passed]
    if args.list:
        for turn in turns:
            print(turn.piece.name, "if there is time" if turn.is_optional else "required", turn.piece.command, sep="\t")
        return 0

    # make hands these on, and the scripts would do less or something else
    for name in ["ONLY", "BOOKS", "DRILL", "DRILLS", "FIXED", "JOBS", "LAB", "MARKDOWN", "VARIANT"]:
        os.environ.pop(name, None)
    os.environ["PATH"] += f":{os.environ.get('CARGO_HOME', Path.home() / '.cargo')}/bin"
    os.environ["REFLOAT_NIGHT"] = night.folder
    os.environ.setdefault("REFLOAT_REQUIRE", "all")
    for number in [signal.SIGINT, signal.SIGTERM, signal.SIGHUP]:
        signal.signal(number, signal.default_int_handler)
    optional = sum(turn.is_optional for turn in turns)
    print(f"Seed {night.seed}: {len(turns) - optional} pieces must run, and {optional} more if there is time.", flush=True)
    try:
        failed = run(turns, night, args.minutes * 60, sources)
    except KeyboardInterrupt:
        print(f"Stopped after {minutes(night.seconds)}. To go on, repeat this command with CONTINUE=1.")
        return 130
    except subprocess.CalledProcessError as error:
        raise SystemExit(f"`{' '.join(error.cmd)}` failed, so no piece has run.") from None
    print(f"{len(night.passed)} pieces passed and {len(failed)} failed, in {minutes(night.seconds)}.")
    if left := [turn.piece.name for turn in turns if turn.piece.name not in night.passed + failed]:
        print(f"{len(left)} wait for another night. The stalest is {left[0]}.")
    for name in failed:
        print(f"FAILED {FOLDER / name}.log")
    if failed:
        print("After a fix, repeat this command with CONTINUE=1.")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
