//! The evidence that every product may have.

use crate::cause::Cause;
use crate::refusal::Refusals;
use crate::traits::Difference;
use refloat_base::words::shorten;

evidence! {
    /// A refused recovery, and a server's own words.
    pub enum Common(hosts) {
        Refused { runbook: &'static str, refusals: Refusals } as Cause::Refused =>
            "{runbook} is needed, and would be refused: {}. After a repair, diagnose again.",
            refusals.iter().map(ToString::to_string).collect::<Vec<_>>().join(". Also, ");
        NotServing as Cause::NotServing => "{hosts} runs and does not serve.";
        RequestSays { cause: Cause, host: String, line: String } as *cause =>
            "A request to {host} says: “{}”.",
            shorten(line, WIDTH);
        LogSays { cause: Cause, host: String, line: String } as *cause =>
            "The log of {host} says: “{}”.",
            shorten(line, WIDTH);
        LoggedMeanwhile { cause: Cause, line: String } as *cause => "Meanwhile it logged: “{}”.", shorten(line, WIDTH);
        Differs { cause: Cause, host: String, differences: Vec<Difference> } as *cause =>
            "{host} differs from the servers that work: {}.",
            differences.iter().map(difference).collect::<Vec<_>>().join("; ");
        Paused { cause: Cause, host: String } as *cause =>
            "The process on {host} is stopped by a signal or a debugger; `kill -CONT` lets it go on.";
        OutOfFiles { cause: Cause, host: String, limit: u64 } as *cause =>
            "{host} has reached its limit of {limit} open files. Raise it, as with `LimitNOFILE` in its unit: a \
             restart alone helps only for a while.";
        Changed { cause: Cause, host: String, files: Vec<(String, u64)>, is_unread: bool } as *cause =>
            "Changed on {host}{}: {}.",
            if *is_unread { ", and not restarted since" } else { "" },
            files.iter().map(|(file, seconds)| format!("{file}, {} ago", age(*seconds))).collect::<Vec<_>>().join("; ");
    }
}

fn difference(Difference { name, own, usual }: &Difference) -> String {
    let value = |value: &Option<String>| match value.as_deref() {
        None => "not set".to_owned(),
        Some("") if name.starts_with("the ") => "empty".to_owned(),
        Some("") => "set".to_owned(),
        Some(value) => shorten(value, WIDTH),
    };
    format!("{name} is {} there, and {} on the others", value(own), value(usual))
}

fn age(seconds: u64) -> String {
    match seconds {
        ..120 => format!("{seconds} s"),
        120..7200 => format!("{} min", seconds / 60),
        7200..172_800 => format!("{} h", seconds / 3600),
        _ => format!("{} days", seconds / 86_400),
    }
}

/// The most characters of a quote.
const WIDTH: usize = 240;
