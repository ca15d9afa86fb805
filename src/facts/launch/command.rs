//! Programs that only start another program, such as `chpst` and `env`, and what they change on the way.

use super::expand::assignment;
use super::model::base;

/// A change that a wrapper makes.
#[derive(Debug, PartialEq)]
pub(super) enum Change {
    User(String),
    Folder(String),
    /// A folder with a file for each variable.
    Variables(String),
    Set(String, String),
    Unset(String),
    Clear,
    /// It gets mounts of its own.
    Unshare,
    Chroot,
    /// The program or the shell text to run, where an option names it.
    Program(String),
    Text(String),
    Nothing,
}

type Meaning = fn(String) -> Change;
/// The options that take a value, and the meanings of the words before the command.
type Usage = (&'static [(&'static str, Meaning)], &'static [Meaning]);

const SKIP: Meaning = |_| Change::Nothing;

fn usage(name: &str) -> Option<Usage> {
    use Change::{Folder, Program, Text, Unset, User, Variables};
    Some(match name.strip_prefix("s6-").unwrap_or(name) {
        "exec" | "command" | "nohup" | "setsid" | "tini" | "dumb-init" | "unshare" | "numactl" | "stdbuf"
        | "prlimit" | "busybox" | "with-contenv" => (&[("-a", SKIP)], &[]),
        "chpst" => (
            &[
                ("-u", User),
                ("-e", Variables),
                ("-C", Folder),
                ("-/", |_| Change::Chroot),
                ("-U -b -n -l -L -m -d -o -p -f -c -r -t", SKIP),
            ],
            &[],
        ),
        "env" => (&[("-u --unset", Unset), ("-C --chdir", Folder)], &[]),
        "nice" | "ionice" | "softlimit" => (&[("-n -c -m -o -d -p", SKIP)], &[]),
        "setuidgid" | "gosu" | "su-exec" | "setuser" => (&[], &[User]),
        "envdir" => (&[], &[Variables]),
        "envuidgid" | "taskset" | "chrt" | "flock" | "setlock" | "timeout" => (&[("-w -k -s", SKIP)], &[SKIP]),
        "chroot" => (&[], &[|_| Change::Chroot]),
        "sudo" | "setpriv" | "daemon" => (&[("-u --user --reuid", User), ("-g --regid --pidfile", SKIP)], &[]),
        "su" | "runuser" => (&[("-u --user", User), ("-c --command", Text), ("-s --shell -g", SKIP)], &[User]),
        "start-stop-daemon" => (
            &[
                ("-c --chuid -u --user", User),
                ("-d --chdir", Folder),
                ("-x --exec -a --startas", Program),
                ("-p --pidfile -n --name -g --group -k --umask -N --nicelevel -R --retry", SKIP),
            ],
            &[],
        ),
        _ => return None,
    })
}

/// The changes that a wrapper makes, and the command that it runs. `None` if this is no wrapper.
pub(super) fn unwrap(words: &[String]) -> Option<(Vec<Change>, Vec<String>)> {
    let (name, mut rest) = words.split_first().map(|(first, rest)| (base(first), rest))?;
    let (options, mut before) = usage(name)?;
    let has = |flags: &[&str]| words.iter().any(|word| flags.contains(&word.as_str()));
    let only_looks = match name {
        "start-stop-daemon" => !has(&["--start", "-S"]) || has(&["--test", "-t"]),
        "command" => has(&["-v"]),
        _ => false,
    };
    if only_looks {
        return None;
    }
    let mut changes = Vec::new();
    while let Some((word, mut after)) = rest.split_first() {
        if word == "--" {
            rest = after;
            break;
        } else if word.starts_with('-') {
            let (flag, value) = match word.split_once('=') {
                _ if !word.starts_with("--") => word.split_at_checked(2).unwrap_or((word, "")),
                pair => pair.unwrap_or((word, "")),
            };
            if let Some((_, meaning)) = options.iter().find(|(flags, _)| flags.split(' ').any(|one| one == flag)) {
                let value = if value.is_empty() { after.split_off_first()?.as_str() } else { value };
                changes.push(meaning(value.into()));
            } else if name == "env" && ["-", "-i"].contains(&flag) {
                changes.push(Change::Clear);
            }
        } else if let Some((name, value)) = assignment(word) {
            changes.push(Change::Set(name.into(), value.into()));
        } else if let Some(meaning) = before.split_off_first()
            && (name != "runuser" || !has(&["-u"]))
        {
            changes.push(meaning(word.clone()));
        } else {
            break;
        }
        rest = after;
    }
    changes.extend((name == "unshare").then_some(Change::Unshare));
    let start = changes.iter().rev().find_map(|change| match change {
        Change::Program(program) => Some(vec![program.clone()]),
        Change::Text(text) => Some(vec!["sh".into(), "-c".into(), text.clone()]),
        _ => None,
    });
    Some((changes, [&start.unwrap_or_default(), rest].concat()))
}

/// The kind of container that a command starts.
pub(super) fn container(words: &[String]) -> Option<&'static str> {
    let kind = match base(words.first()?) {
        "docker" | "docker-compose" => "docker",
        "podman" | "podman-compose" => "podman",
        "nerdctl" | "ctr" | "rkt" | "runc" => "other",
        _ => return None,
    };
    words.iter().any(|word| ["run", "start", "up"].contains(&word.as_str())).then_some(kind)
}
