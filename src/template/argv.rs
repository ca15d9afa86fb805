//! Applies the interpreter lint to commands given as a list of words, and to their stdin.

use std::ops::Range;

use super::context::Plain;
use super::context::interpreter;
use super::context::word::{HOLE, ShellWord, before};
use super::problem::TemplateProblem;
use super::text::Text;

/// Finds values in a list of words that another interpreter would parse. Each problem has the index of its word, and a byte
/// range within that word.
pub fn check_words(words: &[&Text<Plain>]) -> Vec<(usize, TemplateProblem)> {
    let mut owners: Vec<(usize, Range<usize>)> = Vec::new();
    let command: Vec<ShellWord> = words
        .iter()
        .enumerate()
        .map(|(i, word)| {
            let mut text = String::new();
            let mut holes = Vec::new();
            let mut end = 0;
            for range in word.insertions() {
                text.push_str(word.source().get(end..range.start).unwrap_or_default());
                text.push(HOLE);
                end = range.end;
                holes.push(owners.len());
                owners.push((i, range));
            }
            text.push_str(word.source().get(end..).unwrap_or_default());
            ShellWord { text, holes, quoted: true, at: 0 }
        })
        .collect();
    interpreter::lint(&command, &[])
        .into_iter()
        .map(|(hole, finding)| {
            let (word, range) = &owners[hole];
            (*word, finding.problem(range.clone(), before(&command, hole), words[*word].sources(range)))
        })
        .collect()
}

/// Finds values in stdin, if the command is an interpreter that reads its program from there.
pub fn check_stdin(words: &[String], stdin: &Text<Plain>) -> Vec<TemplateProblem> {
    let words: Vec<ShellWord> =
        words.iter().map(|text| ShellWord { text: text.clone(), ..ShellWord::default() }).collect();
    let Some(finding) = interpreter::reads_program(&words) else { return Vec::new() };
    // a statement is what `sql` quotes for
    let problem = |range: Range<usize>| {
        let mut code = String::new();
        let mut end = 0;
        for earlier in stdin.insertions().into_iter().take_while(|earlier| earlier.start < range.start) {
            code.push_str(stdin.source().get(end..earlier.start).unwrap_or_default());
            code.push(HOLE);
            end = earlier.end;
        }
        code.push_str(stdin.source().get(end..range.start).unwrap_or_default());
        finding.problem(range.clone(), &code, stdin.sources(&range))
    };
    stdin.insertions_without(&["sql", "raw"]).into_iter().map(problem).collect()
}
