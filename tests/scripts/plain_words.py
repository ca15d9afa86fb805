"""Reads every question, wait, refusal and final message in journals, and fails if one is not in plain words.

Usage: plain_words.py PROGRAM STATE_FOLDER...
With REFLOAT_WORDS=FILE, it also appends them to that file, for a person to read.
"""

import json
import os
import re
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from typing import Any

INNER = re.compile(
    r"\{\{|⟨|picked at|\bas written|unknown until|\b(outputs|targets|params|vars|result)\.[a-z]"
    r"| => | == | != |\bempty\(|to be true (or|and)|`(done_when|verify|until|that|ok_status)\b"
)
# 80 by 24, less the indent, the heading, the expected answer and the prompt
COLUMNS, ROWS = 73, 21


def ask(*words: str) -> Any:
    done = subprocess.run([*words, "--output", "json"], capture_output=True, check=True)
    return json.loads(done.stdout)


def texts(event: dict[str, Any]) -> Iterator[str]:
    if event["event"] == "asked":
        yield event["message"]
    elif event["event"] == "noted":
        yield event["text"].split("\n")[0]  # further lines are those of a log
    elif event["event"] == "run_closed":
        yield from [event["reason"], *event["next"]]
    elif event["event"] == "step_closed" and event["outcome"] != "skipped" and event.get("reason"):
        yield event["reason"]


def height(text: str) -> int:
    return sum(len(textwrap.wrap(line, COLUMNS, break_on_hyphens=False)) for line in text.split("\n"))


def fault(kind: str, text: str) -> str | None:
    if found := INNER.search(text):
        return f"has `{found[0]}`"
    # the details of a question are a screen of their own
    rows = max(map(height, text.split("\nDetails:", 1)))
    return f"takes {rows} rows" if kind == "asked" and rows > ROWS else None


def main(program: str, *states: str) -> int:
    said = {
        (run["runbook"], event["event"], text)
        for state in states
        for run in ask(program, "--state", state, "runs", "--limit", "100000")
        for events in [ask(program, "--state", state, "report", run["run"])["events"]]
        if events[0]["mode"] == "run"
        for event in events
        for text in texts(event)
    }
    with open(os.environ.get("REFLOAT_WORDS", os.devnull), "a", encoding="utf-8") as file:
        file.writelines(json.dumps(one) + "\n" for one in sorted(said))
    faults = [f"{book}: {kind} {why}:\n{text}" for book, kind, text in sorted(said) if (why := fault(kind, text))]
    print(*faults, f"{len(said)} messages were read; {len(faults)} are not plain.", sep="\n\n", file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
