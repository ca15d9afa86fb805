//! Names of hosts with ranges and a port: `web[01:20:2].example.com:2222`, `db-[a:c]`, `[2001:db8::1]:22`.

use std::net::IpAddr;

use crate::range::{MAX_NAMES, RangeError};

const LETTERS: &str = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

pub(super) fn expand(pattern: &str) -> Result<(Vec<String>, Option<u64>), RangeError> {
    let (mut rest, port) = split_port(pattern).map_or((pattern, None), |(host, port)| (host, Some(port)));
    let mut names = vec![String::new()];
    while let Some((before, after)) = rest.split_once('[') {
        let (inside, behind) = after.split_once(']').ok_or(RangeError::AnsibleForm)?;
        let items = range(inside)?;
        if (names.len() * items.len()) as u64 > MAX_NAMES {
            return Err(RangeError::Large);
        }
        names = names.iter().flat_map(|name| items.iter().map(move |item| format!("{name}{before}{item}"))).collect();
        rest = behind;
    }
    Ok((names.into_iter().map(|name| name + rest).collect(), port))
}

fn split_port(pattern: &str) -> Option<(&str, u64)> {
    let (host, port) = pattern.rsplit_once(':')?;
    let port = port.parse().ok()?;
    if let Some(inside) = host.strip_prefix('[').and_then(|host| host.strip_suffix(']'))
        && (inside.parse::<IpAddr>().is_ok() || inside.contains("::") || !inside.contains(':'))
    {
        return Some((inside, port));
    }
    // another colon outside of ranges: an IPv6 address
    host.split(['[', ']']).step_by(2).all(|outside| !outside.contains(':')).then_some((host, port))
}

fn range(inside: &str) -> Result<Vec<String>, RangeError> {
    let (from, to, step) = match inside.split(':').collect::<Vec<_>>()[..] {
        [from, to] => (from, to, 1),
        [from, to, step] => (from, to, step.parse().ok().filter(|step| *step > 0).ok_or(RangeError::AnsibleForm)?),
        _ => return Err(RangeError::AnsibleForm),
    };
    let letter = |text: &str| if text.len() == 1 { LETTERS.find(text) } else { None };
    if let (Some(from), Some(to)) = (letter(from), letter(to)) {
        let letters = if from <= to { LETTERS.get(from..=to) } else { None };
        let letters = letters.ok_or(RangeError::Backwards)?;
        return Ok(letters.chars().step_by(step).map(String::from).collect());
    }
    let width = if from.len() > 1 && from.starts_with('0') { from.len() } else { 0 };
    if width > 0 && width != to.len() {
        return Err(RangeError::Padding);
    }
    let from: u64 = if from.is_empty() { 0 } else { from.parse().map_err(|_| RangeError::AnsibleForm)? };
    let to: u64 = to.parse().map_err(|_| RangeError::AnsibleForm)?;
    if to.saturating_sub(from) / step as u64 >= MAX_NAMES {
        return Err(RangeError::Large);
    }
    Ok((from..=to).step_by(step).map(|n| format!("{n:0width$}")).collect())
}
