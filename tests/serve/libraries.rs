//! A server offers the runbooks of the project's libraries.

use std::fs;

use super::pages::page;
use super::server::Team;

const SHARED: &str = "runbook: common/note\nrisk: read-only\nsteps: [ { id: say, note: said } ]\n";

#[test]
fn server_follows_its_library() {
    let team = Team::new("");
    team.write("refloat.yaml", "libraries: shared\n");
    team.mkdir("shared");
    let server = team.serve(&[]);
    assert!(page(&server, "vera", "/").contains("git submodule update --init shared"));

    team.write("shared/runbooks/common/note.yaml", SHARED);
    let board = page(&server, "vera", "/");
    assert!(board.contains("common/note") && board.contains("web/restart") && !board.contains("submodule"), "{board}");
    let run = server.start_run("ada", "common/note");
    server.wait_for(&format!("/runs/{run}"), |run| run["summary"]["state"] == "done");

    team.write("runbooks/common/note.yaml", SHARED);
    let refusal = server.get("ada", "/runbooks/common/note");
    refusal.refused(409, "shared/runbooks/common/note.yaml");
}

#[test]
fn library_hides_no_built_in_runbook() {
    let team = Team::new("");
    fs::remove_dir_all(team.path("runbooks")).expect("removed");
    team.write("refloat.yaml", "libraries: shared\n");
    team.write("shared/common/note.yaml", SHARED);
    team.write("shared/db/note.yaml", &SHARED.replace("common", "db"));
    let server = team.serve(&[]);
    for name in ["common/note", "consul/quorum-loss"] {
        assert_eq!(server.get("ada", &format!("/runbooks/{name}")).status, 200, "{name}");
    }
}
