//! The files of a survivor that starts from its snapshot.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Serialize;

use refloat_facts::raft::{RaftLog, blank_log};

/// A log without entries, which is written beside the damaged one.
#[derive(Clone, Debug, Serialize)]
pub struct NewLog {
    /// `file`, or its folder.
    pub store: String,
    pub file: String,
    /// The start of each page of 4096 bytes, in Base64.
    pub pages: [String; 4],
}

#[derive(Clone, Debug, Serialize)]
pub struct FileMove {
    pub from: String,
    pub to: String,
}

/// The new log for a Raft folder, and the moves that put it in the place of the old one.
pub(super) fn plan(folder: &str, old: &RaftLog, term: u64, run: &str) -> (NewLog, Vec<FileMove>) {
    let (path, pages) = blank_log(old.store.as_deref() == Some("wal"), term);
    let (name, inner) = path.split_at(path.find('/').unwrap_or(path.len()));
    // with `.db` in its name, a reading could take it for a log of an unknown kind
    let used = format!("{folder}/{name}");
    let store = format!("{folder}/{}.new-{run}", name.trim_end_matches(".db"));
    let aside = old.store.is_some().then(|| FileMove { from: used.clone(), to: format!("{used}.damaged-{run}") });
    let moves = aside.into_iter().chain([FileMove { from: store.clone(), to: used }]).collect();
    (NewLog { file: format!("{store}{inner}"), store, pages: pages.map(|page| BASE64_STANDARD.encode(page)) }, moves)
}
