//! Cancellation levels, and the channel that signals them.
//!
//! Cancelling is a message, never a dropped future that talks to a host. The one exception is a detach: all talk with hosts ends,
//! started work continues there, and the journal records that.

use tokio::sync::watch;

use crate::stop::RunStop;

/// The level of a cancellation. Each level includes the previous ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum CancelLevel {
    /// Not cancelled.
    #[default]
    Go,
    /// Running units may finish; no new work starts.
    NoNewWork,
    /// Running units are stopped on the hosts.
    StopHosts,
    /// This process detaches now. Units that were not yet stopped continue on the hosts, and the run can be resumed.
    Leave,
}

/// The sending side of a cancellation.
#[derive(Clone, Debug)]
pub struct Canceller(watch::Sender<CancelLevel>);

/// The receiving side of a cancellation.
#[derive(Clone, Debug)]
pub struct CancelSignal(watch::Receiver<CancelLevel>);

impl CancelSignal {
    pub fn pair() -> (Canceller, Self) {
        let (sender, receiver) = watch::channel(CancelLevel::Go);
        (Canceller(sender), Self(receiver))
    }

    pub fn level(&self) -> CancelLevel {
        *self.0.borrow()
    }

    /// Waits until the cancellation reaches `level`.
    ///
    /// Never returns if all senders are gone before that. A wait for a lower level never returns after a detach either: the
    /// detach drops all work, which must not end by itself first.
    pub async fn reached(&self, level: CancelLevel) {
        let mut receiver = self.0.clone();
        let now = receiver.wait_for(|now| *now >= level).await.map(|now| *now);
        if now.is_err() || now.is_ok_and(|now| now > level.max(CancelLevel::StopHosts)) {
            std::future::pending::<()>().await;
        }
    }

    /// Whether new work must not start. Never returns after a detach, like [`Self::reached`].
    pub async fn ends(&self) -> bool {
        match self.level() {
            CancelLevel::Go => false,
            CancelLevel::NoNewWork | CancelLevel::StopHosts => true,
            CancelLevel::Leave => std::future::pending().await,
        }
    }

    /// Stops the run before a step, if it was cancelled.
    pub(crate) async fn refuse_new_work(&self) -> Result<(), RunStop> {
        if self.ends().await { Err(RunStop::cancelled("cancelled before this step")) } else { Ok(()) }
    }

    /// Awaits work that only reads. A cancel drops it, since it has no effect to wait for.
    pub(super) async fn unless_stopped<T>(&self, reads: impl Future<Output = T>) -> Result<T, RunStop> {
        tokio::select! {
            biased;
            () = self.reached(CancelLevel::StopHosts) => Err(RunStop::cancelled("cancelled")),
            read = reads => Ok(read),
        }
    }
}

impl Canceller {
    /// Raises the level by one. Returns the old and the new level.
    pub fn more(&self) -> (CancelLevel, CancelLevel) {
        self.ask(|before| match before {
            CancelLevel::Go => CancelLevel::NoNewWork,
            CancelLevel::NoNewWork => CancelLevel::StopHosts,
            CancelLevel::StopHosts | CancelLevel::Leave => CancelLevel::Leave,
        })
    }

    /// Raises the level to at least `level`. Returns the old and the new level.
    pub fn at_least(&self, level: CancelLevel) -> (CancelLevel, CancelLevel) {
        self.ask(|before| before.max(level))
    }

    fn ask(&self, next: impl FnOnce(CancelLevel) -> CancelLevel) -> (CancelLevel, CancelLevel) {
        let mut asked = (CancelLevel::Go, CancelLevel::Go);
        self.0.send_modify(|level| {
            asked = (*level, next(*level));
            *level = asked.1;
        });
        asked
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn each_call_asks_for_more_and_a_waiter_hears_it() {
        let (canceller, cancel) = CancelSignal::pair();
        assert_eq!(cancel.level(), CancelLevel::Go);
        assert_eq!(canceller.more(), (CancelLevel::Go, CancelLevel::NoNewWork));
        cancel.reached(CancelLevel::NoNewWork).await;
        assert_eq!(canceller.more(), (CancelLevel::NoNewWork, CancelLevel::StopHosts));
        cancel.reached(CancelLevel::StopHosts).await;
        assert_eq!(
            canceller.at_least(CancelLevel::NoNewWork),
            (CancelLevel::StopHosts, CancelLevel::StopHosts),
            "never less"
        );
        assert_eq!(canceller.more(), (CancelLevel::StopHosts, CancelLevel::Leave));
        assert_eq!(canceller.more(), (CancelLevel::Leave, CancelLevel::Leave));
        cancel.reached(CancelLevel::Leave).await;
    }

    #[tokio::test]
    async fn to_leave_ends_nothing_by_itself() {
        let (canceller, cancel) = CancelSignal::pair();
        assert!(!cancel.ends().await);
        let _ = canceller.more();
        assert!(cancel.ends().await);
        let _ = canceller.at_least(CancelLevel::Leave);
        assert!(cancel.ends().now_or_never().is_none());
        for less in [CancelLevel::NoNewWork, CancelLevel::StopHosts] {
            assert!(cancel.reached(less).now_or_never().is_none(), "{less:?}");
        }
        assert!(cancel.reached(CancelLevel::Leave).now_or_never().is_some());
    }
}
