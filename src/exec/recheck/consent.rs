//! Decides whether an earlier yes still covers the loss.
//!
//! It does not if `loses` has other hosts, or if the question would now read differently. A figure that keeps moving
//! makes it ask once more, and no further.

use indexmap::IndexSet;

use crate::gates::given_up;
use crate::position::{WalkPosition, when};
use crate::progress::gaps::Readings;
use crate::stop::RunStop;
use refloat_event::RunState;
use refloat_inventory::HostName;
use refloat_plan::HostValues;
use refloat_runbook::{Gate, GateInput, Step};
use refloat_template::{EvalError, Text};
use refloat_view::QuestionParts;

use super::Recheck;
use super::grounds::Ground;
use super::verdict::{Finding, Loss};

/// A confirmation as it reads at some time.
#[derive(Default)]
struct Terms {
    /// Empty if it is not asked.
    message: String,
    parts: Option<QuestionParts>,
    word: String,
    loses: Vec<String>,
}

impl Terms {
    /// The terms at a place. `picked` is the same place with the targets that go with its readings.
    fn of(
        at: &WalkPosition,
        picked: &WalkPosition,
        gate: &Gate,
        step: &Step,
        hosts: &[String],
    ) -> Result<Self, EvalError> {
        let applies = |host: Option<&str>| when::holds(at, step, host).unwrap_or(true);
        let hosts: Vec<String> = hosts.iter().filter(|host| applies(Some(host))).cloned().collect();
        if if step.hosts.is_some() { hosts.is_empty() } else { !applies(None) } {
            return Ok(Self::default());
        }
        let view = HostValues::new(&at.scope, None, None);
        let render = |text: &Text| refloat_action::known(text.render(&view)?.told());
        let word = if let GateInput::Consent(Some(word)) = &gate.wants { render(word)? } else { "yes".to_owned() };
        let parts = QuestionParts::written(&gate.message.render(&view)?.parts());
        Ok(Self { message: render(&gate.message)?, parts, word, loses: given_up(picked, gate, &hosts)? })
    }

    /// Its lines and its word.
    fn lines(&self, read: &dyn Fn(&str) -> String) -> IndexSet<String> {
        self.message.lines().map(read).chain([self.word.clone()]).filter(|line| !line.trim().is_empty()).collect()
    }
}

/// Drops counts, sizes, times and positions from a sentence of an inspection, each with its unit. They change with every write.
fn without_figures(line: &str, is_host: &dyn Fn(&str) -> bool) -> String {
    let is_figure = |word: &str| word.starts_with(|c: char| c.is_ascii_digit()) && !is_host(word);
    let mut kept = Vec::new();
    let mut has_unit = false;
    for written in line.split_whitespace() {
        let word = written.trim_matches(|c: char| !c.is_alphanumeric());
        let is_unit = has_unit && word.chars().all(char::is_alphabetic) && !is_host(word);
        has_unit = is_figure(word) && written.ends_with(word);
        if !is_figure(word) && !is_unit {
            kept.push(word);
        }
    }
    kept.join(" ")
}

impl<'a> Recheck<'a> {
    pub(super) async fn judge_consent(
        &self,
        ground: &Ground<'a>,
        gate: &'a Gate,
    ) -> Result<Option<Finding<'a>>, RunStop> {
        let step = ground.step;
        if step.flow.has_items() || self.run.gates().waived(&ground.at, gate, step).is_some() {
            return Ok(None);
        }
        let news = self.news(ground);
        let Some(mut loss) = self.greater_loss(ground, gate, &news) else { return Ok(None) };
        if !ground.inspects() {
            let steady = self.greater_loss(ground, gate, &self.steady(ground, &news).await?);
            let moving = format!("{}: it keeps moving", step.path);
            // a run that has started over has shown the figure twice
            let is_known =
                self.run.progress.gaps.is_settled(&moving) || self.run.log.with_state(RunState::starts_over) > 0;
            let is_moving = steady.as_ref().is_none_or(|steady| steady.message != loss.message);
            loss.keys = steady.map(|steady| steady.keys).unwrap_or_default();
            loss.keys.extend((is_moving && !is_known).then_some(moving));
        }
        Ok((!loss.keys.is_empty()).then_some(Finding::Loss(loss)))
    }

    fn greater_loss(&self, ground: &Ground<'a>, gate: &'a Gate, news: &Readings) -> Option<Loss<'a>> {
        let step = ground.step;
        let run = self.run;
        let changes = self.changes_since_read(ground);
        let has_outrun = self.has_outrun_advice(ground, &changes);
        let renewed = self.renewed(ground, news);
        let before = Terms::of(&ground.at, &ground.at, gate, step, &ground.hosts).ok()?;
        let now = Terms::of(&renewed, &self.picked_again(ground, &renewed), gate, step, &ground.hosts);
        let is_known = now.is_ok() && !has_outrun;
        let now = match now {
            Ok(now) => now,
            Err(_) if has_outrun || before.message.is_empty() => return None,
            // it is shown whole, since the doubt is about all of it
            Err(why) => Terms {
                message: format!("{}\nrefloat cannot tell whether this is still so: {why}", before.message.trim_end()),
                parts: None,
                word: before.word.clone(),
                loses: Vec::new(),
            },
        };
        // advice on a way that has begun counts the hosts that the run has stopped or emptied
        let is_ours = |host: &String| has_outrun && changes.iter().any(|change| change.is_on(host));
        let is_agreed =
            |host: &String| before.loses.contains(host) || run.log.with_state(|state| state.accepts_loss(host));
        let hosts: Vec<String> = now.loses.iter().filter(|host| !is_agreed(host) && !is_ours(host)).cloned().collect();
        let is_host = |word: &str| run.plan.inventory.host(word).is_some();
        let read = |line: &str| if ground.inspects() { without_figures(line, &is_host) } else { line.to_owned() };
        let agreed = before.lines(&read);
        let news = now.lines(&read).into_iter().filter(|line| !has_outrun && !agreed.contains(line));
        let keys = news.chain(hosts.iter().cloned()).map(|news| format!("{}: {news}", step.path));
        let keys: Vec<String> = keys.filter(|key| !run.progress.gaps.is_settled(key)).collect();
        let Terms { message, parts, word, .. } = now;
        (!keys.is_empty()).then_some(Loss { step, gate, keys, message, parts, word, hosts, is_known })
    }

    /// A renewed place in which the picks that a ground reads are made again.
    fn picked_again(&self, ground: &Ground<'_>, renewed: &WalkPosition) -> WalkPosition {
        let at = renewed.with(renewed.scope.clone());
        for pick in ground.sources.iter().flat_map(|step| step.picks()) {
            if let Ok((hosts, _)) = self.run.choose(&at, pick) {
                at.scope.pick(&pick.name.value, hosts.into_iter().map(HostName::from).collect());
            }
        }
        at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_figures_are_dropped() {
        let gist = |line| without_figures(line, &|word| ["10.0.0.1", "10.0.0.2", "a", "b"].contains(&word));
        let same = [
            ("Now: index 12. Keys: 3.", "Now: index 4711. Keys: 20."),
            ("Its last commit was 59 s ago, at 0/904B90.", "Its last commit was 2 minutes ago, at 1/A0."),
            ("db-1 loses 1 row (900 kB)", "db-1 loses 7 rows (1.2 MB)"),
        ];
        let other = [
            ("db-1 is lost", "db-2 is lost"),
            ("10.0.0.1 is lost", "10.0.0.2 is lost"),
            ("lost: 1 a", "lost: 1 b"),
            ("Index 3. Kept", "Index 3. Lost"),
            ("It has no newer data.", "It has newer data."),
        ];
        for (before, now) in same {
            assert_eq!(gist(before), gist(now));
        }
        for (before, now) in other {
            assert_ne!(gist(before), gist(now));
        }
    }
}
