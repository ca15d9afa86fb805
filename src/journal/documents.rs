//! Small JSON documents by kind and key, for data that is no event of a run. They are not redacted: keep secrets out.

use serde_json::Value;

use super::Journal;
use super::error::JournalError;

/// By the identity of a journal that was migrated, that of the one that has its place.
pub(super) const SUCCESSOR: &str = "migrated from";

impl Journal {
    /// An ID that distinguishes this journal from a copy, such as a restored backup. A snapshot of a whole disk keeps the ID.
    pub async fn identity(&self) -> Result<String, JournalError> {
        self.store.identity().await
    }

    /// Whether this is the journal with that identity, or was migrated from it.
    pub async fn continues(&self, earlier: &str) -> Result<bool, JournalError> {
        let own = self.identity().await?;
        Ok(own == earlier || self.get(SUCCESSOR, earlier).await?.is_some_and(|successor| successor == own))
    }

    /// Stores a document, in place of any with the same kind and key. It is durable when this returns.
    pub async fn put(&self, kind: &str, key: &str, json: &Value) -> Result<(), JournalError> {
        self.store.set_document(kind, key, Some(json.to_string())).await
    }

    /// Removes a document, if it exists.
    pub async fn remove(&self, kind: &str, key: &str) -> Result<(), JournalError> {
        self.store.set_document(kind, key, None).await
    }

    /// Stores or removes a document only if it is still `before`, and says whether it was. `None` is no document.
    pub async fn swap(
        &self,
        kind: &str,
        key: &str,
        before: Option<&Value>,
        after: Option<&Value>,
    ) -> Result<bool, JournalError> {
        self.store.swap_document(kind, key, before.map(Value::to_string), after.map(Value::to_string)).await
    }

    pub async fn get(&self, kind: &str, key: &str) -> Result<Option<Value>, JournalError> {
        Ok(self.store.documents(kind, Some(key)).await?.pop().and_then(|(_, json)| serde_json::from_str(&json).ok()))
    }

    /// The kinds of documents that begin so.
    pub async fn kinds(&self, beginning: &str) -> Result<Vec<String>, JournalError> {
        self.upkeep()?.kinds(beginning).await
    }

    /// All documents of a kind with their keys, in the order of the keys.
    pub async fn documents(&self, kind: &str) -> Result<Vec<(String, Value)>, JournalError> {
        let all = self.store.documents(kind, None).await?.into_iter();
        Ok(all.filter_map(|(key, json)| Some((key, serde_json::from_str(&json).ok()?))).collect())
    }
}
