//! The probe `path` reads a file only if something wants its digest.

use std::fs::File;

use crate::support::local_run::LocalRun;

const RUN: &str = "run book.yaml -i inventory.yaml";

/// The SHA-256 of an empty file.
const EMPTY: &str = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

/// The file is sparse, and reading it would take hours.
#[test]
fn huge_file_is_not_read() {
    let env = LocalRun::with(
        "
  - { id: exists, hosts: a, require: { path: OUT/huge } }
  - { id: large, hosts: a, require: { path: OUT/huge, that: result.size_bytes > 0 } }
  - { id: size, hosts: a, gather: { bytes: { path: OUT/huge, value: result.size_bytes } } }
",
    );
    File::create(env.path("out/huge")).and_then(|file| file.set_len(1 << 40)).expect("a sparse file");
    env.ends(0, RUN);
}

#[test]
fn each_reader_gets_the_digest() {
    let env = LocalRun::with(&format!(
        "
  - {{ id: guard, hosts: a, require: {{ path: OUT/empty, that: 'result.sha256 == \"{EMPTY}\"' }} }}
  - id: see
    hosts: a
    gather:
      field: {{ path: OUT/empty, value: result.sha256 }}
      result: {{ path: OUT/empty, value: result }}
      whole: {{ path: OUT/empty }}
  - id: all
    hosts: a
    require: {{ that: '[outputs.see.field, outputs.see.result.sha256, outputs.see.whole.sha256].all(it => it == \"{EMPTY}\")' }}
"
    ));
    env.touch("empty");
    env.ends(0, RUN);
}
