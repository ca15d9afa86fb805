//! Forms for a stopped run: retry, skip, undo and duties.

use std::sync::Arc;

use maud::{Markup, html};

use super::form::{Fields, hidden};
use super::layout::post;
use super::live::Section;
use super::run_controls::Status;
use crate::app::App;
use crate::caller::{AccessRole, Caller};
use crate::problem::HttpProblem;
use crate::team::{FollowUps, NewDuties, NewResume};
use refloat_base::words::needs_terminal;
use refloat_event::{EventKind, NoteCode, Verdict};
use refloat_exec::{FailedStep, MarkedOutcome, ResumeMode, RunOptions};
use refloat_journal::{ListedRun, OpenDuty};
use refloat_report::html::{badge, text};
use refloat_report::{PendingDuties, RunReport};
use refloat_view::{StatusMark, start_path};

/// The prefix of the fields that mark outcomes.
const MARK: &str = "mark.";

/// The follow-ups of a run, as of its last event.
pub(super) struct Next {
    follow_ups: FollowUps,
    /// Why the last undo or duty did not succeed.
    setbacks: Vec<String>,
    /// Whether it is a run that only a terminal can continue.
    is_foreign: bool,
}

impl Next {
    pub async fn of(app: &App, run: &RunReport<'_>) -> Result<Arc<Self>, HttpProblem> {
        let listed = ListedRun::of(run.state);
        let follow_ups = app.follow_ups_of(run.state, run.status).await?;
        let is_foreign = listed.kind() == "run" && app.offers(&listed).await.is_err();
        Ok(Arc::new(Self { follow_ups, setbacks: setbacks(run), is_foreign }))
    }

    /// Whether a line of the run's advice is shown. Buttons take the place of commands.
    pub fn keeps(&self, advice: &str) -> bool {
        self.is_foreign || !needs_terminal(advice)
    }

    /// A link to the start form, filled in.
    pub fn again(&self) -> Markup {
        let Some(subject) = &self.follow_ups.again else { return html! {} };
        let inventory = subject.inventory.as_deref().unwrap_or_default();
        html! { a.button href=(start_path(&subject.runbook, inventory, &subject.params)) { "Run again" } }
    }

    pub fn section(&self, status: &Status, caller: &Caller, typed: &Fields) -> Section {
        let forms = Forms { run: &status.listed, options: &self.follow_ups.options, caller, typed };
        let may = caller.may(AccessRole::Run, &status.scope);
        let body = html! {
            @if !self.setbacks.is_empty() {
                section.card #setbacks {
                    div.banner.doubt { h2 { (badge(StatusMark::Doubt, "The last attempt did not succeed")) } }
                    div { @for line in &self.setbacks { p.lines { (text(line)) } } }
                }
            }
            // unless a server is about to take it over
            @if !(status.served && status.listed.is_cut_off()) { (forms.ways(may)) (forms.duties(may)) }
        };
        Section::new("next", &body)
    }
}

/// The setbacks that the last undo or duty noted, once it has ended.
fn setbacks(run: &RunReport<'_>) -> Vec<String> {
    if run.state.closed().is_none() {
        return Vec::new();
    }
    let session = run.events.rsplit(|event| matches!(event.kind, EventKind::RunResumed(_))).next().unwrap_or_default();
    let notes = session.iter().filter_map(|event| match &event.kind {
        EventKind::Noted { text, note: Some(NoteCode::Setback), .. } => Some(text.to_string()),
        _ => None,
    });
    notes.collect()
}

pub(super) fn resume(fields: &Fields) -> Result<NewResume, HttpProblem> {
    let marks = fields.all().filter_map(|(name, word)| Some((name.strip_prefix(MARK)?, word))).map(|(key, word)| {
        let outcome = [MarkedOutcome::Ok, MarkedOutcome::Failed].into_iter().find(|one| one.word() == word);
        Ok((key.to_owned(), outcome.ok_or_else(|| HttpProblem::invalid("expected the outcome `ok` or `failed`"))?))
    });
    Ok(NewResume {
        retry_failed: fields.get("retry_failed").map(|_| true),
        skip: Vec::from_iter(fields.owned("skip")),
        marks: marks.collect::<Result<_, HttpProblem>>()?,
        reason: fields.owned("reason"),
    })
}

pub(super) fn duties(fields: &Fields) -> NewDuties {
    NewDuties { duties: Vec::from_iter(fields.owned("duty")), reason: fields.owned("reason") }
}

struct Forms<'a> {
    run: &'a ListedRun,
    options: &'a RunOptions,
    caller: &'a Caller,
    /// The fields of a refused form.
    typed: &'a Fields,
}

impl Forms<'_> {
    fn ways(&self, may: bool) -> Markup {
        let RunOptions { resume, skip, unknown, undo, no_undo, .. } = self.options;
        html! {
            @if resume.is_some() || (may && *undo) {
                section.card #next {
                    div.banner.quiet { h2 { "What next" } }
                    @if may {
                        @if !unknown.is_empty() { (self.outcomes()) }
                        @if let Some(how) = resume { (self.resume(*how)) }
                        @if !skip.is_empty() { (self.skip(skip)) }
                        @if *undo { (self.undo()) }
                    } @else {
                        p.meta { "Continuing this run needs the role " code { "run" } "." }
                    }
                }
            }
            @if let Some(why) = no_undo { p.meta #no-undo { "No undo: " (text(why)) "." } }
        }
    }

    fn resume(&self, how: ResumeMode) -> Markup {
        let was_stopped = matches!(self.run.verdict, None | Some(Verdict::Detached | Verdict::Cancelled));
        let (label, effect) = match how {
            ResumeMode::Retry => ("Retry", "Fix the cause first. Failed steps run again; finished ones are kept."),
            ResumeMode::Continue if was_stopped || !self.options.unknown.is_empty() => {
                ("Resume", "Finished steps are kept. Unfinished ones are checked on their hosts.")
            }
            ResumeMode::Continue => ("Retry", "Fix the cause first. The run continues at the step that stopped it."),
        };
        let fields = html! {
            @if how == ResumeMode::Retry { (hidden("retry_failed", "on")) }
            div.way { button.primary { (label) } p.meta { (effect) } }
            @if label == "Retry" { p.meta { "A retry keeps the runbook as it was. If you have mended that, use Run again." } }
        };
        self.post("resume", &fields)
    }

    fn skip(&self, failed: &[FailedStep]) -> Markup {
        let fields = html! {
            @if let [one] = failed {
                (hidden("skip", &one.step))
                p { "The run continues without " code { (text(&one.step)) } ", on all hosts. Steps that read its outputs will fail." }
            } @else {
                p { "The run continues without it, and retries the others. Steps that read its outputs will fail." }
                label {
                    "Step"
                    select name="skip" required { (self.typed.options("skip", failed.iter().map(|one| one.step.as_str()))) }
                }
            }
            @for one in failed.iter().filter(|one| one.guard) {
                p { b { "Check by hand what " code { (text(&one.step)) } " checks: nothing else will." } }
            }
            (self.reason("skip", true))
            button.danger { "Skip and continue" }
        };
        self.fold("skip", "Skip the step…", "resume", &fields)
    }

    fn outcomes(&self) -> Markup {
        let fields = html! {
            p { "Look on each host whether the step took effect. A wrong answer runs it twice, or never." }
            @for one in &self.options.unknown {
                @let name = format!("{MARK}{}", one.key);
                label {
                    (text(&one.name)) " " code.meta { (text(&one.summary)) }
                    select name=(name) required {
                        option value="" {}
                        @for (mark, words) in [(MarkedOutcome::Ok, "It took effect"), (MarkedOutcome::Failed, "It had no effect, and no longer runs")] {
                            option value=(mark.word()) selected[self.typed.get(&name) == Some(mark.word())] { (words) }
                        }
                    }
                }
            }
            (self.reason("outcomes", true))
            button.danger { "Set and continue" }
        };
        self.fold("outcomes", "Set the outcome…", "resume", &fields)
    }

    fn undo(&self) -> Markup {
        let fields = html! {
            p { "The run asks its hosts what can be undone, and lists it here. Nothing changes before you confirm that list." }
            (self.reason("undo", false))
            button { "Review the undo" }
        };
        self.fold("undo", "Undo…", "undo", &fields)
    }

    fn duties(&self, may: bool) -> Markup {
        let open = self.run.owed();
        let pending = PendingDuties::of(open.iter().map(|duty| &duty.step));
        let (title, label, effect) = if open.is_empty() {
            let effect = "Work that was pending has changed hosts since the run verified its result.";
            ("The verification is in doubt".to_owned(), "Repeat the verification".to_owned(), effect)
        } else {
            let effect = "For hosts that are still unreachable, it stays pending.";
            (pending.title(), format!("Carry out the {}", pending.noun()), effect)
        };
        html! {
            @if self.options.duties {
                section.card #duties {
                    div.banner.doubt { h2 { (badge(StatusMark::Doubt, &title)) } }
                    @if let Some(advice) = &self.run.keep_away { p { b { (text(advice)) } } }
                    @if may {
                        (self.post("duties", &html! { div.way { button.primary { (label) } p.meta { (effect) } } }))
                    } @else {
                        p.meta { "Finishing it needs the role " code { "run" } "." }
                    }
                    @for duty in open { (self.duty(duty, may)) }
                }
            }
        }
    }

    fn duty(&self, duty: &OpenDuty, may: bool) -> Markup {
        let name = duty.name();
        let form = format!("close {}", duty.name());
        let fields = html! {
            (hidden("duty", &name))
            p { "Nothing is done on " (text(&duty.host)) ". Close it only if the work is done, or no longer needed." }
            (self.reason(&form, true))
            button.danger { "Close the " (PendingDuties::of([&duty.step]).noun()) }
        };
        html! {
            div data-key=(name) {
                p { b { (text(&duty.host)) } " " code { (text(&duty.step)) } }
                p.meta { (text(duty.reason.lines().next().unwrap_or_default())) }
                @if may && refloat_base::hooks::is_pause(&duty.step) {
                    (self.post("duties", &html! { (hidden("duty", &name)) button { "Lift the pause now" } }))
                }
                @if may { (self.fold(&form, "Close…", "close-duty", &fields)) }
            }
        }
    }

    /// A form that unfolds first. It comes back unfolded if it was refused.
    fn fold(&self, form: &str, summary: &str, act: &str, fields: &Markup) -> Markup {
        html! {
            details.unfold data-key=(form) open[self.was_sent(form)] {
                summary { (summary) }
                (self.post(act, &html! { (hidden("form", form)) (fields) }))
            }
        }
    }

    fn reason(&self, form: &str, required: bool) -> Markup {
        let before = if self.was_sent(form) { self.typed.get("reason") } else { None };
        html! { label { "Reason" input name="reason" value=[before] required[required] autocomplete="off"; } }
    }

    fn was_sent(&self, form: &str) -> bool {
        self.typed.get("form") == Some(form)
    }

    fn post(&self, act: &str, fields: &Markup) -> Markup {
        post(self.caller, &format!("/runs/{}/{act}", self.run.run), fields)
    }
}
