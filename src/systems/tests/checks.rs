//! The checks that a verdict rests on.

use refloat_quorum::QuorumHealth;
use refloat_systems::cause::Cause;
use refloat_systems::checks::{ReadingResult, RequestLogin, ServiceChecks};
use refloat_systems::findings::Findings;
use refloat_systems::host::{HttpAnswer, NoAnswer};

#[test]
fn only_an_answer_with_content_is_served() {
    let judge = |status, body: &str, login| {
        let answer = Ok(HttpAnswer { status, body: body.into() });
        ReadingResult::of_http(&answer, login, "the service", |answer| answer.body != "[]")
    };
    assert_eq!(judge(200, "[1]", RequestLogin::Missing), ReadingResult::Served);
    assert_eq!(judge(200, "[]", RequestLogin::NotNeeded), ReadingResult::Empty("the service"));
    assert_eq!(judge(200, "[]", RequestLogin::Missing), ReadingResult::NeedsToken);
    assert_eq!(judge(403, "no", RequestLogin::Missing), ReadingResult::NeedsToken);
    assert_eq!(judge(403, "no", RequestLogin::Given), ReadingResult::LoginRefused("status 403: no".into()));
    assert_eq!(judge(500, "no", RequestLogin::Missing), ReadingResult::Refused("status 500: no".into()));
}

#[test]
fn own_tls_fault_blames_no_server() {
    let failed = Err(NoAnswer::Unknown("the certificate is not valid for server.dc1.consul".into()));
    let result = ReadingResult::of_http(&failed, RequestLogin::NotNeeded, "the service", |_| true);
    let checks = ServiceChecks::default().with("reads", Cause::CLIENTS, [(&"web-1".to_owned(), &result)]);
    let mut found = Findings::default();
    checks.findings(&mut found);
    assert!(found.all().is_empty());
    assert!(checks.remarks()[0].starts_with("refloat could not check reads on web-1: the certificate"));
}

#[test]
fn verdict_names_what_was_checked() {
    let host = "a".to_owned();
    let checks = ServiceChecks::of([("elections", true), ("writes", false)])
        .with("reads", Cause::CLIENTS, [(&host, &ReadingResult::Served)])
        .with("the catalog", Cause::CLIENTS, [(&host, &ReadingResult::NeedsToken)]);
    let mut summary = "Fine.".to_owned();
    checks.qualify(QuorumHealth::Healthy, &mut summary);
    assert_eq!(summary, "Fine. Checked: elections, reads. Not checked: writes, the catalog (no token).");
}
