//! `wait`: polls guards until they hold.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use refloat_action::guard::Guard;
use refloat_action::probe::Probe;
use refloat_base::diag::Diagnostics;
use refloat_base::patience::stretch;
use refloat_text::{self as text, Dur, Sp, Tree};

/// Default for `every`.
const DEFAULT_EVERY: Duration = Duration::from_millis(500);

/// Guards that must come to hold within a time, and stay so.
#[derive(Clone, Debug)]
pub struct Wait {
    /// The guards to wait for.
    pub until: Vec<Guard>,
    /// Timeout, including `hold`.
    pub within: Duration,
    /// A probe whose growth begins the timeout anew.
    pub progress: Option<Box<Probe>>,
    /// Polling interval.
    pub every: Duration,
    /// Time for which the guards must keep holding.
    pub hold: Duration,
}

/// Wait until guards hold.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "wait", deny_unknown_fields)]
pub(super) struct Fields {
    /// The guards to wait for.
    #[schemars(with = "refloat_action::schema::GuardsForm")]
    until: Tree,
    /// The time limit; after it, the step fails.
    within: Option<Sp<Dur>>,
    /// A probe whose number, or map of numbers, grows while the hosts work. `within` then counts only time without growth,
    /// and its end undoes nothing.
    #[schemars(with = "Option<refloat_action::schema::ProbeForm>")]
    progress: Option<Tree>,
    /// How often to check; default: 500ms.
    every: Option<Sp<Dur>>,
    /// How long the guards must keep holding.
    hold: Option<Sp<Dur>>,
}

impl Wait {
    /// Guards that decide beside something else that goes on.
    pub(super) fn beside(until: Vec<Guard>, within: Duration, hold: Duration) -> Self {
        Self { until, within, progress: None, every: DEFAULT_EVERY, hold }
    }

    pub(super) fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        let fields: Fields = text::decode(tree, diags)?;
        let given = text::key_span(tree, "within").is_some()
            || text::is_slip(tree, "within", &["until", "progress", "every", "hold"]);
        if !given {
            let at = text::head(tree);
            diags
                .error("missing-key", at, "missing key `within`")
                .label("needs `within`")
                .help("add for example `within: 30s`; after that time, the step fails");
        }
        if let (Some(within), Some(hold)) = (&fields.within, &fields.hold) {
            never_in_time(("hold", hold), within, diags);
        }
        Some(Self {
            until: Guard::decode_all(&fields.until, diags),
            within: stretch(fields.within.map_or(Duration::ZERO, |d| d.value.0)),
            progress: fields.progress.as_ref().and_then(|tree| Probe::decode_whole(tree, diags)).map(Box::new),
            every: fields.every.map_or(DEFAULT_EVERY, |d| d.value.0),
            hold: fields.hold.map_or(Duration::ZERO, |d| d.value.0),
        })
    }
}

/// Something that must last longer than there is time is never seen to have lasted.
pub(super) fn never_in_time((key, lasts): (&str, &Sp<Dur>), within: &Sp<Dur>, diags: &Diagnostics) {
    if lasts.value.0 > within.value.0 {
        let message = format!("`{key}` is longer than `within`");
        diags.error("wrong-value", lasts.span, message).and(within.span, "the time limit");
    }
}
