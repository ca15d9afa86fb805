//! Finds the programs that a command needs, and what it may create on its host.

use std::collections::HashSet;
use std::sync::{Arc, LazyLock};

use refloat_base::memo::Memo;
use refloat_base::words::last_segment;
use refloat_template::{Plain, ProgramNeed, Shell, ShellCall, ShellScript, Text};

use super::check::MayCreate;
use super::command::{InvokedCommand, InvokedProgram};
use super::script_file::Shebang;
use super::supply::{self, LikelySupply};

/// The programs that a command starts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StartedPrograms {
    /// It fails without these.
    pub certain: Vec<String>,
    /// It starts these if all goes well, or they are tools that a script takes for granted.
    pub usual: Vec<String>,
    /// It starts these in some cases, without testing for them.
    pub possible: Vec<String>,
    /// Whether it may need others too, or a script, a service or a user.
    pub has_more: bool,
}

impl StartedPrograms {
    pub(super) fn first(word: Option<&str>) -> Self {
        let word = word.filter(|word| !word.contains("{{"));
        Self { certain: word.map(str::to_owned).into_iter().collect(), has_more: word.is_none(), ..Self::default() }
    }

    /// The programs of a shell script. Each look at a step asks again, so the answer is kept.
    pub(super) fn of(text: &str) -> Self {
        static READ: LazyLock<Memo<String, StartedPrograms>> = LazyLock::new(|| Memo::new(1024));
        Self::clone(&READ.get(text, || Self::read(text)))
    }

    fn read(text: &str) -> Self {
        let script = ShellScript::new(text);
        let tests = |call: &&ShellCall| call.words.iter().any(|word| among("-v -x hash type which", word));
        let is_tested =
            |name: &String| script.all_calls().iter().filter(tests).any(|call| call.words[1..].contains(name));
        let mut all = Self::default();
        let mut placed = Placed::default();
        let mut has_moved = false;
        for call in script.all_calls() {
            let changes_lookup = call.words.iter().any(|word| word.starts_with("PATH="))
                || call.programs.first().is_some_and(|name| among(". alias eval source", name));
            all.has_more |= call.is_obscure
                || call.programs.iter().any(|name| among(INDIRECT, last_segment(name).trim_end_matches(is_of_version)))
                || call.words.iter().any(|word| among("-exec -execdir", word));
            if changes_lookup {
                break;
            }
            let gzip = is_gzipped(call).then(|| "gzip".to_owned());
            all.usual.extend(
                gzip.filter(|name| call.need > ProgramNeed::None && !is_tested(name) && !placed.may_have(name)),
            );
            for name in &call.programs {
                match call.need {
                    // after `cd`, a relative path starts from another folder
                    _ if has_moved && name.find('/').is_some_and(|at| at > 0) => all.has_more = true,
                    _ if placed.may_have(name) => all.has_more = true,
                    ProgramNeed::Certain if !all.certain.contains(name) => all.certain.push(name.clone()),
                    ProgramNeed::Certain | ProgramNeed::None => {}
                    _ if is_tested(name) => {}
                    ProgramNeed::Possible if !among(STANDARD, name) => all.possible.push(name.clone()),
                    ProgramNeed::Possible | ProgramNeed::Usual => all.usual.push(name.clone()),
                }
                has_moved |= name == "cd";
            }
            placed.add(call);
        }
        let mut seen: HashSet<String> = all.certain.iter().cloned().collect();
        all.usual.retain(|name| seen.insert(name.clone()));
        all.possible.retain(|name| seen.insert(name.clone()));
        all
    }

    /// The programs of a shell text whose values are not known.
    pub(super) fn of_text(text: &Text<Shell>) -> Self {
        Self::of(&masked(text))
    }
}

/// The programs that earlier calls of a script may have installed.
#[derive(Default)]
struct Placed<'a> {
    anything: bool,
    /// The paths that they may have written, and the bare names of those in a `bin` folder.
    names: HashSet<&'a str>,
}

impl<'a> Placed<'a> {
    fn add(&mut self, call: &'a ShellCall) {
        self.anything |= call.programs.iter().any(|name| among(INSTALLING, name));
        if call.programs.iter().any(|name| among(WRITING, name)) {
            let paths = call.words.iter().filter(|word| word.contains('/')).map(|word| word.trim_end_matches('/'));
            self.names.extend(paths.flat_map(|path| [path, path.rsplit_once("bin/").map_or(path, |(_, name)| name)]));
        }
    }

    fn may_have(&self, program: &str) -> bool {
        let folder = program.rsplit_once('/').map_or(program, |(folder, _)| folder);
        self.anything || self.names.contains(program) || self.names.contains(folder)
    }
}

/// Whether a call of tar starts gzip.
fn is_gzipped(ShellCall { programs, words, .. }: &ShellCall) -> bool {
    let has_z =
        |word: &String| word.contains('z') && word.trim_start_matches('-').chars().all(|c| "cfptvxz".contains(c));
    programs.iter().any(|name| name == "tar") && words.iter().any(has_z)
}

fn is_of_version(c: char) -> bool {
    c.is_ascii_digit() || c == '.'
}

/// A text in which each value is a variable.
fn masked(text: &Text<Shell>) -> String {
    let mut source = text.source().value.clone();
    text.insertions().into_iter().rev().for_each(|range| source.replace_range(range, "$VALUE"));
    source
}

impl InvokedCommand<'_> {
    /// Its shell or interpreter, and the programs that its text names. `files` reads scripts.
    pub fn programs(&self, files: impl FnOnce(&str) -> Option<Arc<[u8]>>) -> StartedPrograms {
        let written = |word: &'_ Text<Plain>| word.source().value.clone();
        let (own_shell, mut all) = match self.program {
            InvokedProgram::Inline(text) => {
                (Shebang::shell_of(text.source()).map(str::to_owned), StartedPrograms::of_text(text))
            }
            InvokedProgram::Argv(words) => (None, StartedPrograms::first(words.first().map(written).as_deref())),
            InvokedProgram::Script(source) => match source.load(files) {
                Ok(script) if script.interpreter.is_none() => (script.shell.clone(), StartedPrograms::of(&script.text)),
                other => {
                    (other.ok().and_then(|script| script.program().map(str::to_owned)), StartedPrograms::first(None))
                }
            },
        };
        let Some(shell) = self.shell.map(written).or(own_shell) else { return all };
        // the host is asked with `sh`, which lacks the commands that are built into other shells
        for names in [&mut all.certain, &mut all.usual, &mut all.possible] {
            names.retain(|name| !among(OF_BASH, name));
        }
        all.certain.splice(..0, StartedPrograms::first(Some(&shell)).certain);
        all
    }

    /// Its likely effects with any values.
    pub fn supplies(&self, files: impl FnOnce(&str) -> Option<Arc<[u8]>>) -> Vec<LikelySupply> {
        let mut all = match self.program {
            InvokedProgram::Inline(text) => supply::of_script(&masked(text), &[], ""),
            InvokedProgram::Argv(words) => {
                let word = |text: &'_ Text<Plain>| match &text.source().value {
                    source if source.contains("{{") => "$VALUE".to_owned(),
                    source => shlex::try_quote(source).unwrap_or_default().into_owned(),
                };
                supply::of_script(&words.iter().map(word).collect::<Vec<_>>().join(" "), &[], "")
            }
            InvokedProgram::Script(source) => match source.load(files) {
                Ok(script) if script.interpreter.is_none() => supply::of_script(&script.text, &[], ""),
                Ok(script) => supply::of_foreign(source.label(), &script.text, &[]),
                Err(_) => vec![LikelySupply::Processes],
            },
        };
        let written = self.provides.iter().map(|name| name.source().value.clone());
        all.extend(
            written.map(|name| if name.contains("{{") { LikelySupply::SomePath } else { supply::declared(name) }),
        );
        all
    }

    /// The resources that it may create with any values.
    pub fn brings(&self) -> MayCreate {
        match self.program {
            InvokedProgram::Inline(text) if self.provides.is_empty() => brings(&masked(text), ""),
            _ => MayCreate::Everything,
        }
    }
}

pub(super) fn among(list: &str, name: &str) -> bool {
    list.split_ascii_whitespace().any(|known| known == name)
}

/// Commands that are built into bash, ksh or zsh, and not into `sh`.
const OF_BASH: &str = "builtin caller compgen coproc declare disown enable let mapfile popd print pushd readarray setopt \
    shopt typeset";

/// Programs that change only the files named in their arguments.
pub(super) const FILES: &str = "base64 basename break cat chgrp chmod chown cmp continue cp cut date dd df diff dirname du echo env exit \
    export expr false grep gunzip gzip head id install jq ln local ls mkdir mktemp mv nice nohup printf ps pwd read readlink \
    realpath return rm rmdir sed seq setsid sha256sum shift sleep sort stat sync tail tar tee test timeout touch tr true \
    truncate umask uniq unset uptime wait wc xxd zcat";

/// Tools of every Linux host. A branch that needs one is not meant for other hosts.
const STANDARD: &str = "awk base64 basename cat chmod chown cp cut date dd df dirname du find grep gunzip gzip head ln ls mkdir \
    mktemp mv readlink rm sed sort stat sync tail tar tee timeout touch tr wc xargs";

/// Those of [`FILES`] that may free disk space, or create paths that they do not name.
const LOOSE: &str = "chmod cp gunzip gzip install ln mv rm rmdir truncate";

/// Programs that may put a program or a unit file into place.
const PLACING: &str = "cp curl gunzip install ln mv tee wget";

/// Programs that may install a program that they do not name by its path.
pub(super) const INSTALLING: &str = "apk apt apt-get dnf dpkg gem make npm pacman pip pip3 rpm snap unzip yum zypper";

/// Programs that may write the path that they name.
const WRITING: &str = "cat chmod cp curl echo gunzip install ln mv printf tar tee wget";

/// Programs whose arguments name another program, a script, a service or a user.
const INDIRECT: &str = "bash chgrp chown chroot dash doas docker flock ionice node nsenter perl php podman python rc-service \
    ruby runuser service sh ssh stdbuf su sudo sv systemctl xargs zsh";

/// Programs that change at most files, processes and services. They install nothing, and create no users.
const TAME: &str = "awk bao cd consul curl etcd etcdctl etcdutl find hostname journalctl kill logger nomad pg_basebackup \
    pg_controldata pg_ctl pg_isready pg_rewind pgrep pidof pkill psql service set sv systemctl vault wget";

/// The resources that a script may create when it runs in `cwd`.
pub(super) fn brings(text: &str, cwd: &str) -> MayCreate {
    let mut paths = Vec::new();
    let mut all_named = true;
    for ShellCall { programs, is_obscure, words, .. } in ShellScript::new(text).all_calls() {
        let has = |word: &str| words.iter().any(|other| other.contains(word));
        let is_known = |name: &String| among(FILES, name) || among(TAME, name) || name == "command" && has("-v");
        // an archive may contain anything, and `find` may start anything
        let unpacks = programs.iter().any(|name| name == "tar") && !words.iter().any(|word| packs(word));
        let may_do_anything = ["-exec", "system(", "/etc/passwd", "/etc/group", "/etc/sudoers"].into_iter().any(has);
        if *is_obscure || unpacks || may_do_anything || !programs.iter().all(is_known) {
            return MayCreate::Everything;
        }
        all_named &= programs.iter().all(|name| among(FILES, name) && !among(LOOSE, name));
        let places = programs.iter().any(|name| among(PLACING, name));
        for (n, word) in words.iter().enumerate() {
            let path = path(word, cwd);
            all_named &= path.is_some();
            // the last word is where a copy goes
            let is_wide =
                path.as_ref().is_none_or(|path| among("/ /etc /opt /usr /usr/local", &super::check::normal(path)));
            paths.extend((places && is_wide && n + 1 == words.len()).then(String::new).into_iter().chain(path));
        }
    }
    if all_named { MayCreate::Paths(paths) } else { MayCreate::Files(paths) }
}

/// The path that a word may name; `None` if it needs shell expansion.
fn path(word: &str, cwd: &str) -> Option<String> {
    let word = word.rsplit('=').next().unwrap_or(word);
    if word.contains(|c: char| "$*?[~`\\".contains(c)) {
        return None;
    }
    Some(if word.starts_with('/') { word.to_owned() } else { format!("{cwd}/{word}") })
}

/// Whether an argument of tar creates an archive: `-czf`, `czf`, `--create`.
pub(super) fn packs(word: &str) -> bool {
    let letters = word.strip_prefix('-').unwrap_or(word);
    word == "--create" || (letters.starts_with('c') && letters.chars().all(|c| c.is_ascii_lowercase()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_certain() {
        for (text, wanted) in [
            ("consul snapshot save -stale /var/tmp/{{run.id}}.snap", "consul"),
            ("echo \"set server web/{{host.name}} state drain\" | socat stdio /run/haproxy/admin.sock", "echo socat"),
            ("a; b\nc # d; e\nf", "a b c f"),
            ("a && b; c", "a c"),
            ("a || b; c", "c"),
            ("a | b || c", ""),
            ("X=1 LANG=C a b=2", "a"),
            ("(a; b) >/dev/null 2>&1; 2>/dev/null c", "c"),
            ("timeout 5s a b; env X=1 nohup c", "timeout a env nohup c"),
            ("timeout -k 1 5 a; env -i b; sudo -n c", "timeout env sudo"),
            ("timeout {{params.t}} {{params.a}} b", "timeout"),
            ("PATH=/opt/bin:$PATH a", ""),
            ("a; export PATH=/x; b", "a"),
            ("for i in $(seq 100); do consul kv put x; done", ""),
            ("a; if true; then b; fi; c", "a c"),
            ("export X=1; x=$(a | b); c", "export a b c"),
            ("x=$(a || b); y=$(c 2>/dev/null); if z=$(d); then :; fi", ""),
            ("case $1 in\n a | b) c;;\n *) d;;\nesac; e", "e"),
            ("a ||\n b\nc", "c"),
            ("a 2>&1 >/dev/null; b", "a b"),
            ("a <<E\nb\nE\n", "a"),
            ("a 'b; c' \"d | e\" \\; f; g", "a g"),
            ("{{params.x}} a; b", "b"),
            ("a $(b); c", "a c"),
            ("x() { a; }; x", ""),
            ("a; (b; c); d", "a d"),
            ("/usr/sbin/a --b & c", "/usr/sbin/a c"),
            ("> file; a", "a"),
            ("", ""),
            ("a 'b", "a"),
            ("a; test -e x || exit 0; b", "a"),
            ("cp a /opt/b; /opt/b; /c", "cp /c"),
            ("a; apt-get install b; b", "a apt-get"),
            ("sv stop a; a", "sv a"),
            ("./a; cd /srv; ./b; /c; d", "./a cd /c d"),
        ] {
            assert_eq!(StartedPrograms::of_text(&text.into()).certain.join(" "), wanted, "{text}");
        }
    }

    #[test]
    fn programs_of_branches_are_possible() {
        for (text, wanted, has_more) in [
            ("if a; then b; else c; fi", "b c", false),
            ("f() { a; }; f; b && c", "a", false),
            ("[ -e x ] && a; b || c; case $1 in x) d;; esac", "a c d", false),
            ("a status && { b; }; [ -e x ] || exit 0; c", "b exit c", false),
            ("if command -v a; then a; fi", "", false),
            ("for x in 1 2; do \"$TOOL\" $x; done", "", true),
            (". /etc/web.env; a", "", true),
            ("sudo -u web a", "", true),
            ("/usr/bin/python3.11 /a.py", "", true),
            ("find /srv -exec a {} +", "", true),
        ] {
            let found = StartedPrograms::of(text);
            assert_eq!((found.possible.join(" ").as_str(), found.has_more), (wanted, has_more), "{text}");
        }
    }

    #[test]
    fn programs_on_the_main_path_are_usual() {
        for (text, wanted) in [
            ("cd /srv && a && b", "a b"),
            ("for x in 1 2; do a; done; if b; then c; fi", "a b"),
            ("echo $(a)", "a"),
            ("f() { tar -czf x y; }; if a; then f; fi", "gzip tar a"),
            ("if command -v tar; then tar -cf x y; fi", "command"),
            ("cd /srv && { tar -cf x y || true; }", ""),
        ] {
            assert_eq!(StartedPrograms::of(text).usual.join(" "), wanted, "{text}");
        }
    }

    #[test]
    fn what_a_text_may_bring() {
        let files = [
            "consul leave || true",
            "systemctl start web && rm -f /srv/x; sleep 1",
            "timeout 5 consul kv get x >/dev/null",
            "mkdir /srv/$X",
            "cd /srv; touch a",
            "rm -rf /srv/x",
            "if [ -e /srv/x ]; then now=$(date); rm /srv/x; fi",
        ];
        let everything = [
            "apt-get install consul",
            "./install.sh",
            "touch a; useradd consul",
            "$X a",
            "echo $(useradd x)",
            "if true; then useradd x; fi",
            "tar -C / -xf backup.tar",
            "tar xf backup.tar",
            "echo consul:x:8:8::/:/bin/sh >>/etc/passwd",
            "find / -exec useradd x \\;",
            "sudo -n touch x",
            "timeout 5 useradd x",
        ];
        for (text, paths) in [
            ("touch /tmp/stopped", "/w/touch /tmp/stopped"),
            ("mkdir -p a; echo x >/srv/b\n", "/w/mkdir /w/-p /w/a /w/echo /w/x /srv/b"),
            ("umask 077\ntar -C /x -czf '/y z' .", "/w/umask /w/077 /w/tar /w/-C /x /w/-czf /y z /w/."),
            ("", ""),
        ] {
            let MayCreate::Paths(found) = brings(text, "/w") else { panic!("{text}") };
            assert_eq!(found.join(" "), paths, "{text}");
        }
        for text in files {
            assert!(matches!(brings(text, ""), MayCreate::Files(_)), "{text}");
        }
        for text in everything {
            assert_eq!(brings(text, ""), MayCreate::Everything, "{text}");
        }
    }
}
