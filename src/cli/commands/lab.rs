//! `refloat lab`: creates and manages labs, which are real hosts on this machine.

use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use clap::builder::ArgPredicate;
use clap::{Args, Subcommand};

use crate::args::CommonArgs;
use crate::env;
use crate::ui::{help_text, print};
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::process;
use refloat_base::span::{Sources, Span};
use refloat_controller as controller;
use refloat_lab::{FAULT_USAGE, Fault, Isolation, Kit, Lab, LabError, LabManager, LabSpec};
use refloat_project as project;
use refloat_text::{self as text, Sp, built_in};

/// Create and manage test hosts on this machine.
#[derive(Args, Clone, Debug)]
#[command(after_help = help_text::LAB)]
pub struct LabArgs {
    #[command(subcommand)]
    pub verb: LabVerb,
    /// Name of the lab; several can run at once.
    #[arg(long, global = true, default_value = "default", value_name = "NAME")]
    pub name: String,
    /// Folder of the lab [default: ~/.local/state/refloat/labs/NAME].
    #[arg(long, global = true, value_name = "FOLDER")]
    pub dir: Option<PathBuf>,
}

/// The verbs of `refloat lab`.
#[derive(Subcommand, Clone, Debug)]
pub enum LabVerb {
    /// Start a lab, by default with Consul servers.
    #[command(after_help = format!("Built-in kits:\n{}\n\nYour own are in runbooks/kits/NAME/kit.yaml.", kit_lines()))]
    Up {
        /// Number of hosts.
        #[arg(default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..=600))]
        hosts: u16,
        /// What the hosts run: the name of a kit, or the path of its folder.
        #[arg(long, default_value = "consul", default_value_if("group", ArgPredicate::IsPresent, "bare"))]
        kit: String,
        /// Same as `--kit bare`.
        #[arg(long, conflicts_with = "kit")]
        bare: bool,
        /// Group of the hosts, which are named after it; implies `--kit bare`.
        #[arg(long, value_name = "GROUP")]
        group: Option<String>,
        /// Boot each host with systemd instead of runit; needs root.
        #[arg(long, conflicts_with = "loopback")]
        systemd: bool,
        /// Keep the hosts' files in the lab's folder instead of memory, for large data.
        #[arg(long, conflicts_with = "loopback")]
        on_disk: bool,
        /// Use no namespaces: one sshd per host on a loopback address.
        #[arg(long)]
        loopback: bool,
    },
    /// Stop a lab and delete its data.
    Down,
    /// Run a command inside the lab's network, such as refloat.
    #[command(
        after_help = "Its `ssh` knows the hosts of the lab. It gets the variables of the kit: with `consul-secure`, `CONSUL_HTTP_TOKEN`."
    )]
    Run {
        /// Command and its arguments.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true, required = true)]
        command: Vec<String>,
    },
    /// Log in to a host, or run a command on it.
    Ssh {
        /// Name of the host.
        host: String,
        /// Command to run instead of a shell.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        command: Vec<String>,
    },
    /// Cause a fault, or repair it.
    #[command(after_help = format!("Faults:\n  {}", FAULT_USAGE.replace(" | ", "\n  ")))]
    Break {
        /// Fault and its arguments, from the list below.
        #[arg(required = true, value_name = "FAULT")]
        fault: Vec<String>,
    },
}

/// The built-in kits. Every command builds this help, so their files are not parsed.
fn kit_lines() -> String {
    let described = |file: &PathBuf| {
        let text = text::read(file).ok()?;
        let key = |key: &str| text.lines().find_map(|line| line.strip_prefix(key)).map(str::to_owned);
        key("kit: ").zip(key("description: "))
    };
    let kits: Vec<_> =
        built_in::files().iter().filter(|file| file.ends_with("kit.yaml")).filter_map(described).collect();
    let width = kits.iter().map(|(name, _)| name.len()).max().unwrap_or_default();
    kits.iter().map(|(name, what)| format!("  {name:width$}  {what}")).collect::<Vec<_>>().join("\n")
}

/// Runs `refloat lab`.
pub fn run(args: &LabArgs, common: &CommonArgs) -> Exit {
    let kit = match &args.verb {
        LabVerb::Up { kit, bare, .. } => load_kit(if *bare { "bare" } else { kit }, common),
        _ => Ok(Kit::default()),
    };
    if matches!(args.verb, LabVerb::Run { .. }) && common.store.is_some() {
        errln!("warning: the command does not inherit the store; to use it, begin with `env {}=URL`", env::STORE);
    }
    kit.and_then(|kit| execute(args, kit).map_err(|error| failed(&error))).err().unwrap_or(Exit::Ok)
}

fn load_kit(name: &str, common: &CommonArgs) -> Result<Kit, Exit> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let here = Path::new(built_in::ROOT);
    let name = Sp::new(name.to_owned(), Span::new(sources.add("--kit", name), 0..name.len()));
    let kit = Kit::named(&name, here, &mut sources, &diags);
    let exit = print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
    kit.ok_or_else(|| if project::find_kit(here, &name).is_some() { exit } else { Exit::Usage })
}

/// Prints an error of a lab with its causes, and returns its exit code.
pub fn failed(error: &LabError) -> Exit {
    print::error(error);
    let mut cause = std::error::Error::source(error);
    while let Some(inner) = cause {
        errln!("  caused by: {inner}");
        cause = inner.source();
    }
    match error {
        LabError::Spec { .. } | LabError::Fault { .. } | LabError::NoSuchHost { .. } => Exit::Usage,
        LabError::Missing(_)
        | LabError::AlreadyUp { .. }
        | LabError::NotUp { .. }
        | LabError::NotALab { .. }
        | LabError::NoPower { .. }
        | LabError::NoFaultsHere { .. }
        | LabError::Untrusted(_)
        | LabError::Unfit { .. } => Exit::Refused,
        LabError::Program { .. }
        | LabError::HasPower { .. }
        | LabError::NotRunning { .. }
        | LabError::NoFile { .. }
        | LabError::Kit { .. }
        | LabError::Late { .. }
        | LabError::File { .. }
        | LabError::Record { .. }
        | LabError::Thread(_) => Exit::Failed,
    }
}

fn execute(args: &LabArgs, kit: Kit) -> Result<(), LabError> {
    let dir = folder(args)?;
    match &args.verb {
        LabVerb::Up { hosts, group, systemd, on_disk, loopback, .. } => {
            if args.dir.is_none()
                && let Some(state) = dir.ancestors().nth(2)
            {
                create_state_folder(state).map_err(|source| LabError::File { path: state.to_owned(), source })?;
            }
            let mut spec = match group {
                Some(group) => LabSpec::grouped(kit, *hosts, group)?,
                None => LabSpec::of(kit, *hosts),
            };
            spec.on_disk = *on_disk;
            if *systemd {
                spec.class = LabManager::Systemd;
            }
            if *loopback {
                spec.mode = Some(Isolation::Loopback);
            }
            let lab = Lab::up(&dir, spec, &env::machine(), &mut |what| errln!("{what}"))?;
            for host in lab.hosts() {
                outln!("{}  {}:{}", host.name, host.address, host.port);
            }
            outln!("inventory  {}", lab.inventory_path().display());
            Ok(())
        }
        LabVerb::Down => Lab::remove(&dir),
        LabVerb::Run { command } => {
            let lab = Lab::open(&dir)?;
            let mut words = lab.enter();
            words.extend_from_slice(command);
            let path = format!("{}:{}", lab.programs().display(), controller::path().to_string_lossy());
            become_program(&words, [("PATH".to_owned(), path)].into_iter().chain(lab.env()?).collect())
        }
        LabVerb::Ssh { host, command } => {
            let mut words = Lab::open(&dir)?.ssh(host)?;
            words.extend_from_slice(command);
            become_program(&words, Vec::new())
        }
        LabVerb::Break { fault } => Lab::open(&dir)?.fault(&Fault::parse(fault)?),
    }
}

/// Replaces this process, so that signals, the terminal and the exit code are the program's own.
fn become_program(words: &[String], env: Vec<(String, String)>) -> Result<(), LabError> {
    let mut command = process::blocking(&words[0]);
    command.args(&words[1..]).envs(env).stdin(Stdio::inherit()).stdout(Stdio::inherit()).stderr(Stdio::inherit());
    let error = command.exec();
    Err(LabError::Program { program: words[0].clone(), stderr: error.to_string() })
}

/// The lab's folder: `--dir`, else named after the lab in the state folder.
fn folder(args: &LabArgs) -> Result<PathBuf, LabError> {
    if let Some(dir) = &args.dir {
        return Ok(dir.clone());
    }
    let plain = |b: u8| b.is_ascii_alphanumeric() || b == b'-' || b == b'_';
    if args.name.is_empty() || !args.name.bytes().all(plain) {
        return Err(LabError::Spec {
            why: format!("invalid lab name `{}`; use letters, digits, `-` and `_`", args.name),
        });
    }
    let state = controller::user_state()
        .ok_or_else(|| LabError::Spec { why: "this user has no home; use --dir".to_owned() })?;
    Ok(state.join("labs").join(&args.name))
}

/// Creates the state folder for this user only: the journal shares it, and refuses one that others can access.
fn create_state_folder(state: &Path) -> std::io::Result<()> {
    use std::os::unix::fs::DirBuilderExt as _;
    std::fs::DirBuilder::new().recursive(true).mode(0o700).create(state)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Cli {
        #[command(flatten)]
        args: LabArgs,
    }

    fn parse(line: &str) -> LabArgs {
        Cli::try_parse_from(format!("lab {line}").split_ascii_whitespace()).unwrap_or_else(|e| panic!("{e}")).args
    }

    #[test]
    fn commands_for_the_lab_keep_their_own_options() {
        let args = parse("--name two run -- refloat check --now a.yaml");
        let LabVerb::Run { command } = args.verb else { panic!("not run") };
        assert_eq!((args.name.as_str(), command.join(" ").as_str()), ("two", "refloat check --now a.yaml"));
        let LabVerb::Ssh { command, .. } = parse("ssh consul-1 ls -la").verb else { panic!("not ssh") };
        assert_eq!(command, ["ls", "-la"]);
    }

    #[test]
    fn a_group_implies_the_bare_kit() {
        let kit = |line| {
            let LabVerb::Up { kit, .. } = parse(line).verb else { panic!("not up") };
            kit
        };
        assert_eq!([kit("up"), kit("up --group redis"), kit("up --group a --kit web")], ["consul", "bare", "web"]);
    }

    #[test]
    fn a_partition_reaches_the_fault() {
        let LabVerb::Break { fault } = parse("break partition consul-1 / consul-2 consul-3").verb else { panic!() };
        assert!(matches!(Fault::parse(&fault), Ok(Fault::Partition { b, .. }) if b.len() == 2));
    }

    #[test]
    fn the_state_folder_is_fit_for_the_journal() {
        use std::os::unix::fs::PermissionsExt as _;
        let home = tempfile::tempdir().unwrap();
        let state = home.path().join("state/refloat");
        create_state_folder(&state).unwrap();
        create_state_folder(&state).unwrap();
        assert_eq!(std::fs::metadata(&state).unwrap().permissions().mode() & 0o777, 0o700);
        let clock = std::sync::Arc::new(refloat_base::clock::SystemClock::default());
        refloat_journal::Journal::open(&state, clock, refloat_base::secret::Redactor::default()).unwrap();
    }

    #[test]
    fn a_name_cannot_leave_the_state_folder() {
        assert!(folder(&parse("--name ../../etc down")).is_err());
        assert!(folder(&parse("--name ok-1 down")).is_ok_and(|f| f.ends_with("refloat/labs/ok-1")));
    }
}
