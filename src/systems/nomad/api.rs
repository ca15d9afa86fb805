//! Asks Nomad's API for something that needs a token where ACLs are on.

use serde::de::DeserializeOwned;

use super::model::NomadServer;
use crate::checks::{ReadingResult, RequestLogin};
use crate::host::{HttpAnswer, InspectedHost};

/// The API of one server.
pub(super) struct NomadApi<'a> {
    pub host: InspectedHost<'a>,
    login: RequestLogin,
}

impl<'a> NomadApi<'a> {
    pub fn new(host: &InspectedHost<'a>, server: &NomadServer, has_token: bool) -> Self {
        let login = match (server.own.acls, has_token) {
            (false, _) => RequestLogin::NotNeeded,
            (true, false) => RequestLogin::Missing,
            (true, true) => RequestLogin::Given,
        };
        // the answers may hold secrets in their metadata
        Self { host: host.secretly().within(10), login }
    }

    /// The result of a request, and the value that was served.
    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> (ReadingResult, Option<T>) {
        let answer = self.host.get("nomad", path).await;
        let value = answer.clone().and_then(HttpAnswer::json).ok();
        let is_hidden = |answer: &HttpAnswer| self.login == RequestLogin::Missing && answer.body.trim() == "[]";
        let has_it = |answer: &HttpAnswer| value.is_some() && !is_hidden(answer);
        match ReadingResult::of_http(&answer, self.login, "the expected JSON", has_it) {
            ReadingResult::Served => (ReadingResult::Served, value),
            // the survey has a cause for a token that Nomad does not know; this one lacks a right
            ReadingResult::LoginRefused(error) => {
                (ReadingResult::OwnFault(format!("it refuses the token, {error}")), None)
            }
            // a long list may take too long, and an old version may not know the path
            ReadingResult::Refused(_) if !answer.is_ok_and(|answer| answer.status >= 500) => {
                (ReadingResult::NotMade, None)
            }
            other => (other, None),
        }
    }
}

/// The result of several requests for one part: a failure, or else the first that was not served.
pub(super) fn worst<const N: usize>(results: [ReadingResult; N]) -> ReadingResult {
    let open = results.into_iter().filter(|result| *result != ReadingResult::Served);
    open.min_by_key(|result| !result.has_failed()).unwrap_or(ReadingResult::Served)
}
