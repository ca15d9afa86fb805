//! The copies of data that runs have kept on a host. Their names tell the run, so those of earlier versions count too.

use jiff::Timestamp;
use serde::Serialize;

use crate::fact::{EtcdLogAt, RaftLogAt};
use crate::host::{Answer, Host, Printed, Script};
use refloat_base::ids::RunId;
use refloat_quorum::Position;

const LIST: Script = Script { name: "copies.sh", text: include_str!("copies.sh") };

/// An entry of the output `copies`.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Copy {
    pub host: String,
    pub path: String,
    pub run: String,
    pub date: String,
    pub age_seconds: u64,
    /// This and the index are known only on request.
    pub size_bytes: Option<u64>,
    pub index: Option<u64>,
    #[serde(skip)]
    log: Option<Log>,
}

#[derive(Clone, Debug)]
enum Log {
    Raft(String),
    Etcd,
}

/// The copies in and beside a data folder, without their sizes.
pub async fn list(host: &Host<'_>, data_dir: &str) -> Answer<Vec<Copy>> {
    host.script(LIST, &[data_dir]).await.and_then(Printed::text).map(|text| parse(host.name, &text))
}

/// The same with their sizes, and the last index of each Raft log.
pub async fn describe(host: &Host<'_>, data_dir: &str) -> Answer<Vec<Copy>> {
    let host = host.within(120);
    let mut all = parse(host.name, &host.script(LIST, &[data_dir, "in-full"]).await.and_then(Printed::text)?);
    for it in &mut all {
        it.index = match it.log.clone() {
            Some(Log::Raft(path)) => host.fact(RaftLogAt { path, state_file: None }).await.log.index,
            Some(Log::Etcd) => host.fact(EtcdLogAt { path: it.path.clone(), wal: String::new() }).await.index,
            None => it.index,
        };
    }
    Ok(all)
}

/// The run in the name of a finished copy. PostgreSQL adds `+` to a name that is taken.
fn run_of(path: &str) -> Option<RunId> {
    let (_, run) = path.trim_end_matches(".tar.gz").trim_end_matches(".snap").trim_end_matches('+').rsplit_once('-')?;
    RunId::parse(run).filter(|run| run.began().is_some())
}

fn parse(host: &str, text: &str) -> Vec<Copy> {
    let (mut all, mut now, mut noted) = (Vec::<Copy>::new(), 0, None);
    for line in text.lines() {
        match line.splitn(4, ' ').collect::<Vec<_>>()[..] {
            ["now", seconds] => now = seconds.parse().unwrap_or(0),
            ["noted", seconds, ..] => {
                let entry = line.splitn(3, ' ').nth(2).and_then(|json| serde_json::from_str::<Position>(json).ok());
                noted = seconds.parse::<i64>().ok().zip(entry);
            }
            ["copy", seconds, kib, path] => {
                let Some((run, made)) = run_of(path).zip(seconds.parse::<i64>().ok()) else { continue };
                // a forced quorum notes the last entry before it packs its backup
                let is_its_own = |at: i64| path.ends_with(".tar.gz") && run.began() <= Some(at) && at <= made;
                all.push(Copy {
                    host: host.to_owned(),
                    path: path.to_owned(),
                    run: run.to_string(),
                    date: Timestamp::from_second(made).unwrap_or_default().to_string(),
                    age_seconds: u64::try_from(now - made).unwrap_or(0),
                    size_bytes: kib.parse::<u64>().ok().map(|kib| kib * 1024),
                    index: noted.filter(|(at, _)| is_its_own(*at)).map(|(_, entry)| entry.index),
                    log: None,
                });
            }
            [kind @ ("log" | "etcd"), ..] => {
                let path = line[kind.len()..].trim_start();
                if let Some(it) = all.last_mut().filter(|it| path.starts_with(&it.path)) {
                    it.log = Some(if kind == "etcd" { Log::Etcd } else { Log::Raft(path.into()) });
                }
            }
            ["index", index] => {
                if let Some(it) = all.last_mut().filter(|it| it.path.strip_suffix(".snap").is_some()) {
                    it.index = index.parse().ok();
                }
            }
            _ => {}
        }
    }
    all.sort_by(|one, other| (&one.run, &one.path).cmp(&(&other.run, &other.path)));
    all
}
