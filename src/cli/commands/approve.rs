//! `refloat approve`: lists the gates that wait for approvers, or shows one and votes on it.

use std::io::IsTerminal as _;

use clap::Args;
use serde_json::json;

use crate::args::{CommonArgs, OutputFormat};
use crate::runtime::{self, OrExit as _};
use crate::ui::operator::TypedLines;
use crate::ui::{help_text, print};
use refloat_base::exit::Exit;
use refloat_base::task::join_all;
use refloat_controller::{self as controller, login};
use refloat_exec::Ballot;
use refloat_exec::approval_socket::{CallError, GateSocket, WaitingGate};
use refloat_report::{escape, escape_lines, question_details, question_lead};
use refloat_view::ApprovalView;

/// The prefix of suggested commands for this machine.
const LOCAL: &str = "refloat";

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

pub fn run(args: &ApproveArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    args.reason.as_deref().map_or(Ok(()), Ballot::check_reason).or_exit(Exit::Usage)?;
    let sockets =
        GateSocket::all().map_err(|error| format!("cannot list the sockets of this machine in /proc: {error}"));
    let sockets = Vec::from_iter(sockets.or_exit(Exit::Unreachable)?);
    match &args.run {
        None => runtime::block_on(list(&sockets, common)),
        Some(run) => runtime::block_on(approve(&of_run(sockets, run)?, args, common))?,
    }
}

async fn list(sockets: &[GateSocket], common: &CommonArgs) -> Exit {
    let replies = join_all(sockets.iter().map(|socket| socket.call(None))).await;
    let gates = sockets.iter().zip(replies).filter(|(_, reply)| !matches!(reply, Err(CallError::Gone)));
    let gates = gates.map(|(socket, reply)| {
        reply.map(|waiting| waiting.view).map_err(|why| (socket.run.to_string(), why.to_string()))
    });
    print_gates(gates.collect(), &controller::name(), LOCAL, common);
    Exit::Ok
}

/// A gate, or its run and why it cannot be read.
pub type GateResult = Result<ApprovalView, (String, String)>;

/// Lists the gates of a machine or a server. Hints start with `command`.
pub fn print_gates(gates: Vec<GateResult>, place: &str, command: &str, common: &CommonArgs) {
    if common.output == OutputFormat::Json {
        let rows = gates.iter().map(|gate| match gate {
            Ok(view) => json!(view),
            Err((run, why)) => json!({ "run": run, "cannot_approve": why }),
        });
        print::json(&rows.collect());
        return;
    }
    if gates.is_empty() {
        outln!("No run waits for approval on {place}.");
    }
    for gate in gates {
        let lines = match gate {
            Ok(view) => vec![
                heading(&view),
                view.message.lines().next().unwrap_or_default().to_owned(),
                view.cannot_approve.unwrap_or_else(|| format!("to review it: {command} approve {}", view.run)),
            ],
            Err((run, why)) => vec![format!("Run {run} waits for approval"), why],
        };
        outln!("{}", lines.iter().map(|line| escape(line)).collect::<Vec<_>>().join("\n  "));
    }
}

/// The sockets of the single run whose ID starts with `run`.
fn of_run(mut sockets: Vec<GateSocket>, run: &str) -> Result<Vec<GateSocket>, Exit> {
    let list = "list the runs that wait: refloat approve";
    if run.is_empty() || run.starts_with('@') {
        return Err(format!("expected the ID of a run, since numbers differ by user; {list}")).or_exit(Exit::Usage);
    }
    sockets.retain(|socket| socket.run.as_str().starts_with(&run.to_lowercase()));
    match sockets.as_slice() {
        [] => Err(format!("run {run} does not wait for approval on {}; {list}", controller::name()))
            .or_exit(Exit::Refused),
        [first, .., last] if first.run != last.run => Err(format!("`{run}` is ambiguous; {list}")).or_exit(Exit::Usage),
        _ => Ok(sockets),
    }
}

async fn approve(sockets: &[GateSocket], args: &ApproveArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    // the run checks this too, unless /proc hides other users' processes from it
    login::check_own_login("self", rustix::process::geteuid().as_raw()).or_exit(Exit::Refused)?;
    let (socket, waiting) = choose(sockets, args).await?;
    let ballot = decide(&waiting, args, LOCAL, common).await?;
    let after = socket.call(Some(&ballot)).await.map_err(|error| failed(socket, &error))?;
    print_vote(&after, ballot.approved, common);
    Ok(Exit::Ok)
}

/// Shows a gate, and takes the decision from the options or the terminal.
pub async fn decide(
    waiting: &WaitingGate,
    args: &ApproveArgs,
    command: &str,
    common: &CommonArgs,
) -> Result<Ballot, Exit> {
    let text = common.output == OutputFormat::Text;
    if text {
        show(waiting);
    }
    if args.refuse || args.confirm.is_some() {
        return Ok(Ballot { approved: !args.refuse, reason: args.reason.clone().unwrap_or_default() });
    }
    if text && std::io::stdin().is_terminal() && waiting.view.cannot_approve.is_none() {
        return ask(args.reason.as_deref()).await.ok_or("no decision was recorded").or_exit(Exit::Cancelled);
    }
    if !text {
        print::json(&json!(waiting));
    }
    let ApprovalView { run, question, cannot_approve, .. } = &waiting.view;
    let how = format!("no terminal to ask at; to approve: {command} approve {run} --confirm {question} --reason TEXT");
    Err(cannot_approve.as_ref().unwrap_or(&how)).or_exit(Exit::Refused)
}

/// Prints the state of a gate after a vote.
pub fn print_vote(after: &WaitingGate, approved: bool, common: &CommonArgs) {
    let run = escape(&after.view.run);
    match (common.output == OutputFormat::Text, approved, after.view.missing) {
        (false, ..) => print::json(&json!(after)),
        (_, false, _) => outln!("Refused. Run {run} does not pass this gate."),
        (_, true, 0) => outln!("Approved. Run {run} continues."),
        (_, true, missing) => outln!("Approved. Run {run} waits for {missing} more."),
    }
}

/// The error if `--confirm` names another question than the gate asks.
pub fn other_question(view: &ApprovalView, args: &ApproveArgs, command: &str) -> Option<String> {
    let wanted = args.confirm.as_ref().filter(|wanted| **wanted != view.question)?;
    Some(format!("it asks another question than {wanted}; review it: {command} approve {}", view.run))
}

/// The question of `--confirm`, else the first one that the user can approve.
async fn choose<'a>(sockets: &'a [GateSocket], args: &ApproveArgs) -> Result<(&'a GateSocket, WaitingGate), Exit> {
    let meant = |waiting: WaitingGate| match other_question(&waiting.view, args, LOCAL) {
        Some(why) => Err(CallError::Refused(why)),
        None => Ok(waiting),
    };
    let replies = join_all(sockets.iter().map(|socket| socket.call(None))).await;
    let gates = sockets.iter().zip(replies.into_iter().map(|reply| reply.and_then(meant)));
    let best = gates
        .min_by_key(|(_, reply)| reply.as_ref().map_or(2, |waiting| u8::from(waiting.view.cannot_approve.is_some())));
    let (socket, reply) = best.expect("the run has a socket");
    Ok((socket, reply.map_err(|error| failed(socket, &error))?))
}

fn failed(socket: &GateSocket, error: &CallError) -> Exit {
    print::error(format!("run {}: {error}", socket.run));
    if matches!(error, CallError::Silent(_)) { Exit::Unreachable } else { Exit::Refused }
}

fn heading(ApprovalView { run, runbook, step, missing, .. }: &ApprovalView) -> String {
    format!("Run {run} of {runbook} waits at {step} for {missing} approval{}", if *missing == 1 { "" } else { "s" })
}

/// Prints the plan first, so that the question stays on the screen.
fn show(WaitingGate { view, plan }: &WaitingGate) {
    outln!("{}\n\n{}", escape_lines(plan).join("\n"), escape(&heading(view)));
    let facts = view.facts.iter().map(|(name, words)| (name.as_str(), words));
    for (name, words) in facts.chain([("question", &view.question)]).chain(view.votes.iter().map(|vote| ("vote", vote)))
    {
        outln!("  {:<10} {}", escape(name), escape(words));
    }
    for (name, value) in &view.params {
        outln!("  {:<10} {}={}", "param", escape(name), escape(value));
    }
    for (step, words) in &view.earlier {
        outln!("\nEarlier, at {}:\n  {}", escape(step), escape_lines(words).join("\n  "));
    }
    let lines = match view.parts() {
        Some(parts) => {
            [question_details(&parts, print::look()), question_lead(&parts, print::look())].join(&String::new())
        }
        None => escape_lines(&view.message),
    };
    outln!("\n{}\n", lines.join("\n"));
}

/// Asks at the terminal. `None`: the user left without a decision.
async fn ask(reason: Option<&str>) -> Option<Ballot> {
    let lines = TypedLines::here();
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
