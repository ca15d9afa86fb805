//! `refloat --server URL approve`: lists a server's waiting gates, or votes on a gate.

use serde_json::json;

use super::client::ApiClient;
use crate::args::CommonArgs;
use crate::commands::approve::{ApproveArgs, decide, other_question, print_gates, print_vote};
use crate::runtime::OrExit as _;
use crate::ui::plan_text;
use refloat_base::exit::Exit;
use refloat_exec::Ballot;
use refloat_exec::approval_socket::WaitingGate;
use refloat_serve::team::{NewVote, PendingApprovals};
use refloat_view::PendingApproval;

pub async fn run(client: &ApiClient, args: &ApproveArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    args.reason.as_deref().map_or(Ok(()), Ballot::check_reason).or_exit(Exit::Usage)?;
    let command = client.command();
    let Some(run) = &args.run else {
        let PendingApprovals { waiting, silent } = client.get("/approvals").await?;
        let silent = silent.into_iter().map(|run| Err((run, "unconfirmed: its process does not answer".to_owned())));
        print_gates(waiting.into_iter().map(|one| Ok(one.gate)).chain(silent).collect(), &client.url, &command, common);
        return Ok(Exit::Ok);
    };
    let pending = client.get(&format!("/runs/{}/approval", client.run_id(run)?)).await;
    let waiting = with_text(pending.map_err(|failure| failure.exit(Exit::Refused))?);
    let run = client.run_id(&waiting.view.run)?;
    if let Some(why) = other_question(&waiting.view, args, &command) {
        return Err(format!("run {run}: {why}")).or_exit(Exit::Refused);
    }
    let Ballot { approved, reason } = decide(&waiting, args, &command, common).await?;
    let vote = NewVote { question: waiting.view.question, approved, reason };
    print_vote(&with_text(client.post(&format!("/runs/{run}/votes"), &json!(vote)).await?), approved, common);
    Ok(Exit::Ok)
}

fn with_text(pending: PendingApproval) -> WaitingGate {
    WaitingGate { plan: plan_text::outline(&pending.plan), view: pending.gate }
}
