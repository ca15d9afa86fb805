//! The words on a kept copy, and on the data in use beside it.

use std::fmt;

use crate::copies::{Copy, End, Listing, Standing};
use refloat_base::words::bytes;

impl fmt::Display for End {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Index(index) => write!(f, "index {index}"),
            Self::Lsn(lsn) => write!(f, "position {lsn}"),
        }
    }
}

fn figures(end: Option<&End>, size_bytes: Option<u64>) -> String {
    let end = end.map_or("unknown end".to_owned(), |end| format!("up to {end}"));
    format!("{end}, {}", size_bytes.map_or("unknown size".to_owned(), bytes))
}

pub fn live(host: &str, listing: &Listing) -> String {
    format!("The data in use, on {host}: {}.", figures(listing.end.as_ref(), listing.store.size_bytes))
}

/// The end and the size of a copy, and how it relates to the data in use.
pub fn copy(kept: &Copy) -> String {
    let standing = match kept.standing {
        Standing::Empty => return "It has no data.".to_owned(),
        Standing::Contained => "The cluster has its writes",
        Standing::Followed => "It has followed the new leader, and has no writes of its own",
        Standing::Differs => "It has entries that the cluster lacks",
        Standing::Replaced => "A restore has replaced this data",
        Standing::Unknown => "It cannot be compared with the data in use",
    };
    format!("{standing}: {}.", figures(kept.end.as_ref(), kept.size_bytes))
}
