//! Maps the kept copies to the output `copies`.

use serde_json::{Value as Json, json};

use crate::copies::words;
use crate::copies::{CopyListing, CopyStanding, DataCopy, LogEnd};

fn index(end: Option<&LogEnd>) -> Option<u64> {
    if let Some(LogEnd::Index(index)) = end { Some(*index) } else { None }
}

fn lsn(end: Option<&LogEnd>) -> Option<&String> {
    if let Some(LogEnd::Lsn(lsn)) = end { Some(lsn) } else { None }
}

fn entry(copy: &DataCopy) -> Json {
    json!({
        "host": copy.host,
        "path": copy.path,
        "run": copy.run,
        "date": copy.date().to_string(),
        "age_seconds": copy.age_seconds,
        "size_bytes": copy.size_bytes,
        "index": index(copy.end.as_ref()),
        "lsn": lsn(copy.end.as_ref()),
        "may_have_writes": copy.standing.may_have_writes(),
        "followed": copy.standing == CopyStanding::Followed,
        "summary": words::copy(copy),
    })
}

/// `unread` has the reasons why there may be more.
pub fn output(all: &[(String, CopyListing)], unread: &[String]) -> Json {
    let kept: Vec<Json> = all.iter().flat_map(|(_, listing)| &listing.copies).map(entry).collect();
    let live = all.iter().find(|(_, listing)| listing.end.is_some()).map(|(host, listing)| {
        json!({
            "host": host,
            "size_bytes": listing.store.size_bytes,
            "index": index(listing.end.as_ref()),
            "lsn": lsn(listing.end.as_ref()),
            "summary": words::live(host, listing),
        })
    });
    json!({ "kept": kept, "live": live, "unread": unread })
}
