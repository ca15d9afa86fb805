//! The words on a kept copy, and on the data in use beside it.

use std::fmt;

use crate::copies::{CopyListing, CopyStanding, DataCopy, LogEnd};
use refloat_base::words::bytes;

impl fmt::Display for LogEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Index(index) => write!(f, "index {index}"),
            Self::Lsn(lsn) => write!(f, "position {lsn}"),
        }
    }
}

fn figures(end: Option<&LogEnd>, size_bytes: Option<u64>) -> String {
    let end = end.map_or("unknown end".to_owned(), |end| format!("up to {end}"));
    format!("{end}, {}", size_bytes.map_or("unknown size".to_owned(), bytes))
}

pub fn live(host: &str, listing: &CopyListing) -> String {
    format!("The data in use, on {host}: {}.", figures(listing.end.as_ref(), listing.store.size_bytes))
}

/// The end and the size of a copy, and how it relates to the data in use.
pub fn copy(kept: &DataCopy) -> String {
    let link = kept.target.as_ref().map(|target| format!(" It is a link to {target}, which a deletion leaves."));
    let link = link.unwrap_or_default();
    let standing = match kept.standing {
        CopyStanding::Empty => return format!("It has no data.{link}"),
        _ if kept.is_to_load() => "It is the snapshot that an unfinished run was to load",
        CopyStanding::Contained => "The cluster has its writes",
        CopyStanding::Followed => "It has followed the new leader, and has no writes of its own",
        CopyStanding::Differs => "It has entries that the cluster lacks",
        CopyStanding::Replaced => "A restore has replaced this data",
        CopyStanding::Unknown => "It cannot be compared with the data in use",
    };
    format!("{standing}: {}.{link}", figures(kept.end.as_ref(), kept.size_bytes))
}
