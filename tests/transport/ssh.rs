//! The suite over a real sshd, and connection failures.

use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use refloat::base::ids::RunId;
use refloat::transport::ssh::{SshTransport, TransportOptions};
use refloat::transport::{ClaimCleanup, HostAddr, HostCommand, LinkError, Transport as _, UnitWork};

use super::{conformance, permit, until};
use crate::support::sshd::{Sshd, available};
use crate::support::tier;

fn transport(sshd: &Sshd) -> (SshTransport, RunId) {
    let options = TransportOptions::new(RunId::generate(), sshd.dir.path().to_owned());
    let run = options.run.clone();
    (SshTransport::new(options).expect("a control folder"), run)
}

/// The processes that carry a mark in their environment or arguments.
fn marked(mark: &str) -> Vec<String> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir("/proc").expect("/proc").flatten() {
        let of = |file: &str| std::fs::read(entry.path().join(file)).unwrap_or_default();
        let text = [of("environ"), of("cmdline")].concat();
        if text.windows(mark.len()).any(|w| w == mark.as_bytes()) {
            found.push(format!("{} {}", entry.path().display(), String::from_utf8_lossy(&of("cmdline"))));
        }
    }
    found
}

/// SIGKILL for the ssh that carries the only link to this sshd.
pub fn kill_master(sshd: &Sshd) {
    let master = marked("ControlPersist=no")
        .into_iter()
        .find(|p| p.contains(sshd.dir.path().to_str().expect("UTF-8")) && p.contains("\0-M\0"))
        .expect("the master");
    let pid = master.split(['/', ' ']).nth(2).expect("a pid").to_owned();
    assert!(Command::new("kill").args(["-9", &pid]).status().expect("kill").success());
}

fn sockets(dir: &Path) -> Vec<String> {
    use std::os::unix::fs::FileTypeExt as _;
    let folders = std::fs::read_dir(dir).expect("a folder").flatten().filter(|e| e.path().is_dir());
    folders
        .flat_map(|folder| std::fs::read_dir(folder.path()).expect("a folder").flatten())
        .filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_socket()))
        .map(|entry| entry.path().display().to_string())
        .collect()
}

#[tokio::test]
async fn suite() {
    whole(10).await;
}

/// A step, what is asked meanwhile, a log that is followed and what ends the step: each has its session all the same.
#[tokio::test]
async fn suite_where_sshd_allows_one_session_on_a_connection() {
    whole(1).await;
}

async fn whole(sessions: u32) {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start(&format!("MaxSessions {sessions}"));
    let (transport, run) = transport(&sshd);
    let link = transport.connect(&sshd.host()).await.expect("a link");
    conformance::all(&*link).await;
    assert!(!sshd.spool(&run).exists(), "the claims are removed");
    until("no socket is left", || sockets(sshd.dir.path()).is_empty()).await;
    drop((link, transport));
    let left: Vec<_> = std::fs::read_dir(sshd.dir.path()).expect("a folder").flatten().map(|e| e.file_name()).collect();
    assert!(!left.iter().any(|name| name.to_string_lossy().starts_with("refloat-")), "{left:?}");
}

/// Each failure has ssh's words and the command that mends it.
#[tokio::test]
async fn a_failure_says_how_to_mend_it() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("");
    let (transport, _) = transport(&sshd);
    let connect = async |host: &HostAddr| transport.connect(host).await.err().expect("refused");
    let says = |error: &LinkError, words: &[&str]| {
        let text = format!("{error}\n{}", refloat::transport::help(error, &sshd.host()).unwrap_or_default());
        assert!(words.iter().all(|word| text.contains(word)), "{words:?}: {text}");
    };
    let port = sshd.port;
    std::fs::write(sshd.path("nothing"), "").expect("a file");
    sshd.client("", "client", "nothing");
    let unknown = connect(&sshd.host()).await;
    assert!(matches!(unknown, LinkError::HostKey { .. }), "{unknown:?}");
    says(&unknown, &["ED25519", &format!("ssh-keyscan -p {port} 127.0.0.1 >>")]);
    let help = refloat::transport::help(&unknown, &sshd.host()).expect("a help");
    let accept = help.split_once("with: ").expect("a command").1.replace("=ask", "=accept-new");
    assert!(Command::new("sh").args(["-c", &accept]).output().expect("sh").status.success(), "{help}");
    assert!(std::fs::read_to_string(sshd.path("nothing")).expect("a file").contains("ssh-ed25519"));
    let stranger = std::fs::read_to_string(sshd.path("stranger.pub")).expect("a key");
    std::fs::write(sshd.path("wrong"), format!("[127.0.0.1]:{port} {stranger}")).expect("a file");
    sshd.client("", "client", "wrong");
    let wrong = connect(&sshd.host()).await;
    assert!(matches!(wrong, LinkError::HostKey { .. }), "{wrong:?}");
    let known = sshd.path("wrong").display().to_string();
    says(&wrong, &["wrong:1", &format!("ssh-keygen -R '[127.0.0.1]:{port}' -f {known}"), "ssh-keyscan"]);
    // and these commands do mend it
    let mended = format!(
        "ssh-keygen -R '[127.0.0.1]:{port}' -f {known} && ssh-keyscan -t ed25519 -p {port} 127.0.0.1 >>{known}"
    );
    assert!(Command::new("sh").args(["-c", &mended]).stderr(Stdio::null()).status().expect("sh").success());
    assert!(transport.connect(&sshd.host()).await.is_ok());
    sshd.client("", "stranger", "known");
    let auth = connect(&HostAddr { user: Some("root".to_owned()), ..sshd.host() }).await;
    assert!(matches!(auth, LinkError::Auth { .. }), "{auth:?}");
    says(&auth, &["publickey", "ssh-add", &format!("ssh-copy-id -p {port} root@127.0.0.1")]);
    let begun = Instant::now();
    let refused = connect(&HostAddr { port: Some(1), ..sshd.host() }).await;
    says(&refused, &["unreachable: ssh: connect to host 127.0.0.1 port 1: Connection refused", "systemctl start sshd"]);
    assert!(begun.elapsed() < Duration::from_secs(10));
    let nowhere = connect(&HostAddr { address: "nowhere.invalid".to_owned(), ..sshd.host() }).await;
    says(
        &nowhere,
        &["unreachable: ssh: Could not resolve hostname nowhere.invalid", "Correct its address", "ssh -v -F "],
    );
}

/// What `ssh_config` says of a host counts: whom it includes and matches, through whom it leads, and how it logs in.
#[tokio::test]
async fn ssh_config_says_how_a_host_is_reached() {
    if !tier("sshd", available()) {
        return;
    }
    let jump = Sshd::start("LogLevel VERBOSE");
    let ca = jump.path("stranger.pub");
    let sshd = Sshd::start(&format!("TrustedUserCAKeys {}", ca.display()));
    let (transport, _) = transport(&sshd);
    let text = |file: &Path| std::fs::read_to_string(file).expect("a file");
    std::fs::write(sshd.path("both"), text(&sshd.path("known")) + &text(&jump.path("known"))).expect("a file");
    let jump_key = jump.path("client");
    let port = sshd.port;
    let config = sshd.path("ssh_config");
    let through = format!("Host jump\nHostName 127.0.0.1\nPort {}\nIdentityFile {}\n", jump.port, jump_key.display());
    let inside = format!("Host inside\nHostName 127.0.0.1\nPort {port}\n");
    let command = format!("ProxyCommand ssh -F {} -W %h:%p jump", config.display());
    std::fs::write(sshd.path("more"), format!("Match host inside\nHostName 127.0.0.1\nPort {port}\n")).expect("a file");
    let include = format!("Include {}\n", sshd.path("more").display());
    let signed = Command::new("ssh-keygen")
        .args(["-q", "-s", jump.path("stranger").to_str().expect("UTF-8"), "-I", "ops", "-n", "root"])
        .arg(sshd.path("stranger.pub"))
        .status();
    assert!(signed.expect("ssh-keygen").success());
    let host = HostAddr { address: "inside".to_owned(), port: None, user: Some("root".to_owned()), ..sshd.host() };
    for (what, hosts, key, jumps) in [
        ("Include and Match", &include, "client", false),
        ("ProxyJump", &format!("{through}{inside}ProxyJump jump\n"), "client", true),
        ("ProxyCommand", &format!("{through}{inside}{command}\n"), "client", true),
        ("a certificate", &inside, "stranger", false),
    ] {
        let before = text(&jump.path("sshd.log")).matches("Accepted publickey").count();
        sshd.client(&format!("{hosts}Host *"), key, "both");
        let link = transport.connect(&host).await.unwrap_or_else(|error| panic!("{what}: {error}"));
        assert_eq!(link.ask(&HostCommand::script("exit 4")).await.expect("an answer").exit, 4, "{what}");
        let after = text(&jump.path("sshd.log")).matches("Accepted publickey").count();
        assert_eq!(after - before, usize::from(jumps), "{what}");
        link.finish(ClaimCleanup::Remove).await;
    }
    // the inventory's own key and options, as Ansible's inventories have them
    sshd.client(&format!("{through}{inside}Host *"), "no-key", "both");
    assert!(matches!(transport.connect(&host).await, Err(LinkError::Auth { .. })));
    let mut own = host.clone();
    own.connect.identity = Some(sshd.path("client"));
    own.connect.ssh_options = ["-tt", "-o", "ProxyJump=jump", "-o", "ControlMaster=auto"].map(str::to_owned).into();
    let before = text(&jump.path("sshd.log")).matches("Accepted publickey").count();
    let link = transport.connect(&own).await.expect("a link");
    assert_eq!(link.ask(&HostCommand::script("exit 4")).await.expect("an answer").exit, 4);
    assert_eq!(text(&jump.path("sshd.log")).matches("Accepted publickey").count(), before + 1);
    link.finish(ClaimCleanup::Remove).await;
    // what the jump host says is told, and ends it at once
    sshd.client(&format!("{through}{inside}ProxyJump jump\nHost *"), "client", "both");
    let gone = transport.connect(&HostAddr { port: Some(1), ..host.clone() }).await.err().expect("refused").to_string();
    assert!(gone.contains("the jump host cannot connect to inside: Connection refused"), "{gone}");
    sshd.client(&format!("{through}{inside}ProxyJump jump\nHost *"), "client", "known");
    let strange = transport.connect(&host).await.err().expect("refused").to_string();
    assert!(strange.contains("Host key verification failed"), "{strange}");
    sshd.client(&format!("{inside}ProxyCommand no-such-program %h\nHost *"), "client", "known");
    let missing = transport.connect(&host).await.err().expect("refused").to_string();
    assert!(missing.contains("no-such-program"), "{missing}");
}

/// ssh passes no `-o` option on to the ssh for a jump host.
#[tokio::test]
async fn the_key_of_a_jump_host_is_checked_whatever_the_settings_say() {
    if !tier("sshd", available()) {
        return;
    }
    let [outer, jump, sshd] = [(); 3].map(|()| Sshd::start(""));
    let text = |file: &Path| std::fs::read_to_string(file).expect("a file");
    let block = |name: &str, its: &Sshd| {
        format!("Host {name}\nHostName 127.0.0.1\nPort {}\nIdentityFile {}\n", its.port, its.path("client").display())
    };
    let (transport, _) = transport(&sshd);
    let config = sshd.path("ssh_config");
    let command = format!("ProxyCommand=ssh -F {} -o StrictHostKeyChecking=no -W %h:%p -q jump", config.display());
    let name = format!("[127.0.0.1]:{}", jump.port);
    let others = text(&outer.path("known")) + &text(&sshd.path("known"));
    let wrong = format!("{name} {}", text(&jump.path("stranger.pub")));
    for (setting, options) in [
        ("ProxyJump jump", &[][..]),
        ("", &["-J", "jump"]),
        ("", &["-o", "ProxyJump=outer,jump"]),
        ("", &["-o", "ProxyJump=jump,outer"]),
        ("", &["-o", &command]),
    ] {
        let hosts = format!("{}{}{}{setting}", block("outer", &outer), block("jump", &jump), block("inside", &sshd));
        sshd.client(&format!("{hosts}\nHost *\nStrictHostKeyChecking no\nLogLevel QUIET"), "client", "keys");
        let mut host = HostAddr { address: "inside".to_owned(), port: None, ..sshd.host() };
        host.connect.ssh_options = options.iter().map(|&word| word.to_owned()).collect();
        let logins = || text(&jump.path("sshd.log")).matches("Accepted publickey").count();
        let before = logins();
        for (key, fault) in [("", "is unknown"), (&wrong, "has changed")] {
            std::fs::write(sshd.path("keys"), format!("{others}{key}")).expect("a file");
            let error = transport.connect(&host).await.err().expect("refused").to_string();
            assert!(error.contains(&format!("the key of the jump host {name} {fault}")), "{options:?}: {error}");
            assert!(error.contains(&format!("ssh-keyscan -p {} 127.0.0.1 >>", jump.port)), "{error}");
        }
        assert_eq!(logins(), before, "{options:?}");
        std::fs::write(sshd.path("keys"), format!("{others}{}", text(&jump.path("known")))).expect("a file");
        let link = transport.connect(&host).await.unwrap_or_else(|error| panic!("{options:?}: {error}"));
        link.finish(ClaimCleanup::Remove).await;
    }
}

#[tokio::test]
async fn the_shell_is_not_blamed_for_a_login_that_hangs() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("");
    // an agent that never answers, as when a key waits for a touch
    let _agent = std::os::unix::net::UnixListener::bind(sshd.path("agent")).expect("a socket");
    sshd.client(&format!("IdentityAgent {}", sshd.path("agent").display()), "client", "known");
    let error = transport(&sshd).0.connect(&sshd.host()).await.err().expect("no link");
    assert_eq!(error.to_string(), "no channel: the login did not finish within 7s");
    assert!(refloat::transport::help(&error, &sshd.host()).is_some_and(|help| help.contains("an agent")));
}

/// A jump host lets only so many begin at a time, and drops others at random.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fifty_hosts_behind_one_jump_host_all_connect() {
    if !tier("sshd", available()) {
        return;
    }
    let jump = Sshd::start("LogLevel VERBOSE");
    let sshd = Sshd::start("MaxStartups 100");
    let text = |file: &Path| std::fs::read_to_string(file).expect("a file");
    std::fs::write(sshd.path("both"), text(&sshd.path("known")) + &text(&jump.path("known"))).expect("a file");
    let through = format!(
        "Host jump\nHostName 127.0.0.1\nPort {}\nIdentityFile {}\n\
         Host node-*\nHostName 127.0.0.1\nPort {}\nProxyJump jump\nHost *",
        jump.port,
        jump.path("client").display(),
        sshd.port
    );
    sshd.client(&through, "client", "both");
    let (transport, _) = transport(&sshd);
    let hosts: Vec<_> = (1..=50)
        .map(|n| HostAddr { name: format!("node-{n}"), address: format!("node-{n}"), port: None, ..sshd.host() })
        .collect();
    let links = futures_util::future::join_all(hosts.iter().map(|host| transport.connect(host))).await;
    let failed: Vec<String> = links.iter().filter_map(|link| Some(link.as_ref().err()?.to_string())).collect();
    assert_eq!(failed, Vec::<String>::new());
    assert_eq!(text(&jump.path("sshd.log")).matches("Accepted publickey").count(), 50);
    futures_util::future::join_all(links.iter().flatten().map(|link| link.finish(ClaimCleanup::Keep))).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_busy_server_is_asked_again() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("MaxStartups 2:90:6\nLogLevel VERBOSE");
    let (transport, _) = transport(&sshd);
    let host = sshd.host();
    let links = futures_util::future::join_all((0..40).map(|_| transport.connect(&host))).await;
    for link in &links {
        let link = link.as_ref().expect("a link");
        assert_eq!(link.ask(&HostCommand::script("exit 4")).await.expect("an answer").exit, 4);
    }
    let log = std::fs::read_to_string(sshd.path("sshd.log")).expect("a log");
    assert!(log.contains("MaxStartups"), "the server was never too busy: {log}");
    futures_util::future::join_all(links.iter().flatten().map(|link| link.finish(ClaimCleanup::Keep))).await;
    assert_eq!(sockets(sshd.dir.path()), Vec::<String>::new());
}

#[tokio::test]
async fn a_lost_link_is_never_an_exit_code() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("");
    let (transport, _) = transport(&sshd);
    let link = transport.connect(&sshd.host()).await.expect("a link");
    let file = sshd.path("started");
    let script = format!("touch {0}; while [ -e {0} ]; do sleep 0.05; done; exit 3", file.display());
    let work = UnitWork::script(script);
    let permit = permit("lost");
    let (lost, ()) = tokio::join!(link.claim(&permit, &work, None), async {
        until("the step runs", || file.exists()).await;
        kill_master(&sshd);
    });
    assert!(matches!(lost, Err(LinkError::Lost { .. })), "{lost:?}");
    let asked = link.ask(&HostCommand::script("exit 0")).await;
    assert!(matches!(asked, Err(LinkError::Lost { .. })), "{asked:?}");
    // Another link is told what the first one came to, without a second effect.
    std::fs::remove_file(&file).expect("the step's file");
    let again = transport.connect(&sshd.host()).await.expect("a link");
    let done = again.claim(&permit, &work, None).await.expect("an end");
    assert_eq!(done.exit, 3);
    again.finish(ClaimCleanup::Remove).await;
}

#[tokio::test]
async fn a_host_that_is_not_linux_is_refused_by_name() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("ForceCommand sh ~/login");
    let (transport, _) = transport(&sshd);
    let like = |system: &str| {
        format!(
            "mkdir -p ~/bin; printf '#!/bin/sh\\necho {system}\\n' >~/bin/uname; chmod +x ~/bin/uname; PATH=~/bin:$PATH
            exec unshare -m sh -c \"mount -t tmpfs none /proc && $SSH_ORIGINAL_COMMAND\""
        )
    };
    let cmd = "echo \"'exec' is not recognized as an internal or external command,\" >&2; exit 1".to_owned();
    for (login, name) in [(like("FreeBSD"), "FreeBSD"), (like("Darwin"), "macOS (Darwin)"), (cmd, "Windows")] {
        std::fs::write(sshd.path("home/login"), login).expect("a file");
        let refused = transport.connect(&sshd.host()).await.err().expect("refused").to_string();
        assert!(
            refused.starts_with(&format!("login unusable: the host runs {name}, and refloat needs Linux")),
            "{refused}"
        );
    }
}

#[tokio::test]
async fn a_warning_of_ssh_is_not_the_reason_for_a_silent_shell() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("ForceCommand cat >/dev/null");
    // ssh warns of this option, as newer ones do of a key exchange that is not post-quantum
    sshd.client("RSAAuthentication yes", "client", "known");
    let options = TransportOptions {
        connect_timeout: Duration::from_secs(10),
        ..TransportOptions::new(RunId::generate(), sshd.path(""))
    };
    let transport = SshTransport::new(options).expect("a control folder");
    let silent = transport.connect(&sshd.host()).await.err().expect("no link");
    assert_eq!(silent.to_string(), "no channel: the host's shell did not answer");
}

#[tokio::test]
async fn slow_login_gets_its_connect_timeout() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("");
    let connects = async |timeout: &str, overrules_ssh_timeout| {
        sshd.client(&format!("{timeout}\nProxyCommand sh -c 'sleep 2; exec nc %h %p'"), "client", "known");
        let usual = TransportOptions::new(RunId::generate(), sshd.path(""));
        let options = TransportOptions { connect_timeout: Duration::from_secs(1), overrules_ssh_timeout, ..usual };
        SshTransport::new(options).expect("a control folder").connect(&sshd.host()).await.is_ok()
    };
    assert!(connects("ConnectTimeout 60", false).await);
    assert!(!connects("ConnectTimeout 60", true).await);
    assert!(!connects("", false).await);
}

#[tokio::test]
async fn noise_before_the_handshake_is_discarded() {
    if !tier("sshd", available()) {
        return;
    }
    // What a noisy rc file does, for whatever login shell this account has.
    let sshd = Sshd::start(
        "ForceCommand echo welcome; echo 'refloat K forged'; echo trouble >&2; printf 'half a line'; echo; $SHELL -c \"$SSH_ORIGINAL_COMMAND\"",
    );
    let (transport, _) = transport(&sshd);
    let link = transport.connect(&sshd.host()).await.expect("a link");
    let answer = link.ask(&HostCommand::script("echo out; echo err >&2")).await.expect("an answer");
    assert_eq!((answer.stdout.as_slice(), answer.stderr.as_slice()), (&b"out\n"[..], &b"err\n"[..]));
    let mut bulk = link.bulk(&HostCommand::script("echo out")).await.expect("a channel");
    assert_eq!(bulk.next().await.expect("bytes"), b"out\n");
    drop(bulk);
    link.finish(ClaimCleanup::Remove).await;
}

#[tokio::test]
async fn a_server_that_allows_one_session_and_no_second_login_is_used_in_turn() {
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("MaxSessions 1");
    let (transport, _) = transport(&sshd);
    let link = transport.connect(&sshd.host()).await.expect("a link");
    std::fs::write(sshd.path("authorized"), "").expect("a file");
    let ask = HostCommand::script("echo on");
    let slow = UnitWork::script("sleep 0.5; echo slow");
    let permit = permit("slow");
    let (done, answer) = tokio::join!(link.claim(&permit, &slow, None), link.ask(&ask));
    assert_eq!(
        (done.expect("an end").stdout, answer.expect("an answer").stdout),
        (b"slow\n".to_vec(), b"on\n".to_vec())
    );
    let big = UnitWork::script("head -c 100000 /dev/zero; exit 5");
    let done = link.claim(&super::permit("big"), &big, None).await.expect("an end");
    assert_eq!((done.stdout.len(), done.exit), (100_000, 5));
    link.finish(ClaimCleanup::Remove).await;
}

#[tokio::test]
async fn running_output_is_read_only_without_another_login() {
    if !tier("sshd", available()) {
        return;
    }
    for (sessions, wanted) in [(1, None), (2, Some(b"working\n".to_vec()))] {
        let sshd = Sshd::start(&format!("MaxSessions {sessions}"));
        let (transport, _) = transport(&sshd);
        let link = transport.connect(&sshd.host()).await.expect("a link");
        let busy = sshd.path("busy");
        let permit = permit("busy");
        let work =
            UnitWork::script(format!("echo working; touch {0}; while [ -e {0} ]; do sleep 0.1; done", busy.display()));
        let (done, tail) = tokio::join!(link.claim(&permit, &work, None), async {
            until("it runs", || busy.exists()).await;
            let tail = link.tail(permit.key(), 100).await;
            std::fs::remove_file(&busy).expect("removed");
            tail
        });
        assert_eq!((done.expect("an end").exit, tail.ok().map(|tail| tail.stdout)), (0, wanted));
        link.finish(ClaimCleanup::Remove).await;
    }
}

/// A process that ends by SIGKILL, also when a test ends before its time.
struct Killed(Child);

impl Drop for Killed {
    fn drop(&mut self) {
        self.0.kill().expect("SIGKILL");
        self.0.wait().expect("its end");
    }
}

/// Holds a link, a running step and a stream until the process is killed.
async fn act_as_controller(dir: &Path) {
    let connect = refloat::transport::ConnectOptions { ssh_config: Some(dir.join("ssh_config")), ..Default::default() };
    let port = std::fs::read_to_string(dir.join("port")).expect("a port").parse().ok();
    let host = HostAddr { name: "h".to_owned(), address: "127.0.0.1".to_owned(), user: None, port, connect };
    let run = std::fs::read_to_string(dir.join("run")).expect("a run");
    let options = TransportOptions::new(RunId::parse(&run).expect("an id"), dir.to_owned());
    let transport = SshTransport::new(options).expect("a control folder");
    let link = transport.connect(&host).await.expect("a link");
    let staged = dir.join("staged").display().to_string();
    let work = UnitWork { scratch: vec![staged.clone()], ..UnitWork::script(format!("echo x >{staged}")) };
    assert_eq!(link.claim(&permit("stage"), &work, None).await.expect("an end").exit, 0);
    let mut bulk = link.bulk(&HostCommand::script("echo on; sleep 1000")).await.expect("a channel");
    assert_eq!(bulk.next().await.expect("bytes"), b"on\n");
    let work = UnitWork::script(format!(
        "touch {}; sleep 1; touch {}",
        dir.join("ready").display(),
        dir.join("ended").display()
    ));
    let _ = link.claim(&permit("running"), &work, None).await;
    std::future::pending::<()>().await;
}

/// The test starts itself a second time, as the controller that it kills.
#[tokio::test]
async fn nothing_outlives_a_killed_controller() {
    if let Some(dir) = std::env::var_os("REFLOAT_HELPER") {
        return act_as_controller(Path::new(&dir)).await;
    }
    if !tier("sshd", available()) {
        return;
    }
    let sshd = Sshd::start("");
    let mark = format!("REFLOAT_MARK={}", RunId::generate());
    sshd.client(&format!("SetEnv {mark}"), "client", "known");
    std::fs::write(sshd.path("port"), sshd.port.to_string()).expect("a file");
    let run = RunId::generate();
    std::fs::write(sshd.path("run"), run.as_str()).expect("a file");
    let (name, value) = mark.split_once('=').expect("a mark");
    let helper = Command::new(std::env::current_exe().expect("ourselves"))
        .args(["--exact", "transport::ssh::nothing_outlives_a_killed_controller", "--nocapture"])
        .env("REFLOAT_HELPER", sshd.dir.path())
        .env(name, value)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .spawn()
        .expect("a helper");
    let helper = Killed(helper);
    until("the helper's step runs", || sshd.path("ready").exists()).await;
    assert!(marked(&mark).len() >= 3 && sshd.path("staged").exists() && sockets(sshd.dir.path()).len() == 1);
    drop(helper);
    until("the step runs to its end", || sshd.path("ended").exists()).await;
    until("no process is left", || marked(&mark).is_empty()).await;
    until("no socket is left", || sockets(sshd.dir.path()).is_empty()).await;
    until("no staged file is left", || !sshd.path("staged").exists()).await;
    // Its record stays for who resumes, and its control folder goes with the next start.
    let spool = sshd.spool(&run);
    assert_eq!(std::fs::read_dir(&spool).expect("the claims").count(), 6);
    let (transport, _) = transport(&sshd);
    let folders = std::fs::read_dir(sshd.dir.path())
        .expect("a folder")
        .flatten()
        .filter(|e| e.path().is_dir() && e.file_name() != "home");
    assert_eq!(folders.count(), 1);
    drop(transport);
    std::fs::remove_dir_all(spool).expect("removed");
}
