//! Puts a procedure into sections of sentences, which the terminal, Markdown and pages lay out.

use indexmap::IndexSet;

use refloat_base::words::count;
use refloat_view::{ChangeView, ChangeWork, ProcedureView, RefusalGroup, StageView, StepLine, WayView};

/// A title and its lines. The legend has no title.
pub type ProcedureSection = (String, Vec<StepLine>);

const LATE: &str = "When an unreachable host returns";
/// The most lines of an inline script in `refloat show`.
const SHORT_SCRIPT: usize = 15;

/// The sections for a reviewer: the stages, the files that leave the hosts, the refusals, and the late steps.
pub fn procedure_sections(procedure: &ProcedureView) -> Vec<ProcedureSection> {
    let writer = SectionWriter::of(procedure, SHORT_SCRIPT);
    let mut sections = writer.stages(&procedure.stages);
    sections.push(exports(procedure));
    sections.extend(procedure.refusals.iter().map(|(stage, groups)| {
        let when = match stage.as_deref() {
            None => "Before any change".to_owned(),
            Some("") => "Later".to_owned(),
            Some(stage) => format!("In the stage \"{stage}\""),
        };
        (format!("{when}, it refuses in these cases"), refusal_lines(groups))
    }));
    sections.extend(writer.late(procedure, &procedure.late_refusals));
    sections
}

/// The stages and the late steps, with whole scripts.
pub(super) fn plan_sections(procedure: &ProcedureView) -> Vec<ProcedureSection> {
    let writer = SectionWriter::of(procedure, usize::MAX);
    writer.stages(&procedure.stages).into_iter().chain(writer.late(procedure, &[])).collect()
}

fn all_changes(procedure: &ProcedureView) -> impl Iterator<Item = &ChangeView> {
    procedure.stages.iter().chain([&procedure.late]).flat_map(|stage| &stage.changes)
}

fn exports(procedure: &ProcedureView) -> ProcedureSection {
    let files = all_changes(procedure).filter_map(|change| match &change.work {
        ChangeWork::Export(what) => Some(format!("{} [on {}]", titled(change.title.as_deref(), what), change.hosts)),
        _ => None,
    });
    let mut points: IndexSet<String> = files.collect();
    if points.is_empty() {
        points.insert("refloat fetches no file from a host.".to_owned());
    }
    points.insert("What the steps read and print goes into the journal, which is not encrypted.".to_owned());
    if all_changes(procedure).any(|change| matches!(change.work, ChangeWork::Command { .. })) {
        points.insert("What a command sends by itself is not listed here.".to_owned());
    }
    ("What leaves the hosts".to_owned(), points.into_iter().map(StepLine::Point).collect())
}

/// A heading for each hazard, and its reasons.
fn refusal_lines(groups: &[RefusalGroup]) -> Vec<StepLine> {
    groups.iter().flat_map(RefusalGroup::lines).collect()
}

fn titled(title: Option<&str>, what: &str) -> String {
    title.filter(|title| !title.is_empty()).map_or_else(|| what.to_owned(), |title| format!("{title}: {what}"))
}

struct SectionWriter<'a> {
    /// The user of all changes, if they have the same.
    usual_user: Option<&'a str>,
    /// The most lines of a script.
    script_lines: usize,
}

impl<'a> SectionWriter<'a> {
    fn of(procedure: &'a ProcedureView, script_lines: usize) -> Self {
        let on_hosts = all_changes(procedure).filter(|change| change.work.runs_on_hosts());
        let users: IndexSet<_> = on_hosts.map(|change| change.user.as_deref()).collect();
        Self { usual_user: if users.len() == 1 { users.first().copied().flatten() } else { None }, script_lines }
    }

    /// The legend, and a section for each stage or way.
    fn stages(&self, stages: &[StageView]) -> Vec<ProcedureSection> {
        let user = self.usual_user.map(|user| format!("All changes run as {user}. ")).unwrap_or_default();
        let legend = StepLine::Say(format!("{user}Words in CAPITALS are values of the run."));
        let sections = stages.iter().enumerate().map(|(at, stage)| {
            let earlier = &stages[..at];
            let is_new = |way: &WayView| earlier.iter().all(|stage| stage.way.as_ref() != Some(way));
            let (suffix, choice) = match &stage.way {
                Some(way) if is_new(way) => (format!(", way {} of 2: {}", way.number, way.title), Some(choice(way))),
                Some(way) => (format!(", way {} of 2, continued", way.number), None),
                None if earlier.last().is_some_and(|last| last.title == stage.title) => {
                    (", both ways".to_owned(), None)
                }
                None => (String::new(), None),
            };
            let name = if stage.title.is_empty() { "What it does" } else { &stage.title };
            (format!("{name}{suffix}"), choice.into_iter().chain(self.stage(stage)).collect())
        });
        std::iter::once((String::new(), vec![legend])).chain(sections).collect()
    }

    fn late(&self, procedure: &ProcedureView, refusals: &[RefusalGroup]) -> Option<ProcedureSection> {
        all_changes(procedure).find(|change| matches!(change.work, ChangeWork::Late))?;
        let when = "The run does this if such a host is back by then. For the others it stays pending, and \
            `refloat duty` does it once they are back.";
        let mut lines = [vec![StepLine::Say(when.to_owned())], self.stage(&procedure.late)].concat();
        lines.extend((!refusals.is_empty()).then(|| StepLine::Say("It refuses in these cases.".to_owned())));
        lines.extend(refusal_lines(refusals));
        Some((LATE.to_owned(), lines))
    }

    fn stage(&self, stage: &StageView) -> Vec<StepLine> {
        let say = |lead: &str, all: Vec<&str>, between: &str| {
            (!all.is_empty()).then(|| StepLine::Say(format!("{lead}: {}", all.join(between))))
        };
        let mut lines = Vec::new();
        if !stage.changes.is_empty() && !stage.first_guards.is_empty() {
            lines.push(StepLine::Say("Guards before:".to_owned()));
        }
        lines.extend(stage.first_guards.iter().cloned().map(StepLine::Point));
        let place = |change: &ChangeView| match (&change.work, change.hosts.as_str()) {
            (ChangeWork::ByHand(_), "") => "By hand:".to_owned(),
            (ChangeWork::ByHand(_), hosts) => format!("By hand, for {hosts}:"),
            (_, hosts) => format!("On {hosts}:"),
        };
        for alike in stage.changes.chunk_by(|one, next| place(one) == place(next)) {
            lines.push(StepLine::Say(place(&alike[0])));
            lines.extend(alike.iter().flat_map(|change| self.change(change)));
        }
        lines.extend(say("Guards during and after", stage.guards.iter().map(String::as_str).collect(), " "));
        lines.extend(say("On failure", stage.on_failure.iter().map(String::as_str).collect(), " "));
        lines.extend(say("Point of no return", stage.no_return.iter().map(String::as_str).collect(), "; or "));
        lines.extend(lines.is_empty().then(|| StepLine::Say("Changes nothing.".to_owned())));
        lines
    }

    fn change(&self, change: &ChangeView) -> Vec<StepLine> {
        let user = if self.usual_user.is_none() && change.work.runs_on_hosts() { change.user.as_ref() } else { None };
        let how: Vec<String> = user.map(|user| format!("as {user}")).into_iter().chain(change.how.clone()).collect();
        let how = if how.is_empty() { String::new() } else { format!(" [{}]", how.join("; ")) };
        let or = if change.is_alternative { "Or else: " } else { "" };
        let title = change.title.as_deref();
        let point = |words: &str| StepLine::Point(format!("{or}{}{how}", words.trim_end()));
        match &change.work {
            ChangeWork::Action(what) | ChangeWork::Export(what) | ChangeWork::ByHand(what) => {
                vec![point(&titled(title, what))]
            }
            ChangeWork::Late => vec![point(&titled(title, &format!("see \"{LATE}\"")))],
            ChangeWork::Command { text, comment } => {
                let mut lines: Vec<String> = comment.iter().map(|comment| format!("# {comment}")).collect();
                lines.extend(text.lines().take(self.script_lines).map(str::to_owned));
                let more = text.lines().count().saturating_sub(self.script_lines);
                lines.extend((more > 0).then(|| format!("… and {}", count(more, "more line"))));
                vec![point(title.unwrap_or("Run")), StepLine::Text(lines.join("\n"))]
            }
        }
    }
}

fn choice(way: &WayView) -> StepLine {
    let on = if way.is_by_host { " on a host" } else { "" };
    StepLine::Say(format!("Only one way runs{on}: this one, or \"{}\".", way.other))
}
