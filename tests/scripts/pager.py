"""Shows what raises an alert: a server watches a real Consul with its default timing, while its leader changes and its quorum is lost.

Usage: pager.py [REFLOAT]. It takes about twelve minutes.
"""

import hashlib
import http.server
import json
import os
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable
from datetime import datetime
from pathlib import Path
from typing import Any

HOSTS = ["consul-1", "consul-2", "consul-3"]
TOKEN = "token-of-the-pager-test"
# The pace of planned work. Four elections in two minutes would be a cluster that flaps.
PACE_SECONDS = 35
MESSAGES: list[dict[str, Any]] = []


class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        MESSAGES.append(json.loads(self.rfile.read(int(self.headers["content-length"]))))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def until(what: str, holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + 300
    while time.monotonic() < deadline:
        try:
            if holds():
                return
        except OSError:
            pass
        time.sleep(0.5)
    sys.exit(f"waited in vain for {what}")


def api(path: str, body: object = None) -> Any:
    headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"}
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:8080/api/v1{path}", data, headers)
    return json.load(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60))


def reads(state: str, after: float) -> bool:
    """Whether a reading that began after that time has found this state."""
    clusters = [it for it in api("/board")["clusters"] if it["found"] and it["found"]["state"] == state]
    return any(datetime.fromisoformat(it["read"]).timestamp() > after for it in clusters)


def pages() -> list[str]:
    return [it["subject"] for it in MESSAGES if it["status"] == "firing" and "outage" in it["topics"]]


def expect(what: str, *beginnings: str) -> None:
    """Fails unless the red messages so far, of any topic, are those whose subjects begin like this."""
    red = [it["subject"] for it in MESSAGES if it["status"] == "firing"]
    print(f"{what}: {len(red)} red messages, {len(MESSAGES)} in all so far", flush=True)
    if len(red) != len(beginnings) or not all(map(str.startswith, red, beginnings)):
        sys.exit(f"expected {list(beginnings)}, but got {red}")


def alert(name: str, status: str, began: float) -> None:
    labels = {"alertname": name, "refloat_inventory": "production", "refloat_area": "consul"}
    start = datetime.fromtimestamp(began).astimezone().isoformat()
    api("/alerts", {"status": status, "alerts": [{"labels": labels, "startsAt": start}]})


def watch(refloat: str) -> None:
    """Runs in the lab's network, in the folder that has the lab."""

    def lab(*words: str) -> str:
        return subprocess.run([refloat, "lab", "--dir", "lab", *words], check=True, text=True, capture_output=True).stdout

    def restart(host: str, pace: float) -> None:
        began = time.time()
        # its checks meet the election
        alert("ServerDown", "firing", began)
        lab("ssh", host, "sudo sv -w 60 restart consul")
        started = time.time()
        alert("ServerDown", "resolved", began)
        until("a healthy cluster", lambda: reads("healthy", max(started, began + pace)))

    hook = http.server.HTTPServer(("127.0.0.1", 0), Hook)
    threading.Thread(target=hook.serve_forever, daemon=True).start()
    Path("key").write_text("key-of-the-hook")
    settings = {
        "inventories": {"production": "lab/inventory.yaml"},
        "runbooks": ["consul"],
        "tokens": {"test": {"sha256": hashlib.sha256(TOKEN.encode()).hexdigest()}},
        "roles": [{"users": ["test"], "may": ["run"]}],
        "notify": {"bot": {"webhook": {"url": f"http://127.0.0.1:{hook.server_port}/", "secret": {"file": "key"}}}},
        "watch": {"healthy": "3s"},
    }
    Path("serve.yaml").write_text(json.dumps(settings))
    server = subprocess.Popen([refloat, "--state", "state", "serve", "--listen", "127.0.0.1:8080"])
    try:
        until("a healthy cluster", lambda: reads("healthy", 0))
        for _ in range(10):
            leader = next(row for row in lab("ssh", HOSTS[0], "consul operator raft list-peers").splitlines() if "leader" in row)
            restart(leader.split()[0], PACE_SECONDS - 5)
        expect("ten changes of leader")
        for host in HOSTS:
            restart(host, 0)
        expect("a rolling restart")

        config, began = Path("lab/ssh_config"), time.time()
        usual = config.read_text()
        config.write_text("Host 10.66.0.13\n  ProxyCommand sleep 600\n" + usual)
        alert("Disk", "firing", began)
        until("the warning", lambda: any(it["subject"].startswith("Unknown state") for it in MESSAGES))
        expect(f"a login that hangs for {time.time() - began:.0f} s beside an alert", "Unknown state")
        config.write_text(usual)
        until("a healthy cluster", lambda: reads("healthy", began))

        began = time.time()
        lab("break", "power-off", HOSTS[1])
        lab("break", "power-off", HOSTS[2])
        until("the outage", lambda: reads("outage", began))
        first = datetime.fromisoformat(api("/board")["clusters"][0]["read"]).timestamp()
        until("the page", pages)
        took, paged = time.time() - first, time.time()
        until("a later reading", lambda: reads("outage", paged))
        expect(f"a lost quorum, which paged {took:.0f} s after its first reading", "Unknown state", "Outage")
        if took > 90:
            sys.exit("expected the page within 90 s")
    finally:
        server.terminate()
        server.wait()


def main() -> None:
    if sys.argv[1:2] == ["--in-lab"]:
        watch(sys.argv[2])
        return
    refloat, script = os.path.realpath(sys.argv[1] if sys.argv[1:] else "target/debug/refloat"), os.path.realpath(__file__)
    with tempfile.TemporaryDirectory() as folder:
        lab = [refloat, "lab", "--dir", "lab"]
        subprocess.run([*lab, "up", "3", "--kit", "consul-default-timing"], cwd=folder, check=True)
        try:
            code = subprocess.run([*lab, "run", "--", sys.executable, script, "--in-lab", refloat], cwd=folder, check=False)
        finally:
            subprocess.run([*lab, "down"], cwd=folder, check=True)
    sys.exit(code.returncode)


if __name__ == "__main__":
    main()
