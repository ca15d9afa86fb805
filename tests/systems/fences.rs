//! Open fences in the findings of a survey.

use refloat::base::health::Health;
use refloat::check::name_open_fences;
use refloat::systems::host::typed;
use refloat::view::{CommandLine, DutyView, SurveyFindings};
use serde_json::json;

#[test]
fn voter_with_open_fence_is_not_healthy() {
    let state = |step: &str, voter: bool| {
        let hosts = vec![typed(json!({ "server": "a", "voter": voter })).unwrap()];
        let (survey, summary, causes, waits_for) = Default::default();
        let mut found = SurveyFindings {
            remarks: Vec::new(),
            survey,
            state: Health::Healthy,
            summary,
            hosts,
            causes,
            risks: refloat::base::risk::Risks::default(),
            serves: true,
            waits_for,
        };
        let duty = DutyView {
            run: "1".into(),
            host: "10.0.0.1".into(),
            server: "a".into(),
            step: step.into(),
            command: CommandLine::default(),
        };
        name_open_fences(&mut found, &[duty]);
        found.state
    };
    assert_eq!([state("fence", true), state("force/fence", true)], [Health::Degraded; 2]);
    assert_eq!([state("fence", false), state("upgrade", true)], [Health::Healthy; 2]);
}
