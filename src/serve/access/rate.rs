//! Per-minute rate limits for callers and addresses.

use std::collections::HashMap;
use std::hash::Hash;
use std::time::Duration;

use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::sync::Mutex;

pub const WINDOW: Duration = Duration::from_mins(1);

/// Further keys wait for the next minute.
const MOST_KEYS: usize = 100_000;

pub struct RateLimiter<K> {
    per_minute: usize,
    clock: SystemClock,
    /// The end of the current minute, and its counts.
    window: Mutex<(Duration, HashMap<K, usize>)>,
}

impl<K: Eq + Hash> RateLimiter<K> {
    pub fn new(per_minute: usize) -> Self {
        Self { per_minute, clock: SystemClock::default(), window: Mutex::default() }
    }

    /// Counts a hit, and returns whether it is within the limit.
    pub fn take(&self, key: K) -> bool {
        self.take_at(key, self.clock.elapsed())
    }

    fn take_at(&self, key: K, now: Duration) -> bool {
        let mut window = self.window.lock();
        if window.0 <= now {
            *window = (now + WINDOW, HashMap::new());
        }
        if window.1.get(&key).map_or(window.1.len() >= MOST_KEYS, |count| *count >= self.per_minute) {
            return false;
        }
        *window.1.entry(key).or_default() += 1;
        true
    }

    pub fn give_back(&self, key: &K) {
        if let Some(count) = self.window.lock().1.get_mut(key) {
            *count = count.saturating_sub(1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_and_keys_are_bounded_until_the_next_minute() {
        let rate = RateLimiter::new(2);
        let take = |key: usize| rate.take_at(key, Duration::ZERO);
        assert_eq!((0..MOST_KEYS + 5).filter(|key| take(*key)).count(), MOST_KEYS);
        assert_eq!([take(0), take(0)], [true, false]);
        rate.give_back(&0);
        assert_eq!([take(0), take(0)], [true, false]);
        assert!(rate.take_at(0, WINDOW) && rate.take_at(MOST_KEYS, WINDOW));
    }
}
