//! A backup lies where no `include *` loads it.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use super::{Bench, named_backup};

#[test]
fn a_backup_leaves_nothing_in_the_folder_of_its_file() {
    for action in [
        "file: { path: OUT/conf.d/shop, content: new, backup: true }",
        "file: { path: OUT/conf.d/shop, state: absent, backup: true }",
        "edit: { path: OUT/conf.d/shop, line: new, backup: true }",
        "copy: { from: OUT/source, to: OUT/conf.d/shop, backup: true }",
    ] {
        let bench = Bench::new();
        fs::create_dir(bench.out("conf.d")).expect("a folder");
        fs::write(bench.out("conf.d/shop"), "old\n").expect("a file");
        fs::write(bench.out("source"), "new\n").expect("a file");
        let ran = bench.run(&format!("  - {{ id: it, hosts: a, {action} }}\n"));
        ran.well(&["changed"]);
        let mut beside = fs::read_dir(bench.out("conf.d")).expect("a folder").flatten();
        assert!(beside.all(|entry| entry.file_name() == "shop"), "{action}");
        let notes = ran.notes().join("\n");
        let backup = Path::new(named_backup(&notes));
        assert_eq!(fs::read_to_string(backup).expect("the backup"), "old\n", "{action}");
        let top =
            backup.ancestors().find(|folder| folder.ends_with(".refloat-backups")).expect("the folder of backups");
        assert_eq!(fs::metadata(top).expect("a folder").permissions().mode() & 0o777, 0o700);
    }
}
