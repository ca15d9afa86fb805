//! `refloat duty RUN -i INVENTORY --close`: closes the record that a run has left on its hosts.

use std::sync::Arc;

use super::duty::DutyArgs;
use crate::args::{CommonArgs, load};
use crate::env;
use crate::runtime::{self, OrExit as _};
use crate::ui::print;
use crate::ui::signals::CancelHandle;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_base::secret::Redactor;
use refloat_base::task::join_all;
use refloat_controller as controller;
use refloat_exec::{self as exec, CloseRequest};
use refloat_journal::{Journal, JournalError, JournalLocation, RunStatus};
use refloat_report::escape;
use refloat_transport::Transport as _;
use refloat_transport::shared::SharedLinks;
use refloat_transport::ssh::TransportOptions;

pub async fn close(args: &DutyArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    let name = args.run.as_deref().unwrap_or_default();
    let reason = args.reason.as_deref().unwrap_or_default();
    if reason.trim().is_empty() {
        return Err("--reason is empty; say why nothing is left to do").or_exit(Exit::Usage);
    }
    let location = runtime::location(common)?;
    let known = find(&location, name).await.ok();
    let unknown = format!("no run `{}`; for a colleague's run, give its whole ID", escape(name));
    let run = known.as_ref().map(|(run, _)| run.clone()).or_else(|| RunId::parse(name));
    let run = run.ok_or(unknown).or_exit(Exit::Usage)?;
    if matches!(known, Some((_, RunStatus::Alive))) {
        return Err(format!("run {run} is at work; first stop it: refloat cancel {run}")).or_exit(Exit::Refused);
    }
    let (inventory, _) = load::fresh(&args.inventory, common)?;
    let handle = CancelHandle::quiet();
    let own = RunId::generate();
    let passwords = args.password.read(&handle).await?;
    let links =
        SharedLinks::new(TransportOptions { passwords: Arc::clone(&passwords), ..env::ssh_options(own.clone()) }, None);
    let by = format!("{} on {}", controller::operator(), controller::name());
    let reason = Redactor::of_process().redact(reason);
    let closing = CloseRequest { run: &run, own: &own, by: &by, reason: reason.as_str() };
    let each = inventory.hosts().map(async |host| {
        let closed = async { closing.on(&*links.connect(&exec::address(&host.name, Some(host))).await?).await };
        (host.name.as_str(), closed.await)
    });
    let mut closed = Vec::new();
    let mut missed = Vec::new();
    for (host, result) in handle.unless_cancelled(join_all(each)).await? {
        match result {
            Ok(None) => {}
            Ok(Some(0)) => closed.push(host.to_owned()),
            Ok(Some(running)) => closed.push(format!("{host} ({running} of its steps still run)")),
            Err(error) => missed.push(format!("{host} may keep a record of run {run}: {error}")),
        }
    }
    print::warnings(&missed);
    if closed.is_empty() {
        let exit = if missed.is_empty() { Exit::Refused } else { Exit::Unreachable };
        return Err(format!("found no open record of run {run}")).or_exit(exit);
    }
    let hosts = closed.join(", ");
    sayln!("Closed the record of run {run} on {}.", escape(&hosts));
    if known.is_some() {
        let text = format!("closed the record on {hosts}: {reason}");
        let noted = async { Journal::write_at(&location)?.note(&run, &by, &text).await };
        print::warnings(noted.await.err().map(|why| format!("the report will lack this: {why}")).as_slice());
    }
    Ok(Exit::Ok)
}

/// Finds a run of this journal.
async fn find(location: &JournalLocation, name: &str) -> Result<(RunId, RunStatus), JournalError> {
    let journal = Journal::read_at(location)?;
    let run = journal.find(name).await?;
    let status = journal.summary(&run).await?.status;
    Ok((run, status))
}
