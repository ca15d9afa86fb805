//! The suite over the local transport, in every shell that a host may have as its `/bin/sh`.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::time::Duration;

use refloat::base::ids::RunId;
use refloat::transport::local::LocalTransport;
use refloat::transport::ssh::TransportOptions;
use refloat::transport::{
    ClaimCleanup, HostCommand, LinkError, LockResult, LockTicket, Transport as _, TransportKind, UnitWork,
};

use super::{conformance, host, permit, spool, until};
use crate::support::tier;

async fn suite(tier_name: &str, shell: &str) {
    let program = shell.split(' ').next().expect("a program");
    let found = std::path::Path::new(program).exists().then_some(()).ok_or(format!("{program} is not here"));
    if !tier(tier_name, found) {
        return;
    }
    let options = TransportOptions::new(RunId::generate(), PathBuf::from("/nonexistent"));
    let run = options.run.clone();
    let link = LocalTransport::with_shell(options, shell).connect(&host(TransportKind::Local)).await.expect("a link");
    conformance::all(&*link).await;
    assert!(!spool(&run).exists(), "the claims are removed");
    locks(shell).await;
    copies(shell).await;
}

/// What a run has kept of what was there before outlives it, until another one ends there a week later.
async fn copies(shell: &str) {
    let home = tempfile::tempdir().expect("a folder");
    let shell = format!("/usr/bin/env HOME={} {shell}", home.path().display());
    let open = async |run: &str| {
        let options = TransportOptions::new(RunId::parse(run).expect("an id"), PathBuf::from("/nonexistent"));
        LocalTransport::with_shell(options, &shell).connect(&host(TransportKind::Local)).await.expect("a link")
    };
    let left = || {
        let runs = std::fs::read_dir(home.path().join(".refloat")).into_iter().flatten();
        let names =
            |path: PathBuf| std::fs::read_dir(path).expect("a folder").map(|file| file.expect("a file").file_name());
        let mut all: Vec<String> = runs
            .map(|run| run.expect("a run").path())
            .filter(|run| run.is_dir())
            .flat_map(names)
            .map(|name| name.to_string_lossy().rsplit('.').next().unwrap_or_default().to_owned())
            .collect();
        all.sort();
        all
    };
    let acts = async |run: &str, script: &str| {
        let link = open(run).await;
        let permit = permit(run);
        let ticket = LockTicket { token: format!("{run}.1"), owner: "ops".to_owned(), over: None };
        assert_eq!(link.lock(&ticket).await.expect("an answer"), LockResult::Taken);
        let work = UnitWork { kept: vec![*permit.key()], ..UnitWork::script(script) };
        assert_eq!(link.claim(&permit, &work, None).await.expect("an end").exit, 0);
        assert!(link.finish(ClaimCleanup::Leave).await);
    };
    acts("copiesone", "mkdir \"$refloat_kept\"; echo old >\"$refloat_kept/was\"").await;
    assert_eq!(left(), ["kept", "over"], "and no lock");
    // who has not acted there is nobody
    let ticket = LockTicket { token: "looks.1".to_owned(), owner: "ops".to_owned(), over: None };
    let looks = open("looks").await;
    assert_eq!(looks.lock(&ticket).await.expect("an answer"), LockResult::Taken);
    assert!(looks.finish(ClaimCleanup::Leave).await);
    assert_eq!(left(), ["kept", "over"]);
    let age = |run: &str, hours: u64| {
        let mark = std::fs::File::open(home.path().join(".refloat").join(run).join("over")).expect("a file");
        mark.set_modified(std::time::SystemTime::now() - std::time::Duration::from_hours(hours)).expect("its owner");
    };
    age("copiesone", 7 * 24 - 1);
    acts("copiestwo", "echo was >\"$refloat_kept\"").await;
    assert_eq!(left(), ["kept", "kept", "over", "over"]);
    age("copiesone", 7 * 24 + 1);
    acts("copiesthree", "true").await;
    assert_eq!(left(), ["kept", "over"]);
    assert!(!home.path().join(".refloat/copiesone").exists());
    age("copiestwo", 7 * 24 + 1);
    acts("copiesfour", "true").await;
    assert!(!home.path().join(".refloat").exists(), "{:?}", left());
}

/// At most one run changes a host, whatever its shell is.
async fn locks(shell: &str) {
    let home = tempfile::tempdir().expect("a folder");
    let lock = home.path().join(".refloat/lock");
    // a runner with a home of its own
    let shell = format!("/usr/bin/env HOME={} {shell}", home.path().display());
    let open = async |run: &str| {
        let options = TransportOptions::new(RunId::parse(run).expect("an id"), PathBuf::from("/nonexistent"));
        LocalTransport::with_shell(options, &shell).connect(&host(TransportKind::Local)).await.expect("a link")
    };
    let ticket = |token: &str, over: Option<&str>| LockTicket {
        token: token.to_owned(),
        owner: "it's  \"ops\"\nof $HOME".to_owned(),
        over: over.map(str::to_owned),
    };
    let one = open("one").await;
    let two = open("two").await;
    for _ in 0..2 {
        assert_eq!(one.lock(&ticket("one.1", None)).await.expect("an answer"), LockResult::Taken);
        let Ok(LockResult::Held(holder)) = two.lock(&ticket("two.1", Some("on"))).await else {
            panic!("two has it too")
        };
        assert_eq!((holder.run.as_str(), holder.owner.as_str()), ("one", "it's  \"ops\" of $HOME"));
        assert!(holder.since.is_some_and(|since| since < Duration::from_mins(1)), "{holder:?}");
    }
    assert_eq!(one.claim(&permit("lock one"), &UnitWork::script("exit 3"), None).await.expect("an end").exit, 3);
    // whoever takes it over is told what still runs, which ends as what it is
    let ready = home.path().join("ready");
    let go = home.path().join("go");
    let waits = format!("touch {}; until [ -e {} ]; do sleep 0.05; done; exit 4", ready.display(), go.display());
    let permit = permit("lock runs");
    let work = UnitWork::script(waits);
    let (done, ()) = tokio::join!(one.claim(&permit, &work, None), async {
        until("the step runs", || ready.exists()).await;
        let over = two.lock(&ticket("two.1", Some("one"))).await.expect("an answer");
        assert_eq!(over, LockResult::Over { run: "one".to_owned(), running: 1 });
        std::fs::write(&go, "").expect("a file");
    });
    assert_eq!(done.expect("an end").exit, 4);
    let again = one.claim(&permit, &work, None).await.expect("what was begun is told");
    assert_eq!(again.exit, 4);
    let refused = one.claim(&super::permit("lock late"), &UnitWork::script("exit 0"), None).await;
    assert!(matches!(&refused, Err(LinkError::NotStarted { reason }) if reason.contains("taken")), "{refused:?}");
    // the end of the one does not free the lock of the other
    assert!(one.finish(ClaimCleanup::Remove).await && lock.exists());
    // a later session of the run has it at once, an earlier one not
    assert_eq!(two.lock(&ticket("two.3", None)).await.expect("an answer"), LockResult::Taken);
    assert!(matches!(two.lock(&ticket("two.2", None)).await, Ok(LockResult::Held(_))));
    // nor does the end of an earlier one remove what the later one needs
    for claims in [ClaimCleanup::Remove, ClaimCleanup::Leave] {
        let earlier = open("two").await;
        let records = ["step", "step.kept"].map(|name| home.path().join(".refloat/two").join(name));
        for record in &records {
            std::fs::write(record, "").expect("a file");
        }
        earlier.holds("two.2");
        assert!(earlier.finish(claims).await && lock.exists() && records.iter().all(|record| record.exists()));
    }
    // of another boot
    let text = std::fs::read_to_string(&lock).expect("a lock");
    let mut words: Vec<&str> = text.split(' ').collect();
    words[1] = "another-boot.7";
    std::fs::write(&lock, words.join(" ")).expect("a lock");
    let three = open("three").await;
    let Ok(LockResult::Held(holder)) = three.lock(&ticket("three.1", None)).await else { panic!("three has it too") };
    assert_eq!((holder.run.as_str(), holder.since), ("two", None));
    // a line that nobody finished is nobody's
    std::fs::write(&lock, "two.3 boot 12").expect("a lock");
    assert_eq!(three.lock(&ticket("three.1", None)).await.expect("an answer"), LockResult::Taken);
    assert!(two.finish(ClaimCleanup::Keep).await && three.finish(ClaimCleanup::Free).await);
    assert!(!lock.exists() && home.path().join(".refloat/two").exists());
    // none can be taken on what cannot be written
    std::fs::remove_dir_all(home.path().join(".refloat")).expect("removed");
    std::fs::write(home.path().join(".refloat"), "in the way").expect("a file");
    let refused = open("four").await.lock(&ticket("four.1", None)).await;
    assert!(matches!(&refused, Err(LinkError::NotStarted { .. })), "{refused:?}");
}

#[tokio::test]
async fn removal_of_a_record_is_synced() {
    for (claims, has_backup) in [
        (ClaimCleanup::Remove, false),
        (ClaimCleanup::Leave, false),
        (ClaimCleanup::Leave, true),
        (ClaimCleanup::Hold, true),
    ] {
        let home = tempfile::tempdir().expect("a folder");
        let path = |name: &str| home.path().join(name);
        // it notes its folder only if the record is gone by then
        let sync = "#!/bin/sh\n[ -e ~/.refloat/one/record.json ] || realpath \"$2\" >>~/synced\n";
        std::fs::write(path("sync"), sync).expect("a file");
        std::fs::set_permissions(path("sync"), Permissions::from_mode(0o755)).expect("a program");
        let shell = format!("/usr/bin/env HOME={0} PATH={0}:/usr/bin:/bin /bin/sh", home.path().display());
        let options = TransportOptions::new(RunId::parse("one").expect("an id"), PathBuf::from("/nonexistent"));
        let link =
            LocalTransport::with_shell(options, &shell).connect(&host(TransportKind::Local)).await.expect("a link");
        let ticket = LockTicket { token: "one.1".to_owned(), owner: "ops".to_owned(), over: None };
        assert_eq!(link.lock(&ticket).await.expect("an answer"), LockResult::Taken);
        assert_eq!(link.claim(&permit("synced"), &UnitWork::script("true"), None).await.expect("an end").exit, 0);
        for name in ["record.json"].into_iter().chain(has_backup.then_some("step.kept")) {
            std::fs::write(path(".refloat/one").join(name), "").expect("a file");
        }
        assert!(link.finish(claims).await);
        let changed = [".refloat/one", ".refloat", ""].into_iter().find_map(|name| path(name).canonicalize().ok());
        let synced = std::fs::read_to_string(path("synced")).unwrap_or_default();
        assert_eq!(synced.lines().last().map(PathBuf::from), changed, "{claims:?}");
    }
}

#[tokio::test]
async fn dash() {
    suite("dash", "/usr/bin/dash").await;
}

#[tokio::test]
async fn bash() {
    suite("bash", "/usr/bin/bash").await;
}

#[tokio::test]
async fn busybox() {
    suite("busybox", "/usr/bin/busybox sh").await;
}

#[tokio::test]
async fn mksh() {
    suite("mksh", "/usr/bin/mksh").await;
}

#[tokio::test]
async fn scratch_goes_and_the_record_stays_when_the_controller_is_gone() {
    let dir = tempfile::tempdir().expect("a folder");
    let path = |name: &str| dir.path().join(name).display().to_string();
    let options = TransportOptions::new(RunId::generate(), PathBuf::from("/nonexistent"));
    let spool = spool(&options.run);
    let link = LocalTransport::new(options).connect(&host(TransportKind::Local)).await.expect("a link");
    let staged = path("sta ged");
    let go = path("go");
    let script = format!("echo x >'{staged}'; until [ -e {go} ]; do sleep 0.05; done; exit 6");
    let work = UnitWork { scratch: vec![staged.clone()], ..UnitWork::script(script) };
    let permit = permit("abandoned");
    {
        let claim = link.claim(&permit, &work, None);
        let exists = until("the step runs", || std::path::Path::new(&staged).exists());
        tokio::select! { _ = claim => panic!("it ended"), () = exists => {} }
    }
    drop(link);
    assert!(std::path::Path::new(&staged).exists(), "its step still runs");
    std::fs::write(&go, "").expect("a file");
    until("the staged file goes", || !std::path::Path::new(&staged).exists()).await;
    let record = std::fs::read_to_string(spool.join(permit.key().to_string())).expect("a record");
    assert!(record.lines().last().is_some_and(|line| line.starts_with("X 6 ") && line.ends_with(" .")), "{record}");
    std::fs::remove_dir_all(spool).expect("removed");
}

#[tokio::test]
async fn a_claimed_step_costs_few_processes() {
    for shell in ["/usr/bin/dash", "/usr/bin/bash", "/usr/bin/busybox sh"] {
        let found = std::path::Path::new("/usr/bin/strace").exists().then_some(()).ok_or("no strace".to_owned());
        if !tier("strace", found) {
            return;
        }
        let dir = tempfile::tempdir().expect("a folder");
        let mut forks = Vec::new();
        for steps in [0, 20] {
            let file = dir.path().join(steps.to_string());
            // without the filter, strace stops the shell at each byte that it reads of the runner
            let traced = format!(
                "/usr/bin/strace -f --seccomp-bpf -o {} -e trace=clone,fork,vfork,clone3 {shell}",
                file.display()
            );
            let mut host = host(TransportKind::Local);
            host.connect.shell = Some(shell.to_owned());
            let options = TransportOptions::new(RunId::generate(), PathBuf::from("/nonexistent"));
            let link = LocalTransport::with_shell(options, &traced).connect(&host).await.expect("a link");
            for n in 0..steps {
                let done = link.claim(&permit(&n.to_string()), &UnitWork::script("echo out; true"), None).await;
                assert_eq!(done.expect("an end").stdout, b"out\n");
            }
            link.finish(ClaimCleanup::Remove).await;
            drop(link);
            // strace has written everything when the runner's three processes are gone.
            let ended =
                || std::fs::read_to_string(&file).unwrap_or_default().matches("+++ exited").count() >= 3 + steps;
            until("the runner ends", ended).await;
            let trace = std::fs::read_to_string(&file).expect("a trace");
            let forked = |l: &&str| l.contains(" = ") && ["clone", "fork"].iter().any(|call| l.contains(call));
            forks.push(trace.lines().filter(forked).count());
        }
        let twenty = forks[1] - forks[0];
        assert!((20..=80).contains(&twenty), "{shell}: {forks:?}");
    }
}

#[tokio::test]
async fn work_as_another_user() {
    let root = rustix::process::geteuid().is_root();
    let sudo = std::process::Command::new("sudo").args(["-n", "-u", "nobody", "--", "true"]).output();
    let works = root && sudo.is_ok_and(|done| done.status.success());
    if !tier("sudo", works.then_some(()).ok_or("no sudo to nobody".to_owned())) {
        return;
    }
    let options = TransportOptions::new(RunId::generate(), PathBuf::from("/nonexistent"));
    let run = options.run.clone();
    let transport = LocalTransport::new(options);
    let link = transport.connect(&host(TransportKind::Local)).await.expect("a link");
    let as_user = |user: &str, script: &str| {
        UnitWork::from(HostCommand { user: Some(user.to_owned()), ..HostCommand::script(script) })
    };
    for (user, expected) in [("nobody", "nobody\n"), ("root", "root\n")] {
        let ask = HostCommand { user: Some(user.to_owned()), ..HostCommand::script("id -un") };
        assert_eq!(link.ask(&ask).await.expect("an answer").stdout, expected.as_bytes());
        let done = link.claim(&permit(user), &as_user(user, "id -un"), None).await.expect("an end");
        assert_eq!(done.stdout, expected.as_bytes());
    }
    // whoever took the host over has taken it from all of them
    let ticket = |token: &str, over: Option<&str>| LockTicket {
        token: token.to_owned(),
        owner: "ops".to_owned(),
        over: over.map(str::to_owned),
    };
    let thief = transport.connect(&host(TransportKind::Local)).await.expect("a link");
    assert_eq!(link.lock(&ticket("mine.1", None)).await.expect("an answer"), LockResult::Taken);
    assert_eq!(link.claim(&permit("locked"), &as_user("nobody", "true"), None).await.expect("an end").exit, 0);
    let over = thief.lock(&ticket("other.1", Some("mine"))).await.expect("an answer");
    assert!(matches!(over, LockResult::Over { .. }), "{over:?}");
    for user in ["nobody", "root"] {
        let refused = link.claim(&permit(&format!("late {user}")), &as_user(user, "true"), None).await;
        assert!(matches!(&refused, Err(LinkError::NotStarted { .. })), "{user}: {refused:?}");
    }
    assert_eq!(
        link.lock(&ticket("mine.1", Some("other"))).await.expect("an answer"),
        LockResult::Over { run: "other".to_owned(), running: 0 }
    );
    let big = link.claim(&permit("big"), &as_user("nobody", "head -c 100000 /dev/zero"), None).await.expect("an end");
    assert_eq!(big.stdout.len(), 100_000);
    // A step of another user is cancelled by a runner of that user, also over a link that did not start it.
    let dir = tempfile::tempdir_in("/var/tmp").expect("a folder");
    std::fs::set_permissions(dir.path(), std::os::unix::fs::PermissionsExt::from_mode(0o777)).expect("a mode");
    let file = dir.path().join("runs");
    let key = permit("cancelled");
    let work = as_user("nobody", &format!("touch {}; sleep 1000", file.display()));
    let other = transport.connect(&host(TransportKind::Local)).await.expect("a link");
    let (done, ()) = tokio::join!(link.claim(&key, &work, None), async {
        until("the step runs", || file.exists()).await;
        other.worked_as(Some("nobody"));
        other.cancel(key.key(), std::time::Duration::from_secs(5)).await.expect("nothing is left");
    });
    assert_eq!(done.expect("an end").exit, 143);
    let refused = link.claim(&permit("no such user"), &as_user("no-such-user", "true"), None).await;
    assert!(
        matches!(&refused, Err(LinkError::SudoRefused { stderr, .. }) if stderr.contains("no-such-user")),
        "{refused:?}"
    );
    other.finish(ClaimCleanup::Keep).await;
    link.finish(ClaimCleanup::Remove).await;
    assert!(!spool(&run).exists());
    assert!(!std::path::Path::new("/var/tmp/.refloat-65534").join(run.as_str()).exists());
}

/// Somebody else's line is half written, and goes while it is waited for. Who would then put another file in the place of
/// its own lock could undo a takeover that came in between.
#[tokio::test]
async fn a_lock_that_is_ours_is_not_put_there_again() {
    use std::os::unix::fs::PermissionsExt;
    let home = tempfile::tempdir().expect("a folder");
    let [lock, waited, moved] = [".refloat/lock", "waited", "moved"].map(|name| home.path().join(name));
    std::fs::create_dir(home.path().join(".refloat")).expect("a folder");
    std::fs::write(&lock, "other.1 boot").expect("a file");
    for (name, text) in [
        ("sleep", format!("rm -f {}; touch {}", lock.display(), waited.display())),
        ("mv", format!("touch {}; exec /bin/mv \"$@\"", moved.display())),
    ] {
        let program = home.path().join(name);
        std::fs::write(&program, format!("#!/bin/sh\n{text}\n")).expect("a file");
        std::fs::set_permissions(&program, PermissionsExt::from_mode(0o700)).expect("a program");
    }
    let mut host = host(TransportKind::Local);
    host.connect.path = Some(format!("{}:/usr/bin:/bin", home.path().display()));
    let options = TransportOptions::new(RunId::generate(), PathBuf::from("/nonexistent"));
    let token = format!("{}.1", options.run);
    let shell = format!("/usr/bin/env HOME={} /bin/sh", home.path().display());
    let link = LocalTransport::with_shell(options, &shell).connect(&host).await.expect("a link");
    let ticket = LockTicket { token, owner: "ops".to_owned(), over: None };
    assert_eq!(link.lock(&ticket).await.expect("an answer"), LockResult::Taken);
    assert!(waited.exists() && !moved.exists());
    link.finish(ClaimCleanup::Remove).await;
}

#[tokio::test]
async fn a_request_that_is_cut_anywhere_starts_nothing() {
    const RUNNER: &str = include_str!("../../src/transport/assets/runner.sh");
    use std::io::{BufRead as _, Write as _};
    let dir = tempfile::tempdir().expect("a folder");
    let effect = dir.path().join("effect");
    let script = format!("touch {}", effect.display());
    let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").expect("a boot id");
    let first = std::fs::read_to_string("/proc/1/stat").expect("the first process");
    let began = first.rsplit(") ").next().and_then(|rest| rest.split(' ').nth(19)).expect("its start");
    let boot = format!("{}.{began}", boot.trim());
    let request = |script: &str| {
        let text = script.replace('\n', "'$_nl'");
        let length = script.len();
        let body = format!("{{ _B='{text}' _I='input' _W='W /nowhere/at all'$_nl _end='1 {length} 5'; return; }}\n");
        format!("run 1 key {boot} 0 500 1 1 {} 0\n{body}", body.len())
    };
    let send = |shell: &str, request: &str| {
        let mut child = std::process::Command::new(shell)
            .arg("-s")
            .env("HOME", dir.path())
            .stdin(std::process::Stdio::piped())
            .stdout(std::process::Stdio::piped())
            .spawn()
            .expect("a shell");
        let mut input = child.stdin.take().expect("its input");
        input.write_all(format!("set -- nonce cut /bin/sh ''\n{RUNNER}").as_bytes()).expect("written");
        let mut output = std::io::BufReader::new(child.stdout.take().expect("its output"));
        output.read_line(&mut String::new()).expect("its greeting");
        input.write_all(request.as_bytes()).expect("written");
        drop(input);
        child.wait().expect("its end");
    };
    let short = request(&format!(":\n{script}; :"));
    let long = request(&format!("{script}\n#{}\n\n", "x".repeat(9000)));
    // dash parses the pipe itself, and bash reads from it first
    for shell in ["/bin/sh", "/bin/bash"] {
        let cuts = (0..short.len() - 1).step_by(3).chain([short.len() - 2]).map(|cut| short[..cut].to_owned());
        let long_cuts =
            [200, 8500].into_iter().chain(long.len() - 12..long.len() - 1).map(|cut| long[..cut].to_owned());
        let gaps = [short.replace("{ _B=':'$_nl'", ""), long.replacen("xx", "", 1)];
        for torn in cuts.chain(long_cuts).chain(gaps) {
            send(shell, &torn);
            assert!(!effect.exists(), "{shell}: {torn}");
        }
        for whole in [&short, &long] {
            send(shell, whole);
            std::fs::remove_file(&effect).expect("whole, it is done");
            std::fs::remove_dir_all(dir.path().join(".refloat")).expect("its claim");
        }
    }
}

#[tokio::test]
async fn long_requests_arrive_whole_with_any_dd() {
    let dir = tempfile::tempdir().expect("a folder");
    let greedy = "#!/bin/sh\n[ $1 = --version ] && echo 'dd (uutils coreutils) 0.0.17' || /bin/head -n 1";
    std::fs::write(dir.path().join("dd"), greedy).expect("a file");
    std::fs::set_permissions(dir.path().join("dd"), std::os::unix::fs::PermissionsExt::from_mode(0o755))
        .expect("a mode");
    let paths = [None, Some("/nowhere".to_owned()), Some(dir.path().display().to_string())];
    for (shell, path) in paths.map(|path| ("/bin/bash", path)).into_iter().chain([("/bin/sh", None)]) {
        let mut host = host(TransportKind::Local);
        host.connect.path = path;
        let options = TransportOptions::new(RunId::generate(), PathBuf::from("/nonexistent"));
        let link = LocalTransport::with_shell(options, shell).connect(&host).await.expect("a link");
        let text = format!("{}\n\n.\n", "é. \\\n".repeat(3000));
        let ask = HostCommand {
            stdin: text.repeat(4).into(),
            ..HostCommand::script(format!("printf %s '{text}'; /bin/cat\n\n"))
        };
        assert_eq!(link.ask(&ask).await.expect("an answer").stdout, text.repeat(5).as_bytes());
        link.finish(ClaimCleanup::Remove).await;
    }
}

#[tokio::test]
async fn what_is_sent_behind_a_lock_is_answered_once_or_passed_over() {
    let dir = tempfile::tempdir().expect("a folder");
    let options = TransportOptions::new(RunId::generate(), PathBuf::from("/nonexistent"));
    let ticket = LockTicket { token: format!("{}.1", options.run), owner: "ops".to_owned(), over: None };
    let shell = format!("env HOME={} /bin/sh", dir.path().display());
    let link = LocalTransport::with_shell(options, &shell).connect(&host(TransportKind::Local)).await.expect("a link");
    let counted = HostCommand::script("echo >>~/asked; wc -l <~/asked; echo said >&2");
    link.lock_ahead(&ticket, &counted).await.expect("an answer");
    assert!(dir.path().join(".refloat/lock").exists());
    let answer = link.ask(&counted).await.expect("an answer");
    assert_eq!((answer.stdout.as_slice(), answer.stderr.as_slice()), (&b"1\n"[..], &b"said\n"[..]));
    link.lock_ahead(&ticket, &counted).await.expect("an answer");
    assert_eq!(link.ask(&HostCommand::script("echo other")).await.expect("an answer").stdout, b"other\n");
    assert_eq!(link.lock(&ticket).await.expect("an answer"), LockResult::Taken);
    link.lock_ahead(&ticket, &counted).await.expect("an answer");
    assert!(link.finish(ClaimCleanup::Remove).await);
    assert!(!dir.path().join(".refloat").exists());
}

#[tokio::test]
async fn a_lost_supervisor_makes_the_outcome_unknown_and_secrets_are_nowhere() {
    let dir = tempfile::tempdir().expect("a folder");
    let ready = dir.path().join("ready");
    let options = TransportOptions::new(RunId::generate(), PathBuf::from("/nonexistent"));
    let spool = spool(&options.run);
    let transport = LocalTransport::new(options);
    let secret = format!("secret-{}", RunId::generate());
    let env = vec![("TOKEN".to_owned(), secrecy::SecretString::from(secret.as_str()))];
    let work =
        UnitWork::from(HostCommand { env, ..HostCommand::script(format!("touch {}; sleep 1000", ready.display())) });
    let permit = permit("supervised");
    let link = transport.connect(&host(TransportKind::Local)).await.expect("a link");
    let record = spool.join(permit.key().to_string());
    let (lost, ()) = tokio::join!(link.claim(&permit, &work, None), async {
        until("the step runs", || ready.exists()).await;
        let has = |bytes: Vec<u8>| bytes.windows(secret.len()).any(|w| w == secret.as_bytes());
        for entry in std::fs::read_dir("/proc").expect("/proc").flatten() {
            assert!(!has(std::fs::read(entry.path().join("cmdline")).unwrap_or_default()), "{:?}", entry.path());
        }
        for entry in std::fs::read_dir(&spool).expect("the claims").flatten() {
            assert!(!has(std::fs::read(entry.path()).expect("a file")), "{:?}", entry.path());
        }
        let record = std::fs::read_to_string(&record).expect("a record");
        let supervisor = record.split(' ').nth(1).expect("a pid").to_owned();
        assert!(std::process::Command::new("kill").args(["-9", &supervisor]).status().expect("kill").success());
    });
    assert!(matches!(lost, Err(LinkError::Lost { .. })), "{lost:?}");
    let other = transport.connect(&host(TransportKind::Local)).await.expect("a link");
    let unknown = other.claim(&permit, &work, None).await;
    let Err(LinkError::Unknown { reason, begun: true, .. }) = &unknown else { panic!("{unknown:?}") };
    assert!(reason.contains("was killed") && reason.contains("still run"), "{reason}");
    // Its group is still there, and can still be ended.
    other.cancel(permit.key(), std::time::Duration::from_secs(5)).await.expect("nothing is left");
    let group = std::fs::read_to_string(&record).expect("a record");
    let group = group.lines().find_map(|line| line.strip_prefix("R ")?.strip_suffix(" .").map(str::to_owned));
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", group.expect("a group"))).unwrap_or_default();
    assert!(stat.is_empty() || stat.contains(") Z "), "{stat}");
    other.finish(ClaimCleanup::Remove).await;
}

#[tokio::test]
async fn requests_without_a_shell_all_fail() {
    let folder = tempfile::tempdir().unwrap();
    let once = folder.path().join("once");
    std::fs::write(&once, r#"mkdir "$0.used" && exec /bin/sh "$@""#).unwrap();
    let options = TransportOptions::new(RunId::generate(), PathBuf::from("/nonexistent"));
    let transport = LocalTransport::with_shell(options, &format!("/bin/sh {}", once.display()));
    let link = transport.connect(&host(TransportKind::Local)).await.unwrap();
    let ask = HostCommand { script: "sleep 1".into(), ..HostCommand::default() };
    // an abandoned request ends the only runner
    assert!(futures_util::FutureExt::now_or_never(link.look().ask(&ask)).is_none());
    let all = futures_util::future::join_all((0..5).map(|_| link.look().ask(&ask)));
    let all = tokio::time::timeout(Duration::from_secs(30), all).await.expect("they wait for each other");
    assert!(all.iter().all(|it| matches!(it, Err(LinkError::Channel { .. }))), "{all:?}");
}
