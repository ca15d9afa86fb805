//! `make fuzz`: the first byte of an input chooses the parser, and the rest is its text.

#![no_main]

#[path = "../tests/language/any_text/feed.rs"]
mod feed;

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    if let [parser, text @ ..] = input {
        feed::PARSERS[usize::from(*parser) % feed::PARSERS.len()](&String::from_utf8_lossy(text));
    }
});
