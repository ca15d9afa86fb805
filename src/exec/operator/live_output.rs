//! The output of running commands, for those who watch a run from another process.

use refloat_event::RunState;
use refloat_journal::RunLog;
use refloat_view::LiveOutput;

/// Returns the output read so far of each running unit.
pub(crate) fn live_output(log: &RunLog) -> Vec<LiveOutput> {
    let open = |state: &RunState| state.open_units().map(|unit| (unit.start.key, unit.start.unit.clone())).collect();
    let open: Vec<_> = log.with_state(open);
    let activity = log.activity().borrow();
    let mut all = Vec::new();
    for (key, unit) in open {
        let printed = ["stdout", "stderr"].into_iter().zip(activity.tails.get(&key).into_iter().flatten());
        let texts = printed.chain(activity.progress.get(&key).map(|line| ("progress", line)));
        all.extend(texts.filter(|(_, text)| !text.as_str().is_empty()).map(|(stream, text)| LiveOutput {
            step: unit.step.clone(),
            host: unit.host().to_owned(),
            stream: stream.to_owned(),
            text: text.to_string(),
        }));
    }
    all
}
