//! Votes at gates with `approvers`.

use serde::{Deserialize, Serialize};

use refloat_base::digest::Digest;
use refloat_base::secret::Redacted;

/// One approver's vote on one question.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Vote {
    /// The gate.
    pub step: String,
    pub question: Digest,
    pub by: String,
    /// Their user ID on the controller; simulated approvers have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uid: Option<u32>,
    pub approved: bool,
    pub reason: Redacted,
}

impl Vote {
    /// `approved by ada (uid 1001)`.
    pub fn words(&self) -> String {
        let uid = self.uid.map(|uid| format!(" (uid {uid})")).unwrap_or_default();
        format!("{} by {}{uid}", if self.approved { "approved" } else { "refused" }, self.by)
    }
}
