//! Lays out the progress of a run for the last lines of a terminal.

use crate::escape::escape;
use crate::style::{BOLD, DIM, TerminalStyle, columns, cut, took, wrap};
use refloat_view::{HostGroup, RunProgress, host_list};

/// The most lines of the reason for a wait.
const WAITING: usize = 3;

/// The most lines for the panel: half of the screen is for the history.
pub(super) fn room(look: TerminalStyle) -> usize {
    (look.height / 2).min(look.height.saturating_sub(2))
}

/// The most detailed panel that fits. `waiting` says what the running step waits for.
pub(super) fn lines(progress: &RunProgress, waiting: Option<&str>, look: TerminalStyle) -> Vec<String> {
    let mut layouts = [5, 3, 1, 0].into_iter().map(|lines| layout(progress, waiting, look, Some(lines)));
    layouts.find(|lines| lines.len() <= room(look)).unwrap_or_else(|| layout(progress, waiting, look, None))
}

/// `detail`: the number of lines below each group of hosts; none: no hosts are shown.
fn layout(progress: &RunProgress, waiting: Option<&str>, look: TerminalStyle, detail: Option<usize>) -> Vec<String> {
    let width = look.width.saturating_sub(1);
    let row = |label: &str, title: &str, after: &str| {
        let title = cut(&escape(title), width.saturating_sub(12 + columns(after)));
        format!("  {label:<10}{title}{after}")
    };
    let hosts = |groups: &[HostGroup]| -> Vec<String> {
        detail.iter().flat_map(|&detail| groups.iter().flat_map(move |hosts| group(hosts, look, detail))).collect()
    };
    let mut lines = vec![look.paint(BOLD, &cut(&headline(progress), width))];
    lines.extend(hosts(&progress.connections));
    if let Some((last, before)) = progress.done.split_last() {
        let more = if before.is_empty() { String::new() } else { format!(" (and {} before)", before.len()) };
        lines.push(look.paint(DIM, &row("done", last, &more)));
    }
    for step in &progress.running {
        lines.push(row(step.state, &step.title, &format!(" · {}", took(step.millis))));
        lines.extend(hosts(&step.hosts));
    }
    let waiting = waiting.into_iter().flat_map(|why| wrap(&escape(why), width.saturating_sub(4))).take(WAITING);
    lines.extend(waiting.map(|line| look.paint(DIM, &format!("    {line}"))));
    lines.extend(progress.next.iter().map(|next| look.paint(DIM, &row("next", next, ""))));
    lines
}

fn headline(progress: &RunProgress) -> String {
    let place = if progress.connections.is_empty() { escape(&progress.place()) } else { "Connecting".to_owned() };
    let mut parts = vec![place, took(progress.millis)];
    parts.extend(progress.cancelling.then(|| "cancelling".to_owned()));
    parts.extend(progress.usual_millis.map(|millis| format!("usually {}", took(millis))));
    parts.extend(progress.drill_millis.map(|millis| format!("{} in drills", took(millis))));
    parts.join(" · ")
}

fn group(group: &HostGroup, look: TerminalStyle, detail: usize) -> Vec<String> {
    let state = format!("{:<16}", format!("{} {}", group.hosts.len(), group.state));
    let room = look.width.saturating_sub(8 + state.len());
    let hosts = cut(&escape(&host_list(&group.hosts, room)), room);
    let lines = group.lines.iter().take(detail).map(|said| {
        let line = escape(&format!("        {}: {}", said.host, said.line.replace('\t', " ")));
        look.paint(DIM, &cut(&line, look.width.saturating_sub(1)))
    });
    std::iter::once(format!("    {} {hosts}", look.marked(group.mark, &state))).chain(lines).collect()
}
