//! The promises of a way that are due before a step acts: the backups, and the hosts that a question must have named.

use serde::Deserialize;
use serde_json::Value as Json;

/// The promises that are due.
#[derive(Debug, Default, PartialEq, Eq, Deserialize)]
pub struct DuePromises {
    pub backup: Vec<String>,
    pub loses: Vec<String>,
}

/// The promises of a way that a step on the hosts `acting` needs. `advice` has the outputs of the step `quorum`.
///
/// An election puts every copy at stake. A leader that commits overrules only the copy that is started, and only an
/// unknown copy can overrule that leader.
pub fn due(advice: &Json, way: &str, acting: &[String]) -> Result<DuePromises, serde_json::Error> {
    let mut due = DuePromises::deserialize(&advice[way])?;
    if bool::deserialize(&advice["leads"])? {
        let hosts = Vec::<String>::deserialize(&advice[way]["hosts"])?;
        let unknown = Vec::<String>::deserialize(&advice["are"]["unknown"])?;
        let is_blind = acting.iter().any(|host| hosts.contains(host) && unknown.contains(host));
        let is_at_stake = |host: &String| if hosts.contains(host) { acting.contains(host) } else { is_blind };
        due.backup.retain(is_at_stake);
        due.loses.retain(is_at_stake);
    }
    Ok(due)
}
