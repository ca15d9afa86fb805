//! The sections of a run's page that depend on the reader's roles.

use maud::{Markup, html};

use super::form::{Fields, hidden};
use super::layout::post;
use super::live::Section;
use super::run_next::Next;
use super::run_sections::is_running;
use crate::base::words::count;
use crate::event::EventKind;
use crate::journal::Listed;
use crate::report::Report;
use crate::report::html::{badge, text};
use crate::serve::app::App;
use crate::serve::caller::{Caller, Role, Scope};
use crate::serve::team::OpenQuestion;
use crate::view::Mark;

/// The state of a run that its controls depend on.
pub(super) struct Status {
    pub listed: Listed,
    pub scope: Scope,
    pub question: Option<OpenQuestion>,
    /// Whether a server takes the answer, and not a terminal.
    pub served: bool,
    /// A sentence about the missing approvals.
    approval: Option<String>,
}

impl Status {
    pub fn of(app: &App, run: &Report<'_>) -> Self {
        let listed = Listed::of(run.state);
        let mut status = Self { scope: app.scope(&listed), listed, question: None, served: false, approval: None };
        if is_running(run) {
            Listed::RUNNING.clone_into(&mut status.listed.state);
            status.question = OpenQuestion::of(run.state);
            let last =
                run.events.iter().map(|event| &event.kind).rfind(|kind| !matches!(kind, EventKind::Noted { .. }));
            if let Some(EventKind::ApprovalAsked { missing, from, .. }) = last {
                status.approval = Some(format!("Needs {} from {from}.", count(*missing, "approval")));
            }
        }
        status
    }

    /// The open question or approval.
    pub fn gate(&self, caller: &Caller, typed: &Fields) -> Section {
        let body = html! {
            @if let Some(asked) = &self.question {
                // the ID keeps one question's input out of the next
                section.card id={ "question-" (asked.question) } {
                    div.banner.doubt { h2 { (badge(Mark::Ask, &format!("Waiting for an answer at {}", asked.step))) } }
                    div { p.lines { (text(&asked.message)) } (self.answer(asked, caller, typed)) }
                }
            } @else if let Some(missing) = &self.approval {
                section.card #approval {
                    div.banner.doubt.heading {
                        div { h2 { (badge(Mark::Ask, "Waiting for approval")) } p { (text(missing)) } }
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
        if !caller.may(Role::Run, &self.scope) {
            return html! { p.meta { "Answering needs the role " code { "run" } "." } };
        }
        let number = asked.question.to_string();
        let before = typed.get("answer").filter(|_| typed.text("question") == number);
        let fields = html! {
            (hidden("question", &number))
            div.fields {
                @if asked.sensitive {
                    label.grow {
                        "To continue, type " kbd { (text(&asked.expects)) }
                        // a browser does not offer to save a one-time code
                        input type="password" name="secret" autocomplete="one-time-code" aria-describedby="secret-hint";
                    }
                } @else if asked.choices.is_empty() {
                    label {
                        "To continue, type " kbd { (text(&asked.expects)) }
                        input name="answer" value=[before] autocomplete="off" autocapitalize="none" spellcheck="false";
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
                button.primary { "Answer" }
            }
            @if asked.sensitive { p.hint #secret-hint { "This answer is a secret. It is neither shown nor stored." } }
        };
        post(caller, &format!("/runs/{}/answer", self.listed.run), &fields)
    }

    /// Buttons to run again or cancel. Cancel unfolds first, so that a single tap cannot trigger it.
    pub fn actions(&self, caller: &Caller, next: &Next) -> Section {
        let (run, kind) = (&self.listed.run, self.listed.kind());
        let may = caller.may(if kind == "run" { Role::Run } else { Role::Check }, &self.scope);
        let body = html! {
            @if may { (next.again()) }
            @if may && (self.listed.state == Listed::RUNNING || self.listed.is_cut_off()) {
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
