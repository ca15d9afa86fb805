//! Classifies ssh's error messages and suggests fixes. ssh exits with 255 for every failure, so only the text tells them apart.
//! No other module parses these messages.

use std::time::Duration;

use super::{HostAddr, LinkError, TransportKind};

/// Whether a failed connection is worth retrying.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Retry {
    No,
    /// The server was too busy (`MaxStartups`, a restart): retry until the deadline.
    Busy,
    /// Nothing is listening: retry a few times, in case the server is restarting.
    Refused,
}

/// The number of trailing lines to show of an unrecognized message.
const SAID: usize = 8;

const CHANGED: &str = "REMOTE HOST IDENTIFICATION HAS CHANGED";
const BAD_KEY: [&str; 3] = ["Host key verification failed", CHANGED, "host key is known for"];
const UNFINISHED: &str = "the login did not finish";
const NO_LOGIN: [&str; 2] = ["Permission denied (", "Too many authentication failures"];
const NO_NAME: [&str; 3] = ["Could not resolve hostname", "Name or service not known", "nodename nor servname"];
const REFUSED: [&str; 1] = ["Connection refused"];
const SILENT: [&str; 4] = ["timed out", "No route to host", "Network is unreachable", "not responding"];
const BUSY: [&str; 3] = ["kex_exchange_identification", "banner exchange: Connection", "ssh_exchange_identification"];
/// The only message from newer versions of ssh when a jump host drops the connection.
const PROXY_CLOSED: &str = "Connection closed by UNKNOWN";
const CLOSED: [&str; 4] = ["Connection closed by", "Connection reset by", "Received disconnect", "without a message"];
const MISCONFIGURED: [&str; 4] = ["Unable to negotiate", "Bad configuration", "Bad owner", "open user config file"];
const FORBIDDEN: [&str; 1] = ["administratively prohibited"];
/// Messages that rule out a retry, even if the server also looks busy.
const HOPELESS: [&str; 4] = ["invalid format", "Invalid SSH identification string", "not found", "No such file"];

/// Classifies ssh's output after a failed connection.
pub(super) fn interpret(text: &str, host: &HostAddr) -> (LinkError, Retry) {
    let lines = lines(text);
    let find = |words: &[&str]| lines.iter().rev().copied().find(|line| words.iter().any(|word| line.contains(word)));
    let unreachable = |line: &str| LinkError::Unreachable { reason: plain(line, host) };
    if find(&BAD_KEY).is_some() {
        return (LinkError::HostKey { text: host_key(&lines) }, Retry::No);
    }
    if let Some(line) = find(&NO_LOGIN) {
        return (LinkError::Auth { reason: line.to_owned() }, Retry::No);
    }
    if let Some(line) = find(&REFUSED) {
        return (unreachable(line), Retry::Refused);
    }
    if let Some(line) = find(&NO_NAME).or_else(|| find(&SILENT)).or_else(|| find(&FORBIDDEN)) {
        return (unreachable(line), Retry::No);
    }
    // keep several lines: the cause from a jump host or ProxyCommand precedes ssh's generic last line
    let reason = if lines.is_empty() {
        "ssh ended without a message".to_owned()
    } else {
        lines[lines.len().saturating_sub(SAID)..].join("\n")
    };
    let busy = find(&BUSY).or_else(|| find(&[PROXY_CLOSED])).is_some() && find(&HOPELESS).is_none();
    (LinkError::Unreachable { reason }, if busy { Retry::Busy } else { Retry::No })
}

fn lines(text: &str) -> Vec<&str> {
    text.lines().map(str::trim).filter(|line| !line.is_empty()).collect()
}

/// The error for a jump host whose key was not accepted, if that is what the proxy has said.
pub(super) fn refused_jump_host(proxy_said: &str) -> Option<LinkError> {
    if !BAD_KEY.iter().any(|words| proxy_said.contains(words)) {
        return None;
    }
    let lines = lines(proxy_said);
    let what = match (unknown_host(&lines), changed_host(&lines)) {
        (Some(jump), _) => format!("the key of the jump host {jump} is unknown"),
        (None, Some(jump)) => format!("the key of the jump host {jump} has changed"),
        (None, None) => "the key of a jump host is refused".to_owned(),
    };
    Some(LinkError::HostKey { text: format!("{what}\n{}", host_key(&lines)) })
}

/// The error for an ssh that has neither logged in nor given up. The host may well be up, so it is not unreachable.
pub(super) fn unfinished_login(waited: Duration, proxy_said: &str) -> LinkError {
    let mut reason = format!("{UNFINISHED} within {}s", waited.as_secs());
    if let Some(last) = lines(proxy_said).last() {
        reason = format!("{reason}; the proxy said: {last}");
    }
    LinkError::Channel { reason }
}

/// Whether sshd may have counted a failed login. PAM can refuse an account by closing the connection, as during a boot.
pub(super) fn is_failed_login(error: &LinkError) -> bool {
    let has = |reason: &str, words: &[&str]| words.iter().any(|word| reason.contains(word));
    match error {
        LinkError::Auth { .. } => true,
        LinkError::Unreachable { reason } => {
            has(reason, &["Connection closed by", "Received disconnect"]) && !has(reason, &BUSY)
        }
        _ => false,
    }
}

/// Whether a connection was made, and ended before the login.
pub(super) fn was_cut_off(error: &LinkError) -> bool {
    matches!(error, LinkError::Unreachable { reason } if CLOSED.iter().any(|words| reason.contains(words)))
}

/// Suggests a fix for an SSH connection error.
pub fn help(error: &LinkError, host: &HostAddr) -> Option<String> {
    let reason = match error {
        LinkError::Auth { reason } => return Some(let_me_in(reason, host)),
        LinkError::HostKey { .. } => {
            return Some(format!(
                "UserKnownHostsFile must not be /dev/null. Behind a jump host, add the key with: {} true",
                typed("-oStrictHostKeyChecking=ask", host)
            ));
        }
        LinkError::Channel { reason } if reason.starts_with(UNFINISHED) => {
            return Some(format!(
                "A key, an agent or a ProxyCommand may wait for you, and refloat answers no prompt. If the login is only slow, \
                 raise ConnectTimeout in ssh_config, or set REFLOAT_CONNECT_TIMEOUT. Then try: {}",
                typed("-v", host)
            ));
        }
        LinkError::Unreachable { reason } if host.connect.via == TransportKind::Ssh => reason,
        _ => return None,
    };
    let mends: [(&[&str], &str); 8] = [
        (
            &["timed out during banner exchange"],
            "If its login is slow, raise ConnectTimeout in ssh_config, or set REFLOAT_CONNECT_TIMEOUT.",
        ),
        (&NO_NAME, "Correct its address in the inventory, DNS or ssh_config."),
        (&REFUSED, "Start the SSH server there (systemctl start sshd), or correct the port."),
        (&SILENT, "Check that it is up and that no firewall is in the way."),
        (&FORBIDDEN, "Set AllowTcpForwarding yes on the jump host, and check its PermitOpen."),
        (&BUSY, "Check sshd's MaxStartups and any jump host; -q in a ProxyCommand hides the reason."),
        (&CLOSED, "Check sshd's log and any jump host; -q in a ProxyCommand hides the reason."),
        (&MISCONFIGURED, "Correct the SSH options in the inventory or ssh_config."),
    ];
    let (_, mend) = mends.iter().find(|(words, _)| words.iter().any(|word| reason.contains(word)))?;
    Some(format!("{mend} Then try: {}", typed("-v", host)))
}

/// Returns a line of ssh's output, reworded if the error came from a jump host.
fn plain(line: &str, host: &HostAddr) -> String {
    if let Some((_, why)) = line.split_once("open failed: ") {
        let why = why.trim_start_matches("connect failed: ");
        return format!("the jump host cannot connect to {}: {why}", host.address);
    }
    line.to_owned()
}

/// The ssh command for a host, with one more option.
pub(super) fn typed(option: &str, host: &HostAddr) -> String {
    let mut words = vec!["ssh".to_owned(), option.to_owned()];
    words.extend(host.ssh_options().iter().map(|word| word.to_string_lossy().into_owned()));
    words.push(host.address.clone());
    shlex::try_join(words.iter().map(String::as_str)).unwrap_or_default()
}

/// Suggests a fix for a refused login.
fn let_me_in(line: &str, host: &HostAddr) -> String {
    if line.contains(NO_LOGIN[1]) {
        return "Name one key for it in ssh_config: IdentityFile with IdentitiesOnly yes.".to_owned();
    }
    // the refusal may come from a jump host, and then names that host
    let login = line.split_once(": ").map_or("", |(login, _)| login);
    let here = login.rsplit('@').next() == Some(host.address.as_str());
    let port = if here { host.port.map(|port| format!("-p {port} ")) } else { None };
    let port = port.unwrap_or_default();
    format!("Load a key that it accepts (ssh-add FILE), or add yours there: ssh-copy-id {port}{login}")
}

/// Formats ssh's host key message without its banner frame, and adds the fix.
fn host_key(lines: &[&str]) -> String {
    let bare = lines.iter().map(|line| line.trim_matches(|c: char| c == '@' || c.is_whitespace()));
    // some builds of ssh suggest a command that removes the old key but does not add the new one
    let bare =
        bare.filter(|line| !line.is_empty() && !line.starts_with("remove with") && !line.starts_with("ssh-keygen"));
    let text = bare.collect::<Vec<_>>().join("\n");
    let compare = "Compare the fingerprint with the host's own, then";
    if let Some(host) = unknown_host(lines) {
        let why = "refloat always checks host keys, whatever ssh_config says.";
        let add = format!("add the key to the file that `UserKnownHostsFile` names: {}", scan(&host));
        return format!("{text}\n{why} {compare} {add}");
    }
    let old = changed_host(lines).zip(between(lines, " key in ", ":"));
    old.map_or_else(
        || text.clone(),
        |(host, file)| {
            format!(
                "{text}\nIf the host was reinstalled: {} replace the old key: ssh-keygen -R '{host}' -f {file}; {}",
                compare.to_lowercase(),
                scan(&host)
            )
        },
    )
}

fn between(lines: &[&str], before: &str, after: &str) -> Option<String> {
    lines.iter().find_map(|line| Some(line.split_once(before)?.1.split_once(after)?.0.to_owned()))
}

/// The host whose key ssh does not know.
fn unknown_host(lines: &[&str]) -> Option<String> {
    between(lines, "host key is known for ", " ")
}

/// The host whose key differs from the known one.
fn changed_host(lines: &[&str]) -> Option<String> {
    between(lines, "Host key for ", " has changed")
}

/// The command that adds a host's key. `host` is in `known_hosts` syntax.
fn scan(host: &str) -> String {
    let at = host.strip_prefix('[').and_then(|host| host.split_once("]:"));
    let host = at.map_or_else(|| host.to_owned(), |(host, port)| format!("-p {port} {host}"));
    format!("ssh-keyscan {host} >>~/.ssh/known_hosts")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Verbatim messages of OpenSSH 9.2.
    #[test]
    fn real_texts() {
        let cases: [(&str, &str, Retry); 12] = [
            ("unreachable", "ssh: connect to host 127.0.0.1 port 1: Connection refused\r", Retry::Refused),
            ("unreachable", "ssh: connect to host 192.0.2.1 port 22: Connection timed out", Retry::No),
            ("unreachable", "ssh: connect to host 192.0.2.1 port 22: Network is unreachable", Retry::No),
            ("unreachable", "ssh: Could not resolve hostname nowhere.invalid: Name or service not known", Retry::No),
            (
                "unreachable",
                "kex_exchange_identification: read: Connection reset by peer\nConnection reset by 127.0.0.1 port 2222",
                Retry::Busy,
            ),
            (
                "unreachable",
                "kex_exchange_identification: Connection closed by remote host\nConnection closed by 127.0.0.1 port 2222",
                Retry::Busy,
            ),
            (
                "unreachable",
                "Connection timed out during banner exchange\nConnection to 127.0.0.1 port 2222 timed out",
                Retry::No,
            ),
            (
                "unreachable",
                "kex_exchange_identification: banner line contains invalid characters\nbanner exchange: Connection to 127.0.0.1 port 80: invalid format",
                Retry::No,
            ),
            ("login refused", "root@127.0.0.1: Permission denied (publickey).", Retry::No),
            (
                "login refused",
                "Received disconnect from 127.0.0.1 port 22:2: Too many authentication failures\nDisconnected from 127.0.0.1 port 22",
                Retry::No,
            ),
            (
                "host key",
                "No ED25519 host key is known for [127.0.0.1]:2222 and you have requested strict checking.\nHost key verification failed.",
                Retry::No,
            ),
            (
                "host key",
                "@@@@\n@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @\nOffending ED25519 key in /tmp/known:1\nHost key verification failed.",
                Retry::No,
            ),
        ];
        let name = "db".to_owned();
        let address = "127.0.0.1".to_owned();
        let host = HostAddr { name, address, user: None, port: None, connect: crate::ConnectOptions::default() };
        for (kind, text, again) in cases {
            let (error, found) = interpret(text, &host);
            assert!(error.to_string().starts_with(kind), "{text}: {error}");
            assert_eq!(found, again, "{text}");
            assert_eq!(is_failed_login(&error), kind == "login refused", "{text}");
        }
        assert_eq!(interpret("Connection closed by UNKNOWN port 65535", &host).1, Retry::Busy);
        let silent = help(&interpret(cases[1].1, &host).0, &host).expect("a help");
        assert!(silent.ends_with("no firewall is in the way. Then try: ssh -v 127.0.0.1"), "{silent}");
        let (LinkError::HostKey { text }, _) = interpret(cases[11].1, &host) else { panic!("a host key") };
        assert!(text.contains("/tmp/known:1"));
        let config =
            "/etc/c: line 2: Bad configuration option: bogus\r\n/etc/c: terminating, 1 bad configuration options\r\n";
        let (error, again) = interpret(config, &host);
        assert_eq!(again, Retry::No);
        let said = error.to_string();
        assert!(said.contains("line 2: Bad configuration option: bogus") && said.contains("terminating"), "{said}");
        assert_eq!(interpret("", &host).0.to_string(), "unreachable: ssh ended without a message");
    }
}
