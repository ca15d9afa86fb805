//! Scripts in languages other than shell. Perl and awk are the examples, since every Debian has them.

use super::Bench;
use crate::support::{Capture as _, tier};

const INLINE: &str = r#"  - id: it
    hosts: a
    env: { TMPDIR: OUT, WORD: "it's" }
    run:
      args: [ "a b", "$(x) '{{host.name}}" ]
      stdin: in
      command: |
        #!/usr/bin/env perl
        my %map = %{{ key => 'it\'s "é"' }};
        print join("|", @ARGV, <STDIN>, $ENV{WORD}, $map{key});
  - { id: told, note: '{{outputs.it.value}}' }
"#;

const PRINTED: &str = "a b|$(x) 'a|in|it's|it's \"é\"";

#[test]
fn a_script_in_place_gets_arguments_input_and_variables() {
    let bench = Bench::new();
    bench.check(INLINE).is(0, "my %map");
    let ran = bench.run(INLINE);
    ran.well(&["changed", "ok"]);
    assert_eq!(ran.notes(), [PRINTED]);
    assert_eq!(std::fs::read_dir(bench.out("")).expect("a folder").count(), 0, "its file is gone");
    bench.run(&INLINE.replace("print", "exit 7; print")).failed("a: exit 7\"");
    bench.run(&INLINE.replace("@ARGV", "{{host.name}}")).failed("a value cannot be inserted into a script");
}

#[test]
fn a_probe_runs_a_script_that_was_saved_on_windows() {
    let bench = Bench::new();
    bench.env.write("sum.awk", "\u{feff}#!/usr/bin/awk -f\r\n{ print $1 + $2 }\r\n");
    let steps = "  - { id: it, hosts: a, require: { command: { script: sum.awk, stdin: 1 2 }, matches: '^3' } }\n";
    bench.run(steps).well(&["ok"]);
}

#[test]
fn a_missing_interpreter_is_found_before_the_first_change() {
    let bench = Bench::new();
    bench.env.write("x.rb", "#!/usr/bin/env no-such-ruby\nputs 1\n");
    for body in ["run: { script: x.rb }", "gather: { x: { command: \"#!/usr/bin/env no-such-ruby\\nputs 1\" } }"] {
        let first = "  - { id: first, hosts: a, file: { path: OUT/first, content: x } }\n";
        bench.run(&format!("{first}  - {{ id: it, hosts: a, {body} }}\n")).failed("no program no-such-ruby");
        assert!(!bench.out("first").exists(), "{body}");
    }
}

#[test]
fn a_script_runs_where_nothing_may_be_executed() {
    let bench = Bench::new();
    let allowed = bench.env.program("unshare", &["-m", "true"]).capture().success();
    if !tier("namespaces", if allowed { Ok(()) } else { Err("no mount namespaces".to_owned()) }) {
        return;
    }
    bench.plan(INLINE);
    let mount = ["unshare", "-m", "sh", "-ec", "mount -t tmpfs -o noexec none out; exec \"$@\"", "sh"];
    bench.env.behind(&mount, &["run", "book.yaml", "-i", "inventory.yaml"]).capture().is(0, PRINTED);
}
