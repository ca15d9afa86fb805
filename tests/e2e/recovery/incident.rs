//! A whole incident in the browser, with the programs that a company has around its server. `incident.js` has the story.

use refloat::lab::LabSpec;

use crate::support::browser::{Browser, publish};
use crate::support::lab::{TestLab, consul};
use crate::support::pgbouncer::PgBouncer;
use crate::support::postgres::Postgres;
use crate::support::{TestEnv, tier, until};

fn alertmanager_and_nginx() -> bool {
    let programs = ["/usr/bin/prometheus-alertmanager", "/usr/sbin/nginx"];
    let missing = programs.into_iter().find(|program| !std::path::Path::new(program).exists());
    tier("incident", missing.map_or(Ok(()), |program| Err(format!("{program} is not installed"))))
}

#[test]
#[ignore = "needs a lab"]
fn two_people_go_from_the_alert_to_three_servers() {
    if !(consul() && alertmanager_and_nginx()) {
        return;
    }
    let Some(browser) = Browser::find() else { return };
    let Some(postgres) = Postgres::start() else { return };
    let Some(pooler) = PgBouncer::before(&postgres) else { return };
    let folder = tempfile::tempdir().expect("a folder");
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    lab.say("consul-1", "consul kv put shop/orders 4711");
    until("the survivor has the key", || lab.try_say("consul-3", "consul kv get -stale shop/orders").0 == Some(0));

    let [folder, lab_folder] = [folder.path(), lab.dir()].map(|path| path.to_str().expect("UTF-8"));
    // the manual's pictures show this path; the mount must not hide the checkout
    let shown = if env!("CARGO_MANIFEST_DIR").starts_with("/srv/") { "/mnt" } else { "/srv" };
    let mount = format!("mount --bind \"$0\" {shown} && exec \"$@\"");
    let place = [lab.enter(), ["unshare", "--mount", "sh", "-c", &mount, folder].map(str::to_owned).into()].concat();
    browser.run_behind(&place, "incident.js", &[TestEnv::bin(), shown, lab_folder, &pooler.url()]);

    // Consul's own client agrees with the board
    assert_eq!(lab.say("consul-3", "consul kv get shop/orders"), "4711");
    assert_eq!(lab.say("consul-3", "consul operator raft list-peers | awk '$5 == \"true\"' | wc -l"), "3");
    assert_ne!(postgres.sql("SELECT count(*) FROM refloat.events"), "0", "{}", pooler.log());
    for name in ["board.png", "approval.png", "run.png"] {
        publish(name);
    }
}
