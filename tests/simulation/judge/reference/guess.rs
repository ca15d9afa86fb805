//! Goes through all sequences of guesses, one for each walk.

#[derive(Default)]
pub struct Guesses {
    /// Each guess of this walk, and the number of its alternatives.
    made: Vec<(usize, usize)>,
    used: usize,
}

impl Guesses {
    /// A number below `count`; 0 in the first walk.
    pub fn among(&mut self, count: usize) -> usize {
        if self.used == self.made.len() {
            self.made.push((0, count));
        }
        self.used += 1;
        self.made[self.used - 1].0
    }

    /// Prepares the next walk. False if all were tried.
    pub fn try_next(&mut self) -> bool {
        self.used = 0;
        while let Some((guess, count)) = self.made.pop() {
            if guess + 1 < count {
                self.made.push((guess + 1, count));
                return true;
            }
        }
        false
    }
}

#[test]
fn every_sequence_comes_once() {
    let mut guesses = Guesses::default();
    let mut all = Vec::new();
    loop {
        let first = guesses.among(3);
        all.push((first, (first == 1).then(|| guesses.among(2))));
        if !guesses.try_next() {
            break;
        }
    }
    assert_eq!(all, [(0, None), (1, Some(0)), (1, Some(1)), (2, None)]);
}
