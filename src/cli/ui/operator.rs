//! Answers the questions of a run: from `--confirm`, from `--yes`, or at the terminal.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{IsTerminal as _, Write as _};
use std::os::fd::AsFd as _;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rustix::io::Errno;
use rustix::termios::{QueueSelector, tcflush, tcgetattr};
use tokio::sync::watch;

use super::hidden_input::{self, MutedEcho};
use super::lend::LentTerminal;
use super::{plan_text, print};
use refloat_base::BoxFuture;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_controller as controller;
use refloat_event::QuestionKind;
use refloat_exec::approval_socket;
use refloat_exec::{ApproverCalls, CancelLevel, Canceller, ExpectedAnswer, Operator, OperatorQuestion, OperatorReply};
use refloat_plan::Plan;
use refloat_runbook::Approvers;
use refloat_view::QuestionParts;

/// Typed at a question in parts, it shows the details, and answers nothing.
const DETAILS: &str = "?";

/// The time limit for the reporter to show a question before the prompt appears.
const SHOWN_WITHIN: Duration = Duration::from_secs(2);

/// Answers from the command line first, then from the terminal.
pub struct TerminalOperator {
    /// The answers of `--confirm`, in order.
    pub given: Mutex<VecDeque<String>>,
    /// Whether `--yes` answers.
    pub yes: bool,
    /// Whether a person reads the output, as text.
    pub attended: bool,
    /// Whether an `ask` uses its default without a terminal.
    pub defaults: bool,
    pub run: RunId,
    pub plan: Arc<Plan>,
    /// The number of questions that the reporter has shown.
    pub shown: watch::Receiver<usize>,
    /// The number of questions asked.
    pub asked: Mutex<usize>,
    /// The lines that the user types.
    pub lines: TypedLines,
    /// Turns off echo, if the runbook has a sensitive `ask`.
    pub muted: Option<MutedEcho>,
    /// To detach if the terminal is closed at a question.
    pub canceller: Canceller,
}

impl TerminalOperator {
    /// Waits until the reporter has shown the question, so that the prompt is below it.
    async fn until_shown(&self) {
        let number = {
            let mut asked = lock(&self.asked);
            *asked += 1;
            *asked
        };
        let mut shown = self.shown.clone();
        let _ = tokio::time::timeout(SHOWN_WITHIN, shown.wait_for(|n| *n >= number)).await;
    }

    /// Prompts for a line, and again whenever the reporter has written below the prompt.
    async fn line(&self, expects: &ExpectedAnswer, has_details: bool) -> Option<String> {
        let mut shown = self.shown.clone();
        shown.mark_unchanged();
        loop {
            prompt(expects, has_details);
            tokio::select! {
                line = self.lines.line() => return line,
                Ok(()) = shown.changed() => print::tell("\r"),
            }
        }
    }

    /// The place of the `--confirm` that is meant for a question. A question that is asked again takes only its own word, never
    /// an earlier answer.
    fn place_of_given(&self, question: &OperatorQuestion) -> Option<usize> {
        let is_earlier =
            |text: &String| question.kind == QuestionKind::Recheck || question.expects.was_answered_by(text);
        let is_meant = |text: &String| !is_earlier(text) || question.expects.accepts(text).is_ok();
        lock(&self.given).iter().position(is_meant)
    }

    fn take_given(&self, question: &OperatorQuestion) -> Option<String> {
        let place = self.place_of_given(question)?;
        lock(&self.given).remove(place)
    }

    /// The answer, if it needs no terminal.
    fn unattended(&self, question: &OperatorQuestion) -> Option<OperatorReply> {
        let by = |how: &str| format!("{} ({how})", controller::operator());
        if let ExpectedAnswer::Way { .. } = question.expects {
            // `--confirm` answers only the questions of the runbook
            return if has_terminal() { None } else { Some(OperatorReply::Nobody("no terminal to ask at".to_owned())) };
        }
        if let Some(text) = self.take_given(question) {
            return Some(OperatorReply::Typed { text, by: by("--confirm") });
        }
        let terminal = has_terminal();
        match &question.expects {
            ExpectedAnswer::Consent(text) if self.yes && question.kind != QuestionKind::Recheck => {
                Some(OperatorReply::Typed { text: text.clone(), by: by("--yes") })
            }
            ExpectedAnswer::Answer { default: Some(text), .. } if self.yes || (self.defaults && !terminal) => {
                Some(OperatorReply::Typed { text: text.clone(), by: by("the default") })
            }
            _ if terminal => None,
            expects => {
                let value = match expects {
                    ExpectedAnswer::Answer { .. } => "VALUE".to_owned(),
                    ExpectedAnswer::Deed { .. } => ExpectedAnswer::DONE.to_owned(),
                    ExpectedAnswer::Consent(_) | ExpectedAnswer::Way { .. } => expects.words().replace('\'', r"'\''"),
                };
                let option = |value: &str| format!("--confirm '{value}@{}'", self.plan.digest.short());
                let skip = matches!(expects, ExpectedAnswer::Deed { skip: true })
                    .then(|| format!(", or {}", option(ExpectedAnswer::SKIP)));
                let why = format!("no terminal to ask at; answer with {}{}", option(&value), skip.unwrap_or_default());
                Some(OperatorReply::Nobody(why))
            }
        }
    }
}

impl Operator for TerminalOperator {
    fn is_present(&self) -> bool {
        has_terminal()
    }

    /// `--confirm done` says that a person has run the command already.
    fn lends_terminal(&self) -> bool {
        self.attended
            && hidden_input::is_possible()
            && lock(&self.given).front().is_none_or(|answer| answer != ExpectedAnswer::DONE)
    }

    fn lend_terminal<'a>(&'a self, seq: u64, heading: &'a str) -> BoxFuture<'a, Box<dyn Send + 'a>> {
        Box::pin(async move { Box::new(LentTerminal::new(seq, heading, self.muted.as_ref()).await) as Box<dyn Send> })
    }

    /// The answers of `--confirm` go to the same questions, with a terminal or without.
    fn attends(&self, _step: &str) -> bool {
        has_terminal() || !lock(&self.given).is_empty()
    }

    fn confirms_all(&self) -> bool {
        self.yes
    }

    fn has_answer(&self, question: &OperatorQuestion) -> bool {
        match &question.expects {
            ExpectedAnswer::Way { .. } => false,
            _ if self.place_of_given(question).is_some() => true,
            ExpectedAnswer::Consent(_) => self.yes && question.kind != QuestionKind::Recheck,
            ExpectedAnswer::Answer { default, .. } => {
                default.is_some() && (self.yes || self.defaults && !has_terminal())
            }
            ExpectedAnswer::Deed { .. } => false,
        }
    }

    fn approvers<'a>(&'a self, _step: &'a str, approvers: &'a Approvers) -> ApproverCalls<'a> {
        let plan = Arc::clone(&self.plan);
        approval_socket::listen(&self.run, approvers, Arc::new(move |steps| plan_text::text(&plan, steps)))
    }

    fn ask<'a>(&'a self, question: &'a OperatorQuestion) -> BoxFuture<'a, OperatorReply> {
        Box::pin(async move {
            if let Some(reply) = self.unattended(question) {
                self.until_shown().await;
                return reply;
            }
            // discard before the question shows: any later input is its answer
            self.lines.discard().await;
            let sensitive = question.is_sensitive(&self.plan.runbook);
            let _echo = self.muted.as_ref().map(|muted| Echo::new(muted, !sensitive));
            self.until_shown().await;
            let is_word = matches!(&question.expects, ExpectedAnswer::Consent(word) if word == DETAILS);
            let parts = QuestionParts::asked(&question.markdown);
            let details =
                parts.map(|parts| refloat_report::question_details(&parts, print::look())).unwrap_or_default();
            let has_details = !details.is_empty() && !is_word;
            loop {
                let Some(text) = self.line(&question.expects, has_details).await else {
                    if self.lines.is_closed() {
                        // not a refusal: the user is gone, as with SIGHUP
                        let _ = self.canceller.at_least(CancelLevel::Leave);
                        return std::future::pending().await;
                    }
                    return OperatorReply::Nobody("the terminal was closed".to_owned());
                };
                match question.expects.typed(&text) {
                    _ if has_details && text.trim() == DETAILS => {
                        drop(writeln!(anstream::stderr(), "{}", details.join("\n")));
                    }
                    Ok(text) => return OperatorReply::Typed { text, by: controller::operator() },
                    // the reason would quote the input
                    Err(_) if sensitive && !text.is_empty() => errln!("This answer does not fit."),
                    Err(why) => drop(writeln!(anstream::stderr(), "{}", refloat_report::escape(&why.to_string()))),
                }
            }
        })
    }
}

/// Sets echo for the answer to one question, and turns it off afterwards.
struct Echo<'a>(&'a MutedEcho);

impl<'a> Echo<'a> {
    fn new(muted: &'a MutedEcho, shown: bool) -> Self {
        muted.set(!shown);
        Self(muted)
    }
}

impl Drop for Echo<'_> {
    fn drop(&mut self) {
        self.0.set(true);
    }
}

/// Refuses `--step` without a terminal.
pub fn can_ask(by_step: bool) -> Result<(), Exit> {
    if by_step && !has_terminal() {
        print::error("--step needs a terminal to ask at; use one, or leave out --step");
        return Err(Exit::Refused);
    }
    Ok(())
}

/// Whether standard input is a terminal.
pub fn has_terminal() -> bool {
    std::io::stdin().is_terminal()
}

fn prompt(expects: &ExpectedAnswer, has_details: bool) {
    let words = refloat_report::escape(&expects.words());
    let details = if has_details { format!(", {DETAILS} for details") } else { String::new() };
    let mut err = anstream::stderr();
    let _ = match expects {
        ExpectedAnswer::Consent(text) if text == "no" => {
            write!(err, "Type no to continue{details}, or press Ctrl-C to stop: ")
        }
        ExpectedAnswer::Consent(_) => write!(err, "Type {words} to continue{details}, or no to stop: "),
        ExpectedAnswer::Deed { skip: true } => {
            write!(err, "Type done when it is done, skip to leave it out{details}, or no to stop: ")
        }
        ExpectedAnswer::Deed { skip: false } => write!(err, "Type {words} when it is done{details}, or no to stop: "),
        ExpectedAnswer::Answer { .. } if words == ExpectedAnswer::ANY => write!(err, "Your answer{details}: "),
        ExpectedAnswer::Answer { .. } | ExpectedAnswer::Way { .. } => write!(err, "Type {words}{details}: "),
    };
    let _ = err.flush();
}

fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The lines that the user types. Nothing reads between questions, so a withdrawn question takes no later answer.
pub struct TypedLines {
    terminal: Option<File>,
    /// Input that is no whole line yet.
    typed: tokio::sync::Mutex<Vec<u8>>,
}

impl TypedLines {
    /// The lines at this program's terminal.
    pub fn here() -> Self {
        Self::at(std::io::stdin().as_fd().try_clone_to_owned().ok().map(File::from))
    }

    fn at(terminal: Option<File>) -> Self {
        Self { terminal, typed: tokio::sync::Mutex::default() }
    }

    /// Discards input typed before a question, if the terminal supports that.
    pub async fn discard(&self) {
        if let Some(terminal) = &self.terminal {
            let _ = tcflush(terminal, QueueSelector::IFlush);
        }
        self.typed.lock().await.clear();
    }

    /// Whether the terminal is closed, and not only at the end of its input.
    fn is_closed(&self) -> bool {
        self.terminal.as_ref().is_some_and(|terminal| tcgetattr(terminal).is_err_and(|errno| errno == Errno::IO))
    }

    /// The next line; `None` at the end.
    pub async fn line(&self) -> Option<String> {
        let terminal = self.terminal.as_ref()?;
        let mut typed = self.typed.lock().await;
        loop {
            if let Some(end) = typed.iter().position(|byte| *byte == b'\n') {
                let line: Vec<u8> = typed.drain(..=end).collect();
                return Some(String::from_utf8_lossy(&line).trim_end_matches(['\r', '\n']).to_owned());
            }
            typed.extend(hidden_input::read(terminal.as_fd()).await?.iter());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs::OpenOptions;
    use std::os::unix::fs::OpenOptionsExt as _;

    use futures_util::FutureExt as _;
    use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};

    use super::*;

    #[tokio::test]
    async fn what_was_typed_before_the_question_does_not_answer_it() {
        let keys = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).expect("a terminal");
        grantpt(&keys).expect("ours");
        unlockpt(&keys).expect("open");
        let name = ptsname(&keys, Vec::new()).expect("a name").into_string().expect("a path");
        let screen = OpenOptions::new()
            .read(true)
            .write(true)
            .custom_flags(i32::try_from(rustix::fs::OFlags::NOCTTY.bits()).expect("a flag"))
            .open(name)
            .expect("the other end");
        let mut keys = File::from(keys);
        let typed = TypedLines::at(Some(screen));
        keys.write_all(b"ahead\n").expect("typed");
        typed.discard().await;
        keys.write_all(b"after\n").expect("typed");
        assert_eq!(typed.line().await.as_deref(), Some("after"));
        // a question that is withdrawn takes no line with it
        assert!(typed.line().now_or_never().is_none());
        keys.write_all(b"next\n").expect("typed");
        assert_eq!(typed.line().await.as_deref(), Some("next"));
    }
}
