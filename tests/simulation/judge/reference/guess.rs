//! The guesses of one walk, and the walks that differ from it in one more guess.

#[derive(Default)]
pub struct Guesses {
    /// The first guesses. All later ones are 0.
    given: Vec<usize>,
    /// The number of alternatives of each guess so far.
    counts: Vec<usize>,
}

impl Guesses {
    /// A number below `count`; 0 in the first walk.
    pub fn among(&mut self, count: usize) -> usize {
        self.counts.push(count);
        self.given.get(self.counts.len() - 1).copied().unwrap_or(0)
    }

    /// Each way to change one of the guesses that were not given.
    pub fn variations(&self) -> impl Iterator<Item = Self> {
        let open = self.counts.iter().enumerate().skip(self.given.len());
        open.flat_map(|(position, count)| (1..*count).map(move |guess| (position, guess))).map(|(position, guess)| {
            let mut given = self.given.clone();
            given.resize(position, 0);
            given.push(guess);
            Self { given, counts: Vec::new() }
        })
    }
}

#[test]
fn every_sequence_comes_once() {
    let mut open = vec![Guesses::default()];
    let mut all = Vec::new();
    while let Some(mut guesses) = open.pop() {
        let first = guesses.among(3);
        all.push((first, (first == 1).then(|| guesses.among(2))));
        open.extend(guesses.variations());
    }
    all.sort_unstable();
    assert_eq!(all, [(0, None), (1, Some(0)), (1, Some(1)), (2, None)]);
}
