//! From a rule of Prometheus to the page of its alert, in a browser. `alerts.js` has the stories.

use refloat::lab::{Kit, Spec};

use crate::support::browser::{Browser, publish};
use crate::support::lab::{TestLab, machine, web};
use crate::support::{TestEnv, tier};

/// Gives a host a small disk, exports its size, and prints the address of the host.
const EXPORT: &str = "mkdir /srv/data && mount -t tmpfs -o size=120m data /srv/data
setsid -f prometheus-node-exporter --collector.disable-defaults --collector.filesystem </dev/null >/dev/null 2>&1
ip -4 -o address show scope global | awk '{ sub(\"/.*\", \"\", $4); print $4; exit }'";

fn monitoring() -> bool {
    let programs = ["prometheus", "prometheus-alertmanager", "prometheus-node-exporter"];
    let missing = programs.into_iter().find(|program| !std::path::Path::new("/usr/bin").join(program).exists());
    tier("monitoring", missing.map_or(Ok(()), |program| Err(format!("{program} is not installed"))))
}

fn kubernetes() -> bool {
    let missing = Kit::built_in("kubernetes").missing(&machine());
    tier("kubernetes", if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) })
}

fn play(browser: &Browser, lab: &TestLab, story: &str, targets: &str) {
    let folder = tempfile::tempdir().expect("a folder");
    let [folder, lab_folder] = [folder.path(), lab.dir()].map(|path| path.to_str().expect("UTF-8"));
    browser.run_behind(&lab.enter(), "alerts.js", &[story, TestEnv::bin(), folder, lab_folder, targets]);
}

#[test]
#[ignore = "needs a lab"]
fn full_disk_is_freed_from_its_alert() {
    let Some(browser) = Browser::find().filter(|_| web() && monitoring()) else { return };
    let lab = TestLab::up(Spec::built_in("web", 10));
    let export = |number| format!("{}:9100", lab.say(&format!("web-{number:02}"), EXPORT));
    play(&browser, &lab, "disk", &(1..=10).map(export).collect::<Vec<_>>().join(","));
    assert_eq!(lab.say("web-07", "ls /srv/data"), "today.log");
    publish("alert.png");
}

#[test]
#[ignore = "needs a lab"]
fn crashing_pod_shows_its_log() {
    let Some(browser) = Browser::find().filter(|_| kubernetes() && monitoring()) else { return };
    play(&browser, &TestLab::up(Spec::built_in("kubernetes", 1)), "pod", "127.0.0.1:8090");
}
