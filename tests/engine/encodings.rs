//! Hosts get the intended content, however an editor saved a file or a user wrote a value.

use std::fs;

use crate::support::TestEnv;

const BOOK: &str = r#"runbook: web/saved
title: "Saved on Windows: größer"
risk: reversible
vars: { place: { type: string, default: none }, ports: { type: list, default: [] } }
steps:
  - id: lines
    hosts: a-1
    undo: none
    why: a test
    run: |
      echo one >"$HOME/lines"
      if [ -s "$HOME/lines" ]; then
        echo {{vars.place}} {{words vars.ports}} >>"$HOME/lines"
      fi
  - { id: conf, hosts: a-1, file: { path: "@/conf", template: web/conf.hbs } }
  - { id: script, hosts: a-1, undo: none, why: a test, run: { script: do.sh } }
  - { id: bytes, hosts: a-1, file: { path: "@/bytes", upload: bytes } }
  - { id: content, hosts: a-1, file: { path: "@/content", content: "a\r\nb" } }
"#;
const INVENTORY: &str = "inventory: here\nhosts: { a-1: { connect: { via: local }, vars: { place: NO } } }\n";
const TEMPLATE: &str = "listen={{host.name}}\n{{#if true}}\nzürich\n{{/if}}\n";
const SCRIPT: &str = "#!/bin/sh -e\nif true; then\n  echo ran >\"$HOME/ran\"\nfi\n";

/// Makes the bytes of a text.
type Save<'a> = &'a dyn Fn(&str) -> Vec<u8>;

/// A fixture with these files.
fn env(save: Save<'_>) -> TestEnv {
    let env = TestEnv::with_runbook("");
    let book = BOOK.replace('@', &env.root().display().to_string());
    let put = |name: &str, bytes: &[u8]| {
        let file = env.path(name);
        fs::create_dir_all(file.parent().expect("a folder")).expect("made");
        fs::write(file, bytes).expect("written");
    };
    put("runbooks/web/saved.yaml", &save(&book));
    put("i.yaml", &save(INVENTORY));
    put("templates/web/conf.hbs", &save(TEMPLATE));
    put("runbooks/web/do.sh", &save(SCRIPT));
    put("runbooks/web/bytes", b"\xef\xbb\xbfa\r\n\xff");
    env
}

fn utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(unit).collect()
}

#[test]
fn hosts_get_the_same_however_a_file_was_saved() {
    let windows = |text: &str| text.replace('\n', "\r\n");
    let forms: [(&str, Save<'_>); 5] = [
        ("as here", &|text| text.as_bytes().to_vec()),
        ("CRLF", &|text| windows(text).into_bytes()),
        ("CRLF and a mark", &|text| format!("\u{feff}{}", windows(text)).into_bytes()),
        ("UTF-16 LE", &|text| utf16(&windows(text), u16::to_le_bytes)),
        ("UTF-16 BE", &|text| utf16(text, u16::to_be_bytes)),
    ];
    for (form, save) in forms {
        let env = env(save);
        env.ends(0, "validate i.yaml runbooks/web/saved.yaml");
        env.ends(0, "run --yes runbooks/web/saved.yaml -i i.yaml");
        for (name, wanted) in [
            ("lines", &b"one\nNO\n"[..]),
            ("conf", "listen=a-1\nzürich\n".as_bytes()),
            ("ran", b"ran\n"),
            ("bytes", b"\xef\xbb\xbfa\r\n\xff"),
            ("content", b"a\r\nb"),
        ] {
            let is = fs::read(env.path(name)).expect("written");
            assert_eq!(String::from_utf8_lossy(&is), String::from_utf8_lossy(wanted), "{form}: {name}");
        }
    }
}

#[test]
fn another_encoding_is_refused_by_its_line() {
    // Windows-1252 has the letters of these texts at their code points
    let env = env(&|text| text.chars().map(|c| u8::try_from(u32::from(c)).expect("a letter of Latin-1")).collect());
    let said = env.ends(3, "validate runbooks/web/saved.yaml");
    assert!(said.err.contains("line 2 is not UTF-8") && said.err.contains("save the file as UTF-8"), "{}", said.err);
    fs::write(env.path("runbooks/web/saved.yaml"), BOOK).expect("written");
    let said = env.ends(3, "validate runbooks/web/saved.yaml");
    assert!(said.err.contains("conf.hbs: line 3 is not UTF-8"), "{}", said.err);
    assert!(!said.err.contains("there is no template"), "{}", said.err);
}

#[test]
fn an_inventory_may_say_a_value_by_others_as_a_default_does() {
    let env = env(&|text| text.as_bytes().to_vec());
    let plan = |vars: &str, code: i32| {
        env.write("i.yaml", &INVENTORY.replace("place: NO", vars));
        env.ends(code, "plan runbooks/web/saved.yaml -i i.yaml")
    };
    let said = plan(r#"place: "{{host.address}}:9300", ports: [ "{{host.name}}:1", 1.10 ]"#, 0);
    assert!(said.out.contains("echo a-1:9300 a-1:1 1.10 "), "{}", said.out);
    // each is refused in its line
    for (vars, message) in [
        (r#"place: "{{host.adress}}:9300""#, "a host has no field `adress`"),
        (r#"place: "{{ place""#, "`{{` is not closed"),
        (r#"ports: [ "{{vars.prots}}" ]"#, "there is no var `prots`"),
        (r#"place: "{{vars.place}}""#, "`place` of `a-1` depends on itself"),
    ] {
        let said = plan(vars, 3);
        assert!(said.err.contains("i.yaml:2:") && said.err.contains(message), "{vars}: {}", said.err);
    }
}

/// A name that is wrong everywhere would fill the screen, and take long to place.
#[test]
fn a_template_full_of_mistakes_is_told_of_in_part() {
    let env = env(&|text| text.as_bytes().to_vec());
    env.write("templates/web/conf.hbs", &"{{vars.plaze}}\n".repeat(5_000));
    let said = env.ends(3, "validate runbooks/web/saved.yaml");
    assert!(said.err.contains("more than 200 errors") && said.err.contains("201 errors"), "{}", said.err.len());
}

#[test]
fn an_empty_param_is_an_empty_list() {
    let book = "runbook: a/b\nrisk: reversible\nparams: { l: { type: list }, h: { type: hosts }, one: { type: hosts, min: 1, default: a-1 } }\n\
                steps:\n  - { id: l, hosts: one, for_each: params.l, run: \"echo {{item}}\", undo: none, why: x }\n  \
                - { id: h, hosts: h, run: \"true\", undo: none, why: x }\n";
    let env = TestEnv::with_runbook(book);
    let said = env.ends(0, "plan r.yaml -i i.yaml -p l= -p h=");
    assert!(said.out.contains("h: none") && !said.out.contains("echo"), "{}", said.out);
    let said = env.ends(3, "plan r.yaml -i i.yaml -p l= -p h= -p one=");
    assert!(said.err.contains("`one` cannot be 0 hosts"), "{}", said.err);
}
