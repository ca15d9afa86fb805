//! The evidence that every product may have.

use crate::cause::Cause;
use crate::refusal::Refusals;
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
    }
}

/// The most characters of a quote.
const WIDTH: usize = 240;
