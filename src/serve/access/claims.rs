//! Reads a user's name and groups from OIDC claims, and describes the claims for a refused login.

use serde_json::Value;

use super::id_token::strings;
use super::settings::{NAME_RULE, is_name};
use refloat_base::words::list_few;

/// Claims that say nothing about the person.
const TECHNICAL: [&str; 12] =
    ["iss", "aud", "azp", "exp", "iat", "nbf", "jti", "nonce", "at_hash", "c_hash", "auth_time", "typ"];

/// Why the claims give no valid name.
#[derive(Debug, thiserror::Error)]
pub enum NameError {
    #[error("the provider sent no claim `{claim}`, only {sent}; check `oidc.scopes` and `oidc.name_claim`")]
    Missing { claim: String, sent: String },
    #[error("the claim `{claim}` is {value:.150}, which is no valid name: {NAME_RULE}")]
    Invalid { claim: String, value: String },
    #[error(
        "the provider has not verified {name} by `email_verified`; verify it there, or set `oidc.name_claim` to another \
         of the claims that came: {sent}"
    )]
    Unverified { name: String, sent: String },
}

/// The claims of the ID token, then those of userinfo if it was queried.
pub struct IdentityClaims(pub Vec<Value>);

impl IdentityClaims {
    /// The first valid name, or else the first error if the claim is present.
    pub fn name(&self, claim: &str) -> Result<String, NameError> {
        let judge = |source: &Value| {
            let value = find(source, claim)?;
            let Some(name) = value.as_str().filter(|name| is_name(name)).map(str::to_owned) else {
                return Some(Err(NameError::Invalid { claim: claim.to_owned(), value: value.to_string() }));
            };
            // the second is Entra ID's claim that the tenant owns the domain
            let is_verified =
                ["email_verified", "xms_edov"].iter().any(|key| source[key] == true || source[key] == "true");
            Some(if claim == "email" && !is_verified {
                Err(NameError::Unverified { name, sent: self.sent() })
            } else {
                Ok(name)
            })
        };
        let best = self.0.iter().filter_map(judge).min_by_key(Result::is_err);
        best.unwrap_or_else(|| Err(NameError::Missing { claim: claim.to_owned(), sent: self.sent() }))
    }

    pub fn groups(&self, claim: &str) -> Option<Vec<String>> {
        let found = self.0.iter().find_map(|source| find(source, claim).filter(|value| !value.is_object()))?;
        Some(strings(found).into_iter().map(str::to_owned).collect())
    }

    /// Completes "the provider sent …".
    pub fn about_groups(&self, claim: &str) -> String {
        let is_overage = |source: &Value| !source["_claim_names"][claim].is_null() || source["hasgroups"] == true;
        match self.groups(claim) {
            Some(groups) if groups.is_empty() => format!("no groups in `{claim}`"),
            Some(groups) => format!("the groups {}", listed(&groups)),
            None if self.0.iter().any(is_overage) => {
                "only a link in place of the groups, since there are too many; in Entra ID, \
                send only the groups that are assigned to the application, or use app roles with `groups_claim: roles`"
                    .to_owned()
            }
            None => format!("no groups in a claim `{claim}`, only {}; check `oidc.groups_claim`", self.sent()),
        }
    }

    /// The paths of the claims, without their values.
    fn sent(&self) -> String {
        let mut all = Vec::new();
        for source in &self.0 {
            paths(source, "", &mut all);
        }
        all.retain(|path| !TECHNICAL.contains(&path.as_str()));
        all.sort();
        all.dedup();
        listed(&all)
    }
}

/// A claim by its name, or by a path such as `realm_access.roles`. Names may have dots themselves.
fn find<'a>(claims: &'a Value, path: &str) -> Option<&'a Value> {
    let nested = || path.match_indices('.').find_map(|(dot, _)| find(claims.get(&path[..dot])?, &path[dot + 1..]));
    claims.get(path).filter(|value| !value.is_null()).or_else(nested)
}

fn paths(value: &Value, before: &str, all: &mut Vec<String>) {
    for (name, inner) in value.as_object().into_iter().flatten() {
        match inner {
            Value::Object(_) => paths(inner, &format!("{before}{name}."), all),
            Value::Null => {}
            _ => all.push(format!("{before}{name}")),
        }
    }
}

fn listed(names: &[String]) -> String {
    const MOST: usize = 30;
    list_few(names.iter().map(|name| format!("`{:.100}`", name.replace(char::is_control, " "))), MOST)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn reads_the_shapes_of_keycloak() {
        let claims = IdentityClaims(vec![json!({
            "iss": "x", "sub": "1", "https://example.com/groups": "dba",
            "realm_access": { "roles": ["sre"] }, "resource_access": { "ops.refloat": { "roles": ["on-call"] } },
        })]);
        for (claim, group) in [
            ("realm_access.roles", "sre"),
            ("resource_access.ops.refloat.roles", "on-call"),
            ("https://example.com/groups", "dba"),
        ] {
            assert_eq!(claims.groups(claim), Some(vec![group.to_owned()]));
        }
        assert_eq!(claims.about_groups("realm_access.roles"), "the groups `sre`");
        let words = claims.about_groups("realm_access");
        assert!(words.contains("`realm_access.roles`, ") && !words.contains("iss"), "{words}");
    }

    #[test]
    fn reads_the_shapes_of_entra_id() {
        let guest = "o'neil_example.org#EXT#@corp.onmicrosoft.com";
        let token =
            json!({ "upn": guest, "email": "a@example.org", "name": "A B", "_claim_names": { "groups": "src1" } });
        let claims = IdentityClaims(vec![token, json!({ "sub": "1" })]);
        assert_eq!(claims.name("upn").unwrap(), guest);
        assert!(claims.about_groups("groups").contains("too many"));
        for (claim, words) in
            [("email", "`sub`, `upn`"), ("name", "is \"A B\", which"), ("oid", "no claim `oid`, only")]
        {
            let message = claims.name(claim).unwrap_err().to_string();
            assert!(message.contains(words), "{message}");
        }
        assert!(IdentityClaims(vec![json!({ "email": "a@example.org", "xms_edov": true })]).name("email").is_ok());
    }

    #[test]
    fn verification_counts_only_beside_its_address() {
        let unverified = json!({ "email": "boss@a" });
        let other = json!({ "email": "eve@a", "email_verified": true });
        assert_eq!(IdentityClaims(vec![unverified.clone(), other]).name("email").unwrap(), "eve@a");
        assert!(IdentityClaims(vec![unverified, json!({ "email_verified": true })]).name("email").is_err());
    }
}
