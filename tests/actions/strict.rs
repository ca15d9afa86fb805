//! The shell stops at a failure, in each shell that a host may have, and lets conditions pass.

use std::fmt::Write as _;
use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;

use super::Bench;
use crate::support::{Capture as _, tier};

/// The shells of this machine. dash stands for those without `pipefail`.
fn shells(bench: &Bench) -> Vec<String> {
    let mut all = vec!["dash".to_owned(), "bash".to_owned()];
    if tier("busybox", fs::metadata("/usr/bin/busybox").map(drop).map_err(|error| format!("busybox: {error}"))) {
        symlink("/usr/bin/busybox", bench.beside("ash")).expect("a link");
        all.push(bench.beside("ash").display().to_string());
    }
    all
}

/// Runs each script in each shell, and asserts its output, followed by `!` if its step has failed.
fn assert_prints(shells: impl FnOnce(&Bench) -> Vec<String>, rows: &[(&str, &str)]) {
    let bench = Bench::new();
    let shells = shells(&bench);
    let all: Vec<_> = shells.iter().flat_map(|shell| rows.iter().map(move |row| (shell, row))).collect();
    let mut steps = String::new();
    for (n, (shell, (script, _))) in all.iter().enumerate() {
        let command = format!("exec >OUT/{n}\n{script}");
        let run = format!("{{ shell: {shell}, command: {command:?} }}");
        let _ = writeln!(steps, "  - {{ id: s{n}, hosts: a, cwd: OUT, on_failure: continue, undo: none, run: {run} }}");
    }
    let ran = bench.run(&steps);
    let outcomes: Vec<_> = ran.events("unit_ended").map(|event| event["reason"].as_str()).collect();
    assert_eq!(outcomes.len(), all.len(), "{}", ran.shown);
    let mut wrong = Vec::new();
    for (n, ((shell, (script, expected)), reason)) in all.iter().zip(outcomes).enumerate() {
        let printed = fs::read_to_string(bench.out(&n.to_string())).unwrap_or_default();
        let found = printed.split_whitespace().collect::<Vec<_>>().join(" ") + if reason.is_some() { "!" } else { "" };
        if found != *expected {
            wrong.push(format!("{shell}: {script}: `{found}`, {reason:?}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn unset_variable_is_an_error() {
    assert_prints(
        shells,
        &[
            ("OLD_RELEASE=41; echo /srv/$OLD_RELASE", "!"),
            ("echo /srv/$NONE | cat; echo on", "!"),
            ("echo /srv/$(echo $NONE)", "!"),
            ("echo a${NONE:-} \"$@\"", "a"),
            ("set +u; echo a$NONE", "a"),
            ("# plain sh: an old script\necho a$NONE; false | cat; echo on", "a on"),
        ],
    );
}

#[test]
fn pipe_fails_with_any_member_but_not_by_sigpipe() {
    assert_prints(
        shells,
        &[
            ("cat missing | gzip >backup; echo on", "!"),
            ("echo a | cat missing | sort", "!"),
            ("n=$(cat missing | wc -l); echo $n", "!"),
            ("n=$(grep a /dev/null | wc -l); echo $n", "0"),
            ("n=$(grep a missing | wc -l); echo $n", "!"),
            ("n=$(grep a /dev/null | sort -u | wc -l); echo $n", "0"),
            ("seq 300000 | xargs -n 9999 echo | head -n 1 | cut -c 1; echo on", "1 on"),
            ("if cat missing | grep -q a; then echo found; else echo none; fi", "none"),
            ("n=`cat missing | wc -l`; echo $n", "!"),
            ("f() { cat missing | sort; echo no; }; f", "!"),
            ("{ cat missing; echo no; } | cat; echo on", "!"),
            ("for f in missing; do cat $f; done |\n  # sorted\n  sort; echo on", "!"),
            ("cat missing | head -n 1; echo on", "!"),
            ("sh -c 'kill -KILL $$' | cat; echo on", "!"),
            ("cat missing | sort || echo caught", "caught"),
            ("set +e; sh -c 'exit 7' | cat; echo $?", "7"),
            ("seq 300000 | sort -n | head -n 1; echo on", "1 on"),
            ("n=$(yes | cat | head -n 1); echo $n", "y"),
            ("echo $(($(seq 300000 | cat | head -n 1) + 1))", "2"),
            ("if seq 300000 | cat | grep -q 1; then echo found; fi", "found"),
            ("while :; do echo ä; done | head -n 1", "ä"),
            ("cat <<END | tr a b\na | c\nEND\necho on", "b | c on"),
            ("for f in / missing; do [ -e $f ] && echo $f; done | sort; echo on", "/ on"),
            ("echo \"$(cat <<END | tr a b\na\nEND\n)\"", "b"),
            ("case b in a|b) ls -d / | cat ;; esac", "/"),
            ("ls -d / 2>&1 | (cat) | while read -r line; do echo \"$line\"; done", "/"),
        ],
    );
}

#[test]
fn failure_before_and_stops_unless_it_is_a_condition() {
    assert_prints(
        shells,
        &[
            ("cp missing b && sync\necho on", "!"),
            ("cp missing b&&sync; echo on", "!"),
            ("[ -d / ] && cp missing b && echo no\necho on", "!"),
            ("cd missing &&\n  echo no # why\necho on", "!"),
            ("test -d missing || mkdir no/way && echo no\necho on", "!"),
            ("for f in missing /dev/null; do cat $f && echo $f; done", "!"),
            ("if true; then cp missing b && sync; fi; echo on", "!"),
            ("f() { cp missing b && sync; echo no; }; f", "!"),
            ("grep -v a missing >new && mv new b\necho on", "!"),
            ("cat missing | gzip >b && sync\necho on", "!"),
            ("cat <<END >no/way && sync\na\nEND\necho on", "!"),
            ("[ -f missing ] && echo no\necho on", "on"),
            ("cd / && [ -f missing ] && echo no\necho on", "on"),
            ("echo a | grep -q b && echo no\n! true && echo no\necho on", "on"),
            ("command -v missing >/dev/null && echo no\nls missing >/dev/null 2>&1 && echo no\necho on", "on"),
            ("is_up() { test -e missing; }; dry=false\nis_up && echo no\n$dry && echo no\necho on", "on"),
            ("for f in missing /dev/null; do cat $f && break; done; echo $f", "/dev/null"),
            ("cp missing b && echo no || echo caught\necho on", "caught on"),
            ("if cp missing b && sync; then echo no; fi; echo on", "on"),
            ("set +e; cp missing b && sync\necho on", "on"),
            ("echo a && echo b && echo c\necho on", "a b c on"),
        ],
    );
}

#[test]
fn failed_substitution_stops_its_command() {
    assert_prints(
        shells,
        &[
            ("echo releases/$(cat missing)", "!"),
            ("ls -d \"/`cat missing`\"", "!"),
            ("ls -d /$(grep a /dev/null)", "!"),
            ("ls -d /$(cat missing 2>/dev/null)", "!"),
            ("echo $(cd missing; pwd)", "!"),
            ("echo $(echo $(cat missing))", "!"),
            ("export A=$(cat missing); echo on", "!"),
            ("f() { local a=$(cat missing); echo no; }; f", "!"),
            ("a=$(cat missing)/$(echo b); echo on", "!"),
            ("echo a >b$(cat missing); echo on", "!"),
            ("for f in $(cat missing); do :; done; echo on", "!"),
            ("if [ \"$(cat missing | wc -l)\" = 0 ]; then echo empty; else echo full; fi", "!"),
            ("[ \"$(cat missing | grep -c a)\" = 0 ] && echo empty\necho on", "!"),
            ("ls -d /$(cat missing) || echo caught", "caught"),
            ("echo a$(cat missing || true)", "a"),
            ("ls -d $([ -e missing ] && echo -l) /", "/"),
            ("ls -d /$([ -e / ] && cat missing)", "!"),
            ("set +e; echo a$(cat missing); false; echo on", "a on"),
            ("[ -z \"$(grep a /dev/null)\" ] && [ -z \"$(cat missing 2>/dev/null)\" ] && echo none", "none"),
            ("echo \"$(ls -d / | grep -c a) found\"", "0 found"),
            ("until [ \"$(cat flag$$)\" = up ]; do echo up >flag$$; done; echo on", "on"),
            ("a=1; echo ${a:-$(cat missing)}; a=2 b=$(echo $a) c=$(echo 3); echo $b", "1 2"),
            ("printf '[%s]' $(echo a b) \"$(echo c d)\" x$(true)y", "[a][b][c d][xy]"),
            ("echo $(echo a); false; echo no", "a!"),
            ("say() { echo \"$1\"; }; say \"$(grep -c a /dev/null) found\"", "0 found"),
            ("say() { echo \"$1\"; }; say \"$(grep -c a missing) found\"", "!"),
            ("echo old >f$$; trap 'cat f$$' EXIT\ncat >f$$ <<END\nit's $(cat missing)\nEND\necho on", "old!"),
            ("tr a b <<END\n`cat missing`\nEND\necho on", "!"),
            (
                "cat <<END | tr a b\n\"$(echo 'a)')\" \\$(no) ${x:-$(echo c)} $((1 + 1))\nEND\necho on",
                "\"b)\" $(no) c 2 on",
            ),
            ("cat <<END; cat <<END\n$(echo a)\nEND\n$(echo b\necho c)\nEND", "a b c"),
            ("cat <<'END'\n$(no)\nEND", "$(no)"),
            ("cat <<END\nfound: $(grep a /dev/null)\nEND", "found:"),
            ("while read -r a; do echo $a; done <<END\n$(seq 2)\nEND", "1 2"),
        ],
    );
}

#[test]
fn function_whose_code_is_asked_for_returns_at_a_failure() {
    assert_prints(
        shells,
        &[
            ("save() { cat missing | gzip >b; echo saved; }\nsave || exit 1\necho on", "!"),
            ("save() { cp missing b; echo saved; }; save && echo deleted\necho on", "!"),
            ("save() { cp missing b && sync; echo saved; }; if save; then echo no; else echo caught; fi", "caught"),
            (
                "save() { for f in missing; do cp $f b; done; echo no; }; all() { save; echo no; }; all || echo caught",
                "caught",
            ),
            ("save() { cat missing >b; test -e b; }; save || echo caught", "caught"),
            ("save() { [ -e missing ] && echo no; ! true; cp missing b || :; echo a; }; save || echo no", "a"),
            ("save() { cp missing b; echo $?; }; save || echo no", "1"),
            ("save() { set +e; cp missing b; echo a; }; save || echo no", "a"),
            ("clean() { rm missing; echo a; }; clean || true", "a"),
            ("is_gone() { seen=$(cat missing); [ -z \"$seen\" ]; }; if is_gone; then echo gone; fi", "gone"),
        ],
    );
}

#[test]
fn failure_says_what_to_write() {
    for (script, words) in [
        ("grep a /dev/null | sort", "|| true; }"),
        ("cat missing | sort", "cat failed with exit 1 in a pipe"),
        ("mkdir / 2>/dev/null && echo made; echo on", "mkdir failed with exit 1 before && (for a condition, write if)"),
        ("echo $NONE", "${NAME:-}"),
    ] {
        Bench::new().run(&format!("  - {{ hosts: a, run: {script:?} }}\n")).failed(words);
    }
}

#[test]
fn syntax_of_bash_is_kept() {
    assert_prints(
        |_| vec!["bash".to_owned()],
        &[
            ("[[ -d missing && $(cat missing) ]] && echo no\n(( 1 > 2 )) && echo no\necho on", "on"),
            ("[[ b =~ (a|b) ]] && ls -d / |& cat", "/"),
            ("all=($(yes | cat | head -n 2) z); echo \"${all[@]}\"", "y y z"),
            ("function f { cp missing b &>/dev/null && sync; echo no; }; f", "!"),
            ("while read -r a; do cat $a && sync; done < <(echo missing); echo on", "!"),
            ("for ((i = 0; i < 2; i++)); do echo $i | cat; done; echo a$(</dev/null)", "0 1 a"),
        ],
    );
}

#[test]
fn bash_in_the_place_of_dash_acts_like_it() {
    assert_prints(
        |_| vec!["dash".to_owned()],
        &[
            (r"echo 'a\tb\x41\\u' -n | cat | tr '\t' _; echo -n c; echo -E d", r"a_b\x41\u -n c-E d"),
            ("UID=5 GROUPS=6; ls -d / | cat; echo $UID $GROUPS a={b,c}", "/ 5 6 a={b,c}"),
            ("echo ${BASH_VERSION:+bash} | cat; echo on", "on"),
        ],
    );
}

#[test]
fn every_kind_of_step_is_strict_but_a_look() {
    let bench = Bench::new();
    bench.env.write("sh.sh", "#!/bin/sh\ncat missing | sort\n");
    bench.env.write("bash.sh", "#!/bin/bash\ncat missing | sort\n");
    let count = "{ command: cat missing | wc -l, parse: int, that: result.value == 0 }";
    for step in [
        "run: { script: sh.sh }".to_owned(),
        "run: { script: bash.sh }".to_owned(),
        "run: { command: 'sh -c \"exit 1\" | grep -v a', ok_codes: [ 0, 1 ] }".to_owned(),
        "run: { command: 'cat missing && echo a; echo b', ok_codes: [ 0, 1 ] }".to_owned(),
        "run: { command: 'echo $NONE', ok_codes: [ 0, 1, 2 ] }".to_owned(),
        "gather: { a: { command: { script: sh.sh } } }".to_owned(),
        "require: { command: 'sh -c \"exit 1\" | wc -l', parse: int, that: result.value == 0 }".to_owned(),
        "require: { command: 'test \"$(cat missing | wc -l)\" = 0' }".to_owned(),
        "require: { command: '! cat missing | grep -q a' }".to_owned(),
        "require: { command: 'if cat missing | grep -q a; then exit 1; fi' }".to_owned(),
        "require: { command: 'cat missing | grep -q a && echo a || echo b', that: result.value == 'b' }".to_owned(),
        "require: { command: cat missing | grep -q a, that: result.exit == 1 }".to_owned(),
        format!("run: 'true', verify: {count}"),
        format!("run: 'false', done_when: {count}"),
        "wait: { within: 1s, until: { command: cat missing | sort } }".to_owned(),
    ] {
        let ran = bench.run(&format!("  - {{ id: it, hosts: controller, {step} }}\n"));
        assert!(matches!(ran.code, Some(1 | 4)), "{step}: {}", ran.shown);
    }
    for step in [
        "look: 'echo a$NONE; false | cat'",
        "require: { command: grep a /dev/null | wc -l, parse: int, that: result.value == 0 }",
        "require: { command: '! ls -d / | grep -q a' }",
    ] {
        let ran = Bench::new().run(&format!("  - {{ id: it, hosts: controller, {step} }}\n"));
        assert_eq!(ran.code, Some(0), "{step}: {}", ran.shown);
    }
}

#[test]
fn undo_is_strict() {
    let bench = Bench::new();
    let ran = bench.run("  - { id: it, hosts: a, run: 'true', undo: [ run: 'cat missing | sort; touch OUT/on' ] }\n");
    assert_ne!(bench.undo(&ran).code, Some(0));
    assert!(!bench.out("on").exists());
}

#[test]
fn pipe_is_refused_where_no_shell_has_pipefail() {
    let bench = Bench::new();
    let bin = bench.env.mkdir("bin");
    for entry in fs::read_dir("/usr/bin").expect("programs").flatten().filter(|entry| entry.file_name() != "bash") {
        symlink(entry.path(), bin.join(entry.file_name())).expect("a link");
    }
    let connect = format!("{{ via: local, shell: /bin/dash, path: {} }}", bin.display());
    bench.env.write("inventory.yaml", &format!("inventory: test\nhosts: {{ a: {{ connect: {connect} }} }}\n"));
    let steps =
        |second: &str| format!("  - {{ id: a, hosts: a, run: touch OUT/first }}\n  - {{ hosts: a, {second} }}\n");
    for second in ["run: ls / | sort", "require: { command: ls / | sort }", "run: 'true', undo: [ run: ls / | sort ]"] {
        let checked = bench.check(&steps(second));
        assert!(checked.code != Some(0) && checked.all().contains("pipefail"), "{second}: {checked:?}");
        bench.run(&steps(second)).failed("has no pipefail");
        assert!(!bench.out("first").exists(), "{second}");
    }
    for second in
        ["run: 'all=$(ls /); echo \"$all\" | sort'", "run: \"ls / | sort # plain sh: any\"", "look: ls / | sort"]
    {
        let ran = bench.run(&steps(second));
        assert_eq!(ran.code, Some(0), "{second}: {}", ran.shown);
    }
}

#[test]
fn plan_of_an_earlier_release_keeps_its_rules() {
    let plan = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/plan-of-format-2.json");
    let bench = Bench::new();
    let ran = bench.env.refloat(&["run", "--plan", &plan.display().to_string()]);
    assert_eq!(ran.code, Some(0), "{ran:?}");
    let undone = bench.env.refloat(&["undo", "@1", "--yes"]);
    assert_eq!(undone.code, Some(0), "{undone:?}");
}

#[test]
fn command_gets_no_looser_umask_than_its_login() {
    for (login, expected) in [("077", 0o600), ("027", 0o640), ("002", 0o644)] {
        let bench = Bench::new();
        let steps = "  - { hosts: a, run: touch OUT/text }\n  - { hosts: controller, run: [ touch, OUT/words ] }\n  \
                     - { hosts: a, gather: { a: { command: touch OUT/probe } } }\n  \
                     - { hosts: a, run: ls / | tee OUT/pipe }\n";
        bench.plan(steps);
        let with_umask = format!("umask {login}; exec \"$0\" \"$@\"");
        let ran = bench.env.behind(&["sh", "-c", &with_umask], &["run", "book.yaml", "-i", "inventory.yaml"]).capture();
        assert_eq!(ran.code, Some(0), "{ran:?}");
        for name in ["text", "words", "probe", "pipe"] {
            let mode = fs::metadata(bench.out(name)).expect("a file").permissions().mode();
            assert_eq!(mode & 0o777, expected, "{login}: {name}");
        }
    }
}

#[test]
fn env_refuses_what_only_a_shell_would_expand() {
    let bench = Bench::new();
    let step = |value: &str| format!("  - {{ hosts: a, env: {{ TO: '{value}' }}, run: 'echo \"$TO\" >OUT/to' }}\n");
    for value in ["$HOME/backups", "~/backups", "/opt/bin:${PATH}"] {
        bench.run(&step(value)).failed("is not expanded in `env`");
    }
    assert_eq!(bench.run(&step(r#"{{"$HOME"}}/a"#)).code, Some(0));
    assert_eq!(bench.env.read("out/to"), "$HOME/a\n");
}
