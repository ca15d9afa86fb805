//! The questions that a verb asks outside of a run.

use std::io::IsTerminal as _;

use secrecy::ExposeSecret as _;

use crate::args::{CommonArgs, OutputFormat};
use crate::ui::operator::{self, TypedLines};
use crate::ui::signals::CancelHandle;
use crate::ui::{hidden_input, print};
use refloat_base::exit::Exit;
use refloat_report::{escape, wrap};
use refloat_runbook::{Param, ValueType};
use refloat_template::Value;

/// Whether a person reads the output, and can answer.
pub fn is_attended(common: &CommonArgs) -> bool {
    common.output == OutputFormat::Text && operator::has_terminal() && std::io::stdout().is_terminal()
}

/// Asks for yes or no. An empty line gives the default, and the end of the input means no.
pub async fn agrees(question: &str, default: bool, handle: &CancelHandle) -> Result<bool, Exit> {
    let answer = line(&format!("{question} {} ", if default { "[Y/n]" } else { "[y/N]" }), handle).await?;
    let answer = answer.map(|answer| answer.trim().to_lowercase());
    Ok(answer.is_some_and(|answer| matches!(answer.as_str(), "y" | "yes") || answer.is_empty() && default))
}

/// Asks for the value of a param until it fits. None for an empty line.
pub async fn value(user: &str, param: &Param, handle: &CancelHandle) -> Result<Option<String>, Exit> {
    let name = escape(&param.name.value);
    let kind = param.limits.kind.value;
    let about = param.description.as_ref().map(|about| format!(" {}.", about.trim().trim_end_matches('.')));
    let example = param.example.as_ref().map(|example| format!(" For example: {example}"));
    let text = format!("{user} needs `{name}`.{}{}", about.unwrap_or_default(), example.unwrap_or_default());
    errln!("{}", wrap(&escape(&text), print::look().width).join("\n"));
    if kind == ValueType::Secret {
        let typed = handle.unless_cancelled(hidden_input::line(&format!("{name} (not shown; Enter skips): "))).await?;
        return Ok(typed.map(|typed| typed.expose_secret().to_owned()).filter(|typed| !typed.is_empty()));
    }
    loop {
        let typed = line(&format!("{name} (Enter skips): "), handle).await?.unwrap_or_default().trim().to_owned();
        match param.limits.typed(&Value::str(typed.as_str())) {
            _ if typed.is_empty() => return Ok(None),
            // the plan judges the values that are not plain text
            Err(why) if matches!(kind, ValueType::String | ValueType::Path | ValueType::List) => {
                errln!("{}", escape(&why.to_string()));
            }
            _ => return Ok(Some(typed)),
        }
    }
}

/// The line that is typed after a prompt; none at the end of the input.
pub async fn line(prompt: &str, handle: &CancelHandle) -> Result<Option<String>, Exit> {
    let lines = TypedLines::here();
    lines.discard().await;
    print::tell_wrapped(prompt);
    let line = handle.unless_cancelled(lines.line()).await;
    if !matches!(line, Ok(Some(_))) {
        print::tell("\n");
    }
    line
}
