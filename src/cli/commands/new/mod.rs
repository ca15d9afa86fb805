//! `refloat new`: creates a runbook with its test and drill from a pattern. All three pass unedited.
//!
//! The patterns are files below `new/`, with the placeholders `@name@`, `@area@`, `@service@`, `@hosts@` and `@host@`.
//! Existing files are never overwritten.

mod editor;
mod from_page;

use std::io::{self, BufRead as _, IsTerminal as _};
use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::schema::SchemaOf;
use crate::args::{CommonArgs, OutputFormat};
use crate::runtime::OrExit as _;
use crate::ui::{files, help_text, print, welcome};
use refloat_base::exit::Exit;
use refloat_inventory::HostName;
use refloat_text::is_kebab;

/// `refloat new`
///
/// The files pass as they are. Change them into your outage, and keep the test and the drill green.
#[derive(Args, Debug)]
#[command(after_help = help_text::NEW)]
pub struct NewArgs {
    /// Name of the runbook, as AREA/NAME. Its file is `runbooks/AREA/NAME.yaml`.
    #[arg(value_name = "NAME", value_parser = name)]
    pub name: String,
    /// Start from this pattern. Default: the one that NAME ends with, or `restart`.
    #[arg(long, value_enum, value_name = "PATTERN")]
    pub pattern: Option<RunbookPattern>,
    /// Start from a Markdown page instead. Its prose becomes notes, and its commands `manual` steps.
    #[arg(long, value_name = "PAGE", conflicts_with_all = ["pattern", "service"])]
    pub from: Option<PathBuf>,
    /// Service to recover, as systemd or runit knows it. Default: the area.
    #[arg(long, value_name = "SERVICE", value_parser = service)]
    pub service: Option<String>,
    /// Inventory group that runs the service. Default: the area. With --from: the hosts of the page's commands.
    #[arg(long, value_name = "GROUP", value_parser = hosts)]
    pub hosts: Option<String>,
}

/// The pattern for a new runbook.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum RunbookPattern {
    /// Restart a service where it is down.
    Restart,
    /// Move a service from a failed host to a standby.
    FailOver,
    /// Go back to another release, one host after the other.
    RollBack,
    /// Delete old files from a full disk.
    DiskFull,
    /// Make the survivors of a Raft cluster the whole cluster, by peers.json.
    QuorumLoss,
}

/// The files of a pattern: runbook, test and drill.
macro_rules! files_of {
    ($pattern:literal) => {
        [
            include_str!(concat!($pattern, "/runbook.yaml")),
            include_str!(concat!($pattern, "/test.yaml")),
            include_str!(concat!($pattern, "/drill.yaml")),
        ]
    };
}

impl RunbookPattern {
    fn files(self) -> [&'static str; 3] {
        match self {
            Self::Restart => files_of!("restart"),
            Self::FailOver => files_of!("fail-over"),
            Self::RollBack => files_of!("roll-back"),
            Self::DiskFull => files_of!("disk-full"),
            Self::QuorumLoss => files_of!("quorum-loss"),
        }
    }

    /// The pattern that a runbook's name ends with.
    fn of(name: &str) -> &str {
        let last = name.rsplit('/').next().unwrap_or_default();
        if Self::from_str(last, false).is_ok() { last } else { "restart" }
    }
}

/// The values of the placeholders.
struct Subject {
    name: String,
    service: String,
    hosts: String,
}

pub fn run(args: &NewArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    if let Some(page) = &args.from {
        return from_page::run(&args.name, page, args.hosts.as_deref(), common);
    }
    if args.hosts.as_deref() == Some(HostName::CONTROLLER) {
        print::error("a pattern needs a group of hosts; `--hosts controller` is for --from");
        return Err(Exit::Usage);
    }
    let runbook = refloat_project::runbooks_folder().join(format!("{}.yaml", args.name));
    let [test, drill] = ["test.yaml", "drill.yaml"].map(|ending| refloat_project::new_companion(&runbook, ending));
    let files = [runbook, test, drill];
    if let Some(file) = files.iter().find(|file| file.symlink_metadata().is_ok()) {
        return Err(files::not_written(file, &io::ErrorKind::AlreadyExists.into()));
    }
    let (pattern, subject) = complete(args, common).or_exit(Exit::Usage)?;
    let kinds = [SchemaOf::Runbook, SchemaOf::Test, SchemaOf::Drill];
    let all = files.iter().zip(kinds).zip(pattern.files());
    let written = all.map(|((file, of), text)| (file.clone(), editor::with_schema(file, of, &subject.fill_in(text))));
    files::create(&written.collect::<Vec<_>>())?;
    editor::write_schemas(&kinds);
    match common.output {
        OutputFormat::Json => print::json(&serde_json::json!({ "runbook": subject.name, "files": files })),
        OutputFormat::Text => print_next_steps(&subject.name, &files),
    }
    Ok(Exit::Ok)
}

/// Asks for missing options at a terminal, else uses the defaults. The error names the option to give.
fn complete(args: &NewArgs, common: &CommonArgs) -> Result<(RunbookPattern, Subject), String> {
    let asks = common.output == OutputFormat::Text && io::stdin().is_terminal() && io::stderr().is_terminal();
    let area = args.name.split('/').next().unwrap_or_default();
    let question = "Pattern: restart, fail-over, roll-back, disk-full or quorum-loss?";
    let pattern = match args.pattern {
        Some(pattern) => pattern,
        None => answer(asks, question, RunbookPattern::of(&args.name), pattern)?,
    };
    let service = match &args.service {
        Some(service) => service.clone(),
        None => answer(asks, "Which service?", area, service).map_err(|why| format!("{why}; use --service"))?,
    };
    let hosts = match &args.hosts {
        Some(hosts) => hosts.clone(),
        None => {
            answer(asks, "Which inventory group runs it?", area, group).map_err(|why| format!("{why}; use --hosts"))?
        }
    };
    Ok((pattern, Subject { name: args.name.clone(), service, hosts }))
}

fn print_next_steps(name: &str, files: &[PathBuf; 3]) {
    for file in files {
        outln!("wrote {}", file.display());
    }
    outln!("\nThey pass as they are. Next:\n");
    out!(
        "{}",
        welcome::commands(&[
            (format!("$EDITOR {}", files[0].display()), "describe your outage, and how to recover from it"),
            ("refloat validate".to_owned(), "find mistakes, offline"),
            (format!("refloat test {name}"), "try it on simulated hosts, offline"),
            (format!("refloat drill {name}"), "break and recover real hosts on this machine"),
            (format!("refloat check {name} -i INVENTORY"), "ask your hosts if it would work now; changes nothing"),
        ])
    );
}

impl Subject {
    fn fill_in(&self, text: &str) -> String {
        // host names have only lower-case letters, digits and dashes
        let host = self.hosts.to_ascii_lowercase().replace(['_', '.'], "-");
        let area = self.name.split('/').next().unwrap_or_default();
        let text = text.replace("@name@", &self.name).replace("@area@", area);
        let text = text.replace("@host@", host.trim_end_matches('-'));
        // last, since the name of a service may look like a placeholder
        text.replace("@hosts@", &self.hosts).replace("@service@", &self.service)
    }
}

/// Prompts until the answer is valid. Uses the default without `asks`.
fn answer<T>(asks: bool, question: &str, default: &str, read: fn(&str) -> Result<T, String>) -> Result<T, String> {
    if !asks {
        return read(default);
    }
    let valid = read(default).is_ok();
    loop {
        let shown = if valid { format!(" [{default}]") } else { String::new() };
        print::tell(&format!("{question}{shown} "));
        let mut typed = String::new();
        if !io::stdin().lock().read_line(&mut typed).is_ok_and(|read| read > 0) {
            return read(default);
        }
        let typed = typed.trim();
        match read(if typed.is_empty() { default } else { typed }) {
            Ok(answer) => return Ok(answer),
            Err(why) => errln!("{why}"),
        }
    }
}

fn pattern(text: &str) -> Result<RunbookPattern, String> {
    RunbookPattern::from_str(text, true).map_err(|_| format!("there is no pattern `{text}`"))
}

/// A malformed name of a runbook, with a well-formed one that is like it.
#[derive(Debug, thiserror::Error)]
#[error("expected AREA/NAME in lower-case letters, digits and dashes{}", .0.as_ref().map(|near| format!(", such as `{near}`")).unwrap_or_default())]
pub(super) struct InvalidName(Option<String>);

pub(super) fn name(text: &str) -> Result<String, InvalidName> {
    if text.split('/').all(is_kebab) {
        return Ok(text.to_owned());
    }
    let path = text.strip_prefix("runbooks/").unwrap_or(text);
    let better: Vec<String> = path.trim_end_matches(".yaml").split('/').map(refloat_text::slug).collect();
    let better = better.join("/");
    Err(InvalidName(better.split('/').all(is_kebab).then_some(better)))
}

/// Words that mean something else in YAML or in a selector.
const TAKEN: &[&str] = &["yes", "no", "on", "off", "y", "n", "true", "false", "null", "all", "controller"];

fn is_word(text: &str, more: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || more.contains(c))
        && text.len() <= 32
        && !TAKEN.contains(&text.to_ascii_lowercase().as_str())
}

fn service(text: &str) -> Result<String, String> {
    if matches!(text, "ssh" | "sshd" | "ssh.service" | "sshd.service") {
        return Err("refloat connects over SSH, so it cannot restart sshd".to_owned());
    }
    let fine = is_word(text, "_.@");
    if fine { Ok(text.to_owned()) } else { Err(format!("`{text}` is not a service name")) }
}

fn hosts(text: &str) -> Result<String, String> {
    if text == HostName::CONTROLLER { Ok(text.to_owned()) } else { group(text) }
}

fn group(text: &str) -> Result<String, String> {
    let fine = is_word(text, "_.");
    if fine { Ok(text.to_owned()) } else { Err(format!("`{text}` is not a group name")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_name_is_answered_with_the_nearest_valid_one() {
        assert_eq!(name("web/api-is-down").unwrap(), "web/api-is-down");
        for (text, better) in [
            ("runbooks/web/x.yaml", "`web/x`"),
            ("Web/API is down", "`web/api-is-down`"),
            ("../x", "digits and dashes"),
            ("", "digits and dashes"),
            ("/etc/x", "digits and dashes"),
        ] {
            let why = name(text).unwrap_err().to_string();
            assert!(why.ends_with(better), "{text}: {why}");
        }
    }

    #[test]
    fn words_with_another_meaning_in_the_files_are_no_names() {
        for (text, is_service, is_group) in [
            ("web", true, true),
            ("consul_servers", true, true),
            ("api@1.service", true, false),
            ("@hosts@", false, false),
            ("no", false, false),
            ("all", false, false),
            ("a b", false, false),
            ("a:b", false, false),
            ("1", false, false),
            ("sshd", false, true),
        ] {
            assert_eq!((service(text).is_ok(), group(text).is_ok()), (is_service, is_group), "{text}");
        }
    }

    #[test]
    fn every_placeholder_is_filled_in() {
        let subject = Subject { name: "a/b".to_owned(), service: "x@hosts@".to_owned(), hosts: "Web_x".to_owned() };
        for pattern in RunbookPattern::value_variants() {
            for text in pattern.files() {
                let text = subject.fill_in(text).replace("x@hosts@", "");
                assert!(!text.contains('@') && text.lines().all(|line| line.chars().count() <= 120), "{text}");
            }
            let drill = subject.fill_in(pattern.files()[2]);
            assert!(drill.contains("  web-x-[1:") && drill.contains("groups: [ Web_x"), "{drill}");
        }
    }

    #[test]
    fn a_name_can_name_its_pattern() {
        for (name, pattern) in [("web/roll-back", "roll-back"), ("web/is-down", "restart"), ("disk-full/x", "restart")]
        {
            assert_eq!(RunbookPattern::of(name), pattern);
        }
    }
}
