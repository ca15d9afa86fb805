// @ts-check
// A team's folder with a stuck queue, and its server. The hosts are folders.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** @typedef {import("node:child_process").ChildProcess} Process */

export const PASSWORD = "a password for these tests";
const QUEUE = readFileSync(new URL("queue.yaml", import.meta.url), "utf8");
const DAY = 86_400_000;

/** Waits until the test writes its exit code into `go`, or removes the folder. */
const REPLAY = `while [ -d ~ ] && [ ! -s ~/go ]; do sleep 0.1; done
seq -f 'segment %g replayed' 40; echo flowing >~/status; exit "$(cat ~/go)"`;

export class Team {
  url = "";
  /** @type {Process[]} */
  #started = [];

  /** @param {string} program @param {string} folder */
  constructor(program, folder) {
    [this.program, this.folder] = [program, folder];
    const hosts = ["queue-1", "queue-2", "queue-3"].map((name) => {
      const files = { status: "stuck", private: "key", "queue.conf": "workers 2\n", replay: REPLAY, go: "0" };
      for (const [file, text] of Object.entries(files)) this.write(`${name}/${file}`, text);
      const home = join(folder, name);
      return [name, { connect: { via: "exec", command: ["env", `HOME=${home}`] }, vars: { home } }];
    });
    const down = "echo 'No route to host' >&2; exit 255";
    this.write("inventory.yaml", {
      inventory: "production",
      groups: { queue: { hosts: ["queue-[1:3]"] } },
      hosts: { ...Object.fromEntries(hosts), "db-2": { connect: { via: "exec", command: ["sh", "-c", down] } } },
    });
    this.write("alone.yaml", QUEUE);
    const gated = QUEUE.replace("run again. }", "run again., type: production, approvers: 1 }");
    this.write("runbooks/queue/stuck.yaml", `owner: platform\n${gated}`);
    const password = execFileSync(program, ["serve", "password"], { input: PASSWORD, encoding: "utf8" }).trim();
    const hour = (new Date().getUTCHours() + 18) % 24;
    this.write("serve.yaml", {
      inventories: { production: "inventory.yaml" },
      users: { ada: { password }, bob: { password } },
      roles: [{ users: ["ada", "bob"], may: ["run", "approve"] }],
      schedules: { nightly: { cron: `0 ${hour} * * *`, check: "all" } },
    });
  }

  /** @param {string} name @param {string | object} content @returns {void} */
  write(name, content) {
    mkdirSync(dirname(join(this.folder, name)), { recursive: true });
    writeFileSync(join(this.folder, name), typeof content === "string" ? content : JSON.stringify(content));
  }

  /** More runbooks, and the seconds of weekly drills. @returns {void} */
  fillBoard() {
    for (const [runbook, owner, title, hosts] of [
      ["consul/quorum-loss", "platform", "Recover Consul after it lost its quorum", "queue-1"],
      ["nginx/bad-config", "platform", "Go back to the last good configuration", "queue-1"],
      ["postgres/failover", "storage", "Promote the replica when the primary is lost", "db-2"],
      ["redis/out-of-memory", "storage", "Make Redis accept writes again", "queue-1"],
    ]) {
      const steps = [{ id: "down", hosts, symptom: { path: "/no/such/file" } }];
      this.write(`runbooks/${runbook}.yaml`, { runbook, owner, title, risk: "read-only", steps });
    }
    const drills = Object.entries({
      "consul/quorum-loss": [41, 38, 44, 29, 27, 28, 22, 21],
      "postgres/failover": [48, 51, 47, 55, 62, 60, 71, 78],
      "queue/stuck": [14, 12, 19, 13, 12, 14, 13, 12],
      "nginx/bad-config": [4.1, 4.4, 3.9, 4.2, 5.3, 4.0, 4.1, 3.8],
    }).flatMap(([runbook, times]) =>
      times.map((recovery_seconds, week) => {
        const at = new Date(Date.now() - (52 - 7 * week) * DAY).toISOString();
        const lab = { variant: "main", kit: "plain", hosts: 3, version: "0.1.0", as_expected: true, recovered: true };
        return `${JSON.stringify({ at, drill: runbook, runbook, recovery_seconds, ...lab })}\n`;
      }),
    );
    mkdirSync(join(this.folder, "state"), { mode: 0o700 });
    this.write("state/drills.jsonl", drills.join(""));
  }

  /** Starts refloat as `olga`. @param {string} line @returns {Process} */
  start(line) {
    const state = join(this.folder, "state");
    const env = { PATH: process.env.PATH, HOME: this.folder, REFLOAT_STATE: state, USER: "olga", TOKEN: "secret-token" };
    const child = spawn(this.program, line.split(" "), { cwd: this.folder, env, detached: true, stdio: ["ignore", "pipe", 2] });
    child.stdout?.resume();
    this.#started.push(child);
    return child;
  }

  /** Starts a server; a later one has the address of the first. @returns {Promise<Process>} */
  async serve() {
    const server = this.start(`serve --listen ${this.url ? new URL(this.url).host : "127.0.0.1:0"}`);
    this.url = await new Promise((resolve, reject) => {
      let printed = "";
      server.on("exit", () => reject(new Error(`the server has ended: ${printed}`)));
      server.stdout?.on("data", (more) => {
        const found = /Listening on (.*)\n/.exec((printed += more));
        if (found) resolve(found[1]);
      });
    });
    return server;
  }

  /** @param {Process[]} children @returns {Promise<void>} */
  async kill(children = this.#started) {
    for (const child of children) {
      if (child.exitCode !== null || child.signalCode !== null) continue;
      process.kill(-(child.pid ?? assert.fail("not started")), "SIGKILL");
      await once(child, "exit");
    }
  }
}
