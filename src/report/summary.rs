//! The summary at the end of a run: results, remaining work, next commands, and last the failure. It fits one screen on a
//! terminal, and a good end of a run that changes hosts ten lines. In a pipe nothing is cut.

use std::collections::BTreeMap;

use anstyle::Style;
use indexmap::{IndexMap, IndexSet};

use super::escape::{escape, escape_lines, without_colours};
use super::evidence::Evidence;
use super::fold::{FEW, LIST, causes, similar};
use super::pending::PendingDuties;
use super::routine::Verbosity;
use super::run_view::{duty_words, run_view, status};
use super::sections::{Keep, LABEL, Section, fit};
use super::style::{BOLD, DIM, TerminalStyle, cut, style, took, wrap};
use super::titles::{title, titled};
use refloat_event::{Event, EventKind, NoteCode, OutputStream, RunEnd, RunState, UnitPhase, UnitState};
use refloat_journal::ChainHead;
use refloat_view::{HostState, HostView, RunView, StatusMark, host_list, is_group};

/// The most lines of evidence; the report has them all.
const EVIDENCE: usize = 8;
/// The most lines of a good end, and the empty one before it.
const GOOD_END: usize = 11;
/// The most lines of each stream of a failed unit.
const TAIL: usize = 12;
/// The most distinct outputs, and distinct logs, that a failure shows.
const EXAMPLES: usize = 2;

/// The output by which a runbook says what a person has to do.
const NEXT: &str = "next";

/// Collects the data that the summary needs besides the state.
#[derive(Default)]
pub(super) struct Summary {
    /// Whether a diagnosis follows. It says what a good end leaves to do.
    in_sitting: bool,
    evidence: Evidence,
    /// The last log lines of failed watches, by step and host.
    logs: BTreeMap<(String, String), Vec<String>>,
}

impl Summary {
    pub(super) fn new(verbosity: Verbosity) -> Self {
        Self { in_sitting: verbosity == Verbosity::Sitting, ..Self::default() }
    }

    pub(super) fn event(&mut self, event: &Event) {
        self.evidence.event(event);
        if let EventKind::Noted { step: Some(step), note: Some(NoteCode::LogTail { host, lines }), .. } = &event.kind {
            self.logs.insert((step.clone(), host.clone()), escape_lines(&without_colours(lines.as_str())));
        } else if let EventKind::StepOpened { step, phase: UnitPhase::Apply, .. } = &event.kind {
            self.logs.retain(|(of, _), _| of != step);
        }
    }

    /// Starts with an empty line. Nothing after an undo that was refused: the run stands as it ended before.
    pub(super) fn lines(
        &self,
        state: &RunState,
        head: Option<ChainHead>,
        terminal: Option<TerminalStyle>,
    ) -> Vec<String> {
        if state.undo_was_refused() {
            return Vec::new();
        }
        let mut view = run_view(state, status(state), &self.evidence);
        let fold = |texts: &[String]| if terminal.is_some() { similar(texts, state) } else { texts.to_vec() };
        let why = if terminal.is_some() { causes(&view.why, state) } else { vec![view.why.clone()] };
        let why: Vec<String> = why.iter().flat_map(|why| escape_lines(why)).collect();
        let failed = if view.mark == StatusMark::Good { None } else { view.step.as_deref() };
        let (why, cause) = if failed.is_some() { (Vec::new(), why) } else { (why, Vec::new()) };

        // of a run that only reads, the outputs and the evidence are the result
        let is_brief = view.mark == StatusMark::Good && state.header().risk != "read-only";
        let of = |state| view.hosts.iter().filter(move |row| row.state == state);
        let is_usual =
            is_brief && state.left().is_empty() && state.early_end().is_none() && state.lingering().is_none();
        let is_folded = is_usual && self.in_sitting;
        let named = |step: &str| if terminal.is_some() { titled(step, state) } else { step.to_owned() };
        let name = |row: &HostView| format!("{} on {}", named(&row.step), row.host.as_deref().unwrap_or_default());
        let unknown =
            of(HostState::MayHaveRun).map(|row| format!("{} may have run; its outcome is unknown", name(row)));
        let owes_work = state.owes_work();
        let duties = of(HostState::Duty).filter(|row| view.owes && row.outcome == "open");
        let duties = duties.filter(|row| owes_work || refloat_base::hooks::is_hook(&row.step));
        let duties = duties.map(|row| match row.what.lines().next() {
            Some(why) if !is_brief => format!("{}: {why}", name(row)),
            _ => name(row),
        });
        let outputs = view
            .outputs
            .iter()
            .filter(|output| !is_brief || output.words != "null")
            .filter(|output| output.name != RunEnd::KEEP_AWAY)
            // pending work does not renew the advice of its run
            .filter(|output| !is_folded || output.name == NEXT && !state.is_in_duty())
            .map(|output| format!("{} = {}", output.name, output.words));
        let journal = head.map(|head| match terminal {
            Some(_) => head.digest.to_string(),
            None => format!("{} after {} events", head.digest, head.seq),
        });
        let kept = if terminal.is_some() && !view.kept.is_empty() { kept(state) } else { view.kept.clone() };

        let width = terminal.map_or(usize::MAX, |look| look.width.saturating_sub(LABEL + 1));
        let evidence: Vec<String> = if is_brief {
            Vec::new()
        } else {
            self.evidence.lines().iter().map(|(step, line)| format!("{}  {line}", named(step))).collect()
        };
        let evidence = fold(&evidence).into_iter().map(|line| cut(&escape(&line), width));
        // the warning is never cut, and takes no room from the commands
        let caution = state.keep_away();
        let offered = if is_folded { duty_words(state) } else { None };
        view.next.retain(|line| Some(line) != caution.as_ref() && Some(line) != offered.as_ref());
        let rows = GOOD_END + caution.as_ref().map_or(0, |text| wrap(&escape(text), width).len());
        // each may hold a command for its host
        let next = if view.next.len() > FEW { fold(&view.next) } else { view.next.chunks(1).flat_map(fold).collect() };

        let plain = Style::new();
        let doubt = style(StatusMark::Doubt);
        if is_folded {
            let sections = vec![
                headline(&view, state, true),
                Section::indented(2, Keep::All, outputs.map(|output| output.replacen(" = ", ": ", 1))),
                Section::labelled("unknown", doubt, Keep::All, unknown),
                Section::labelled("next", BOLD, Keep::All, next),
            ];
            // without the empty line
            return fit(sections, terminal, None).split_off(1);
        }
        let mut sections = vec![
            headline(&view, state, terminal.is_some()),
            Section::indented(2, if is_usual { Keep::Detail } else { Keep::Cause }, why),
            Section::labelled("evidence", plain, Keep::Detail, evidence).last(EVIDENCE),
            Section::labelled("outputs", plain, Keep::Result, outputs),
            Section::labelled("kept", plain, Keep::Result, kept),
            Section::labelled("unknown", doubt, Keep::Cause, fold(&unknown.collect::<Vec<_>>())),
            Section::labelled("pending", doubt, Keep::Cause, fold(&duties.collect::<Vec<_>>())),
            Section::labelled("not run", plain, Keep::Result, failed.and_then(|_| not_run(state, named))),
            Section::labelled("caution", doubt, Keep::All, caution),
            Section::labelled("next", BOLD, Keep::Command, next),
            Section::labelled("report", plain, Keep::All, [format!("refloat report {}", view.run)]),
            Section::labelled("journal", DIM, Keep::All, journal),
        ];
        if let Some(step) = failed {
            let title = state.step(step, UnitPhase::Apply).map_or(step, |step| step.title.as_str());
            let start = if state.sessions().is_empty() { "Before the first step" } else { "Before the next step" };
            sections.push(Section::heading(view.mark, if title.is_empty() { start } else { title }));
            sections.push(Section::indented(2, Keep::Cause, cause));
            sections.extend(self.failure(step, &view.why, state));
        }
        fit(sections, terminal, is_brief.then_some(rows))
    }

    /// The output of a step's failed units, and the log lines of its watch.
    fn failure(&self, step: &str, why: &str, state: &RunState) -> Vec<Section> {
        let within = |path: &str| path.strip_prefix(step).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
        let units = state.units().filter(|unit| within(&unit.start.unit.step));
        let last: IndexMap<_, _> = units.map(|unit| ((unit.start.unit.done(), unit.start.unit.phase), unit)).collect();
        let (bad, good): (Vec<&UnitState>, _) =
            last.into_values().partition(|unit| unit.end.as_ref().is_some_and(|end| !end.outcome.is_good()));
        let logs = self.logs.iter().filter(|((of, _), _)| within(of));
        let logs: Vec<(&str, Vec<String>)> = logs.map(|((_, host), lines)| (host.as_str(), lines.clone())).collect();
        // where a watch or a guard has failed, the command itself has succeeded
        let own = |unit: &&UnitState| unit.start.unit.step == step && unit.start.unit.phase == UnitPhase::Apply;
        let units = if bad.is_empty() { good.into_iter().filter(own).collect() } else { bad };
        let outputs = units.iter().map(|unit| (unit.start.unit.host(), output_lines(unit))).collect();
        let blamed: IndexSet<&str> = why.split([' ', ',', ':', ';', '(', ')']).collect();
        [examples("output", outputs, &blamed), examples("log", logs, &blamed)].into_iter().flatten().collect()
    }
}

/// Some of the different texts of hosts: of those that the reason names, if it names any.
fn examples(what: &str, mut texts: Vec<(&str, Vec<String>)>, blamed: &IndexSet<&str>) -> Vec<Section> {
    if texts.iter().any(|(host, _)| blamed.contains(host)) {
        texts.retain(|(host, _)| blamed.contains(host));
    }
    let mut same: IndexMap<Vec<String>, Vec<&str>> = IndexMap::new();
    for (host, lines) in texts.into_iter().filter(|(_, lines)| !lines.is_empty()) {
        same.entry(lines).or_default().push(host);
    }
    let section = |(index, (lines, hosts))| {
        let keep = if index == 0 { Keep::Cause } else { Keep::Detail };
        let title = escape(&format!("{what} of {}:", host_list(hosts, LIST)));
        Section::indented(4, keep, lines).titled(title).last(2 * TAIL)
    };
    same.into_iter().take(EXAMPLES).enumerate().map(section).collect()
}

/// The last lines that a unit has printed, each after the name of its stream.
pub(super) fn output_lines(unit: &UnitState) -> Vec<String> {
    let lines = unit.output.iter().flat_map(|output| {
        let name = match output.stream {
            OutputStream::Stdout => "stdout",
            OutputStream::Stderr => "stderr",
        };
        let lines = escape_lines(without_colours(output.tail.as_str()).trim_end());
        let earlier = lines.len().saturating_sub(TAIL);
        lines.into_iter().skip(earlier).map(move |line| format!("{name}: {line}"))
    });
    lines.collect()
}

/// The verdict. It has a tick only if nothing is left to do.
fn headline(view: &RunView, state: &RunState, by_title: bool) -> Section {
    let good = view.mark == StatusMark::Good;
    let time = view.millis.map(|millis| format!(" {} {}", if good { "in" } else { "after" }, took(millis)));
    // the title of a failed step is the heading of its cause
    let is_named_below = |step: &str| by_title && title(step, state).is_some();
    let step =
        view.step.iter().find(|step| !step.is_empty() && !is_named_below(step)).map(|step| format!(", at {step}"));
    let text = format!("{}{}{}", view.state, time.unwrap_or_default(), step.unwrap_or_default());
    // the time of the run says nothing about its duties
    let text = if good && state.is_in_duty() { format!("{} earlier", view.state) } else { text };
    let failed: IndexSet<&str> = state.left().iter().map(|left| left.host.as_str()).collect();
    let pending = PendingDuties::of(state.open_duties().map(|duty| &duty.step));
    let left = [
        state.open_duties().next().map(|_| pending.clause()),
        (!failed.is_empty()).then(|| format!("{} failed", refloat_base::words::count(failed.len(), "host"))),
    ];
    let left: Vec<String> = if good && !state.was_undone() { left.into_iter().flatten().collect() } else { Vec::new() };
    if left.is_empty() && good && state.is_in_duty() {
        Section::heading(view.mark, &format!("{text}, and nothing is pending"))
    } else if left.is_empty() {
        Section::heading(view.mark, &text)
    } else {
        Section::heading(StatusMark::Doubt, &format!("{text}, but {}", left.join(" and ")))
    }
}

/// The steps whose changes stand, without their commands.
fn kept(state: &RunState) -> Vec<String> {
    let mut steps: IndexMap<(&str, bool), Vec<&str>> = IndexMap::new();
    for unit in state.standing().map(|unit| &unit.start.unit) {
        steps.entry((&unit.step, state.is_half_undone(unit))).or_default().push(unit.host());
    }
    let line = |((step, half), hosts)| {
        format!(
            "{} on {}{}",
            titled(step, state),
            host_list(hosts, LIST),
            if half { "; its undo did not finish" } else { "" }
        )
    };
    steps.into_iter().map(line).collect()
}

/// The steps that never started.
fn not_run(state: &RunState, named: impl Fn(&str) -> String) -> Option<String> {
    let planned = state.header().outline.iter().filter(|step| !is_group(&step.action));
    let steps: Vec<&str> =
        planned.map(|step| step.step.as_str()).filter(|step| state.step(step, UnitPhase::Apply).is_none()).collect();
    match steps.len() {
        0 => None,
        1..=3 => Some(steps.into_iter().map(named).collect::<Vec<_>>().join(", ")),
        count => Some(format!("{count} steps, from {} on", named(steps[0]))),
    }
}
