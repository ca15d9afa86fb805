//! Generated outages of Consul, with the built-in drill and runbooks. `make outages` plays hundreds.

use serde_json::Value;

use super::Range;
use crate::support::lab::consul;
use crate::support::seed;

fn ends_well(turn: u64) {
    if !consul() {
        return;
    }
    let (range, seed) = (Range::new(), seed().wrapping_add(turn).to_string());
    let said =
        range.refloat(&["drill", "consul/outages", "--random=1", "--seed", &seed, "--reduce=0", "--output=json"]);
    let document: Value = serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"));
    let outage = &document["outages"][0];
    let timeline = outage["kept"].as_str().and_then(|kept| std::fs::read_to_string(format!("{kept}/timeline")).ok());
    // a few outages may stay stuck, and `make outages` counts them; none may be harmful, false or unjudged
    let allowed = ["healthy", "announced_loss", "handed_over", "stuck"];
    assert!(
        allowed.iter().any(|verdict| outage["verdict"] == *verdict),
        "{}{}",
        said.err,
        timeline.unwrap_or_default()
    );
    assert_eq!(said.code, Some(i32::from(outage["verdict"] == "stuck")), "{}", said.err);
    assert_eq!(outage["commands"][0]["verb"], "diagnose");
    range.nothing_is_left();
}

#[test]
fn first_outage() {
    ends_well(0);
}

#[test]
fn second_outage() {
    ends_well(1);
}

#[test]
fn wrong_requests_start_no_lab() {
    let range = Range::new();
    range.refloat(&["drill", "--random=1"]).is(2, "name one drill");
    range.refloat(&["drill", "consul/outages", "--seed=1"]).is(2, "--random");
    range.refloat(&["drill", "consul/proof", "--random=1"]).is(3, "no key `random`");
    range.refloat(&["drill", "consul/outages", "--outage=three: melt consul-1"]).is(2, "no fault `melt`");
    range.nothing_is_left();
}
