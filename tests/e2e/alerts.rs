//! From a rule of Prometheus to the page of its alert, in a browser. `alerts.js` has the stories.

use refloat::lab::{Kit, LabSpec};

use crate::support::browser::Browser;
use crate::support::lab::{TestLab, machine, namespaces};
use crate::support::{TestEnv, tier};

fn monitoring() -> bool {
    let programs = ["prometheus", "prometheus-alertmanager", "prometheus-node-exporter"];
    let missing = programs.into_iter().find(|program| !std::path::Path::new("/usr/bin").join(program).exists());
    tier("monitoring", missing.map_or(Ok(()), |program| Err(format!("{program} is not installed"))))
}

fn kubernetes() -> bool {
    let missing = Kit::built_in("kubernetes").missing(&machine());
    tier("kubernetes", if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) })
}

fn play(browser: &Browser, lab: &TestLab, story: &str) {
    let folder = tempfile::tempdir().expect("a folder");
    let [folder, lab_folder] = [folder.path(), lab.dir()].map(|path| path.to_str().expect("UTF-8"));
    browser.run_behind(&lab.enter(), "alerts.js", &[story, TestEnv::bin(), folder, lab_folder]);
}

#[test]
#[ignore = "needs a lab"]
fn full_disk_is_freed_from_its_alert() {
    let Some(browser) = Browser::find() else { return };
    if !namespaces() || !monitoring() {
        return;
    }
    let lab = TestLab::up(LabSpec::numbered("web", 10, "web"));
    play(&browser, &lab, "disk");
    assert_eq!(lab.say("web-7", "ls /srv/data"), "today.log");
}

#[test]
#[ignore = "needs a lab"]
fn crashing_pod_shows_its_log() {
    let Some(browser) = Browser::find() else { return };
    if !kubernetes() || !monitoring() {
        return;
    }
    play(&browser, &TestLab::up(LabSpec::built_in("kubernetes", 1)), "pod");
}
