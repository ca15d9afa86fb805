//! Builds the simulated hosts of a test from the recorded responses of a run.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use indexmap::IndexMap;
use serde_json::{Map, Value, json};

use refloat_base::secret::{MASK, Redactor};
use refloat_event::{UnitPhase, UnitState};
use refloat_plan::Plan;

/// From this size in bytes on, a JSON response is shortened.
const LONG: usize = 1024;

/// The state of a host: the initial one, and how it changes after steps.
#[derive(Default)]
struct Seen {
    first: Map<String, Value>,
    after: IndexMap<String, Map<String, Value>>,
    last: HashMap<(&'static str, String), Value>,
    /// Ports that were open, and after which step. If another host got no response there, it was cut off.
    open: HashMap<String, Option<String>>,
    /// Content that was staged for a file.
    staged: HashMap<String, Value>,
    /// The sizes of files that steps wrote.
    made: HashMap<String, usize>,
    /// The last undo command, which caused the changes that were found after it.
    undid: Option<String>,
}

impl Seen {
    fn set(&mut self, after: Option<&String>, section: &'static str, key: &str, value: Value) {
        let of = (section, key.to_owned());
        if self.last.get(&of) == Some(&value) {
            return;
        }
        self.last.insert(of, value.clone());
        if let (Some(command), "files") = (&self.undid, section) {
            self.first.entry("commands").or_insert_with(|| json!({}))[command]["files"][key] = value;
            return;
        }
        let things = after.map_or(&mut self.first, |step| self.after.entry(step.clone()).or_default());
        things.entry(section).or_insert_with(|| json!({}))[key] = value;
    }

    /// Sets the state before the change of a step, unless it is known.
    fn was(&mut self, section: &'static str, key: &str, value: Value) {
        let of = (section, key.to_owned());
        if !self.last.contains_key(&of) {
            self.first.entry(section).or_insert_with(|| json!({}))[key] = value.clone();
            self.last.insert(of, value);
        }
    }
}

/// All hosts of a run.
pub(super) struct World<'a> {
    plan: &'a Plan,
    /// All words in the runbook.
    words: HashSet<String>,
    all: IndexMap<String, Seen>,
}

impl<'a> World<'a> {
    pub(super) fn new(plan: &'a Plan) -> Self {
        let text = String::from_utf8_lossy(&plan.stored);
        let words = text.split(|c: char| !c.is_alphanumeric() && c != '_' && c != '-').map(str::to_owned).collect();
        Self { plan, words, all: IndexMap::new() }
    }

    fn host(&mut self, name: &str) -> &mut Seen {
        self.all.entry(name.to_owned()).or_default()
    }

    pub(super) fn unreachable(&mut self, host: &str) {
        self.host(host).first.insert("unreachable".to_owned(), true.into());
    }

    pub(super) fn refuses(&mut self, host: &str, step: &str) {
        let steps = self.host(host).first.entry("refuses").or_insert_with(|| json!([]));
        if let Value::Array(steps) = steps
            && !steps.contains(&step.into())
        {
            steps.push(step.into());
        }
    }

    /// Adds a log line, some time after the start of a step.
    pub(super) fn line(&mut self, host: &str, step: &str, delay: Duration, line: &str) {
        let things = self.host(host).after.entry(step.to_owned()).or_default();
        if let Value::Array(lines) = things.entry("log").or_insert_with(|| json!([])) {
            lines.push(json!({ "after": format!("{}ms", delay.as_millis()), "line": line }));
        }
    }

    /// The key `world` of the test.
    pub(super) fn json(self) -> Value {
        let host = |(name, seen): (String, Seen)| {
            let mut things = seen.first;
            // a host that answers at some port is running, but its sshd is not reachable
            let answers =
                |ports: &Value| ports.as_object().is_some_and(|all| all.values().any(|state| state != "silent"));
            if things.contains_key("unreachable") && things.get("ports").is_some_and(answers) {
                things.remove("unreachable");
                things["ports"]["22"] = "silent".into();
            }
            if !seen.after.is_empty() {
                things.insert("after".to_owned(), json!(seen.after));
            }
            (name, Value::Object(things))
        };
        Value::Object(self.all.into_iter().map(host).collect())
    }

    /// Adds a response that came after the step `after`; `unit` is the unit that it belongs to.
    pub(super) fn tell(&mut self, host: &str, told: &Value, unit: Option<&UnitState>, after: Option<&String>) {
        let text = |key: &str| told[key].as_str().unwrap_or_default();
        if let Some(url) = told["url"].as_str() {
            let body = text("body");
            let mut reply = match serde_json::from_str::<Value>(body) {
                Ok(json) => json!({ "json": self.wanted(json) }),
                Err(_) => json!({ "body": body }),
            };
            if told["status"] != 200 {
                reply["status"] = told["status"].clone();
            }
            let at = self.at(host, url.split_once("://").map_or(url, |(_, rest)| rest));
            self.host(&at).set(after, "http", url, reply);
        } else if let Some(name) = told["fact"].as_str() {
            if told["result"].is_object() {
                self.host(host).set(after, "facts", name, told["result"].clone());
            }
        } else if let Some(address) = told["port"].as_str() {
            let port = address.rsplit(':').next().unwrap_or_default();
            let at = self.at(host, address);
            let seen = self.host(&at);
            // an HTTP response shows already that the port is open, unless it was closed before
            let is_said = at == host && told["state"] == "open" && !seen.last.contains_key(&("ports", port.to_owned()));
            let cut_off = told["state"] == "silent" && seen.open.get(port).is_some_and(|step| step.as_ref() == after);
            if told["state"] == "open" {
                seen.open.insert(port.to_owned(), after.cloned());
            }
            if port != "22" && !is_said && !cut_off {
                seen.set(after, "ports", port, told["state"].clone());
            }
        } else if text("call").is_empty() {
            let undone = unit.is_some_and(|unit| unit.start.unit.phase == UnitPhase::Undo);
            let command = command(told);
            let seen = self.host(host);
            // changes by the step itself show in later responses
            seen.set(if unit.is_none() { after } else { None }, "commands", &command, said(told));
            if unit.is_some() {
                seen.undid = undone.then_some(command);
            }
        } else {
            self.host(host).own(told, after);
        }
    }

    /// Shortens a long response to the keys that the runbook uses.
    fn wanted(&self, json: Value) -> Value {
        if json.to_string().len() < LONG { json } else { pruned(&json, &self.words).unwrap_or(json) }
    }

    /// The host of an address, as seen from another host.
    fn at(&self, from: &str, address: &str) -> String {
        let end = address.find('/').unwrap_or(address.len());
        let place = &address[..end];
        let name = place.rsplit_once(':').map_or(place, |(name, _)| name);
        let host = self.plan.inventory.hosts().find(|host| host.address == name || host.name.as_str() == name);
        host.map_or_else(|| from.to_owned(), |host| host.name.to_string())
    }
}

impl Seen {
    /// Whether a step has written this file, or the last look has found it.
    fn has_file(&self, path: &str) -> bool {
        self.made.contains_key(path) || self.last.get(&("files", path.to_owned())).is_some_and(|file| !file.is_null())
    }

    /// Adds what a `copy` has found of a file to what is known of it. Its content is never recorded.
    fn copied(&mut self, after: Option<&String>, path: &str, found: &Value) {
        let mut file = match self.last.get(&("files", path.to_owned())) {
            Some(Value::String(_)) => return,
            Some(Value::Object(known)) if found.get("size").is_none_or(|size| known.get("size") == Some(size)) => {
                known.clone()
            }
            _ => Map::new(),
        };
        file.extend(found.as_object().cloned().unwrap_or_default());
        self.set(after, "files", path, Value::Object(file));
    }

    /// Adds the response of a script of refloat. The changes of a step are simulated, so only the state before is
    /// needed.
    fn own(&mut self, told: &Value, after: Option<&String>) {
        let arg = |n: usize| told["argv"][n].as_str().unwrap_or_default();
        let stdout = told["stdout"].as_str().unwrap_or_default();
        let verb = stdout.lines().next().unwrap_or_default();
        match told["call"].as_str().unwrap_or_default() {
            "read" if told["exit"] == 0 => self.set(after, "files", arg(0), stdout.into()),
            // written by a step, which is simulated
            "path" if self.made.get(arg(0)).is_some_and(|size| is_of(stdout, *size)) => {}
            "path" if told["exit"] == 0 => {
                let known = self.last.get(&("files", arg(0).to_owned()));
                let file = file(stdout, known);
                self.set(after, "files", arg(0), file);
            }
            "variables" => {
                for (name, value) in told["env"].as_object().into_iter().flatten() {
                    self.was("env", name, value.clone());
                }
            }
            "process" => self.set(after, "processes", arg(0), stdout.lines().count().into()),
            "disk" => {
                let used = verb.split(' ').find_map(|cell| cell.strip_suffix('%')?.parse::<u8>().ok());
                if let Some(free) = used.and_then(|used| 100_u8.checked_sub(used)) {
                    self.set(after, "disks", arg(0), free.into());
                }
            }
            "service-state" | "service" => {
                let mut words = verb.split(' ');
                match (words.next(), words.next()) {
                    (Some("running"), _) => self.was("services", arg(0), "running".into()),
                    _ if verb.ends_with(" masked") => self.was("services", arg(0), "masked".into()),
                    (Some("stopped"), Some("no")) => self.was("services", arg(0), "disabled".into()),
                    (Some("stopped" | "changing"), _) => self.was("services", arg(0), "stopped".into()),
                    _ => {}
                }
            }
            "file-stage" if verb == "same" && told["stdin"].is_string() => {
                self.staged.insert(arg(0).to_owned(), told["stdin"].clone());
                self.was("files", arg(0), owned(json!({ "content": told["stdin"] }), [arg(3), arg(4), arg(5)]));
            }
            "file-stage" => drop(self.staged.insert(arg(0).to_owned(), told["stdin"].clone())),
            // of an edited file, a run keeps only the lines that went
            "file-commit" if !arg(8).is_empty() => {
                let went = stdout.split_inclusive('\n').filter_map(|line| line.strip_prefix('-'));
                let content = match arg(0).rsplit('.').next() {
                    Some("json" | "yaml" | "yml") => "{}".to_owned(),
                    _ => went.collect(),
                };
                self.was("files", arg(0), content.into());
            }
            "file-commit" if verb == "same" => {
                let content = self.staged.remove(arg(0)).unwrap_or_default();
                self.was("files", arg(0), owned(json!({ "content": content }), [arg(3), arg(4), arg(5)]));
            }
            "file-commit" => {
                let content = self.staged.remove(arg(0)).unwrap_or_default();
                self.made.insert(arg(0).to_owned(), content.as_str().map_or(0, str::len));
            }
            "copy-source" if told["exit"] == 0 && !self.made.contains_key(arg(0)) => {
                if let [_, size, mode, ..] = verb.split(' ').collect::<Vec<_>>()[..] {
                    let file = json!({ "size": size.parse::<u64>().unwrap_or(0), "mode": format!("{mode:0>4}") });
                    self.copied(after, arg(0), &file);
                }
            }
            "copy-target" => {
                if let [_, size, right] = verb.split(' ').collect::<Vec<_>>()[..]
                    && let Ok(size) = size.parse::<u64>()
                    && !self.made.contains_key(arg(0))
                {
                    let whose = if right == "right" { [arg(3), arg(4), arg(5)] } else { [""; 3] };
                    self.copied(after, arg(0), &owned(json!({ "size": size }), whose));
                }
            }
            "copy-sum" if arg(0) == "sha256" && self.last.contains_key(&("files", arg(1).to_owned())) => {
                self.copied(after, arg(1), &json!({ "sha256": verb }));
            }
            "copy-commit" if verb.starts_with("changed") => {
                self.made.insert(arg(0).to_owned(), arg(10).parse().unwrap_or(0));
            }
            "download" if !self.has_file(arg(0)) => self.set(after, "files", arg(0), "".into()),
            "file-remove" if verb == "changed" => self.was("files", arg(0), "".into()),
            "directory" if matches!(verb, "change" | "remove") || verb == "same" && arg(2) != "absent" => {
                let whose = if verb == "same" { [arg(3), arg(4), arg(5)] } else { [""; 3] };
                self.was("files", arg(1), owned(json!({ "kind": "directory" }), whose));
            }
            "tree" if verb == "remove" => self.was("files", arg(1), json!({ "kind": "directory" })),
            "permissions" if told["exit"] == 0 => self.was("files", arg(1), json!({ "kind": "directory" })),
            "link" if matches!(verb, "same" | "replace") => {
                let target = stdout.split_once('\n').and_then(|(_, target)| target.strip_suffix('x'));
                self.was("files", arg(1), json!({ "kind": "link", "target": target }));
            }
            "move" if verb == "moved" && !self.made.contains_key(arg(1)) => {
                self.was("files", arg(1), json!({ "kind": "directory" }));
            }
            "move" if verb == "moved" => {
                self.made.insert(arg(2).to_owned(), self.made[arg(1)]);
            }
            "move" if verb == "done" => self.was("files", arg(2), json!({ "kind": "directory" })),
            _ => {}
        }
    }
}

/// The key of a command in `commands`. A wildcard stands for each secret, so that the key fits it masked or not.
fn command(told: &Value) -> String {
    let words = told["argv"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let typed = refloat_action::typed(told["script"].as_str().unwrap_or_default(), words);
    Redactor::default().redact(typed).as_str().replace(MASK, "*")
}

/// The response of a program, without default values.
fn said(told: &Value) -> Value {
    let keys = [("exit", json!(0)), ("stdout", json!("")), ("stderr", json!(""))];
    let said = keys.into_iter().filter(|(key, nothing)| told[*key] != *nothing);
    Value::Object(said.map(|(key, _)| (key.to_owned(), told[key].clone())).collect())
}

/// Adds owner, group and mode, if known.
fn owned(mut file: Value, whose: [&str; 3]) -> Value {
    for (name, value) in ["owner", "group", "mode"].into_iter().zip(whose).filter(|(_, value)| !value.is_empty()) {
        file[name] = value.into();
    }
    file
}

/// Whether the path probe found a file of this size.
fn is_of(stdout: &str, size: usize) -> bool {
    let mut stat = stdout.split('|');
    stat.next().is_some_and(|kind| kind.starts_with("regular")) && stat.next() == Some(&*size.to_string())
}

/// The result of the path probe for a file, with its content if that was read.
fn file(stdout: &str, known: Option<&Value>) -> Value {
    let mut lines = stdout.lines();
    let stat: Vec<&str> = lines.next().unwrap_or_default().split('|').collect();
    let [kind, size, mode, owner, group, _] = stat.as_slice() else { return Value::Null };
    let mut file = owned(json!({}), [owner, group, &format!("{mode:0>4}")]);
    match known {
        _ if *kind == "directory" => file["kind"] = "directory".into(),
        _ if kind.starts_with("symbolic") => {
            file["kind"] = "link".into();
            file["target"] = lines.nth(1).unwrap_or_default().into();
        }
        Some(Value::String(text)) => file["content"] = text.as_str().into(),
        Some(Value::Object(before)) if before.contains_key("content") => file["content"] = before["content"].clone(),
        _ => file["size"] = size.parse::<u64>().unwrap_or(0).into(),
    }
    file
}

/// Keeps only entries with one of these names, and their parents; none if there are none.
fn pruned(json: &Value, words: &HashSet<String>) -> Option<Value> {
    match json {
        Value::Object(map) => {
            let entry = |(name, value): (&String, &Value)| {
                let named = !value.is_object() && words.contains(name);
                let whole = || named.then(|| value.clone());
                Some((name.clone(), pruned(value, words).or_else(whole)?))
            };
            let kept: Map<String, Value> = map.iter().filter_map(entry).collect();
            (!kept.is_empty()).then_some(Value::Object(kept))
        }
        Value::Array(list) => {
            let kept: Vec<Value> = list.iter().filter_map(|item| pruned(item, words)).collect();
            (!kept.is_empty()).then_some(Value::Array(kept))
        }
        _ => None,
    }
}
