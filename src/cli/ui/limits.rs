//! Builds the reference's table of limits from the constants that set them.

use std::fmt::Write as _;

use refloat_action::{MAX_DOWNLOAD, MAX_SCRIPT_FILE};
use refloat_exec::Ballot;
use refloat_http::MAX_ANSWER;
use refloat_inventory::MAX_NAMES;
use refloat_runbook::page;
use refloat_template::{self as template, MAX_RENDERED};
use refloat_text::{MAX_ALIASES, MAX_BYTES, MAX_DEPTH, MAX_FINDINGS, MAX_NODES, Size};
use refloat_transport::{ASK_CAP, MAX_SCRIPT, MAX_STDIN, UnitWork};
use refloat_watch::LONGEST_LINE;

/// The table, in Markdown.
pub fn limits() -> String {
    let size = |bytes: usize| Size(bytes as u64).to_string();
    let rows = [
        (
            "a runbook, inventory, template, test or drill",
            size(MAX_BYTES),
            "refused; an inventory may be several files",
        ),
        ("values in such a file, with those that aliases repeat", MAX_NODES.to_string(), "refused"),
        ("the answer of an Ansible script or plugin", size(refloat_discovery::MAX_ANSWER), "refused"),
        ("a page for `new --from`", size(page::MAX_PAGE), "refused; split it"),
        ("steps made of such a page", page::MAX_STEPS.to_string(), "refused"),
        ("different placeholders on it", page::MAX_PARAMS.to_string(), "refused"),
        ("nested maps and lists", MAX_DEPTH.to_string(), "refused"),
        ("aliases (`*name`) in a file", MAX_ALIASES.to_string(), "refused"),
        ("mistakes shown for a file", MAX_FINDINGS.to_string(), "the rest of the file is not checked"),
        ("names in a range, such as `web-[1:9]`", MAX_NAMES.to_string(), "refused; write several ranges"),
        ("nested blocks in a template, and levels of an expression", template::MAX_DEPTH.to_string(), "refused"),
        ("numbers of `range(…)`", template::MAX_RANGE.to_string(), "the expression fails"),
        ("the width of `pad(…)`", template::MAX_WIDTH.to_string(), "the expression fails"),
        ("values that the loops of an expression read or make", template::MAX_WORK.to_string(), "the expression fails"),
        ("a rendered template", size(MAX_RENDERED), "the step is refused"),
        (
            "a command with its arguments and variables, in bytes",
            MAX_SCRIPT.to_string(),
            "the run is refused, or the step if its size is known only then; use `stdin` or a file",
        ),
        (
            "a script beside the runbook, in bytes",
            MAX_SCRIPT_FILE.to_string(),
            "refused; send it with `file: { upload: … }`",
        ),
        (
            "the content of a `file`, and `stdin`",
            size(MAX_STDIN),
            "the run is refused, or the step if its size is known only then; use `copy`",
        ),
        (
            "a `download`",
            Size(MAX_DOWNLOAD).to_string(),
            "the run is refused, or the step fails if the file grows until then; use `copy`",
        ),
        ("an HTTP response", size(MAX_ANSWER), "the result is unknown, and the reason is shown"),
        ("standard output or error of a step", Size(UnitWork::default().cap).to_string(), "the middle is left out"),
        ("standard output or error of a probe", size(ASK_CAP), "the middle is left out"),
        ("the reason of an approver, in characters", Ballot::MAX_REASON.to_string(), "refused"),
        ("a line of a watched log", size(LONGEST_LINE), "the end is left out"),
    ];
    let mut table = "| what | at most | beyond it |\n|---|---|---|\n".to_owned();
    for (what, most, beyond) in rows {
        // writing to a string cannot fail
        let _ = writeln!(table, "| {what} | {most} | {beyond} |");
    }
    table
}
