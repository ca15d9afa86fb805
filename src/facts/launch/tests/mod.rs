//! A host that gives recorded answers, for the tests of launches.

mod local;
mod processes;
mod services;

use std::fmt::Write as _;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::{Launch, LaunchSubject, UNRESOLVED, find};
use crate::testing::finish;
use crate::{FactHost, ReadFailure};
use refloat_base::BoxFuture;

/// Each part with its question, such as `file /etc/a`, its name and its text.
#[derive(Default)]
struct Recorded(Vec<(String, String, String)>, AtomicUsize);

impl FactHost for Recorded {
    fn run<'a>(&'a self, _: &'a str, args: &'a [&'a str]) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
        self.1.fetch_add(1, Ordering::Relaxed);
        let mut said = String::from("@@\n");
        for question in args.chunks(3) {
            said.push_str("@@\n");
            for (_, name, text) in self.0.iter().filter(|part| part.0 == question[..2].join(" ").trim()) {
                write!(said, "@@{name}\n{text}").unwrap();
            }
        }
        Box::pin(async { Ok((said + "@@\n").into_bytes()) })
    }
}

impl Recorded {
    fn new() -> Self {
        Self::table(&[(1, 0, "init")])
    }

    /// A host with processes, each with its parent and its name.
    fn table(processes: &[(u32, u32, &str)]) -> Self {
        let line = |(pid, parent, name): &(u32, u32, &str)| {
            format!("{pid} ({name}) S {parent} 82 82 0 -1 4194560 23698 0 63 0 41 37 0 0 20 0 8 0 2147676 216456953856")
        };
        let stat = processes.iter().map(line).collect::<Vec<_>>().join("\n");
        let host = [("hostname", "vault-1\n"), ("uptime", "21519.35 28518.38\n"), ("stat", &stat)];
        Self::default().with("host", &host).with("host", &PLACE)
    }

    fn with(mut self, question: &str, parts: &[(&str, &str)]) -> Self {
        self.0.extend(parts.iter().map(|(name, text)| (question.into(), (*name).into(), (*text).into())));
        self
    }

    fn file(self, path: &str, text: &str) -> Self {
        self.with(&format!("file {path}"), &[("text", text)])
    }

    fn process(self, pid: u32, words: &str, more: &[(&str, &str)]) -> Self {
        let question = format!("process {pid}");
        let cmdline = words.replace(' ', "\0");
        let parts = [("user", "9 db\n"), ("environ", "A=b\0"), ("cwd", "/srv\n"), ("cmdline", &cmdline)];
        self.with(&question, &PLACE).with(&question, &parts).with(&question, more)
    }

    fn runit(self, name: &str, run: &str) -> Self {
        let folder = format!("/etc/service/{name}");
        let logger = format!("exec svlogd -tt /var/log/{name}\n");
        self.with(&format!("service {name}"), &[("folder", &folder), ("run", run), ("logger", &logger)])
            .with("mentions vault", &[("lines", &format!("{folder}/run:vault\n"))])
    }

    fn all(&self) -> Vec<Launch> {
        finish(find(self, &subject()))
    }

    fn best(&self) -> Launch {
        self.all().remove(0)
    }
}

fn subject() -> LaunchSubject {
    let programs = ["vault server", "bao server", "etcd"].map(Into::into).into();
    LaunchSubject {
        service: Some("vault".into()),
        programs,
        except: vec!["gateway start".into()],
        ..LaunchSubject::default()
    }
}

const PLACE: [(&str, &str); 4] =
    [("cgroup", "0::/\n"), ("mnt", "mnt:[1]\n"), ("pidns", "pid:[1]\n"), ("root", "7:1\n")];

/// Checks the fields that are named. `?` stands for a part that is not resolved.
#[track_caller]
fn is(launch: &Launch, expected: &serde_json::Value) {
    let mut all = serde_json::to_value(launch).unwrap();
    all["args"] = launch.args.join("|").replace(UNRESOLVED, "?").into();
    all["env"] = serde_json::to_value(&launch.env).unwrap();
    for (name, value) in expected.as_object().unwrap() {
        assert_eq!(&all[name], value, "{name} of {all}");
    }
}

#[track_caller]
fn fails(launch: &Launch, text: &str) {
    assert!(launch.error.as_ref().is_some_and(|error| error.contains(text)), "{text} in {launch:?}");
}
