//! The files of a server and the addresses of its host, in one round trip.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::addresses::{self, InterfaceAddress};
use crate::FactHost;

const SCRIPT: &str = include_str!("fetch.sh");

/// The host's answer. Paths are as the server sees them.
#[derive(Default)]
pub(super) struct Fetched {
    pub files: Vec<(String, Vec<u8>)>,
    pub folders: Vec<String>,
    pub hostname: Option<String>,
    pub addresses: Vec<InterfaceAddress>,
    pub problems: Vec<String>,
}

/// Reads files and folders below `root`. If they are `optional`, a missing one is no problem.
pub(super) async fn fetch(host: &dyn FactHost, root: Option<&str>, places: &[String], optional: bool) -> Fetched {
    let args: Vec<&str> = [root.unwrap_or_default()].into_iter().chain(places.iter().map(String::as_str)).collect();
    match host.run(SCRIPT, &args).await {
        Ok(said) => decode(&String::from_utf8_lossy(&said), optional),
        Err(why) => Fetched { problems: vec![format!("its files cannot be read: {why}")], ..Fetched::default() },
    }
}

fn decode(said: &str, optional: bool) -> Fetched {
    let mut fetched = Fetched::default();
    let fields: Vec<&str> = said.split('\0').collect();
    let records = fields.chunks_exact(3);
    if fields.len() < 3 || records.remainder() != [""] {
        fetched.problems.push("the host's answer about its files is incomplete".into());
    }
    for record in records {
        let kind = record[0];
        let path = record[1];
        let body = record[2];
        match kind {
            "hostname" => fetched.hostname = Some(body.to_owned()).filter(|name| !name.is_empty()),
            "ip" => fetched.addresses = addresses::from_ip(body),
            "addresses" => fetched.addresses = addresses::from_words(body),
            "folder" => fetched.folders.push(path.to_owned()),
            "missing" if optional => {}
            "file" => match STANDARD.decode(body.replace('\n', "")) {
                Ok(bytes) => fetched.files.push((path.to_owned(), bytes)),
                Err(_) => fetched.problems.push(problem("failed", path)),
            },
            _ => fetched.problems.push(problem(kind, path)),
        }
    }
    fetched
}

fn problem(kind: &str, path: &str) -> String {
    match kind {
        "missing" => format!("{path} does not exist"),
        "broken" => format!("{path} leads through a link to nothing"),
        "denied" => format!("{path}: permission denied"),
        "special" => format!("{path} is not a regular file"),
        "large" => format!("{path} is larger than 4 MiB"),
        "many" => format!("{path} and later files are not read: the limit is 256 files, and 8 MiB in all"),
        "failed" => format!("{path} cannot be read"),
        "no-root" => format!("{path} cannot be entered: its process has ended, or belongs to another user"),
        "no-addresses" => "the addresses of the host cannot be read: install `ip`".into(),
        _ => "the host's answer about its files has an unknown form".into(),
    }
}
