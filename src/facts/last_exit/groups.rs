//! The errors that a service keeps logging, grouped by their messages.

use std::cmp::Reverse;

use indexmap::IndexMap;

use super::fact::ErrorGroup;
use super::look::Look;
use super::recent::{self, is_error};
use super::record::{Record, without_secrets};
use super::time::Millis;

/// The most bytes of a quote.
const QUOTE_BYTES: usize = 2048;
/// The most groups that are kept.
const GROUPS: usize = 10;

/// Whether this is the class of an exception in a Python module, such as `etcd.EtcdException`.
fn is_exception(name: &str) -> bool {
    name.starts_with(char::is_lowercase)
        && name.rsplit_once('.').is_some_and(|(_, class)| class.starts_with(char::is_uppercase))
}

/// The words of a log line itself: without its logger, its fields, and the error that it wraps. An exception is whole.
pub fn own_message(line: &str) -> &str {
    let mut rest = line.trim();
    while let Some((logger, after)) = rest.split_once(": ").filter(|(logger, _)| !logger.contains(' ')) {
        if is_exception(logger) {
            return rest;
        }
        rest = after.trim_start();
    }
    let message = rest.split(": ").next().unwrap_or(rest);
    let first_field = message.find('=').and_then(|equals| message[..equals].rfind(' '));
    &message[..first_field.unwrap_or(message.len())]
}

/// The groups with a recent record: errors before warnings, and the largest first. Numbers make no difference.
pub(super) fn of(look: &Look) -> Vec<ErrorGroup> {
    let mut groups: IndexMap<String, Vec<(Millis, &Record)>> = IndexMap::new();
    for record in recent::of_last_start(look).filter(|record| is_error(record) || record.warns) {
        let message = own_message(&record.message).replace(|c: char| c.is_ascii_digit(), "");
        groups.entry(message).or_default().extend(record.time.map(|time| (time, record)));
    }
    let seconds_since = |time: Millis| u64::try_from((look.now - time) / 1000).unwrap_or(0);
    let group = |records: &Vec<(Millis, &Record)>| {
        let (last, latest) = records.first()?;
        let (first, _) = records.last()?;
        // each start has some warnings
        (recent::is_recent(look, latest) && (records.len() > 1 || is_error(latest))).then(|| ErrorGroup {
            text: quote(&latest.message),
            count: records.len(),
            first_seconds: seconds_since(*first),
            last_seconds: seconds_since(*last),
            is_warning: !is_error(latest),
        })
    };
    let mut groups: Vec<_> = groups.values().filter_map(group).collect();
    groups.sort_by_key(|group| (group.is_warning, Reverse(group.count)));
    groups.truncate(GROUPS);
    groups
}

fn quote(message: &str) -> String {
    let text = without_secrets(message);
    if text.len() <= QUOTE_BYTES {
        return text;
    }
    format!("{}…", &text[..text.floor_char_boundary(QUOTE_BYTES - '…'.len_utf8())])
}
