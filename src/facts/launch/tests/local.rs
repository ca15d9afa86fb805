//! The host script, on real processes of this machine.

use std::io::Read as _;
use std::os::unix::fs::symlink;
use std::process::Stdio;

use serde_json::json;

use super::is;
use crate::launch::{Launch, LaunchSubject, find, on_host};
use crate::testing::{Local, finish};

#[test]
fn a_real_process_is_read_until_it_ends() {
    let folder = tempfile::tempdir().unwrap();
    let here = folder.path().canonicalize().unwrap();
    let name = format!("long-named-server{}x", std::process::id());
    symlink("/bin/sh", here.join(&name)).unwrap();
    std::fs::write(here.join("serve"), "echo; read -r _").unwrap();
    let mut command = refloat_base::process::blocking(here.join(&name));
    command.args(["serve", "a\nb", ""]).env_clear().env("A", "b=c").current_dir(&here);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(std::fs::File::create(here.join("log")).unwrap());
    let mut child = command.spawn().unwrap();
    child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
    let subject = LaunchSubject { programs: vec![format!("{name} serve")], ..LaunchSubject::default() };
    let launch = finish(find(&Local, &subject)).remove(0);
    let next = finish(find(&Local, &LaunchSubject { next_start: true, ..subject.clone() })).remove(0);
    child.wait().unwrap();
    is(&next, &json!({ "found": false, "pid": null }));
    is(
        &launch,
        &json!({ "error": null, "pid": child.id(), "args": "a\nb|", "env": { "A": "b=c" }, "folder": here,
        "log": here.join("log"), "root": null, "container": null, "program": std::fs::canonicalize("/bin/sh").unwrap() }),
    );
    is(&finish(find(&Local, &subject))[0], &json!({ "found": false, "running": false, "program": null }));
}

#[test]
fn links_are_followed_below_the_root() {
    let folder = tempfile::tempdir().unwrap();
    let root = format!("{}/root", folder.path().display());
    std::fs::create_dir_all(format!("{root}/var/data")).unwrap();
    symlink("/var/../var/data", format!("{root}/link")).unwrap();
    symlink("circle", format!("{root}/circle")).unwrap();
    let at = |root: &str, path: &str| {
        finish(on_host(&Local, &Launch { root: Some(root.into()), ..Launch::default() }, &[path.into()]))
    };
    assert_eq!(at(&root, "/link/new/file").unwrap(), [format!("{root}/var/data/new/file")]);
    assert_eq!(at("/proc/self/root", "/etc/no/such").unwrap(), ["/etc/no/such"]);
    assert!(at(&root, "/circle").is_err());
    assert!(at("/proc/0/root", "/etc").is_err());
}
