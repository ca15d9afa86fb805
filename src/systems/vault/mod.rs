//! Vault. `settings` reads how each server is set up, and `state` how it is doing. `survey` and `ways` say
//! what the advice means for its runbooks.

pub mod causes;
mod config;
mod members;
mod model;
pub mod outputs;
mod plan;
pub mod refusals;
mod risks;
mod seal;
pub mod server;
mod settings;
mod state;
mod survey;
mod ways;
pub mod words;

pub use state::ending;

use super::cause::Cause;
use super::host::{InspectedHost, ReadOnlyScript};
use super::raft::earlier::EarlierInspection;
use super::raft::{fence, force, given_up, kept, safety_copy, sequence};
use super::system::{Inspection, InspectionRequest, System};
use crate::refusal::ListedReason;
use model::{VaultParams, VaultTargets, VaultWay};
use outputs::{VaultOutputs, VaultServerOutputs};
use server::VaultServers;

/// A snapshot is an archive that begins with meta.json.
const IS_COPY: ReadOnlyScript =
    ReadOnlyScript { name: "is-copy.sh", text: r#"[ -d "$1" ] || [ "$(gzip -dc <"$1" | head -c 9)" != meta.json ]"# };

pub struct Vault;

impl System for Vault {
    const NAME: &'static str = "vault";
    const WAYS: &'static [(&'static str, VaultWay)] = &[
        ("settings", VaultWay::Settings),
        ("start", VaultWay::Start),
        ("restart", VaultWay::Restart),
        ("readdress", VaultWay::Readdress),
        ("rejoin", VaultWay::Rejoin),
        ("remove", VaultWay::Remove),
        ("force", VaultWay::Force),
        ("restore", VaultWay::Restore),
        ("fence", VaultWay::Fence),
        ("returned", VaultWay::Returned),
    ];

    type Way = VaultWay;
    type Params = VaultParams;
    type Vars = server::VaultVars;
    type Earlier = EarlierInspection;
    type Read = (VaultServers, plan::Answers);
    type Server = VaultServerOutputs;
    type Cluster = VaultOutputs;
    type Targets = VaultTargets;

    async fn read(
        request @ InspectionRequest { hosts, way, params, context, earlier, .. }: &InspectionRequest<'_, Self>,
    ) -> Self::Read {
        let mut servers = settings::read(hosts, matches!(way, None | Some(VaultWay::Restart))).await;
        let mut answers = plan::Answers::default();
        let hosts: Vec<InspectedHost<'_>> = hosts.iter().map(|(host, _)| host.clone()).collect();
        if *way != Some(VaultWay::Settings) {
            sequence::read(request, &hosts, &mut servers, *way).await;
        }
        let has_raft = !servers.iter().any(server::VaultServer::stores_elsewhere);
        if has_raft && matches!(way, None | Some(VaultWay::Returned | VaultWay::Force | VaultWay::Restore)) {
            given_up::read(&hosts, &mut servers).await;
        }
        if has_raft && (way.is_none() || context.risks || context.copies) {
            kept::read(&hosts, &mut servers, context).await;
        }
        match way {
            Some(VaultWay::Force) => {
                answers.force =
                    force::read(&hosts, &servers, &plan::advise(&servers, *way, params), &params.force).await;
            }
            Some(VaultWay::Fence) => {
                let newest = earlier.as_ref().and_then(EarlierInspection::newest);
                answers.fence =
                    fence::read(&hosts, &servers, context.subject.as_ref(), newest).await.joining_only_empty();
            }
            Some(VaultWay::Restore) if params.token.is_some() => {
                for host in hosts.iter().filter(|host| params.snapshot_host.iter().any(|it| it == host.name)) {
                    answers.is_copy = host.script(IS_COPY, &[&params.snapshot]).await.is_ok_and(|it| it.exit == 0);
                }
            }
            _ => {}
        }
        if matches!(way, Some(VaultWay::Start | VaultWay::Readdress | VaultWay::Force)) {
            answers.sizes =
                safety_copy::read(&hosts, &servers, &params.force.copy, *way != Some(VaultWay::Start)).await;
        }
        answers.next_start = risks::can_stop(request, &servers).await;
        (servers, answers)
    }

    fn judge(
        InspectionRequest { way, params, context, earlier, .. }: &InspectionRequest<'_, Self>,
        (servers, answers): Self::Read,
    ) -> Inspection<Self> {
        let mut picture = plan::plan(
            &servers,
            &answers,
            *way,
            params,
            context,
            earlier.as_ref().unwrap_or(&EarlierInspection::default()),
        );
        if way.is_none() {
            picture.may_pass = survey::judge(&servers, context, &mut picture.cluster).has(Cause::ELECTION);
        }
        Inspection { servers: servers.all.into_iter().map(VaultServerOutputs).collect(), ..picture }
    }

    async fn risks(request: &InspectionRequest<'_, Self>, (servers, _): &Self::Read) -> super::system::RiskOutlook {
        crate::risks::outputs::output(&risks::read(request, servers).await)
    }

    fn reasons(way: VaultWay) -> Vec<ListedReason> {
        plan::reasons(way).concat()
    }

    fn examples() -> (Vec<VaultServerOutputs>, Vec<VaultOutputs>) {
        outputs::examples()
    }
}
