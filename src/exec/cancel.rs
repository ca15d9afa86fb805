//! Cancellation is a message, never a dropped future that talks to a host. The one exception is to leave: then nobody
//! talks to a host any more, what was started there goes on, and the journal says so.

use tokio::sync::watch;

use super::walk::halt::Stop;

/// How far a run is to be ended. Each level holds what the ones before it hold.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum CancelLevel {
    /// It goes on.
    #[default]
    Go,
    /// What runs may end; nothing new begins.
    NoNewWork,
    /// What runs is stopped on the hosts.
    StopHosts,
    /// This process leaves now. What was not stopped yet goes on on the hosts, and the run can be resumed.
    Leave,
}

/// The side that asks for the end.
#[derive(Clone, Debug)]
pub struct Canceller(watch::Sender<CancelLevel>);

/// The side that is asked.
#[derive(Clone, Debug)]
pub struct Cancel(watch::Receiver<CancelLevel>);

impl Cancel {
    pub fn pair() -> (Canceller, Self) {
        let (sender, receiver) = watch::channel(CancelLevel::Go);
        (Canceller(sender), Self(receiver))
    }

    /// How far the run is to be ended, now.
    pub fn level(&self) -> CancelLevel {
        *self.0.borrow()
    }

    /// Waits until at least this much is asked; for ever, when nobody can ask any more, and when less than to leave is
    /// waited for and to leave is asked: whoever leaves drops all that goes on, and it must not end by itself before.
    pub async fn reached(&self, level: CancelLevel) {
        let mut receiver = self.0.clone();
        let now = receiver.wait_for(|now| *now >= level).await.map(|now| *now);
        if now.is_err() || now.is_ok_and(|now| now > level.max(CancelLevel::StopHosts)) {
            std::future::pending::<()>().await;
        }
    }

    /// Whether nothing new is to begin. No answer comes when we leave, as with [`Self::reached`].
    pub async fn ends(&self) -> bool {
        match self.level() {
            CancelLevel::Go => false,
            CancelLevel::NoNewWork | CancelLevel::StopHosts => true,
            CancelLevel::Leave => std::future::pending().await,
        }
    }

    /// Awaits work that only reads. A cancel drops it, since it has no effect to wait for.
    pub(super) async fn unless_stopped<T>(&self, reads: impl Future<Output = T>) -> Result<T, Stop> {
        tokio::select! {
            biased;
            () = self.reached(CancelLevel::StopHosts) => Err(Stop::cancelled("cancelled")),
            read = reads => Ok(read),
        }
    }
}

impl Canceller {
    /// Asks for one grade more, and says what was asked before and what is now.
    pub fn more(&self) -> (CancelLevel, CancelLevel) {
        self.ask(|before| match before {
            CancelLevel::Go => CancelLevel::NoNewWork,
            CancelLevel::NoNewWork => CancelLevel::StopHosts,
            CancelLevel::StopHosts | CancelLevel::Leave => CancelLevel::Leave,
        })
    }

    /// Asks for at least this much, and says what was asked before and what is now.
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
        let (canceller, cancel) = Cancel::pair();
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
        let (canceller, cancel) = Cancel::pair();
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
