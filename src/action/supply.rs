//! Guesses what a step is likely to supply on its host.
//!
//! Any unknown program could create anything, but a run that trusts it may stop halfway. So an obstacle is excused only if an
//! earlier step shows a sign of removing it.

use refloat_base::words::last_segment;
use refloat_template::{ShellCall, ShellScript};

use super::check::{
    EffectReach, HostEffects, MissingResource, may_affect_start, may_be_program, may_be_service, normal, overlap,
};
use super::programs::{FILES, INSTALLING, among};

/// A likely effect of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LikelySupply {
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
    /// It sets or clears flags of files, such as immutable.
    FileFlags,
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
pub(super) fn of_script(text: &str, args: &[String], cwd: &str) -> Vec<LikelySupply> {
    let mut all = Vec::new();
    let mut cwd = cwd.to_owned();
    for call in ShellScript::new(text).all_calls() {
        all.extend(of_call(call, &cwd));
        if let [first, folder] = &call.words[..]
            && first == "cd"
            && let LikelySupply::Path(folder) = place(folder, &cwd)
        {
            cwd = folder;
        }
    }
    // the variables of a script mostly come from its arguments
    let given: Vec<LikelySupply> = absolute(args.iter().map(String::as_str)).collect();
    let has_unknown = all.contains(&LikelySupply::SomePath);
    if has_unknown && !given.is_empty() {
        all.retain(|one| *one != LikelySupply::SomePath);
    }
    if has_unknown || all.contains(&LikelySupply::Processes) {
        all.extend(given);
    }
    all
}

/// The effects of a script in another language, by its name and the paths that it mentions.
pub(super) fn of_foreign(name: &str, text: &str, args: &[String]) -> Vec<LikelySupply> {
    let mentioned = text.split(|c: char| c.is_whitespace() || "\"'(),".contains(c));
    let paths = absolute(mentioned.chain(args.iter().map(String::as_str)));
    paths.chain([LikelySupply::Processes]).chain(sets_up(name).then_some(LikelySupply::Anything)).collect()
}

/// The effect that an author names in `provides`.
pub(super) fn declared(name: String) -> LikelySupply {
    if name.starts_with('/') { LikelySupply::Path(name) } else { LikelySupply::Name(name) }
}

fn absolute<'a>(words: impl Iterator<Item = &'a str>) -> impl Iterator<Item = LikelySupply> {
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

/// Whether tar only lists an archive, or sends its files to standard output: `-tzf`, `xOf`, `--to-stdout`.
fn tar_prints(args: &[&str]) -> bool {
    let is_flags = |letters: &str| letters.chars().all(|c| c.is_ascii_alphabetic());
    // after a dash, what follows `f` or `C` is its value
    let dashed = args.iter().filter_map(|arg| arg.strip_prefix('-')?.split(['f', 'C']).next());
    let mut flags = args.first().copied().into_iter().chain(dashed).filter(|letters| is_flags(letters));
    flags.any(|letters| letters.contains(['t', 'O'])) || args.iter().any(|arg| among("--list --to-stdout", arg))
}

/// The path that a word names. Of one that the shell expands, the folder before the expansion.
fn place(word: &str, cwd: &str) -> LikelySupply {
    let known = match word.find(|c: char| "$*?[~`\\".contains(c)) {
        None => word,
        Some(at) => word[..at].rsplit_once('/').map_or("", |(folder, _)| folder),
    };
    match known {
        "" => LikelySupply::SomePath,
        _ if known.starts_with('/') => LikelySupply::Path(known.to_owned()),
        _ => LikelySupply::Path(format!("{cwd}/{known}")),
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

fn of_call(ShellCall { words, redirects, .. }: &ShellCall, cwd: &str) -> Vec<LikelySupply> {
    let is_stream = |file: &String| {
        among("/dev/null /dev/stdout /dev/stderr", file) || !file.contains(|c: char| c.is_alphabetic() || c == '$')
    };
    // an unknown place is a log or a pipe
    let written = redirects.iter().filter(|file| !is_stream(file)).map(|file| match place(file, cwd) {
        LikelySupply::SomePath => LikelySupply::Processes,
        known => known,
    });
    let own = program(&words[..words.len() - redirects.len()]);
    written.chain(own.into_iter().flat_map(|(program, args)| of_program(last_segment(program), &args, cwd))).collect()
}

fn of_program(name: &str, args: &[&str], cwd: &str) -> Vec<LikelySupply> {
    let has = |list: &str| args.iter().any(|arg| among(list, arg));
    let named = || absolute(args.iter().copied());
    let operands = || {
        let all = args.iter().map(|arg| arg.rsplit('=').next().unwrap_or(arg));
        let places = all.filter(|arg| !arg.starts_with('-')).map(|arg| place(arg, cwd));
        places.filter(|one| !matches!(one, LikelySupply::Path(path) if normal(path) == "/"))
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
            vec![LikelySupply::Anything]
        }
        _ if among(OF_PACKAGES, name) && !args.iter().any(|arg| installs(arg)) => vec![LikelySupply::Room],
        _ if among(INSTALLING, name) || name != "install" && sets_up(name) => {
            vec![LikelySupply::Anything]
        }
        "tar" if tar_prints(args) => Vec::new(),
        // an archive may hold anything below the folder that it is unpacked in
        "tar" if !args.iter().any(|arg| super::programs::packs(arg)) => {
            let folder = args.iter().skip_while(|arg| **arg != "-C").nth(1).map_or(cwd, |folder| folder);
            vec![if normal(folder) == "/" { LikelySupply::Anything } else { place(folder, cwd) }]
        }
        "tar" => {
            let archive = args.iter().skip_while(|arg| !arg.ends_with('f') || arg.contains('/')).nth(1);
            archive.map(|file| place(file, cwd)).into_iter().collect()
        }
        "cp" | "install" | "ln" if !has("-d -t") => operands().next_back().into_iter().collect(),
        "sed" if !args.iter().any(|arg| arg.starts_with("-i") || *arg == "--in-place") => Vec::new(),
        "sleep" | "wait" => vec![LikelySupply::Processes],
        _ if among(FILES, name) => operands().collect(),
        _ if among(OF_USERS, name) => named().chain([LikelySupply::Users]).collect(),
        "chattr" => named().chain([LikelySupply::FileFlags]).collect(),
        _ if among(OF_MOUNTS, name) => vec![LikelySupply::Mounts, LikelySupply::Room],
        _ if among(OF_SERVICES, name) && has("start restart --now up") => {
            vec![LikelySupply::Processes, LikelySupply::SomePath]
        }
        _ if among(OF_SERVICES, name) && has("daemon-reload enable link unmask") => vec![LikelySupply::Units],
        _ => named().chain([LikelySupply::Processes]).collect(),
    };
    all.extend((among(OF_ROOM, name) || has("-delete clean compact defrag prune")).then_some(LikelySupply::Room));
    all
}

/// Whether a running program keeps such a path, so that it comes and goes with a process.
fn is_of_a_process(path: &str) -> bool {
    let path = normal(path);
    path.starts_with("/run/") || [".lock", ".pid", ".sock"].iter().any(|end| path.ends_with(end))
}

impl LikelySupply {
    fn reaches(&self, wanted: &str) -> bool {
        match self {
            Self::Anything | Self::SomePath | Self::Mounts => true,
            Self::Path(path) => overlap(path, wanted),
            Self::Processes => is_of_a_process(wanted),
            Self::Name(_) | Self::Users | Self::FileFlags | Self::Room | Self::Units => false,
        }
    }

    /// Whether it supplies what an action that makes `own` lacks.
    pub(super) fn covers(&self, missing: MissingResource<'_>, own: &HostEffects) -> bool {
        match (self, missing) {
            (Self::Mounts | Self::FileFlags, MissingResource::WritableMount) => true,
            (_, MissingResource::WritableMount) => false,
            (Self::Anything, _)
            | (Self::Room, MissingResource::Room | MissingResource::Host)
            | (Self::Users | Self::Name(_), MissingResource::User)
            | (Self::Units, MissingResource::Service | MissingResource::Start)
            | (Self::Path(_) | Self::SomePath, MissingResource::Elsewhere) => true,
            (_, MissingResource::Path(wanted)) => self.reaches(wanted),
            (Self::Path(folder), MissingResource::SafeFolder) => {
                own.thing.as_ref().is_none_or(|path| overlap(folder, path) && folder.len() < path.len())
            }
            (_, MissingResource::Other | MissingResource::SafeFolder) => match &own.reach {
                EffectReach::Paths(paths) => paths.iter().any(|path| self.reaches(path)),
                EffectReach::AnyPath | EffectReach::Anything => {
                    own.thing.as_ref().is_none_or(|path| self.reaches(path))
                }
            },
            (Self::Name(name), MissingResource::Program(wanted)) => name == wanted,
            (Self::Name(name), MissingResource::Service | MissingResource::Start) => own.service_name() == Some(name),
            (Self::Path(path), MissingResource::Program(name)) => may_be_program(path, name),
            (Self::Path(path), MissingResource::Service) => may_be_service(path),
            (Self::Path(path), MissingResource::Start) => may_affect_start(path),
            (Self::Path(path), MissingResource::User) => {
                ["passwd", "group", "sudoers"].iter().any(|name| path.contains(name))
            }
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn covers(text: &str, missing: MissingResource<'_>) -> bool {
        let own = HostEffects::paths("/srv/raft/peers.json", ["/srv/raft/peers.json"]);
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
            MissingResource::Other,
            MissingResource::Program("tar"),
            MissingResource::User,
            MissingResource::Service,
            MissingResource::WritableMount,
            MissingResource::Room,
        ];
        for text in [
            "systemctl stop puppet",
            "amtool silence add alertname=Down --duration=1h",
            "curl -fsS -H \"Authorization: $TOKEN\" https://alerts.example.org/silence",
            "/usr/local/bin/pause-agent",
            "touch /var/lock/recovery.$$",
            "mkdir -p /var/tmp/notes; date >\"$LOG\"",
            "tar -czf /var/tmp/raft.tgz /srv/raft && cp -a /srv/raft /var/tmp/raft",
            "tar -xzOf /var/tmp/raft.tgz meta.json",
            "tar xOf /var/tmp/raft.tgz",
            "tar -tvf /var/tmp/raft.tgz -C /usr/bin",
            "tar --list --file /var/tmp/raft.tgz",
            "puppet apply --noop site.pp",
            "$TOOL pause",
        ] {
            assert!(all.iter().all(|missing| !covers(text, *missing)), "{text}");
        }
    }

    #[test]
    fn commands_supply_what_they_name() {
        for (text, missing) in [
            ("mkdir -p /srv/raft", MissingResource::Other),
            ("sudo -u web mkdir -p /srv/raft", MissingResource::Other),
            ("sh -c 'mkdir /srv/raft'", MissingResource::Other),
            ("cd /srv && mkdir raft", MissingResource::Other),
            ("mkdir \"$DIR\"", MissingResource::Other),
            ("mytool init --dir=/srv/raft", MissingResource::Other),
            ("tar -C /srv -xf /tmp/a.tar", MissingResource::Other),
            ("tar -xftools -C /usr/bin", MissingResource::Program("tar")),
            ("echo x >/srv/flag", MissingResource::Path("/srv/flag")),
            ("webctl start", MissingResource::Path("/run/web/control.sock")),
            ("apt-get install -y tar", MissingResource::Program("tar")),
            ("install -m 755 tar /usr/local/bin/", MissingResource::Program("tar")),
            ("./install.sh", MissingResource::Program("tar")),
            ("puppet agent --test", MissingResource::Service),
            ("systemctl daemon-reload", MissingResource::Service),
            ("useradd web", MissingResource::User),
            ("mount -o remount,rw /srv", MissingResource::WritableMount),
            ("find /var/log -name '*.gz' -delete", MissingResource::Room),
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
