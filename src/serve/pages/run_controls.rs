//! The sections of a run's page that depend on the reader's roles.

use maud::{Markup, html};

use super::form::{Fields, hidden, ticks};
use super::layout::post;
use super::live::Section;
use super::run_next::Next;
use super::run_sections::is_running;
use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::team::OpenQuestion;
use refloat_base::secret::Redacted;
use refloat_base::words::count;
use refloat_event::{Event, EventKind, NoteCode, RecordedQuestion, UnitPhase};
use refloat_exec::ExpectedAnswer;
use refloat_journal::ListedRun;
use refloat_report::RunReport;
use refloat_report::html::{badge, markdown, text};
use refloat_view::{QuestionParts, StatusMark};

/// The state of a run that its controls depend on.
pub(super) struct Status {
    pub listed: ListedRun,
    pub scope: AccessScope,
    pub question: Option<OpenQuestion>,
    /// Whether the last question is an `ask`, which takes a value and no fixed word.
    asks_value: bool,
    /// The last question, below what the runbook says about it.
    words: Markup,
    /// A secret was given, and the next may be asked for. Its form stays, so that nobody's typing is lost.
    next_round: Option<OpenQuestion>,
    /// Whether a server takes the answer, and not a terminal.
    pub served: bool,
    /// A sentence about the missing approvals.
    approval: Option<String>,
}

impl Status {
    pub fn of(app: &App, run: &RunReport<'_>) -> Self {
        let listed = ListedRun::of(run.state);
        let mut status = Self {
            scope: app.scope(&listed),
            listed,
            question: None,
            asks_value: false,
            words: html! {},
            next_round: None,
            served: false,
            approval: None,
        };
        if is_running(run) {
            ListedRun::RUNNING.clone_into(&mut status.listed.state);
            status.question = OpenQuestion::of(run.state);
            if let Some(asked) = run.state.questions().last() {
                status.asks_value = run.state.header().planned(&asked.step).is_some_and(|step| step.action == "ask");
                status.words = words(run, asked);
                let goes_on = status.question.is_none() && asked.sensitive && run.state.asks_in_rounds(asked);
                status.next_round = goes_on.then(|| OpenQuestion::new(run.state.asked(), asked));
            }
            let last =
                run.events.iter().map(|event| &event.kind).rfind(|kind| !matches!(kind, EventKind::Noted { .. }));
            if let Some(EventKind::ApprovalAsked { missing, from, .. }) = last {
                status.approval = Some(format!("Needs {} from {from}.", count(*missing, "approval")));
            }
        }
        status
    }

    /// Whether its page has a form for an answer.
    pub fn asks(&self) -> bool {
        self.question.is_some() || self.next_round.is_some()
    }

    /// For the browser's tab.
    pub fn title(&self) -> String {
        let waits = self.question.is_some() || self.approval.is_some();
        let state = if waits { "waiting" } else { &self.listed.state };
        format!("{state}: {} of {}", self.listed.kind(), self.listed.runbook)
    }

    /// The open question or approval.
    pub fn gate(&self, caller: &Caller, typed: &Fields) -> Section {
        let body = html! {
            span hidden data-title=(text(&self.title())) {}
            @let next_round = if self.approval.is_none() { self.next_round.as_ref() } else { None };
            @if let Some(asked) = self.question.as_ref().or(next_round) {
                // the key keeps one question's input out of the next, unless each of several people gives a secret
                @let key = if asked.sensitive { asked.step.clone() } else { asked.question.to_string() };
                section.card #question data-key=(key) {
                    div.banner.doubt {
                        h2 { (badge(StatusMark::Ask, if self.question.is_some() { "Waiting for an answer" } else { "Trying an answer" })) }
                    }
                    div {
                        (self.words)
                        (self.answer(asked, caller, typed))
                    }
                }
            } @else if let Some(missing) = &self.approval {
                section.card #approval {
                    div.banner.doubt.heading {
                        div { h2 { (badge(StatusMark::Ask, "Waiting for approval")) } p { (text(missing)) } }
                        a.button href={ "/approvals/" (self.listed.run.as_str()) } { "Open the approval" }
                    }
                }
            }
        };
        Section::new("gate", &body)
    }

    fn answer(&self, asked: &OpenQuestion, caller: &Caller, typed: &Fields) -> Markup {
        if !self.served {
            return html! { p.meta { "This run was started at a terminal, and takes its answer there." } };
        }
        if !caller.may(AccessRole::Run, &self.scope) {
            return html! { p.meta { "Answering needs the role " code { "run" } "." } };
        }
        let number = asked.question.to_string();
        let before = if typed.text("question") == number { typed.get("answer") } else { None };
        let prompt = html! {
            @if !self.asks_value { "To continue, type " kbd { (text(&asked.expects)) } }
            @else if asked.expects == ExpectedAnswer::ANY { "Your answer" }
            @else { "Your answer: " (text(&asked.expects)) }
        };
        let fields = html! {
            (hidden("question", &number))
            div.fields {
                @if asked.sensitive {
                    label.grow {
                        (prompt)
                        // a browser does not offer to save a one-time code
                        input type="password" name="secret" autocomplete="one-time-code" aria-describedby="secret-hint";
                    }
                } @else if asked.choices.is_empty() {
                    label {
                        (prompt)
                        @if let Some(lines) = before.filter(|before| before.contains('\n')) {
                            textarea name="answer" rows="4" autocapitalize="none" spellcheck="false" { "\n" (lines) }
                        } @else {
                            input name="answer" value=[before] autocomplete="off" autocapitalize="none" spellcheck="false";
                        }
                    }
                } @else if asked.several {
                    fieldset.hosts {
                        legend { "To continue, choose one or more" }
                        (ticks("item", asked.choices.iter().map(String::as_str), &[]))
                    }
                } @else {
                    label {
                        "To continue, choose"
                        select name="answer" required {
                            option value="" {}
                            @for one in &asked.choices { option value=(one) selected[before == Some(one.as_str())] { (text(one)) } }
                        }
                    }
                }
                button.primary disabled[self.question.is_none()] { "Answer" }
            }
            @if asked.sensitive { p.hint #secret-hint { "This answer is a secret. It is neither shown nor stored." } }
        };
        post(caller, &format!("/runs/{}/answer", self.listed.run), &fields)
    }

    /// Buttons to run again or cancel. Cancel unfolds first, so that a single tap cannot trigger it.
    pub fn actions(&self, caller: &Caller, next: &Next) -> Section {
        let run = &self.listed.run;
        let kind = self.listed.kind();
        let may = caller.may(if kind == "run" { AccessRole::Run } else { AccessRole::Check }, &self.scope);
        let body = html! {
            @if may { (next.again()) }
            @if may && (self.listed.state == ListedRun::RUNNING || self.listed.is_cut_off()) {
                details.menu #cancel {
                    summary.button { "Cancel…" }
                    (post(caller, &format!("/runs/{run}/cancel"), &html! {
                        @if self.listed.drill {
                            p { "The drill stops, and its lab is removed." }
                        } @else {
                            p { "No new step starts, and nothing is undone. A second cancel also stops running steps." }
                            label.tick { input type="checkbox" name="now"; "Stop running steps now" }
                        }
                        button.danger { "Cancel the " (kind) }
                    }))
                }
            }
        };
        Section::new("actions", &body)
    }
}

/// A question, with the notes and the `why` that lead to it.
fn words(run: &RunReport<'_>, asked: &RecordedQuestion) -> Markup {
    let remarks = remarks_since_answer(run.events, &asked.step);
    let why = run.state.step(&asked.step, UnitPhase::Apply).and_then(|step| step.why.as_ref());
    html! {
        div.remarks {
            @for remark in &remarks { div.error { (remark) } }
            @if remarks.is_empty() { @for note in notes_before_question(run.events) { (note) } }
            @if let Some(why) = why { p.meta { (markdown::inline(why.as_str())) } }
        }
        @if let Some(parts) = QuestionParts::of_all(asked.message.as_str(), &asked.markdown) {
            (markdown::question(&parts, true))
        } @else {
            (message(&asked.message, &asked.markdown))
        }
    }
}

fn message(whole: &Redacted, parts: &[Redacted]) -> Markup {
    markdown::message(whole.as_str(), &parts.iter().map(ToString::to_string).collect::<Vec<_>>())
}

fn note(event: &Event) -> Option<Markup> {
    let EventKind::Noted { step: Some(_), by: None, note: Some(NoteCode::Plain), text, markdown } = &event.kind else {
        return None;
    };
    Some(message(text, markdown))
}

/// The runbook's notes between the last answer and now, if that answer was to this step. They say why it was refused.
fn remarks_since_answer(events: &[Event], step: &str) -> Vec<Markup> {
    let last = events.iter().rposition(|event| matches!(event.kind, EventKind::Answered { .. }));
    let since = last.map_or(&[][..], |last| &events[last..]);
    match since.first().map(|event| &event.kind) {
        Some(EventKind::Answered { step: answered, .. }) if answered == step => since.iter().filter_map(note).collect(),
        _ => Vec::new(),
    }
}

/// The notes before the last question, back to the last step that did something else.
fn notes_before_question(events: &[Event]) -> impl Iterator<Item = Markup> {
    let asked = events.iter().rposition(|event| matches!(event.kind, EventKind::Asked { .. })).unwrap_or_default();
    let is_quiet = |event: &&Event| {
        matches!(event.kind, EventKind::Noted { .. } | EventKind::StepOpened { .. } | EventKind::StepClosed { .. })
    };
    let quiet = events[..asked].iter().rev().take_while(is_quiet).count();
    events[asked - quiet..asked].iter().filter_map(note)
}
