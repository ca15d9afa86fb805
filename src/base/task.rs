//! Spawns and joins futures. They are boxed, since tokio and `futures` compile their code once for each type of future.

use std::pin::Pin;

use futures_util::future::{self, MaybeDone};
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

/// Runs futures at once, and returns their outputs in the order of the futures.
pub fn join_all<'a, I, T>(futures: I) -> BoxFuture<'a, Vec<T>>
where
    I: IntoIterator<Item: Future<Output = T> + Send + 'a>,
    T: Send + 'a,
{
    let mut slots = Vec::new();
    for future in futures {
        slots.push(future::maybe_done(Box::pin(future) as BoxFuture<'a, T>));
    }
    Box::pin(fill(slots))
}

/// A future that keeps its output, and so has one type for all outputs.
type Filling<'a> = &'a mut (dyn Future<Output = ()> + Send + Unpin);

async fn fill<T: Send>(mut slots: Vec<MaybeDone<BoxFuture<'_, T>>>) -> Vec<T> {
    let mut all: Vec<Filling<'_>> = Vec::with_capacity(slots.len());
    for slot in &mut slots {
        all.push(slot);
    }
    future::join_all(all).await;
    let mut outputs = Vec::with_capacity(slots.len());
    for slot in &mut slots {
        outputs.extend(Pin::new(slot).take_output());
    }
    outputs
}

#[cfg(test)]
mod tests {
    use tokio::sync::Semaphore;

    /// The futures end in reverse order. Beyond 30 of them, the library polls in another way.
    #[tokio::test]
    async fn joined_futures_run_at_once_and_keep_their_order() {
        for count in [0, 1, 3, 100] {
            let turns: Vec<Semaphore> = (0..=count).map(|n| Semaphore::new(usize::from(n == count))).collect();
            let wait = async |n: usize| {
                drop(turns[n + 1].acquire().await);
                turns[n].add_permits(1);
                n
            };
            assert_eq!(super::join_all((0..count).map(&wait)).await, (0..count).collect::<Vec<_>>());
        }
    }
}
