//! The log on standard error. Every line passes [`Line`], which masks secrets and escapes control characters.

use std::io::{IsTerminal as _, Write};

use tracing::Metadata;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt::MakeWriter;

use crate::args::OutputFormat;
use crate::env;
use refloat_base::secret::Redactor;
use refloat_report::{CLEAR, escape, inert};

/// Filters and lines name the crate `refloat_exec` as the module `refloat::exec`.
const MODULE: &str = "refloat::";
const CRATE: &str = "refloat_";

/// Sets up the log, by `-v`, `-vv` or `REFLOAT_LOG`.
pub fn init(verbose: u8, format: OutputFormat) {
    let level = match (verbose, format) {
        (0, OutputFormat::Text) => "warn",
        (0, OutputFormat::Json) => "warn,refloat=info",
        (1, _) => "refloat=debug",
        _ => "refloat=trace",
    };
    let chosen =
        std::env::var("REFLOAT_LOG").ok().and_then(|filter| EnvFilter::try_new(filter.replace(MODULE, CRATE)).ok());
    let filter = chosen.unwrap_or_else(|| EnvFilter::new(level));
    let log = tracing_subscriber::fmt()
        .with_ansi(false)
        .with_ansi_sanitization(false)
        .with_env_filter(filter)
        .with_writer(Lines(format));
    match format {
        OutputFormat::Text => log.without_time().init(),
        OutputFormat::Json => log.json().flatten_event(true).with_current_span(false).init(),
    }
}

struct Lines(OutputFormat);

impl MakeWriter<'_> for Lines {
    type Writer = Line;

    fn make_writer(&self) -> Line {
        Line { format: self.0, target: String::new() }
    }

    fn make_writer_for(&self, event: &Metadata<'_>) -> Line {
        Line { format: self.0, target: event.target().to_owned() }
    }
}

/// Takes one whole line in each write.
struct Line {
    format: OutputFormat,
    target: String,
}

impl Write for Line {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        let line = safe(String::from_utf8_lossy(bytes).trim_end_matches('\n'), self.format, Redactor::of_process());
        let line = line.replace(&self.target, &self.target.replacen(CRATE, MODULE, 1));
        let mut err = std::io::stderr();
        // removes the panel of a live display; without the return, a prompt stays
        let clear = if err.is_terminal() && env::supports_cursor() { CLEAR.trim_start_matches('\r') } else { "" };
        // a log that cannot be written stops nothing
        let _ = err.write_all(format!("{clear}{line}\n").as_bytes());
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// JSON is masked value by value, so that it stays JSON whatever the secret is.
fn safe(line: &str, format: OutputFormat, redactor: &Redactor) -> String {
    match (format, serde_json::from_str(line)) {
        (OutputFormat::Json, Ok(json)) => inert(&redactor.redact_json(json).as_value().to_string()),
        _ => escape(redactor.redact(line).as_str()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn lines_are_masked_and_inert() {
        let secret = "pa\"ss\\wo\nrd";
        let redactor = Redactor::default();
        redactor.learn(&secret.into());
        redactor.learn(&"\",\"n\"".into());
        let text = format!("{secret} {secret:?} \u{1b}[2J\n");
        assert_eq!(safe(&text, OutputFormat::Text, &redactor), "[secret] \"[secret]\" \\u{1b}[2J\\n");

        let line = safe(&json!({ "message": text + "\u{9b}", "n": 1 }).to_string(), OutputFormat::Json, &redactor);
        assert!(!line.contains(char::is_control), "{line}");
        let masked = json!({ "message": "[secret] \"[secret]\" \u{1b}[2J\n\u{9b}", "n": 1 });
        assert_eq!(serde_json::from_str::<Value>(&line).expect("JSON"), masked);
    }
}
