//! Maps the kept copies to the output `copies`.

use serde_json::{Value as Json, json};

use crate::copies::words;
use crate::copies::{Copy, End, Listing, Standing};

fn index(end: Option<&End>) -> Option<u64> {
    if let Some(End::Index(index)) = end { Some(*index) } else { None }
}

fn lsn(end: Option<&End>) -> Option<&String> {
    if let Some(End::Lsn(lsn)) = end { Some(lsn) } else { None }
}

fn entry(it: &Copy) -> Json {
    json!({
        "host": it.host,
        "path": it.path,
        "run": it.run,
        "date": it.date().to_string(),
        "age_seconds": it.age_seconds,
        "size_bytes": it.size_bytes,
        "index": index(it.end.as_ref()),
        "lsn": lsn(it.end.as_ref()),
        "may_have_writes": it.standing.may_have_writes(),
        "followed": it.standing == Standing::Followed,
        "summary": words::copy(it),
    })
}

/// `unread` has the reasons why there may be more.
pub fn output(all: &[(String, Listing)], unread: &[String]) -> Json {
    let kept: Vec<Json> = all.iter().flat_map(|(_, it)| &it.copies).map(entry).collect();
    let live = all.iter().find(|(_, it)| it.end.is_some()).map(|(host, it)| {
        json!({
            "host": host,
            "size_bytes": it.store.size_bytes,
            "index": index(it.end.as_ref()),
            "lsn": lsn(it.end.as_ref()),
            "summary": words::live(host, it),
        })
    });
    json!({ "kept": kept, "live": live, "unread": unread })
}
