//! The pages of `refloat serve`. Each test is a scene of `pages.js`; `e2e::recovery::incident` has a whole incident.

use crate::support::TestEnv;
use crate::support::browser::{Browser, publish};

fn play(scene: &str) {
    let Some(browser) = Browser::find() else { return };
    let folder = tempfile::tempdir().expect("a folder");
    browser.run("pages.js", &[scene, TestEnv::bin(), folder.path().to_str().expect("UTF-8")]);
}

#[test]
#[ignore = "needs a browser"]
fn the_board_shows_checks_and_drills_by_team() {
    play("board");
}

#[test]
#[ignore = "needs a browser"]
fn a_run_from_a_terminal_is_followed_through_a_kill_a_resume_and_a_lost_connection() {
    play("terminal");
}

#[test]
#[ignore = "needs a browser"]
fn a_run_is_started_and_refused_without_javascript() {
    play("plain");
}

#[test]
#[ignore = "needs a browser"]
fn typed_text_is_not_lost() {
    play("typing");
}

#[test]
#[ignore = "needs a browser"]
fn hostile_texts_stay_text_on_every_page() {
    play("hostile");
}

#[test]
#[ignore = "needs a browser"]
fn restricted_runbook_shows_the_line_to_add() {
    play("restricted");
}

#[test]
#[ignore = "needs a browser"]
fn trouble_among_twenty_clusters_is_on_the_first_screen() {
    play("clusters");
    publish("clusters.png");
}
