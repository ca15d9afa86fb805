//! `refloat approve`: lists the gates that wait for approvers, or shows one and votes on it.

use std::io::IsTerminal as _;

use clap::Args;
use futures_util::future::join_all;
use serde_json::json;

use super::approval_socket::{CallError, Socket, Waiting};
use super::args::{Common, Output};
use super::operator::Lines;
use super::runtime::{self, OrExit as _};
use super::{env, help_text, login, print};
use crate::base::exit::Exit;
use crate::exec::Ballot;
use crate::report::{escape, escape_lines};
use crate::view::ApprovalView;

/// `refloat approve`
#[derive(Args, Debug)]
#[command(after_help = help_text::APPROVE)]
pub struct ApproveArgs {
    /// ID of a run, or its start [default: list the runs that wait].
    #[arg(value_name = "RUN")]
    pub run: Option<String>,
    /// Approve the question with this ID, without a prompt.
    #[arg(long, value_name = "QUESTION", requires_all = ["run", "reason"], conflicts_with = "refuse")]
    pub confirm: Option<String>,
    /// Refuse, without a prompt.
    #[arg(long, requires_all = ["run", "reason"])]
    pub refuse: bool,
    /// Reason to record in the report.
    #[arg(long, value_name = "TEXT", requires = "run")]
    pub reason: Option<String>,
}

pub fn run(args: &ApproveArgs, common: &Common) -> Result<Exit, Exit> {
    args.reason.as_deref().map_or(Ok(()), Ballot::check_reason).or_exit(Exit::Usage)?;
    let sockets = Socket::all().map_err(|error| format!("cannot list the sockets of this machine in /proc: {error}"));
    let sockets = Vec::from_iter(sockets.or_exit(Exit::Unreachable)?);
    match &args.run {
        None => runtime::block_on(list(&sockets, common)),
        Some(run) => runtime::block_on(approve(&of_run(sockets, run)?, args, common))?,
    }
}

async fn list(sockets: &[Socket], common: &Common) -> Exit {
    let replies = join_all(sockets.iter().map(|socket| socket.call(None))).await;
    let gates: Vec<_> =
        sockets.iter().zip(replies).filter(|(_, reply)| !matches!(reply, Err(CallError::Gone))).collect();
    if common.output == Output::Json {
        let rows = gates.iter().map(|(socket, reply)| match reply {
            Ok(waiting) => json!(waiting.view),
            Err(why) => json!({ "run": socket.run, "cannot_approve": why.to_string() }),
        });
        print::json(&rows.collect());
        return Exit::Ok;
    }
    if gates.is_empty() {
        outln!("No run waits for approval on {}.", env::controller());
    }
    for (Socket { run, .. }, reply) in gates {
        let lines = match reply {
            Ok(Waiting { view, .. }) => vec![
                heading(&view),
                view.message.lines().next().unwrap_or_default().to_owned(),
                view.cannot_approve.unwrap_or_else(|| format!("to review it: refloat approve {run}")),
            ],
            Err(why) => vec![format!("Run {run} waits for approval"), why.to_string()],
        };
        outln!("{}", lines.iter().map(|line| escape(line)).collect::<Vec<_>>().join("\n  "));
    }
    Exit::Ok
}

/// The gates of the one run whose ID starts so.
fn of_run(mut sockets: Vec<Socket>, run: &str) -> Result<Vec<Socket>, Exit> {
    let list = "list the runs that wait: refloat approve";
    if run.is_empty() || run.starts_with('@') {
        return Err(format!("expected the ID of a run, since numbers differ by user; {list}")).or_exit(Exit::Usage);
    }
    sockets.retain(|socket| socket.run.as_str().starts_with(&run.to_lowercase()));
    match sockets.as_slice() {
        [] => {
            Err(format!("run {run} does not wait for approval on {}; {list}", env::controller())).or_exit(Exit::Refused)
        }
        [first, .., last] if first.run != last.run => Err(format!("`{run}` is ambiguous; {list}")).or_exit(Exit::Usage),
        _ => Ok(sockets),
    }
}

async fn approve(sockets: &[Socket], args: &ApproveArgs, common: &Common) -> Result<Exit, Exit> {
    // the run checks this too, unless /proc hides other users' processes from it
    login::check_own_login("self", rustix::process::geteuid().as_raw()).or_exit(Exit::Refused)?;
    let (socket, waiting) = choose(sockets, args).await?;
    let (run, text) = (&socket.run, common.output == Output::Text);
    if text {
        show(&waiting);
    }
    let ballot = if args.refuse || args.confirm.is_some() {
        Ballot { approved: !args.refuse, reason: args.reason.clone().unwrap_or_default() }
    } else if text && std::io::stdin().is_terminal() && waiting.view.cannot_approve.is_none() {
        ask(args.reason.as_deref()).await.ok_or("no decision was recorded").or_exit(Exit::Cancelled)?
    } else {
        if !text {
            print::json(&json!(waiting));
        }
        let ApprovalView { question, cannot_approve, .. } = waiting.view;
        let how =
            format!("no terminal to ask at; to approve: refloat approve {run} --confirm {question} --reason TEXT");
        return Err(cannot_approve.unwrap_or(how)).or_exit(Exit::Refused);
    };
    let after = socket.call(Some(&ballot)).await.map_err(|error| failed(socket, &error))?;
    match (text, ballot.approved, after.view.missing) {
        (false, ..) => print::json(&json!(after)),
        (_, false, _) => outln!("Refused. Run {run} does not pass this gate."),
        (_, true, 0) => outln!("Approved. Run {run} continues."),
        (_, true, missing) => outln!("Approved. Run {run} waits for {missing} more."),
    }
    Ok(Exit::Ok)
}

/// The question of `--confirm`, else the first one that the user can approve.
async fn choose<'a>(sockets: &'a [Socket], args: &ApproveArgs) -> Result<(&'a Socket, Waiting), Exit> {
    let meant = |waiting: Waiting| match &args.confirm {
        Some(wanted) if *wanted != waiting.view.question => Err(CallError::Refused(format!(
            "it asks another question than {wanted}; review it: refloat approve {}",
            waiting.view.run
        ))),
        _ => Ok(waiting),
    };
    let replies = join_all(sockets.iter().map(|socket| socket.call(None))).await;
    let gates = sockets.iter().zip(replies.into_iter().map(|reply| reply.and_then(meant)));
    let best = gates.min_by_key(|(_, reply)| reply.as_ref().map_or(2, |it| u8::from(it.view.cannot_approve.is_some())));
    let (socket, reply) = best.expect("the run has a socket");
    Ok((socket, reply.map_err(|error| failed(socket, &error))?))
}

fn failed(socket: &Socket, error: &CallError) -> Exit {
    print::error(format!("run {}: {error}", socket.run));
    if matches!(error, CallError::Silent(_)) { Exit::Unreachable } else { Exit::Refused }
}

fn heading(ApprovalView { run, runbook, step, missing, .. }: &ApprovalView) -> String {
    format!("Run {run} of {runbook} waits at {step} for {missing} approval{}", if *missing == 1 { "" } else { "s" })
}

/// Prints the plan first, so that the question stays on the screen.
fn show(Waiting { view, plan }: &Waiting) {
    outln!("{}\n\n{}", escape_lines(plan).join("\n"), escape(&heading(view)));
    let facts = view.facts.iter().map(|(name, words)| (name.as_str(), words));
    for (name, words) in facts.chain([("question", &view.question)]).chain(view.votes.iter().map(|vote| ("vote", vote)))
    {
        outln!("  {:<10} {}", escape(name), escape(words));
    }
    outln!("\n{}\n", escape_lines(&view.message).join("\n"));
}

/// Asks at the terminal. `None`: the user left without a decision.
async fn ask(reason: Option<&str>) -> Option<Ballot> {
    let lines = Lines::here();
    lines.discard().await;
    let approved = loop {
        print::tell("Type approve or refuse (Ctrl-C to decide later): ");
        match lines.line().await?.trim() {
            "approve" => break true,
            "refuse" => break false,
            _ => {}
        }
    };
    if let Some(reason) = reason {
        return Some(Ballot { approved, reason: reason.to_owned() });
    }
    loop {
        print::tell("Reason: ");
        let reason = lines.line().await?;
        match Ballot::check_reason(&reason) {
            Ok(()) => return Some(Ballot { approved, reason }),
            Err(why) => print::error(why),
        }
    }
}
