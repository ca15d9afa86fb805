//! The check of a healthy cluster goes red if a changing step of a built-in recovery lacks its service, a program or its user.
//!
//! Each step is changed to name one of its own that no host has, so one check shows which steps are looked at. The files in
//! `fixtures/unknowable` list the steps for which the check stays green; `REFLOAT_WRITE=1` writes them anew.

use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use refloat::lab::{Kit, LabSpec};
use regex::Regex;
use serde_json::Value;

use crate::support::controller::{Controller, project};
use crate::support::lab::{TestLab, machine, systemd};
use crate::support::{tier, until};

const CHANGING: [&str; 11] =
    ["copy", "directory", "edit", "file", "http", "link", "move", "permissions", "reboot", "run", "service"];

/// The programs that the built-in commands start.
const PROGRAMS: &str =
    r"(?m)(^|[;|&(]\s*|^\s+)(consul|etcdctl|etcdutl|nomad|vault|psql|tar|socat|cp|mv|rm|mkdir|sync)(\s)";

/// Stands above a file that is written as one line of JSON. That has lost its comments, and an undo keeps the old names.
const ALLOWED: &str =
    "# refloat: allow(shared-by-when, still-old-outputs, undo-without-auto) the test has rewritten this file";

/// A drill has no inventory of pods.
const IN_PODS: &str = "consul/kubernetes-quorum-loss";

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut all: Vec<PathBuf> = fs::read_dir(folder).into_iter().flatten().flatten().map(|one| one.path()).collect();
    all.sort();
    let inside = |path: PathBuf| if path.is_dir() { files(&path) } else { vec![path] };
    all.into_iter().filter(|path| !path.ends_with("tests")).flat_map(inside).collect()
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Need {
    Service,
    Program,
    User,
}

/// Renames the need of each changing step, and adds the IDs of those that have such a need.
fn remove(tree: &mut Value, need: Need, ids: &mut Vec<String>) {
    let only_reads = tree.get("http").is_some_and(|request| request["method"].as_str().is_none_or(|it| it == "GET"));
    let id = if CHANGING.iter().any(|key| tree.get(key).is_some()) && !only_reads { tree["id"].as_str() } else { None };
    let Some(id) = id.map(str::to_owned) else {
        let inside: Vec<&mut Value> = match tree {
            Value::Array(all) => all.iter_mut().collect(),
            Value::Object(all) => all.values_mut().collect(),
            _ => Vec::new(),
        };
        return inside.into_iter().for_each(|one| remove(one, need, ids));
    };
    let name = format!("removed-{}", ids.len());
    let before = tree.clone();
    match need {
        Need::Service if tree.get("service").is_some() => tree["service"]["name"] = name.into(),
        Need::Service => {}
        Need::User => tree["sudo"] = name.into(),
        Need::Program => {
            let places = ["/run", "/run/command", "/run/0", "/run/argv/0"];
            let place = places.into_iter().find(|place| tree.pointer(place).is_some_and(Value::is_string));
            if let Some(Value::String(text)) = place.and_then(|place| tree.pointer_mut(place)) {
                let programs = Regex::new(PROGRAMS).expect("a pattern");
                let renamed = programs.replace_all(&format!("{text} "), format!("${{1}}{name}-$2$3")).into_owned();
                renamed.strip_suffix(' ').unwrap_or(&renamed).clone_into(text);
            }
        }
    }
    ids.extend((*tree != before).then_some(id));
}

/// A copy of the built-in runbooks beside a healthy lab.
struct Bench<'a> {
    env: Controller<'a>,
    /// The YAML files of one area and the shared parts, by their path in the project.
    books: Vec<(String, Value)>,
}

impl<'a> Bench<'a> {
    fn new(lab: &'a TestLab, area: &str) -> Self {
        let env = Controller::at(lab);
        let root = project("");
        let mut books = Vec::new();
        for file in ["runbooks", "templates"].iter().flat_map(|folder| files(Path::new(&project(folder)))) {
            let name = file.strip_prefix(&root).expect("a file of the project").display().to_string();
            let text = fs::read_to_string(&file).expect("a text");
            env.write(&format!("here/{name}"), &text);
            let is_used = [area, "raft"].iter().any(|area| name.starts_with(&format!("runbooks/{area}/")));
            if is_used && file.extension().is_some_and(|end| end == "yaml") {
                books.push((name, serde_yaml::from_str(&text).expect("YAML")));
            }
        }
        Self { env, books }
    }

    fn json(&self, args: &[&str]) -> Value {
        let said = self.env.refloat(&[args, &["--output", "json"]].concat());
        serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"))
    }

    fn check(&self, runbook: &str) -> Value {
        let document = self.json(&["check", &format!("runbooks/{runbook}.yaml"), "-i", &self.env.inventory()]);
        let check = document["checks"][0]["check"].clone();
        assert!(check.is_object(), "{runbook}: {document:#}");
        check
    }

    /// The check without one kind of need, and the IDs of the steps that have it.
    fn check_without(&self, runbook: &str, need: Need) -> (Value, Vec<String>) {
        let write =
            |name: &str, book: &Value| drop(self.env.write(&format!("here/{name}"), &format!("{ALLOWED}\n{book}")));
        let mut ids = Vec::new();
        for (name, mut book) in self.books.clone() {
            remove(&mut book, need, &mut ids);
            write(&name, &book);
        }
        let check = self.check(runbook);
        for (name, book) in &self.books {
            write(name, book);
        }
        (check, ids)
    }

    /// Tries each changing step of a runbook. Returns a line of totals, and one for each step whose need is not missed.
    fn try_steps(&self, runbook: &str) -> String {
        let report = self.json(&["report", self.check(runbook)["run"].as_str().expect("an ID")]);
        let outline = report["events"][0]["outline"].as_array().unwrap_or_else(|| panic!("{report:#}"));
        let changing = outline.iter().filter(|step| CHANGING.iter().any(|key| step["action"] == *key));
        let mut missed = Vec::new();
        let mut lines = String::new();
        let checks = [Need::Service, Need::Program, Need::User].map(|need| (need, self.check_without(runbook, need)));
        for path in changing.filter_map(|step| step["step"].as_str()) {
            let id = path.rsplit('/').next().expect("an ID");
            let of_step = |check: &Value, key: &str| {
                let all = check[key].as_array().expect("a list").iter();
                all.filter(|one| one["step"] == path).cloned().collect::<Vec<_>>()
            };
            let own: Vec<_> = checks.iter().filter(|(_, (_, ids))| ids.iter().any(|other| other == id)).collect();
            if own.is_empty() {
                continue;
            }
            let mut why = None;
            let red = own.into_iter().find_map(|(need, (check, _))| {
                // `reasons` has each text once, also where a part that is included twice blocks two steps
                let is_red = of_step(check, "foreseen").iter().map(|one| &one["foreseen"]).any(|forecast| {
                    forecast["forecast"] == "blocked" && forecast["reason"].to_string().contains("removed")
                });
                assert!(!is_red || check["ready"] == false, "{check:#}");
                let said =
                    of_step(check, "unchecked").iter().filter_map(|one| one["code"].as_str().map(str::to_owned)).min();
                if !is_red {
                    why = why.take().or(said.map(|code| format!("{need:?} {code}").to_lowercase()));
                }
                is_red.then_some(*need)
            });
            // a step that stays green must be reported as unchecked
            assert!(red.is_some() || why.is_some(), "{runbook}: `{path}` is neither red nor unchecked");
            missed.extend(red);
            if let Some(why) = why {
                let _ = writeln!(lines, "  {path}: {why}{}", if red.is_some() { "; red without its user" } else { "" });
            }
        }
        let count = |need| missed.iter().filter(|one| **one == need).count();
        let [services, programs, users] = [Need::Service, Need::Program, Need::User].map(count);
        format!("{runbook}: red for {services} services, {programs} programs, {users} users\n{lines}")
    }
}

/// Tries the recoveries of a system that are meant for one server, or those that are not.
fn try_system(system: &str, hosts: u16, list: &str) {
    let missing = Kit::built_in(system).missing(&machine());
    if !systemd() || !tier(system, if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) }) {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in(system, hosts));
    let bench = Bench::new(&lab, system);
    let is_ready =
        || bench.env.refloat(&["check", &format!("runbooks/{system}"), "-i", &bench.env.inventory()]).success();
    until("the check is green", is_ready);
    let is_meant = |book: &&Value| {
        let is_recovery = book["risk"].is_string() && book["risk"] != "read-only" && book["runbook"] != IN_PODS;
        is_recovery && (book["applies_to"]["exactly"] == 1) == (hosts == 1)
    };
    let names = bench.books.iter().map(|(_, book)| book).filter(is_meant).filter_map(|book| book["runbook"].as_str());
    let found: String = names.map(|name| bench.try_steps(name)).collect();
    let file = project(&format!("tests/fixtures/unknowable/{list}.txt"));
    if std::env::var_os("REFLOAT_WRITE").is_some() {
        fs::write(&file, &found).expect("a file");
    }
    assert_eq!(found, fs::read_to_string(file).expect("a list"));
}

#[test]
#[ignore = "needs a lab"]
fn consul() {
    try_system("consul", 3, "consul");
}

#[test]
#[ignore = "needs a lab"]
fn consul_alone() {
    try_system("consul", 1, "consul-alone");
}

#[test]
#[ignore = "needs a lab"]
fn etcd() {
    try_system("etcd", 3, "etcd");
}

#[test]
#[ignore = "needs a lab"]
fn nomad() {
    try_system("nomad", 3, "nomad");
}

#[test]
#[ignore = "needs a lab"]
fn postgres() {
    try_system("postgres", 3, "postgres");
}

#[test]
#[ignore = "needs a lab"]
fn vault() {
    try_system("vault", 3, "vault");
}
