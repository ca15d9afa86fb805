//! Knows common commands that wait for a person, or run until they are stopped.

use std::ops::Range;

use super::options::Options;
use super::shell_script::is_among;
use super::word::ShellWord;

/// The options of kubectl, docker and their kin that take a value.
pub(super) const OF_CONTAINERS: &str = "-H -c -e -l -n -o -p -s -u -v --cluster --container --context --env --file \
    --host --kubeconfig --name --namespace --selector --server --user --workdir";

pub(super) const OF_SSH: &str = "-B -D -E -F -I -J -L -O -Q -R -S -W -b -c -e -i -l -m -o -p -w";

const OF_REDIS: &str = "-a -h -n -p -s -u --cacert --cert --key --pass --user";

/// A command that cannot do its work unattended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StallingCommand {
    pub kind: StallKind,
    /// Its program, and the words that matter: `kubectl edit`.
    pub command: String,
    /// What to write for an unattended run.
    pub instead: &'static str,
    /// The place of its program in the script.
    pub range: Range<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StallKind {
    /// It needs a terminal.
    Terminal,
    /// It starts `$EDITOR`.
    Editor,
    /// It reads what a person types, or else its input.
    Prompt,
    /// It runs until it is stopped.
    Endless,
}

/// The kind of a stall, the words behind the program that cause it, and the remedy.
type Found = (StallKind, &'static str, &'static str);

/// Judges a command without its wrappers. The range of the result is empty.
pub(super) fn judge(command: &[ShellWord]) -> Option<StallingCommand> {
    let (program, words) = command.split_first()?;
    // the script's own arguments may be any options
    let is_open = words.iter().any(|word| is_among("$@ $* --help --version", &word.text));
    let name = program.program();
    let found = || of_containers(name, words).or_else(|| interactive(name, words)).or_else(|| endless(name, words));
    let (kind, cause, instead) = (!is_open).then(found)??;
    Some(StallingCommand { kind, command: format!("{name} {cause}").trim_end().to_owned(), instead, range: 0..0 })
}

fn of_containers(program: &str, words: &[ShellWord]) -> Option<Found> {
    let is_kubectl = is_among("kubectl oc", program);
    if !is_kubectl && !is_among("crictl docker docker-compose nerdctl podman", program) {
        return None;
    }
    let options = Options::of(words, OF_CONTAINERS);
    let operands = options.operands();
    let verb = *operands.iter().find(|word| !is_among("compose container service", word))?;
    // the options of docker end at the name of the container
    let behind = Options::of(&words[words.iter().position(|word| word.text == verb)? + 1..], OF_CONTAINERS);
    let own = if is_kubectl { behind } else { behind.leading() };
    let is_limited = options.has("--request-timeout --until") || operands.iter().any(|word| word.starts_with("job"));
    let endless = |cause, instead| (!is_limited).then_some((StallKind::Endless, cause, instead));
    match verb {
        "edit" if is_kubectl => Some((StallKind::Editor, "edit", "use `patch`, `set` or `apply`")),
        "attach" | "debug" | "exec" | "run" if own.has("-t --tty") && own.has("-i --interactive --stdin") => {
            // kubectl goes on without the terminal, and docker does not
            let kind = if is_kubectl { StallKind::Prompt } else { StallKind::Terminal };
            let cause = if verb == "exec" { "exec -it" } else { "-it" };
            (!own.has("-d --detach")).then_some((kind, cause, "remove `-it`, and name a command that ends by itself"))
        }
        "rsh" if operands.len() == 2 => Some((StallKind::Prompt, "rsh", "name a command")),
        "logs" if behind.has("-f --follow") => endless("logs -f", "write `--tail=100` instead of `-f`"),
        "events" | "get" if is_kubectl && options.has("-w --watch --watch-only") => {
            endless("--watch", "remove `--watch`, or use the step `wait`")
        }
        "port-forward" | "proxy" if is_kubectl => {
            endless(if verb == "proxy" { "proxy" } else { "port-forward" }, "start it with `&`, and end it afterwards")
        }
        "events" if !is_kubectl && !words.iter().any(|word| word.text == "--stream=false") => {
            endless("events", "add `--until`")
        }
        "stats" if program != "crictl" && !options.has("--no-stream") => endless("stats", "add `--no-stream`"),
        _ => None,
    }
}

fn interactive(program: &str, words: &[ShellWord]) -> Option<Found> {
    const EDIT: &str = "use the step `edit` or `file`";
    let options = |with_value| Options::of(words, with_value);
    let plain = options("");
    let operands = options("").operands();
    let first = operands.first().copied().unwrap_or_default();
    let prompt = |cause, instead| Some((StallKind::Prompt, cause, instead));
    match program {
        "emacs" | "nano" | "nvim" | "vi" | "view" | "vim" if !plain.has("-e -E --batch --headless") => {
            Some((StallKind::Terminal, "", EDIT))
        }
        "$EDITOR" | "$VISUAL" | "editor" | "sudoedit" | "vigr" | "vipw" => Some((StallKind::Editor, "", EDIT)),
        "visudo" if !options("-f").has("-c -V --check") => Some((StallKind::Editor, "", EDIT)),
        "crontab" if options("-u").has("-e") => Some((StallKind::Editor, "-e", "write a file in `/etc/cron.d`")),
        "systemctl" if first == "edit" && !plain.has("--stdin") => Some((StallKind::Editor, "edit", EDIT)),
        "btop" | "htop" | "k9s" | "ncdu" if !plain.has("-o -V") => {
            Some((StallKind::Terminal, "", "use a command that prints its answer"))
        }
        "top" if plain.has("-n") && !plain.has("-b") => Some((StallKind::Terminal, "", "add `-b`")),
        "tmux" if is_among("a attach attach-session", first) => Some((StallKind::Terminal, "attach", "leave it out")),
        "psql" if !options("-F -L -P -R -T -U -d -h -o -p -v").has("-c -f -l -V -? --command --file --list") => {
            prompt("", "pass the statement with `-c` or `stdin:`")
        }
        "mariadb" | "mysql" if !options("-D -P -S -h -p -u").has("-e -V -? --execute --print-defaults") => {
            prompt("", "pass the statement with `-e` or `stdin:`")
        }
        "mongo" | "mongosh" if !plain.has("--eval --file") && !words.iter().any(|word| word.text.contains(".js")) => {
            prompt("", "pass the statement with `--eval`")
        }
        "redis-cli" | "valkey-cli" if options(OF_REDIS).operands().is_empty() => {
            let acts = |word: &ShellWord| word.text.starts_with("--") && !is_among(OF_REDIS, &word.text);
            if words.iter().any(|word| acts(word) && word.text != "--tls") {
                None
            } else {
                prompt("", "name a command")
            }
        }
        "sqlite3" if words.len() == 1 && !first.is_empty() => prompt("", "pass the statement with `stdin:`"),
        "bash" | "irb" | "node" | "python" | "python3" | "sh" | "zsh"
            if words.iter().all(|word| is_among("-i -l --login", &word.text)) =>
        {
            prompt("", "pass a script")
        }
        "su" if options("-s").operands().len() <= 1 && !options("-s").has("-c --command") => {
            prompt("", "set `sudo: USER` on the step")
        }
        "sudo" if options("-u -g").has("-i -s") => prompt("-i", "set `sudo: USER` on the step"),
        "ssh" if options(OF_SSH).operands().len() == 1 && !options(OF_SSH).has("-G -N -O -T -W") => {
            prompt("", "set `hosts:` on the step, and write its command")
        }
        "aws" if operands.windows(2).any(|pair| pair == ["ssm", "start-session"]) && !plain.has("--document-name") => {
            Some((StallKind::Terminal, "ssm start-session", "use `ssm send-command`"))
        }
        "gitlab-rails" | "rails" if is_among("c console db dbconsole", first) => prompt("console", "use `runner`"),
        "passwd" if operands.len() == words.len() => prompt("", "use `chpasswd` with `stdin:`"),
        "read" if plain.has("-p") => prompt("-p", "use the step `ask`"),
        "terraform" | "tofu" if is_among("apply destroy", first) && !plain.has("-auto-approve --auto-approve") => {
            let has_plan = options("-replace -target -var -var-file").operands().len() > 1;
            let cause = if first == "apply" { "apply" } else { "destroy" };
            if has_plan { None } else { prompt(cause, "apply a saved plan after a `confirm`") }
        }
        _ => None,
    }
}

fn endless(program: &str, words: &[ShellWord]) -> Option<Found> {
    let options = |with_value| Options::of(words, with_value);
    let plain = options("");
    let operands = options("").operands();
    let numbers = operands.iter().rev().take_while(|word| word.parse::<u32>().is_ok()).count();
    let (cause, instead) = match program {
        "tail" if options("-c -n -s").has("-f -F --follow") && !plain.has("--pid") => {
            ("-f", "write `-n 100` instead of `-f`, or use the step `watch`")
        }
        "journalctl" if options("-D -M -S -U -c -g -o -p -t -u").has("-f --follow") => {
            ("-f", "write `-n 100` instead of `-f`, or use the step `watch`")
        }
        "dmesg" if options("-F -f -l").has("-w -W --follow --follow-new") => ("-w", "remove `-w`"),
        "nomad" if operands.contains(&"logs") && words.iter().any(|word| word.text == "-f") => {
            ("logs -f", "remove `-f`")
        }
        "consul" | "nomad" | "vault" if operands.first() == Some(&"monitor") => ("monitor", "read its log"),
        "redis-cli"
            if options(OF_REDIS).operands().first().is_some_and(|operand| operand.eq_ignore_ascii_case("monitor")) =>
        {
            ("monitor", "use `slowlog get`")
        }
        "ssh" if options(OF_SSH).leading().has("-N") && !options(OF_SSH).has("-f -O") => {
            ("-N", "add `-f`, and end it afterwards")
        }
        "watch" => ("", "run its command once, or use the step `wait`"),
        "iotop" | "top" if !plain.has("-n -V --iter --iterations") => ("", "add `-b -n 1`"),
        "ping" | "ping6" if !options("-I -W -i -s").has("-c -w -V") => ("", "add `-c 3`"),
        "tcpdump" if !options("-i -s -w").has("-c -r -D -W") => ("", "add `-c 100`"),
        "iostat" | "mpstat" | "vmstat" if numbers == 1 && !plain.has("-P") => ("", "add a count behind the interval"),
        "sleep" if operands == ["infinity"] => ("infinity", "use the step `wait`"),
        _ => return None,
    };
    Some((StallKind::Endless, cause, instead))
}
