//! The sentence that keeps lost servers away after a forced quorum or a failover. Runs and surveys both take it from here.

use std::collections::BTreeSet;

/// The end of the block.
#[derive(Clone, Copy)]
pub enum BlockUntil {
    Fenced,
    /// Patroni has no fence, and may rewind a server as soon as it is back.
    Saved,
}

/// `None` if no server is lost. Of the `ports`, those that are no number are left out.
pub fn keep_away<'a>(
    lost: &[String],
    survivors: &[String],
    ports: impl IntoIterator<Item = &'a str>,
    until: BlockUntil,
) -> Option<String> {
    let ports: BTreeSet<u16> =
        ports.into_iter().filter_map(|port| port.parse().ok()).filter(|port| *port > 0).collect();
    let ports: Vec<String> = ports.iter().map(u16::to_string).collect();
    let block = match ports.len() {
        0 => "all traffic".to_owned(),
        1 => format!("port {}", ports[0]),
        _ => format!("ports {}", list(&ports, "and")),
    };
    let (them, they_are, they_have) =
        if lost.len() == 1 { ("it", "it is", "it has") } else { ("them", "they are", "they have") };
    let until = match until {
        BlockUntil::Fenced => format!("{they_are} fenced"),
        BlockUntil::Saved => format!("you have saved the commits that only {they_have}"),
    };
    (!lost.is_empty()).then(|| {
        format!(
            "Before you power on {}, block {block} between {them} and {}, and keep clients away from {them}, until {until}.",
            list(lost, "or"),
            if survivors.is_empty() { "the other servers".to_owned() } else { list(survivors, "and") }
        )
    })
}

fn list(all: &[String], word: &str) -> String {
    match all {
        [first @ .., last] if !first.is_empty() => format!("{} {word} {last}", first.join(", ")),
        _ => all.concat(),
    }
}
