//! Guesses what a step is likely to supply on its host.
//!
//! Any unknown program could create anything, so a run goes on in doubt. A check is stricter: it excuses an obstacle only if an
//! earlier step shows a sign of removing it.

use refloat_base::words::last_segment;
use refloat_template::{Call, ShellScript};

use super::check::{Affects, Makes, Missing, may_affect_start, may_be_program, may_be_service, normal, overlap};
use super::programs::{FILES, INSTALLING, among};

/// A likely effect of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Supply {
    /// It installs or configures software.
    Anything,
    /// It creates, changes or removes this path, or something in it.
    Path(String),
    /// The same for a path that is not known.
    SomePath,
    /// A program, a service or a user that its author names.
    Name(String),
    Users,
    Mounts,
    Room,
    /// It makes the service manager read its units again, or unmasks one.
    Units,
    /// It may change what runs, or let time pass.
    Processes,
}

/// Programs that change nothing, unless their output is redirected.
const QUIET: &str = "basename break cat cd cmp continue cut date df diff dirname du echo exit export expr false grep head \
    hostname id journalctl jq local logger ls mail pgrep pidof printf ps pwd read readlink realpath return sendmail seq set \
    sha256sum shift sort stat sync tail test tr trap true umask uname uniq unset uptime wall wc whoami";

/// Programs that start the one in their arguments.
const WRAPPERS: &str = "bash chroot command dash doas env exec flock ionice nice nohup nsenter runuser setsid sh stdbuf su sudo \
    timeout xargs";

const OF_USERS: &str = "addgroup adduser gpasswd groupadd useradd usermod visudo";
const OF_MOUNTS: &str = "mount umount zfs zpool";
const OF_ROOM: &str = "btrfs gzip logrotate lvextend mv resize2fs rm rmdir truncate xfs_growfs xz";
const OF_PACKAGES: &str = "apk apt apt-get dnf dpkg pacman rpm snap yum zypper";
const OF_SERVICES: &str = "rc-service service sv systemctl";
const AGENTS: &str = "ansible-playbook ansible-pull chef-client cinc-client";

/// Words in the name of a program that promise to set something up.
const SETTING_UP: [&str; 7] = ["bootstrap", "deploy", "install", "prepare", "provision", "restore", "setup"];

/// The effects of a shell script that starts in `cwd`. `args` are its arguments.
pub(super) fn of_script(text: &str, args: &[String], cwd: &str) -> Vec<Supply> {
    let (mut all, mut cwd) = (Vec::new(), cwd.to_owned());
    for call in ShellScript::new(text).all_calls() {
        all.extend(of_call(call, &cwd));
        if let [first, folder] = &call.words[..]
            && first == "cd"
            && let Supply::Path(folder) = place(folder, &cwd)
        {
            cwd = folder;
        }
    }
    // the variables of a script mostly come from its arguments
    let given: Vec<Supply> = absolute(args.iter().map(String::as_str)).collect();
    let has_unknown = all.contains(&Supply::SomePath);
    if has_unknown && !given.is_empty() {
        all.retain(|one| *one != Supply::SomePath);
    }
    if has_unknown || all.contains(&Supply::Processes) {
        all.extend(given);
    }
    all
}

/// The effects of a script in another language, by its name and the paths that it mentions.
pub(super) fn of_foreign(name: &str, text: &str, args: &[String]) -> Vec<Supply> {
    let mentioned = text.split(|c: char| c.is_whitespace() || "\"'(),".contains(c));
    let paths = absolute(mentioned.chain(args.iter().map(String::as_str)));
    paths.chain([Supply::Processes]).chain(sets_up(name).then_some(Supply::Anything)).collect()
}

/// The effect that an author names in `provides`.
pub(super) fn declared(name: String) -> Supply {
    if name.starts_with('/') { Supply::Path(name) } else { Supply::Name(name) }
}

fn absolute<'a>(words: impl Iterator<Item = &'a str>) -> impl Iterator<Item = Supply> {
    let paths = words.map(|word| word.rsplit('=').next().unwrap_or(word));
    paths.filter(|word| word.starts_with('/') && normal(word) != "/").map(|path| place(path, ""))
}

fn sets_up(program: &str) -> bool {
    SETTING_UP.iter().any(|word| last_segment(program).contains(word))
}

/// Whether an argument of a package manager installs something, or may do so.
fn installs(word: &str) -> bool {
    among("add dup in patch refresh reinstall up update --configure --unpack", word)
        || ["install", "upgrade", "$"].iter().any(|part| word.contains(part)) && !word.ends_with("installed")
        || ["-i", "-U", "-S"].iter().any(|flag| word.starts_with(flag))
}

/// The path that a word names. Of one that the shell expands, the folder before the expansion.
fn place(word: &str, cwd: &str) -> Supply {
    let known = match word.find(|c: char| "$*?[~`\\".contains(c)) {
        None => word,
        Some(at) => word[..at].rsplit_once('/').map_or("", |(folder, _)| folder),
    };
    match known {
        "" => Supply::SomePath,
        _ if known.starts_with('/') => Supply::Path(known.to_owned()),
        _ => Supply::Path(format!("{cwd}/{known}")),
    }
}

/// The program of a call, and its arguments. Behind a wrapper, that is the first known one.
fn program(words: &[String]) -> Option<(&str, Vec<&str>)> {
    let mut words = words.iter().map(String::as_str).skip_while(|word| word.contains('=') && !word.starts_with('/'));
    let first = words.next().filter(|first| !among(": [ [[ } case done esac fi for", first))?;
    if !among(WRAPPERS, last_segment(first)) {
        return Some((first, words.collect()));
    }
    let rest: Vec<&str> = words.flat_map(str::split_whitespace).collect();
    let lists = [QUIET, FILES, INSTALLING, OF_USERS, OF_MOUNTS, OF_ROOM, OF_SERVICES, AGENTS, "puppet salt-call"];
    let is_known = |word: &&str| {
        let name = last_segment(word);
        !among(WRAPPERS, name) && (lists.iter().any(|list| among(list, name)) || sets_up(name))
    };
    Some(match rest.iter().position(is_known) {
        Some(at) => (rest[at], rest[at + 1..].to_vec()),
        None => (first, rest),
    })
}

fn of_call(Call { words, redirects, .. }: &Call, cwd: &str) -> Vec<Supply> {
    let is_stream = |file: &String| {
        among("/dev/null /dev/stdout /dev/stderr", file) || !file.contains(|c: char| c.is_alphabetic() || c == '$')
    };
    // an unknown place is a log or a pipe
    let written = redirects.iter().filter(|file| !is_stream(file)).map(|file| match place(file, cwd) {
        Supply::SomePath => Supply::Processes,
        known => known,
    });
    let own = program(&words[..words.len() - redirects.len()]);
    written.chain(own.into_iter().flat_map(|(program, args)| of_program(last_segment(program), &args, cwd))).collect()
}

fn of_program(name: &str, args: &[&str], cwd: &str) -> Vec<Supply> {
    let has = |list: &str| args.iter().any(|arg| among(list, arg));
    let named = || absolute(args.iter().copied());
    let operands = || {
        let all = args.iter().map(|arg| arg.rsplit('=').next().unwrap_or(arg));
        let places = all.filter(|arg| !arg.starts_with('-')).map(|arg| place(arg, cwd));
        places.filter(|one| !matches!(one, Supply::Path(path) if normal(path) == "/"))
    };
    let applies_settings = match name {
        "puppet" => has("apply --onetime --test -t") && !has("--noop"),
        "salt-call" => has("state.apply state.highstate state.sls"),
        _ => among(AGENTS, name),
    };
    let mut all = match name {
        _ if among(QUIET, name) => return Vec::new(),
        "puppet" if has("--disable --enable") => return Vec::new(),
        _ if applies_settings || !among(FILES, name) && has("--install install provision setup") => {
            vec![Supply::Anything]
        }
        _ if among(OF_PACKAGES, name) && !args.iter().any(|arg| installs(arg)) => vec![Supply::Room],
        _ if among(INSTALLING, name) || name != "install" && sets_up(name) => {
            vec![Supply::Anything]
        }
        // an archive may hold anything below the folder that it is unpacked in
        "tar" if !args.iter().any(|arg| super::programs::packs(arg)) => {
            let folder = args.iter().skip_while(|arg| **arg != "-C").nth(1).map_or(cwd, |folder| folder);
            vec![if normal(folder) == "/" { Supply::Anything } else { place(folder, cwd) }]
        }
        "tar" => {
            let archive = args.iter().skip_while(|arg| !arg.ends_with('f') || arg.contains('/')).nth(1);
            archive.map(|file| place(file, cwd)).into_iter().collect()
        }
        "cp" | "install" | "ln" if !has("-d -t") => operands().next_back().into_iter().collect(),
        "sed" if !args.iter().any(|arg| arg.starts_with("-i") || *arg == "--in-place") => Vec::new(),
        "sleep" | "wait" => vec![Supply::Processes],
        _ if among(FILES, name) => operands().collect(),
        _ if among(OF_USERS, name) => named().chain([Supply::Users]).collect(),
        _ if among(OF_MOUNTS, name) => vec![Supply::Mounts, Supply::Room],
        _ if among(OF_SERVICES, name) && has("start restart --now up") => vec![Supply::Processes, Supply::SomePath],
        _ if among(OF_SERVICES, name) && has("daemon-reload enable link unmask") => vec![Supply::Units],
        _ => named().chain([Supply::Processes]).collect(),
    };
    all.extend((among(OF_ROOM, name) || has("-delete clean compact defrag prune")).then_some(Supply::Room));
    all
}

/// Whether a running program keeps such a path, so that it comes and goes with a process.
fn is_of_a_process(path: &str) -> bool {
    let path = normal(path);
    path.starts_with("/run/") || [".lock", ".pid", ".sock"].iter().any(|end| path.ends_with(end))
}

impl Supply {
    fn reaches(&self, wanted: &str) -> bool {
        match self {
            Self::Anything | Self::SomePath | Self::Mounts => true,
            Self::Path(path) => overlap(path, wanted),
            Self::Processes => is_of_a_process(wanted),
            Self::Name(_) | Self::Users | Self::Room | Self::Units => false,
        }
    }

    /// Whether it supplies what an action that makes `own` lacks.
    pub(super) fn covers(&self, missing: Missing<'_>, own: &Makes) -> bool {
        match (self, missing) {
            (Self::Mounts, Missing::WritableMount) => true,
            (_, Missing::WritableMount) => false,
            (Self::Anything, _)
            | (Self::Room, Missing::Room | Missing::Host)
            | (Self::Users | Self::Name(_), Missing::User)
            | (Self::Units, Missing::Service | Missing::Start)
            | (Self::Path(_) | Self::SomePath, Missing::Elsewhere) => true,
            (_, Missing::Path(wanted)) => self.reaches(wanted),
            (_, Missing::Other) => match &own.reach {
                Affects::Paths(paths) => paths.iter().any(|path| self.reaches(path)),
                Affects::AnyPath | Affects::Anything => own.thing.as_ref().is_none_or(|path| self.reaches(path)),
            },
            (Self::Name(name), Missing::Program(wanted)) => name == wanted,
            (Self::Name(name), Missing::Service | Missing::Start) => own.service_name() == Some(name),
            (Self::Path(path), Missing::Program(name)) => may_be_program(path, name),
            (Self::Path(path), Missing::Service) => may_be_service(path),
            (Self::Path(path), Missing::Start) => may_affect_start(path),
            (Self::Path(path), Missing::User) => ["passwd", "group", "sudoers"].iter().any(|name| path.contains(name)),
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn covers(text: &str, missing: Missing<'_>) -> bool {
        let own = Makes::paths("/srv/raft/peers.json", ["/srv/raft/peers.json"]);
        of_script(text, &[], "").iter().any(|one| one.covers(missing, &own))
    }

    #[test]
    fn quiet_commands_change_nothing() {
        for text in [
            "echo pausing",
            "logger -t refloat 'writing /srv/raft/peers.json' 2>/dev/null",
            "/opt/bin/puppet agent --disable 'in a recovery'",
            "sudo -n puppet agent --disable",
            "if [ -e /srv/raft ]; then ls -l /srv/raft >&2; fi",
        ] {
            assert_eq!(of_script(text, &[], ""), [], "{text}");
        }
    }

    #[test]
    fn unrelated_commands_supply_nothing() {
        let all = [
            Missing::Other,
            Missing::Program("tar"),
            Missing::User,
            Missing::Service,
            Missing::WritableMount,
            Missing::Room,
        ];
        for text in [
            "systemctl stop puppet",
            "amtool silence add alertname=Down --duration=1h",
            "curl -fsS -H \"Authorization: $TOKEN\" https://alerts.example.org/silence",
            "/usr/local/bin/pause-agent",
            "touch /var/lock/recovery.$$",
            "mkdir -p /var/tmp/notes; date >\"$LOG\"",
            "tar -czf /var/tmp/raft.tgz /srv/raft && cp -a /srv/raft /var/tmp/raft",
            "puppet apply --noop site.pp",
            "$TOOL pause",
        ] {
            assert!(all.iter().all(|missing| !covers(text, *missing)), "{text}");
        }
    }

    #[test]
    fn commands_supply_what_they_name() {
        for (text, missing) in [
            ("mkdir -p /srv/raft", Missing::Other),
            ("sudo -u web mkdir -p /srv/raft", Missing::Other),
            ("sh -c 'mkdir /srv/raft'", Missing::Other),
            ("cd /srv && mkdir raft", Missing::Other),
            ("mkdir \"$DIR\"", Missing::Other),
            ("mytool init --dir=/srv/raft", Missing::Other),
            ("tar -C /srv -xf /tmp/a.tar", Missing::Other),
            ("echo x >/srv/flag", Missing::Path("/srv/flag")),
            ("webctl start", Missing::Path("/run/web/control.sock")),
            ("apt-get install -y tar", Missing::Program("tar")),
            ("install -m 755 tar /usr/local/bin/", Missing::Program("tar")),
            ("./install.sh", Missing::Program("tar")),
            ("puppet agent --test", Missing::Service),
            ("systemctl daemon-reload", Missing::Service),
            ("useradd web", Missing::User),
            ("mount -o remount,rw /srv", Missing::WritableMount),
            ("find /var/log -name '*.gz' -delete", Missing::Room),
        ] {
            assert!(covers(text, missing), "{text}");
        }
    }

    #[test]
    fn variables_of_a_script_are_its_arguments() {
        let all = of_script("mkdir \"$1\"; chown web \"$1\"", &["/srv/copy".to_owned()], "");
        assert!(all.iter().any(|one| one.reaches("/srv/copy/a")) && !all.iter().any(|one| one.reaches("/srv/raft")));
    }
}
