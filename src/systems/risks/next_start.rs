//! Whether a server that runs would start again. That is the risk `start_would_fail`, and a guard of each way that stops it.

use futures_util::future::OptionFuture;

use super::RiskSubject;
use crate::host::{HostAnswer, InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput, ask_if};
use crate::raft::refusals::WouldNotStart;
use crate::refusal::Refusals;
use crate::risks::words::RiskEvidence;
use crate::text::distinct;
use refloat_base::task::join_all;
use refloat_facts::settings::FoundSettings;

const ABSENT: ReadOnlyScript = ReadOnlyScript { name: "absent.sh", text: include_str!("absent.sh") };
/// Only an Enterprise edition reads a licence.
const LICENSE: ReadOnlyScript = ReadOnlyScript {
    name: "license.sh",
    text: r#"case $("$1" version) in *+ent*) "$1" license inspect "$2" 2>&1 ;; esac"#,
};
/// The time limit of a guard's questions.
const GUARD_SECONDS: u64 = 60;

/// The licence of Consul, Nomad or Vault, with the program that reads it at its start.
pub struct LicenseFile {
    program: String,
    file: String,
}

impl LicenseFile {
    pub fn of(settings: &FoundSettings, file: Option<&String>) -> Option<Self> {
        Some(Self { program: settings.launch.program.clone()?, file: file?.clone() })
    }

    /// Asks the program. It ends with 1 if it objects, and with other codes if it lacks the command.
    async fn check(&self, host: &InspectedHost<'_>) -> NextStart {
        match host.script(LICENSE, &[&self.program, &self.file]).await {
            Ok(ScriptOutput { exit: 1, stdout, .. }) => {
                let error = stdout.lines().rfind(|line| !line.trim().is_empty()).unwrap_or("no reason given");
                NextStart::Fails(RiskEvidence::LicenseRejected { file: self.file.clone(), error: error.trim().into() })
            }
            Ok(said) => said.text().err().map_or(NextStart::NoObstacle, NextStart::Unchecked),
            Err(why) => NextStart::Unanswered(why),
        }
    }
}

#[derive(Default)]
pub enum NextStart {
    #[default]
    NoObstacle,
    /// The first obstacle.
    Fails(RiskEvidence),
    /// The host has not answered.
    Unanswered(NoAnswer),
    /// A check has failed for a reason of ours.
    Unchecked(NoAnswer),
}

pub(super) async fn ask(host: &InspectedHost<'_>, server: &RiskSubject<'_>) -> NextStart {
    let tls = server.tls.iter().flat_map(|tls| [&tls.cert, &tls.key, &tls.ca]).flatten();
    let files = distinct(tls.chain(&server.other_files));
    let files: Vec<&str> = files.iter().map(String::as_str).collect();
    let (validated, absent, license) = tokio::join!(
        OptionFuture::from(server.validator.as_ref().map(|validator| validator.ask(host))),
        ask_if(!files.is_empty(), host.script(ABSENT, &files)),
        OptionFuture::from(server.license.as_ref().map(|license| license.check(host))),
    );
    match (judge(server, validated, absent), license) {
        (NextStart::NoObstacle, Some(license))
        | (NextStart::Unchecked(_), Some(license @ NextStart::Unanswered(_)))
        | (_, Some(license @ NextStart::Fails(_))) => license,
        (settings, _) => settings,
    }
}

fn judge(
    server: &RiskSubject<'_>,
    validated: Option<HostAnswer<ScriptOutput>>,
    absent: Option<HostAnswer<ScriptOutput>>,
) -> NextStart {
    let verdict = server.validator.as_ref().zip(validated.iter().flatten().next());
    let rejected = verdict.and_then(|(validator, printed)| {
        Some(RiskEvidence::Rejected { by: validator.name.clone(), error: validator.rejection(printed)? })
    });
    // the product's own verdict counts more than that of our parser
    let is_accepted = verdict.is_some_and(|(_, printed)| printed.exit == 0);
    let malformed =
        if is_accepted { None } else { server.malformed.clone().map(|error| RiskEvidence::InvalidSettings { error }) };
    let gone =
        absent.iter().flatten().filter(|output| output.exit == 0).flat_map(|output| output.stdout.lines()).next();
    let gone = gone.map(|file| RiskEvidence::FileMissing { file: file.to_owned() });
    if let Some(found) = rejected.or(malformed).or(gone).or(server.mistake.clone()) {
        return NextStart::Fails(found);
    }
    match validated.into_iter().chain(absent).collect::<HostAnswer<Vec<ScriptOutput>>>() {
        Ok(all) => {
            all.into_iter().find_map(|answer| answer.text().err()).map_or(NextStart::NoObstacle, NextStart::Unchecked)
        }
        Err(why) => NextStart::Unanswered(why),
    }
}

/// Refuses a stop of those of these servers that run, and would not start again.
pub async fn refusals(servers: Vec<RiskSubject<'_>>) -> Refusals {
    let each = servers.iter().filter(|server| server.host.is_up() && server.runs).map(|server| async move {
        let reason = match ask(&server.host.within(GUARD_SECONDS), server).await {
            NextStart::Fails(found) => Some(WouldNotStart::Obstacle { found }),
            NextStart::Unanswered(why) => Some(WouldNotStart::Unanswered { why }),
            NextStart::NoObstacle | NextStart::Unchecked(_) => None,
        };
        (server.host.name, reason)
    });
    let mut all = Refusals::default();
    for (name, reason) in join_all(each.collect::<Vec<_>>()).await {
        all.of_host(name, reason);
    }
    all
}
