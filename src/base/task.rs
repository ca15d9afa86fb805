//! Spawns tasks. The futures are boxed, since tokio compiles its task code once for each type of future.

use tokio::task::JoinHandle;
use tokio_util::task::AbortOnDropHandle;

use super::BoxFuture;

pub fn spawn<T: Send + 'static>(task: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    tokio::spawn(Box::pin(task) as BoxFuture<'static, T>)
}

/// Spawns a task that ends when its handle is dropped.
pub fn spawn_owned<T: Send + 'static>(task: impl Future<Output = T> + Send + 'static) -> AbortOnDropHandle<T> {
    AbortOnDropHandle::new(spawn(task))
}
