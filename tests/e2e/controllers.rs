//! Three servers on one PostgreSQL, killed at random moments. `REFLOAT_SEED` chooses other moments.

use std::collections::{BTreeMap, HashMap};
use std::time::{Duration, Instant};

use refloat::base::digest::Digest;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use crate::serve::jobs::add_drill;
use crate::serve::processes::{self, crash, has_lab};
use crate::serve::server::{Server, Team};
use crate::support::lab::namespaces;
use crate::support::postgres::Postgres;
use crate::support::until;

/// No step is idempotent: each adds a line.
const COUNT: &str = "runbook: web/count
title: Count to three
risk: reversible
params: { host: { type: hosts, of: web } }
steps:
  - { id: one, hosts: host, run: 'echo {{run.id}} 1 >> ~/effects; sleep 0.2', undo: none }
  - { id: two, hosts: host, run: 'sleep 0.2; echo {{run.id}} 2 >> ~/effects', undo: none }
  - { id: three, hosts: host, run: 'echo {{run.id}} 3 >> ~/effects', undo: none }
";

const LOOK: &str = "runbook: db/look
title: Look for a while
risk: read-only
steps: [ { id: look, hosts: web-0, gather: { up: { command: sleep 0.5 } } } ]
";

/// How many runs are open at most. Each has a host of its own, since runs lock their hosts.
const HOSTS: usize = 8;

struct Fleet {
    servers: Vec<Server>,
    team: Team,
    tmp: tempfile::TempDir,
    database: Postgres,
    /// All jobs that a server has accepted.
    accepted: Vec<Value>,
    /// When the jobs that wait for another controller lost theirs.
    orphans: HashMap<String, Instant>,
    takeovers: Vec<Duration>,
}

impl Fleet {
    fn start(settings: &str) -> Option<Self> {
        let database = Postgres::start()?;
        let team = Team::new(settings);
        let mut hosts = serde_json::Map::new();
        for host in (0..=HOSTS).map(|n| format!("web-{n}")) {
            team.write(&format!("{host}/effects"), "");
            let home = format!("HOME={}", team.path(&host).display());
            hosts.insert(host, json!({ "connect": { "via": "exec", "command": ["env", home] } }));
        }
        let groups = json!({ "web": { "hosts": hosts.keys().collect::<Vec<_>>() } });
        team.write("inventory.yaml", &format!("inventory: here\ngroups: {groups}\nhosts: {}\n", json!(hosts)));
        team.write("runbooks/web/count.yaml", COUNT);
        team.write("runbooks/db/look.yaml", LOOK);
        add_drill(&team, "");
        let tmp = tempfile::tempdir().expect("a folder");
        let orphans = HashMap::new();
        let mut fleet =
            Self { servers: Vec::new(), team, tmp, database, accepted: Vec::new(), orphans, takeovers: Vec::new() };
        fleet.servers = (0..3).map(|n| fleet.serve(n)).collect();
        Some(fleet)
    }

    fn serve(&self, n: usize) -> Server {
        let store = self.database.url();
        let state = format!("state-{n}");
        let mut command =
            self.team.command(&["serve", "--listen", "127.0.0.1:0", "--store", &store, "--state", &state]);
        Server::start(command.env("TMPDIR", self.tmp.path()))
    }

    fn open(&self) -> Vec<Value> {
        self.servers[0].wait_for("/jobs", |_| true)["jobs"].as_array().expect("jobs").clone()
    }

    /// Asks for a job of a kind, unless enough of them are open.
    fn submit(&mut self, server: usize, kind: &str) {
        let server = &self.servers[server];
        let open = self.open();
        let count = open.iter().filter(|job| job["work"]["kind"] == kind).count();
        let is_free = |host: &String| open.iter().all(|job| job["work"]["params"]["host"] != *host);
        let job = match (kind, (1..=HOSTS).map(|n| format!("web-{n}")).find(is_free)) {
            ("run", Some(host)) => {
                let subject = json!({ "runbook": "web/count", "params": { "host": host } });
                let plan = server.post("ruth", "/plans", &subject).json();
                server.post("ruth", "/runs", &json!({ "subject": subject, "plan": plan["plan"] }))
            }
            ("check", _) if count < 5 => server.post("chris", "/checks", &json!({ "runbooks": ["db/look"] })),
            ("drill", _) if count < 3 => server.post("chris", "/drills", &json!({ "runbook": "lab/mend" })),
            _ => return,
        };
        if job.status == 503 {
            // the database was too slow to say whether it has the job
            let is_new = |job: &Value| open.iter().all(|old| old["id"] != job["id"]);
            self.accepted.extend(self.open().into_iter().filter(is_new));
        } else {
            self.accepted.push(job.json());
        }
    }

    /// The servers that have a job in flight. Notes the takeovers.
    fn busy(&mut self) -> Vec<usize> {
        let all: Vec<_> = self.servers.iter().map(processes::of).collect();
        let taken = all.iter().flatten().filter_map(|process| self.orphans.remove(&process.job));
        self.takeovers.extend(taken.map(|since| since.elapsed()));
        (0..all.len()).filter(|n| !all[*n].is_empty()).collect()
    }

    /// Kills a server, alone or with its processes, and starts it again. Returns the verbs that were in flight.
    fn kill(&mut self, n: usize, alone: bool) -> Vec<String> {
        let server = self.servers.remove(n);
        let hit = if alone {
            let hit = processes::of(&server);
            drop(server);
            hit
        } else {
            crash(server)
        };
        self.orphans.extend(hit.iter().map(|process| (process.job.clone(), Instant::now())));
        self.servers.insert(n, self.serve(n));
        hit.into_iter().map(|process| process.verb).collect()
    }

    fn jobs(&self) -> Vec<Value> {
        let now = |job: &Value| self.servers[0].wait_for(&format!("/jobs/{}", text(&job["id"])), |_| true);
        self.accepted.iter().map(now).collect()
    }

    /// What was told as done is so afterwards.
    fn restart_database(&mut self) {
        let before = self.jobs();
        self.submit(0, "run");
        until("a job is in flight", || !self.busy().is_empty() || self.open().is_empty());
        self.database.stop();
        until("all servers miss it", || self.servers.iter().all(|server| server.output().contains("schedules wait")));
        self.database.start_again();
        for server in &self.servers {
            server.wait_for("/jobs", |_| true);
        }
        for (before, after) in before.iter().zip(self.jobs()) {
            assert!(before["state"] != "ended" || *before == after, "{before}\n{after}");
        }
        // these have waited for the database, not for a controller
        self.orphans.clear();
    }

    fn verify(&mut self) {
        for left in (0..self.open().len()).rev() {
            until("a job ends", || {
                self.busy();
                self.open().len() <= left
            });
        }
        let mut wanted = vec![String::new(); HOSTS + 1];
        for job in self.jobs() {
            let run = job["runs"][0].as_str().unwrap_or_default();
            let is_once = job["exit"] == 0 && !run.is_empty() && job["runs"][1].is_null();
            assert!(is_once, "{job}\n{}", self.servers[0].get("vera", &format!("/runs/{run}")).body);
            if let Some(host) = job["work"]["params"]["host"].as_str() {
                let host: usize = host.trim_start_matches("web-").parse().expect("a number");
                wanted[host].extend((1..=3).map(|step| format!("{run} {step}\n")));
            }
        }
        assert_eq!((0..=HOSTS).map(|n| self.team.read(&format!("web-{n}/effects"))).collect::<Vec<_>>(), wanted);
        until("no lab is left", || !has_lab(self.tmp.path()));
    }
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a string")
}

fn campaign(kills: usize) {
    let Some(mut fleet) = namespaces().then(|| Fleet::start("limits: { requests_per_minute: 100000 }")).flatten()
    else {
        return;
    };
    let seed = crate::support::seed();
    let mut state = Digest::of(seed.to_string());
    let mut below = |limit: usize| {
        state = Digest::of(state.to_string());
        usize::from_str_radix(&state.to_string()[..6], 16).expect("a number") % limit
    };
    let mut in_flight = BTreeMap::<String, usize>::new();
    let mut done = 0_usize;
    while done < kills {
        fleet.submit(below(3), ["run", "run", "check", "check", "drill"][below(5)]);
        // some moments are late enough for the end of a drill
        let span = if below(8) == 0 { 4_000 } else { 1_000 };
        let moment = Instant::now() + Duration::from_millis(below(span) as u64);
        let mut busy = Vec::new();
        until("the moment", || {
            busy = fleet.busy();
            Instant::now() >= moment
        });
        if busy.is_empty() {
            continue;
        }
        for verb in fleet.kill(busy[below(busy.len())], below(4) == 0) {
            *in_flight.entry(verb).or_default() += 1;
        }
        done += 1;
        if done.is_multiple_of(20) {
            println!("{done} of {kills} kills");
        }
        if done == kills / 2 {
            fleet.restart_database();
        }
    }
    fleet.verify();
    let count = |kind: &str| fleet.accepted.iter().filter(|job| job["work"]["kind"] == kind).count();
    println!("seed {seed}: {kills} kills; in flight: {in_flight:?}");
    println!("{} runs, {} checks, {} drills: none lost, none twice", count("run"), count("check"), count("drill"));
    fleet.takeovers.sort();
    let times = &fleet.takeovers;
    let last = fleet.takeovers.len() - 1;
    let median = times[last / 2];
    let most = times[last * 95 / 100];
    let longest = times[last];
    println!("{} takeovers: median {median:.1?}, 95% within {most:.1?}, longest {longest:.1?}", times.len());
}

#[test]
#[ignore = "kills runs for minutes"]
fn twenty_kills_and_a_restart_of_the_database_lose_no_job_and_repeat_none() {
    campaign(20);
}

#[test]
#[ignore = "kills runs for minutes"]
fn two_hundred_kills() {
    campaign(200);
}

#[test]
#[ignore = "kills runs for minutes"]
fn the_run_of_a_frozen_controller_is_waited_for_and_each_slot_is_taken_once() {
    let Some(mut fleet) = Fleet::start("schedules: { often: { cron: '@every 4s', check: db/look } }") else {
        return;
    };
    let run = format!("/runs/{}", fleet.servers[0].start_run("ruth", "web/restart"));
    fleet.servers[0].wait_for(&run, |run| run["question"].is_object());
    let job = fleet.open().into_iter().find(|job| job["by"] == "ruth").expect("open");
    let has_run = |server: &Server| processes::of(server).iter().any(|process| process.verb == "run");
    let frozen = fleet.servers.remove(fleet.servers.iter().position(has_run).expect("one has it"));
    kill_process(Pid::from_child(&frozen.process), Signal::STOP).expect("sent");
    until("another has the job", || fleet.servers.iter().any(|server| server.output().contains(text(&job["id"]))));
    let server = &fleet.servers[0];
    server.post("ruth", &format!("{run}/answer"), &json!({ "question": 1, "text": "web" })).json();
    server.post("ruth", &format!("{run}/cancel"), &json!({ "now": false })).json();
    assert_eq!(server.wait_for(&format!("/jobs/{}", text(&job["id"])), |job| job["state"] == "ended")["exit"], 130);
    assert!(fleet.servers.iter().all(|server| !server.output().contains("still running")));

    let runs = server.wait_for("/runs", |all| all["runs"][3].is_object())["runs"].take();
    let mut slots = HashMap::new();
    for job in runs.as_array().expect("runs").iter().filter_map(|run| run["reason"].as_str()?.strip_prefix("job ")) {
        let queued = server.get("vera", &format!("/jobs/{job}")).json()["queued"].take();
        let slot = text(&queued).parse::<jiff::Timestamp>().expect("a time").as_second() / 4;
        assert_eq!(*slots.entry(slot).or_insert(job), job);
    }
    assert!(slots.len() > 1);
}
