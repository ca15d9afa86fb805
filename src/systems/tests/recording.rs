//! Plays the answers of real hosts back to a product. `tests/scripts/answers.sh` makes a recording.

use std::collections::HashSet;
use std::sync::Mutex;

use futures_util::FutureExt as _;
use refloat_base::BoxFuture;
use refloat_systems::host::{Asker, HostAnswer, HostQuestion, InspectedHost, NoAnswer, RequestOptions};
use refloat_systems::system::{InspectionContext, InspectionInput, InspectionOutput};
use serde_json::{Value as Json, json};

/// The lines of one host: the first has its name and address, and each other a question. Without any, it is down.
#[derive(Clone)]
struct Recorded(Vec<Json>);

/// A host in one inspection, with the questions that it was asked.
struct Playing<'a>(&'a [Json], Mutex<HashSet<String>>);

impl Asker for Playing<'_> {
    fn ask<'a>(
        &'a self,
        question: &'a HostQuestion<'a>,
        manner: &'a RequestOptions,
    ) -> BoxFuture<'a, HostAnswer<Json>> {
        let is_first = self.1.lock().unwrap().insert(question.to_string());
        let fits = |line: &&Json| line["asked"] == question.to_string() && (is_first || line["once"] != true);
        let is_like = |line: &&Json| {
            let has_words = line["like"].as_str().is_some_and(|words| question.to_string().contains(words));
            has_words && (is_first || line["once"] != true)
        };
        // the survey had only the server's own login
        let has_other_login =
            manner.env.iter().any(|(name, _)| name == "DONOR") && self.0.iter().any(|line| is_like(&line));
        let answer = if has_other_login { None } else { self.0.iter().find(fits) };
        let answer = match answer.or_else(|| self.0.iter().find(is_like)) {
            Some(line) if line["answer"].is_null() => Err(serde_json::from_value(line["no_answer"].clone()).unwrap()),
            Some(line) => Ok(line["answer"].clone()),
            // a recording has no digests, so all servers agree unless a test adds some
            None if question.to_string().starts_with("keys.sh") => Ok(json!({ "exit": 0, "stdout": "", "stderr": "" })),
            None if [".given-up.json", "/peers.draft"].iter().any(|file| question.to_string().contains(file)) => {
                Err(NoAnswer::Absent("no such file".into()))
            }
            None if question.to_string().starts_with("copies.sh") => {
                Ok(json!({ "exit": 0, "stdout": "", "stderr": "" }))
            }
            None if question.to_string().contains("checksums") => Ok(json!({})),
            None => Err(NoAnswer::Unknown(format!("not recorded: {question}"))),
        };
        Box::pin(async { answer })
    }
}

#[derive(Clone)]
pub struct Recording {
    system: String,
    hosts: Vec<Recorded>,
    pub context: InspectionContext,
    /// The outputs of an earlier inspection.
    pub before: Json,
}

impl Recording {
    /// Reads `answers/SYSTEM-NAME.jsonl`.
    pub fn of(system: &str, name: &str) -> Self {
        let file = format!("{}/{system}-{name}.jsonl", super::ANSWERS);
        let text = std::fs::read_to_string(file).unwrap();
        let lines: Vec<Json> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let hosts = lines.chunk_by(|_, next| next["host"].is_null()).map(|lines| Recorded(lines.to_vec())).collect();
        Self { system: system.to_owned(), hosts, context: InspectionContext::default(), before: Json::Null }
    }

    /// The system and the name of each recording.
    pub fn all() -> Vec<(String, String)> {
        let files =
            std::fs::read_dir(super::ANSWERS).unwrap().map(|file| file.unwrap().file_name().into_string().unwrap());
        let parts = |file: String| {
            file.trim_end_matches(".jsonl").split_once('-').map(|(system, name)| (system.into(), name.into()))
        };
        files.filter_map(parts).collect()
    }

    pub fn hosts(&self) -> Vec<String> {
        self.hosts.iter().map(|recorded| recorded.0[0]["host"].as_str().unwrap().to_owned()).collect()
    }

    pub fn is_up(&self, host: &str) -> bool {
        self.hosts.iter().any(|recorded| recorded.0[0]["host"] == host && recorded.0.len() > 1)
    }

    fn lines(&mut self, host: &str) -> &mut Vec<Json> {
        &mut self.hosts.iter_mut().find(|recorded| recorded.0[0]["host"] == host).expect("a recorded host").0
    }

    /// Changes the answers of a host to the questions that contain `words`. Null stands for a timeout.
    pub fn change(mut self, host: &str, words: &str, change: impl Fn(&mut Json)) -> Self {
        let is_meant = |line: &&mut Json| line["asked"].as_str().is_some_and(|asked| asked.contains(words));
        let meant: Vec<&mut Json> = self.lines(host).iter_mut().filter(is_meant).collect();
        assert!(!meant.is_empty(), "{host} was not asked for {words}");
        for line in meant {
            change(&mut line["answer"]);
            line["no_answer"] = json!({ "unknown": "no answer in time" });
        }
        self
    }

    /// Drops the answers of a host to the questions that contain `words`, so that those stay unanswered.
    pub fn forget(mut self, host: &str, words: &str) -> Self {
        let is_meant = |line: &Json| {
            ["asked", "like"].iter().any(|key| line[key].as_str().is_some_and(|text| text.contains(words)))
        };
        self.lines(host).retain(|line| !is_meant(line));
        self
    }

    /// Adds the answer to a question that the survey has not asked.
    pub fn add(mut self, host: &str, asked: &str, answer: &Json) -> Self {
        self.lines(host).insert(1, json!({ "asked": asked, "answer": answer }));
        self
    }

    /// Adds the answer to the questions that contain `words`, and that the survey has not asked.
    pub fn like(mut self, host: &str, words: &str, answer: &Json) -> Self {
        self.lines(host).insert(1, json!({ "like": words, "answer": answer }));
        self
    }

    /// Says that the file of the questions that contain `words` does not exist.
    pub fn absent(mut self, host: &str, words: &str) -> Self {
        self.lines(host).insert(1, json!({ "like": words, "no_answer": { "absent": "no such file" } }));
        self
    }

    /// Says why the questions that contain `words` get no answer.
    pub fn unknown(mut self, host: &str, words: &str, why: &str) -> Self {
        self.lines(host).insert(1, json!({ "like": words, "no_answer": { "unknown": why } }));
        self
    }

    /// Adds such an answer for the first time only.
    pub fn like_at_first(mut self, host: &str, words: &str, answer: &Json) -> Self {
        self.lines(host).insert(1, json!({ "like": words, "answer": answer, "once": true }));
        self
    }

    /// The answer of a host to the first question that contains `words`.
    pub fn answer(&self, host: &str, words: &str) -> Json {
        let lines = &self.hosts.iter().find(|recorded| recorded.0[0]["host"] == host).expect("a recorded host").0;
        lines.iter().find(|line| line["asked"].as_str().is_some_and(|text| text.contains(words))).unwrap()["answer"]
            .clone()
    }

    /// Lets a host answer a question only the first time.
    pub fn once(mut self, host: &str, asked: &str) -> Self {
        self.lines(host).iter_mut().filter(|line| line["asked"] == asked).for_each(|line| line["once"] = true.into());
        self
    }

    /// Changes a text in each host's first answer to a question.
    pub fn at_first(mut self, asked: &str, from: &str, to: &str) -> Self {
        for Recorded(lines) in &mut self.hosts {
            let usual = lines.iter().find(|line| line["asked"] == asked).unwrap().to_string();
            assert!(usual.contains(from), "{usual}");
            lines.insert(1, serde_json::from_str(&usual.replace(from, to)).unwrap());
            lines[1]["once"] = true.into();
        }
        self
    }

    /// Changes the `host`, `address`, `services` or `vars` of a host in the inventory.
    pub fn set(mut self, host: &str, key: &str, value: Json) -> Self {
        self.lines(host)[0][key] = value;
        self
    }

    /// Adds a host that answers as another does.
    pub fn with_copy_of(mut self, other: &str, host: &str, address: &str) -> Self {
        let mut lines = self.lines(other).clone();
        lines[0] = json!({ "host": host, "address": address });
        self.hosts.push(Recorded(lines));
        self
    }

    /// Lets the questions that contain `words` fail for this reason.
    pub fn failing(self, host: &str, words: &str, why: &str) -> Self {
        let mut all = self.forget(host, words);
        all.lines(host).insert(1, json!({ "like": words, "no_answer": { "unknown": why } }));
        all
    }

    pub fn silent(mut self, host: &str) -> Self {
        self.lines(host).truncate(1);
        self
    }

    /// Adds a host that cannot be reached.
    pub fn with_silent(mut self, host: &str, address: &str) -> Self {
        self.hosts.push(Recorded(vec![json!({ "host": host, "address": address })]));
        self
    }

    pub fn without(mut self, host: &str) -> Self {
        self.hosts.retain(|recorded| recorded.0[0]["host"] != host);
        self
    }

    /// Adds what sound hosts answer to the questions that only a run asks.
    pub fn ready_for_run(mut self) -> Self {
        let printed = |text: &str| json!({ "exit": 0, "stdout": text, "stderr": "" });
        let room = json!({ "free_bytes": 1_u64 << 40 });
        let answers = [
            ("agents.sh", printed("[]")),
            ("du -sk", printed("80")),
            (r#"{"disk""#, room.clone()),
            ("/var/tmp", room),
            ("peers.info", json!({ "exists": true })),
            (" validate ", printed("")),
            ("absent.sh", printed("")),
            ("snapshot restore --help", printed("--data-dir")),
            ("names.sh", printed("")),
            ("login.sh", printed("")),
            ("reach.sh", printed("{}")),
            ("/v1/agent/members", json!({ "status": 200, "body": r#"[{"Name":"any"}]"# })),
            ("/v1/status/peers", json!({ "status": 200, "body": "[]" })),
        ];
        for Recorded(lines) in self.hosts.iter_mut().filter(|recorded| recorded.0.len() > 1) {
            lines.extend(answers.iter().map(|(words, answer)| json!({ "like": words, "answer": answer })));
        }
        self
    }

    /// The recording once for each answer, with a timeout in its place, and the name of that question.
    pub fn with_each_timeout(&self) -> Vec<(String, Self)> {
        let lines = self
            .hosts
            .iter()
            .flat_map(|recorded| recorded.0[1..].iter().map(|line| [&recorded.0[0]["host"], &line["asked"]]));
        let late = |[host, asked]: [&str; 2]| {
            (format!("{host}: {asked}"), self.clone().change(host, asked, |answer| *answer = Json::Null))
        };
        lines.filter_map(|[host, asked]| Some(late([host.as_str()?, asked.as_str()?]))).collect()
    }

    pub fn survey(&self) -> Json {
        self.inspect(None, json!({}))
    }

    /// The outputs of the step `inspect`.
    pub fn inspect(&self, way: Option<&str>, params: Json) -> Json {
        self.output(way, params).outputs
    }

    pub fn output(&self, way: Option<&str>, params: Json) -> InspectionOutput {
        let playing: Vec<_> = self.hosts.iter().map(|recorded| Playing(&recorded.0, Mutex::default())).collect();
        let hosts = playing.iter().map(|playing| {
            let [name, address] = ["host", "address"].map(|key| playing.0[0][key].as_str().unwrap());
            let vars = playing.0[0].get("vars").cloned().unwrap_or(json!({}));
            let mut host = InspectedHost::new(name, address, (playing.0.len() > 1).then_some(playing as &dyn Asker));
            host.services = serde_json::from_value(playing.0[0]["services"].clone()).unwrap_or_default();
            (host, vars)
        });
        let system = refloat_systems::all().iter().find(|system| system.name() == self.system).unwrap();
        let input = InspectionInput {
            hosts: hosts.collect(),
            controller: None,
            way,
            params,
            before: self.before.clone(),
            context: self.context.clone(),
        };
        system.inspect(input).now_or_never().expect("a recording never waits").unwrap()
    }
}
