//! Writes a generated runbook as an author would. [`crate::stage::commands`] has the commands that it runs.

use serde_json::{Map, Value, json};

use super::book::{Argument, Body, Book, Change, Check, Condition, Ending, Id, Loop, OnFailure, Rerun, Selector, Step};

pub const RUNBOOK: &str = "sim/main";

/// Stands in a command for a missing item or value.
pub const NOTHING: &str = "none";

/// The runbook and those that it uses: their names and texts.
pub fn runbooks(book: &Book) -> Vec<(String, String)> {
    let mut writer = Writer { book, used: Vec::new() };
    let mut main = json!({ "runbook": RUNBOOK, "risk": writer.risk(&book.steps) });
    if book.undoes_on_failure {
        main["on_failure"] = json!("undo");
    }
    if book.all_steps().iter().any(|step| step.change().is_some_and(|it| it.argument == Some(Argument::Token))) {
        main["params"] = json!({ "token": { "type": "secret" } });
    }
    main["steps"] = writer.steps(&book.steps, NOTHING);
    let all = std::iter::once(main).chain(writer.used);
    let text = |file: &Value| serde_yaml_ng::to_string(file).expect("YAML");
    all.map(|file| (file["runbook"].as_str().expect("a name").to_owned(), text(&file))).collect()
}

pub fn inventory(webs: u8) -> String {
    format!("inventory: sim\nhosts:\n  lb:\n  web-[1:{webs}]:\ngroups:\n  web: {{ hosts: \"web-*\" }}\n")
}

struct Writer<'a> {
    book: &'a Book,
    used: Vec<Value>,
}

impl Writer<'_> {
    fn risk(&self, steps: &[Step]) -> &'static str {
        match steps.iter().flat_map(Step::and_inside).find_map(Step::change) {
            None => "read-only",
            Some(_) if self.book.is_destructive => "destructive",
            Some(_) => "reversible",
        }
    }

    /// `item` is the text for the item or round of the loop around them.
    fn steps(&mut self, steps: &[Step], item: &str) -> Value {
        steps.iter().map(|step| self.step(step, item)).collect()
    }

    fn step(&mut self, step: &Step, item: &str) -> Value {
        let item = match step.keys.each {
            None => item,
            Some(Loop::Items(_) | Loop::ItemsOf(_)) => "{{item}}",
            Some(Loop::Rounds { .. }) => "{{index}}",
        };
        let mut all = self.keys(step, item);
        let Value::Object(body) = self.body(step, item) else { unreachable!("a body is a map") };
        all.extend(body);
        Value::Object(all)
    }

    fn keys(&self, step: &Step, item: &str) -> Map<String, Value> {
        let keys = &step.keys;
        let hosts = |hosts| match hosts {
            Selector::Web => json!("web"),
            Selector::One(host) => json!(host.to_string()),
            Selector::Picked(pick) => json!(format!("by_{pick}")),
        };
        let each = |each| match each {
            Loop::Items(count) => ("for_each", json!(Loop::written_items(count))),
            Loop::ItemsOf(list) => ("for_each", json!(format!("outputs.{list}.value"))),
            Loop::Rounds { until, last } => {
                ("repeat", json!({ "until": effect(until, &last.to_string()), "at_most": Loop::MOST_ROUNDS }))
            }
        };
        let verify = |check| match check {
            Check::Healthy => healthy(step.id),
            Check::Effect(change) => effect(change, item),
        };
        let on_failure = |way| if way == OnFailure::Undo { "undo" } else { "continue" };
        let all = [
            Some(("id", json!(step.id.to_string()))),
            keys.hosts.map(|it| ("hosts", hosts(it))),
            keys.when.map(|it| ("when", json!(self.condition(it)))),
            keys.each.map(each),
            keys.rolling.map(|size| ("rolling", json!(size))),
            keys.tolerate.map(|count| ("tolerate", json!(count))),
            keys.on_failure.map(|it| ("on_failure", json!(on_failure(it)))),
            keys.done_when.map(|change| ("done_when", effect(change, item))),
            keys.verify.map(|it| ("verify", verify(it))),
            keys.still.map(|guard| ("still", json!(guard.to_string()))),
        ];
        all.into_iter().flatten().map(|(key, value)| (key.to_owned(), value)).collect()
    }

    fn condition(&self, condition: Condition) -> String {
        match condition {
            Condition::Usual(gather) => {
                let Some(Body::Gather(reading)) = self.book.step(gather).map(|step| &step.body) else {
                    return format!("outputs.{gather}.missing");
                };
                format!("outputs.{gather}.value == \"{}\"", reading.word(gather, 0))
            }
            Condition::Changed(change) => format!("outcomes.{change} == \"changed\""),
        }
    }

    fn body(&mut self, step: &Step, item: &str) -> Value {
        let id = step.id;
        let target = format!("by_{id}");
        match &step.body {
            Body::Change(change) => self.change(id, change, item),
            Body::Restart => json!({ "service": { "name": id.to_string(), "state": "restarted" } }),
            Body::Backup => json!({
                "run": format!("save {id} {{{{host.name}}}} {item} /backups/{id}-{{{{run.id}}}}"),
                "backed_up": { "path": format!("/backups/{id}-{{{{run.id}}}}") },
                "undo": "none",
                "why": "A copy does no harm.",
            }),
            Body::Require => json!({ "require": healthy(id) }),
            Body::Gather(reading) => {
                let parse = if reading.is_list { "lines" } else { "text" };
                json!({ "gather": { "value": { "command": format!("show {id} {{{{host.name}}}}"), "parse": parse } } })
            }
            Body::PickUsual(gather) => {
                let usual = self.condition(Condition::Usual(*gather));
                json!({ "pick": { target: { "from": "web", "where": usual, "at_least": 0 } } })
            }
            Body::PickHighest(gather) => {
                json!({ "pick": { target: { "from": "web", "highest": format!("int(outputs.{gather}.value)") } } })
            }
            Body::Confirm(None) => json!({ "confirm": { "message": "Go on?" } }),
            Body::Confirm(Some(gather)) => {
                json!({ "confirm": { "message": format!("Go on with {{{{outputs.{gather}.value}}}} now?") } })
            }
            Body::Choose(list) => {
                json!({ "ask": { "message": "Which one?", "values": format!("{{{{outputs.{list}.value}}}}") } })
            }
            Body::AskSecret => json!({ "sensitive": true, "ask": { "message": "The passphrase?" } }),
            Body::Manual => json!({ "manual": "Swap the cable." }),
            Body::End(Ending::Done) => json!({ "end": { "as": "done" } }),
            Body::End(Ending::HandedOver) => json!({ "end": { "as": "handed-over", "message": "Call the owner." } }),
            Body::Group(group) => {
                let mut all = if group.is_parallel { json!({ "parallel_steps": true }) } else { json!({}) };
                all["steps"] = self.steps(&group.steps, item);
                if !group.always.is_empty() {
                    all["always"] = self.steps(&group.always, item);
                }
                all
            }
            Body::Use(steps) => {
                let name = format!("sim/used-{id}");
                let inner = json!([{ "id": "each", "hosts": "hosts", "steps": self.steps(steps, NOTHING) }]);
                let params = json!({ "hosts": { "type": "hosts" } });
                self.used.push(json!({ "runbook": name, "risk": self.risk(steps), "params": params, "steps": inner }));
                json!({ "use": { "runbook": name } })
            }
        }
    }

    fn change(&self, id: Id, change: &Change, item: &str) -> Value {
        let mut all = json!({});
        let mut value = NOTHING.to_owned();
        match change.argument {
            None => {}
            Some(Argument::Token) => all["env"] = json!({ "SECRET": "{{params.token}}" }),
            Some(Argument::Output(of)) => match self.book.step(of).map(|step| &step.body) {
                Some(Body::AskSecret) => all["env"] = json!({ "SECRET": format!("{{{{outputs.{of}.answer}}}}") }),
                Some(Body::Choose(_)) => value = format!("{{{{outputs.{of}.answer}}}}"),
                _ => value = format!("{{{{outputs.{of}.value ?? \"{NOTHING}\"}}}}"),
            },
        }
        let words = format!("{id} {{{{host.name}}}} {item} {value}");
        if change.runs_on_lb {
            all["run_on"] = json!("lb");
        }
        all["run"] = match change.rerun {
            Rerun::Never => json!(format!("change {words}")),
            Rerun::Idempotent | Rerun::Retried => json!({ "command": format!("change {words}"), "idempotent": true }),
        };
        if change.rerun == Rerun::Retried {
            all["retry"] = json!({ "attempts": 2 });
        }
        if change.has_undo {
            all["undo"] = json!([{ "run": format!("revert {words}") }]);
        } else {
            all["undo"] = json!("none");
            all["why"] = json!("It has no way back.");
        }
        all
    }
}

fn healthy(id: Id) -> Value {
    json!({ "command": format!("healthy {id} {{{{host.name}}}}") })
}

fn effect(change: Id, item: &str) -> Value {
    json!({ "command": format!("has {change} {{{{host.name}}}} {item}") })
}
