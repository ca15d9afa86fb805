//! Keeps the answers of hosts, so that the dry runs of one check read each fact once.

use std::collections::HashMap;
use std::sync::Arc;

use serde_json::Value as Json;
use tokio::sync::OnceCell;

use refloat_base::digest::Digest;
use refloat_base::sync::Mutex;

/// An answer that the first asker fills in.
type Answer = Arc<OnceCell<Json>>;

/// The answers by question, and by how often a reader had asked it before.
#[derive(Default)]
pub struct AnswerMemory(Mutex<HashMap<(Digest, usize), Answer>>);

/// One reading of a host. It asks a question twice to see a change, so each time has its own answer.
pub struct RememberingReader {
    memory: Arc<AnswerMemory>,
    asked: Mutex<HashMap<Digest, usize>>,
}

impl RememberingReader {
    pub fn new(memory: Arc<AnswerMemory>) -> Self {
        Self { memory, asked: Mutex::default() }
    }

    /// The answer that an earlier reader got, or else that of `ask`. A failure is not kept.
    pub async fn recall<E>(&self, question: Digest, ask: impl Future<Output = Result<Json, E>>) -> Result<Json, E> {
        let time = *self.asked.lock().entry(question).and_modify(|time| *time += 1).or_default();
        let answer = Arc::clone(self.memory.0.lock().entry((question, time)).or_default());
        answer.get_or_try_init(|| ask).await.cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn ask(reader: &RememberingReader, question: &str, answer: Result<u8, ()>) -> Result<Json, ()> {
        reader.recall(Digest::of(question), async { answer.map(Json::from) }).await
    }

    #[tokio::test]
    async fn second_reader_gets_the_same_series() {
        let memory = Arc::default();
        let [first, second] = [(); 2].map(|()| RememberingReader::new(Arc::clone(&memory)));
        let series = [ask(&first, "a", Ok(1)).await, ask(&first, "a", Ok(2)).await];
        assert_eq!(series, [Ok(1.into()), Ok(2.into())]);
        assert_eq!([ask(&second, "a", Ok(3)).await, ask(&second, "a", Ok(4)).await], series);
        assert_eq!(ask(&second, "b", Ok(5)).await, Ok(5.into()));
    }

    #[tokio::test]
    async fn failure_is_asked_again() {
        let memory = Arc::default();
        assert_eq!(ask(&RememberingReader::new(Arc::clone(&memory)), "a", Err(())).await, Err(()));
        assert_eq!(ask(&RememberingReader::new(memory), "a", Ok(1)).await, Ok(1.into()));
    }
}
