//! Tells whether a script plainly only reads, and ends by itself. What is not listed here may change something.

use std::sync::LazyLock;

use regex::Regex;

use super::outline::has_word;
use refloat_base::diag::Severity;
use refloat_template::{CompiledText, ShellCall, ShellScript, TextContext};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    Reads,
    /// It only sets variables or the folder of its shell.
    Prepares,
    Unknown,
}

/// Commands that act on their shell, and words that open or close a list of commands.
const PREPARING: &str = "cd done export fi for }";

/// Programs that have no way to write.
const READERS: &str = "[ basename cat column cut df diff dig dirname du echo egrep fgrep findmnt getent grep head host id jq \
    last ls lsblk lscpu md5sum nl nproc nslookup pgrep pidof printf ps pwd readlink sha256sum stat tac test tr true uname \
    uptime w wc which who whoami zcat zgrep";

/// Programs that read and end, unless they have one of these short or long options.
const UNLESS: [(&str, &str, &str); 9] = [
    ("base64", "o", "output"),
    ("dmesg", "CDEWcnw", "clear console- follow read-clear"),
    ("free", "cs", "count seconds"),
    ("journalctl", "f", "cursor-file flush follow relinquish rotate setup-keys smart-rel sync update-catalog vacuum"),
    ("lsof", "Dr", ""),
    ("netstat", "c", "continuous"),
    ("sort", "o", "compress output"),
    ("ss", "DEK", "diag events kill"),
    ("tail", "Ff", "follow"),
];

/// Whole commands.
const EXACT: &str = "ceph -s,crontab -l,date,date -u,hostname,hostname -I,hostname -f,iostat,mount,nginx -T,nginx -t,\
    systemctl --failed,timedatectl,top -b -n 1,top -b -n1,top -bn1,vmstat";

/// Programs, and their verbs that read. A `*` stands for the rest of a word.
const VERBS: [(&str, &str); 18] = [
    (
        "kubectl oc",
        "adm top,api-resources,auth can-i,config current-context,config get-contexts,describe,events,explain,get,logs,\
         rollout history,status,top,version,whoami",
    ),
    ("systemctl", "cat,is-*,list-*,show,status"),
    ("crictl docker podman", "compose ps,images,info,inspect,logs,pods,ps,system df,version"),
    ("helm", "get,history,list,ls,status,version"),
    ("flux", "get"),
    ("git", "diff,log,rev-parse,show,status"),
    ("consul", "catalog,info,kv get,members,operator raft list-peers,version"),
    ("nomad", "alloc logs,alloc status,job status,node status,operator raft list-peers,server members,status,version"),
    ("vault", "operator raft list-peers,status,version"),
    ("etcdctl", "alarm list,endpoint health,endpoint status,get,member list,version"),
    ("velero", "* describe,* get,* logs"),
    ("terraform", "show,state list,state show,version"),
    ("ceph", "df,health detail,osd df,osd tree,status"),
    ("patronictl", "history,list,show-config,topology"),
    ("rabbitmqctl", "cluster_status,list_*,status"),
    ("redis-cli", "cluster info,cluster nodes,dbsize,info,ping,role"),
    ("aws", "* describe-*,* list-*,s3 ls,sts get-caller-identity"),
    ("service", "* status"),
];

/// Options before a verb that take the next word.
const WITH_VALUE: &str =
    "--cacert --cert --context --endpoints --key --kubeconfig --namespace --profile --region -C -h -n -p";

/// Words by which a URL or a cloud's command asks for a change.
const CHANGES: &str = "add cancel clear create delete deploy disable drain enable flush kill pause purge reboot reload remove \
    reset restart resume run set shutdown ssh start stop trigger update";

/// The effect of a template of a script. One that would be invalid as a `look` has an unknown effect.
pub(super) fn effect(template: &str) -> Effect {
    let code = template.lines().filter(|line| !line.trim_start().starts_with('#')).collect::<Vec<_>>().join("\n");
    // the lexer does not look into these
    let hides = ["`", "<(", ">(", "<<", "$(("].iter().any(|signs| code.contains(signs))
        || code.contains("${") && code.contains("$(");
    let may_loop = code.split([' ', '\n', ';', '(']).any(|word| is_among("until while", word));
    if hides || may_loop || template.starts_with("#!") && !template.contains("sh\n") {
        return Effect::Unknown;
    }
    let script = ShellScript::of_template(template);
    let effects: Vec<Effect> = script.all_calls().iter().map(|call| of_call(call, &code)).collect();
    let is_valid = || {
        let compiled = CompiledText::shared(template, TextContext::Shell);
        compiled.problems().iter().all(|problem| problem.severity != Severity::Error)
            && script.bash_syntax(&|_| true).is_empty()
            && script.leftovers().is_empty()
    };
    if effects.is_empty() || effects.contains(&Effect::Unknown) || !is_valid() {
        Effect::Unknown
    } else if effects.contains(&Effect::Reads) && !code.lines().all(prints_nothing) {
        Effect::Reads
    } else {
        Effect::Prepares
    }
}

/// Whether a line keeps what it reads in a variable.
fn prints_nothing(line: &str) -> bool {
    let line = line.trim_start_matches("export ").replace('"', "");
    line.is_empty() || line.split_once("=$(").is_some_and(|(name, rest)| !name.contains(' ') && rest.ends_with(')'))
}

fn of_call(call: &ShellCall, code: &str) -> Effect {
    let is_no_file = |target: &String| {
        target == "/dev/null"
            || is_among("1 2", target)
                && !code.replace(">&", "").contains(&format!(">{target}"))
                && code.contains(&format!(">&{target}"))
    };
    let words = call.words[..call.words.len() - call.redirects.len()].iter().map(String::as_str);
    let mut words: Vec<&str> =
        words.skip_while(|word| word.contains('=') && !word.starts_with(['-', '/', '.'])).collect();
    // the `2` of `2>`
    words.pop_if(|last| *last == "2" && !call.redirects.is_empty());
    match words.first() {
        _ if !call.redirects.iter().all(is_no_file) || call.words.iter().any(|word| word.starts_with("PATH=")) => {
            Effect::Unknown
        }
        None => Effect::Prepares,
        Some(first) if is_among(PREPARING, first) => Effect::Prepares,
        Some(_) if reads(&words) => Effect::Reads,
        Some(_) => Effect::Unknown,
    }
}

fn is_among(list: &str, word: &str) -> bool {
    !word.is_empty() && list.split(' ').any(|known| known == word)
}

/// Whether a program with its arguments only reads.
fn reads(words: &[&str]) -> bool {
    let [path, args @ ..] = words else { return false };
    let program = ["/usr/bin/", "/usr/sbin/", "/bin/", "/sbin/"].iter().find_map(|folder| path.strip_prefix(folder));
    let program = program.unwrap_or(path);
    if is_among(READERS, program) || EXACT.split(',').any(|known| known.split(' ').eq(words.iter().copied())) {
        return true;
    }
    if let Some((_, verbs)) = VERBS.iter().find(|(programs, _)| is_among(programs, program)) {
        return has_reading_verb(args, verbs);
    }
    let options_are = |allowed: &str| args.iter().all(|arg| !arg.starts_with('-') || is_among(allowed, arg));
    match (program, args) {
        ("sudo", ["-u", _, command @ ..] | command) | ("timeout", [_, command @ ..]) => reads(command),
        // a variable may hold an option
        _ if args.iter().any(|arg| arg.starts_with('$') && !arg.contains(' ')) => false,
        ("awk", _) => args.iter().all(|arg| is_plain_awk(arg)),
        ("az" | "gcloud", _) => lists_in_cloud(args),
        ("curl", _) => only_gets(args),
        ("find", _) => !args
            .iter()
            .any(|arg| ["-del", "-exec", "-fls", "-fprint", "-ok"].iter().any(|option| arg.starts_with(option))),
        ("ip", [object, rest @ ..]) => {
            is_among("a addr address link neigh r route", object)
                && rest.first().is_none_or(|verb| is_among("get list show", verb))
        }
        ("iptables" | "ip6tables", _) => {
            args.iter().any(|arg| arg.contains(['L', 'S'])) && options_are("-L -S -n -nL -nvL -t -v")
        }
        ("mariadb" | "mysql" | "psql", _) => only_selects(args),
        ("openssl", ["x509", ..]) => {
            options_are("-checkend -dates -enddate -fingerprint -in -issuer -noout -subject -text")
        }
        ("ping", _) => args.iter().any(|arg| arg.starts_with("-c")) && !has_option(args, "f", ""),
        ("sed", _) => {
            options_are("-E -n -r")
                && args.iter().find(|arg| !arg.starts_with('-')).is_some_and(|arg| is_plain_sed(arg))
        }
        // a second file is its output
        ("uniq", _) => args.iter().all(|arg| arg.starts_with('-') && arg.len() > 1),
        _ => UNLESS.iter().any(|(known, short, long)| *known == program && !has_option(args, short, long)),
    }
}

/// Whether an argument has one of these letters, or is one of these long options, also in part.
fn has_option(args: &[&str], short: &str, long: &str) -> bool {
    args.iter().any(|arg| match arg.strip_prefix("--").map(|name| name.split('=').next().unwrap_or_default()) {
        Some("") => false,
        Some(name) => long.split_whitespace().any(|known| name.starts_with(known) || known.starts_with(name)),
        None => arg.starts_with('-') && arg.contains(|letter| short.contains(letter)),
    })
}

fn has_reading_verb(args: &[&str], verbs: &str) -> bool {
    let mut words = Vec::new();
    let mut rest = args.iter();
    while let Some(arg) = rest.next() {
        if is_among(WITH_VALUE, arg) {
            rest.next();
        } else if !arg.starts_with('-') {
            words.push(arg.to_lowercase());
        } else if !arg.contains('=') && !is_among("--no-pager --user -A", arg) {
            // the next word may be its value
            break;
        }
    }
    let fits =
        |(known, word): (&str, &String)| known.strip_suffix('*').map_or(known == word, |start| word.starts_with(start));
    let is_verb = |verb: &str| verb.split(' ').count() <= words.len() && verb.split(' ').zip(&words).all(fits);
    let follows = |arg: &&str| {
        let letters = arg.strip_prefix('-').filter(|rest| !rest.starts_with('-') && !rest.starts_with(['l', 'n', 'o']));
        letters.is_some_and(|letters| letters.contains('w') || letters.contains('f') && args.contains(&"logs"))
            || ["--follow", "--watch", "--output-dir"].iter().any(|start| arg.starts_with(start))
    };
    let writes = verbs.contains("diff") && has_option(args, "", "output");
    verbs.split(',').any(is_verb) && !args.iter().any(follows) && !writes && !has_word(&words[0], CHANGES)
}

fn lists_in_cloud(args: &[&str]) -> bool {
    let words: Vec<&str> = args.iter().copied().take_while(|arg| !arg.starts_with('-')).collect();
    let verb = words.iter().position(|word| is_among("describe list list-instances show", word));
    verb.is_some_and(|verb| words.len() <= verb + 2 && !has_word(&words[..verb].join(" "), CHANGES))
}

fn is_plain_awk(arg: &str) -> bool {
    let prints_away = arg.split_once("print").is_some_and(|(_, after)| after.contains(['>', '|']));
    let is_other_option = arg.starts_with('-') && !arg.starts_with("-F") && arg != "-v";
    !prints_away && !is_other_option && !["system", "getline", "@"].iter().any(|word| arg.contains(word))
}

/// Whether a script of sed prints or drops lines, or replaces text in them.
fn is_plain_sed(script: &str) -> bool {
    static PLAIN: LazyLock<Regex> = LazyLock::new(|| {
        let forms = r"^(?:(?:[0-9$]+(?:,[0-9$]+)?|/TEXT/)[dpq]|s/TEXT/TEXT/[gpI]*)$";
        Regex::new(&forms.replace("TEXT", r"(?:[^/\\\n]|\\.)*")).expect("a valid pattern")
    });
    PLAIN.is_match(script)
}

/// Whether curl sends a GET or a HEAD, prints the answer, and names no action in its URL.
fn only_gets(args: &[&str]) -> bool {
    const FLAGS: &str =
        "--compressed --fail --get --head --include --insecure --location --show-error --silent --verbose -XGET";
    const VALUES: &str =
        "--cacert --cert --connect-timeout --key --max-time --resolve --unix-socket --user -H -m -u -w";
    let is_get = args.iter().any(|arg| *arg == "--get" || !arg.starts_with("--") && has_option(&[arg], "G", ""));
    let mut rest = args;
    loop {
        rest = match rest {
            [] => return true,
            ["-X" | "--request", "GET" | "HEAD", rest @ ..] | ["-o", "/dev/null", rest @ ..] => rest,
            ["--data-urlencode", _, rest @ ..] if is_get => rest,
            [option, _, rest @ ..] if is_among(VALUES, option) => rest,
            [option, rest @ ..] if is_among(FLAGS, option) => rest,
            [option, rest @ ..]
                if option.starts_with('-') && option[1..].chars().all(|c| "46GILSfgiksv".contains(c)) =>
            {
                rest
            }
            [url, rest @ ..] if !url.starts_with('-') && !has_word(&url.replace('_', " "), CHANGES) => rest,
            _ => return false,
        };
    }
}

/// Whether psql or mysql gets queries and no other script.
fn only_selects(args: &[&str]) -> bool {
    let mut rest = args;
    let mut has_query = false;
    loop {
        rest = match rest {
            [] => return has_query,
            ["-c" | "-e" | "-Atc" | "-tAc", query, rest @ ..] if is_plain_query(query) => {
                has_query = true;
                rest
            }
            ["-D" | "-P" | "-U" | "-d" | "-h" | "-u", _, rest @ ..]
            | ["-A" | "-At" | "-N" | "-t" | "-x", rest @ ..] => rest,
            [database, rest @ ..] if !database.starts_with('-') => rest,
            _ => return false,
        };
    }
}

/// Whether SQL is one `select` or `show` that calls no function but the usual ones: `pg_terminate_backend` is selected too.
fn is_plain_query(query: &str) -> bool {
    const BEFORE_BRACKETS: &str = "age and avg coalesce count from in left max min now or pg_database_size pg_is_in_recovery \
        pg_size_pretty pg_total_relation_size round select sum version where";
    let query = query.trim().trim_end_matches("\\G").trim_end_matches(';').to_lowercase();
    let is_known = |(at, _): (usize, &str)| {
        let name = query[..at].trim_end().rsplit([' ', ',', '(', '-', '+', '=', '\n']).next().unwrap_or_default();
        name.is_empty() || is_among(BEFORE_BRACKETS, name)
    };
    (query.starts_with("select ") || query.starts_with("show "))
        && !query.contains([';', '\\', '$'])
        && !has_word(&query, "into lock share update")
        && query.match_indices('(').all(is_known)
}
