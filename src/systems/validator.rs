//! A product's own check of its settings, such as `consul validate`. Its failure counts, unless our call explains it.

use std::path::Path;

use serde_json::{Value as Json, json};

use crate::host::{HostAnswer, InspectedHost, ReadOnlyScript, ScriptOutput};
use crate::text::mentions;
use refloat_facts::settings::FoundSettings;

/// Runs a command with the first argument as its input.
const FED: ReadOnlyScript =
    ReadOnlyScript { name: "fed.sh", text: r#"input=$1 && shift && printf %s "$input" | "$@""# };
/// The errors of a program that is too old for our call.
const UNKNOWN_CALL: [&str; 3] = ["Usage: ", "usage: ", "flag provided but not defined"];

/// How a product checks its settings.
pub struct ValidatorCommand {
    pub subcommand: &'static [&'static str],
    /// The words of a rejection. They count even if a wrapper has lost the exit code.
    pub rejects: &'static str,
    /// The option that names the format of all files, if it skips a file without a suffix otherwise.
    pub format_option: Option<&'static str>,
}

/// A setting that a start may get as a flag. A validator takes only files.
pub struct StartFlag {
    /// Its dotted path in a file.
    pub key: &'static str,
    /// Its value at the start, from any source.
    pub value: Option<Json>,
    /// Parts of the errors that its absence causes.
    pub errors: &'static [&'static str],
}

pub struct SettingsValidator {
    /// Such as `consul validate`.
    pub name: String,
    words: Vec<String>,
    /// The flags of the start, as one more file.
    input: Option<String>,
    rejects: &'static str,
    /// Parts of the errors that come from our call.
    excuses: Vec<&'static str>,
}

impl SettingsValidator {
    /// The command, for the files and folders that the server was started with.
    pub fn of(settings: &FoundSettings, command: &ValidatorCommand, flags: &[StartFlag]) -> Option<Self> {
        let FoundSettings { launch, files, folders, defaults, malformed_file, error, .. } = settings;
        let is_apart = |file: &&String| !folders.iter().any(|folder| Path::new(file).starts_with(folder));
        let apart = files.iter().chain(malformed_file).filter(is_apart);
        let places: Vec<String> = folders.iter().chain(apart).cloned().collect();
        if *defaults || places.is_empty() {
            return None;
        }
        let program = launch.program.as_deref()?;

        // a validator stops at its first error, so a missing flag would hide the others
        let (input, arguments) = as_file(settings, flags).zip(with_input(settings, command)).unzip();
        let called = [program].into_iter().chain(command.subcommand.iter().copied()).map(str::to_owned);
        let unread = error.iter().map(|_| "permission denied");
        let given = flags.iter().filter(|flag| flag.value.is_some() || error.is_some());
        Some(Self {
            name: format!("{} {}", program.rsplit('/').next().unwrap_or(program), command.subcommand.join(" ")),
            words: called.chain(arguments.unwrap_or(places)).collect(),
            input,
            rejects: command.rejects,
            excuses: given.flat_map(|flag| flag.errors).copied().chain(unread).chain(UNKNOWN_CALL).collect(),
        })
    }

    pub async fn ask(&self, host: &InspectedHost<'_>) -> HostAnswer<ScriptOutput> {
        let words: Vec<&str> = self.input.iter().chain(&self.words).map(String::as_str).collect();
        if self.input.is_some() { host.script(FED, &words).await } else { host.program(&words).await }
    }

    /// The error with which it rejects the settings. The shell ends with 126 or 127 if it cannot run the program.
    pub fn rejection(&self, ScriptOutput { exit, stdout, stderr }: &ScriptOutput) -> Option<String> {
        let lines = stderr.lines().chain(stdout.lines()).filter(|line| !line.starts_with("WARNING"));
        let said = Some(lines.collect::<Vec<_>>().join("\n")).filter(|said| !said.trim().is_empty());
        let said = said.unwrap_or_else(|| format!("exit {exit}"));
        let has_failed = !matches!(exit, 0 | 126 | 127) || said.contains(self.rejects);
        (has_failed && !mentions(&said, &self.excuses)).then_some(said)
    }
}

/// The flags that no file sets, in JSON. The parsers of HCL read that too.
fn as_file(settings: &FoundSettings, flags: &[StartFlag]) -> Option<String> {
    let mut file = json!({});
    for StartFlag { key, value, .. } in flags.iter().filter(|flag| !settings.outline.contains_key(flag.key)) {
        if let Some(value) = value {
            *key.split('.').fold(&mut file, |block, name| &mut block[name]) = value.clone();
        }
    }
    (file != json!({})).then(|| file.to_string())
}

/// The arguments that add the input to the files. That needs all their names, and perhaps one format.
fn with_input(FoundSettings { files, error, .. }: &FoundSettings, command: &ValidatorCommand) -> Option<Vec<String>> {
    let is_of_all = |format: &&str| {
        files.iter().all(|file| Path::new(file).extension().is_some_and(|extension| extension == *format))
    };
    let format = match command.format_option {
        Some(option) => Some(format!("{option}={}", ["hcl", "json"].into_iter().find(is_of_all)?)),
        None => None,
    };
    error.is_none().then(|| format.into_iter().chain(files.iter().cloned()).chain(["/dev/stdin".to_owned()]).collect())
}
