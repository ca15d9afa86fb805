//! The addresses of a server's pages that messages link to.

use indexmap::IndexMap;
use refloat_base::percent;
use url::form_urlencoded::Serializer;

/// The prefix of the form fields for params.
pub const PARAM_FIELD: &str = "param.";

/// The field that names a param whose value is empty. An empty field of its own stands for the default.
pub const EMPTY_FIELD: &str = "empty";

/// An invalid runbook is named after its file, so a name can hold anything.
pub fn runbook_path(name: &str) -> String {
    format!("/runbooks/{}", percent::encode_path(name))
}

/// The start form of a runbook, filled in.
pub fn start_path(runbook: &str, inventory: &str, params: &IndexMap<String, String>) -> String {
    let mut query = Serializer::new(String::new());
    query.append_pair("inventory", inventory);
    for (name, value) in params {
        match value.as_str() {
            "" => query.append_pair(EMPTY_FIELD, name),
            value => query.append_pair(&format!("{PARAM_FIELD}{name}"), value),
        };
    }
    format!("{}?{}#start", runbook_path(runbook), query.finish())
}

/// The page of a cluster.
pub fn cluster_path(inventory: &str, survey: &str) -> String {
    format!(
        "/cluster?{}",
        Serializer::new(String::new()).extend_pairs([("inventory", inventory), ("survey", survey)]).finish()
    )
}
