//! Decodes the bytes of a file to UTF-8 with `\n` line endings. Accepts UTF-8 and UTF-16, an optional byte-order mark, and any
//! line endings.

use std::borrow::Cow;
use std::fs::{self, File};
use std::io::{Error, Read as _, Result};
use std::path::Path;

use super::built_in;
use super::limits::{MAX_BYTES, MAX_MIB};

/// The mark that some editors put before UTF-8.
const MARK: &[u8] = b"\xef\xbb\xbf";

/// Why bytes are not text. The message fits after the name of the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotText {
    /// Another encoding, such as Latin-1 or Windows-1252.
    #[error("line {line} is not UTF-8; save the file as UTF-8, or convert it: `iconv -f WINDOWS-1252 -t UTF-8 FILE`")]
    Encoding { line: usize },
    /// UTF-16 without its mark, or no text at all.
    #[error("line {line} has a NUL byte: the file is binary, or UTF-16 without a byte-order mark; save it as UTF-8")]
    Zero { line: usize },
    /// UTF-16 that is damaged.
    #[error("invalid UTF-16; save the file as UTF-8")]
    Utf16,
}

/// The text of a regular file of at most [`MAX_BYTES`]. Anything else that has a path (a pipe, a device) is refused
/// unopened, since it may never end.
pub fn read(path: &Path) -> Result<String> {
    decode(&bytes(path)?).map_err(Error::other)
}

/// Whether a path leads to a file, a built-in one too.
pub fn is_file(path: &Path) -> bool {
    if built_in::is_below(path) { built_in::get(path).is_some() } else { path.is_file() }
}

/// Changes the text of a file. It keeps its byte-order mark and its line ends.
pub fn edit(path: &Path, change: impl FnOnce(&str) -> String) -> Result<()> {
    let bytes = bytes(path)?;
    let mut text = change(&decode(&bytes).map_err(Error::other)?);
    if bytes.windows(2).any(|pair| pair == b"\r\n") {
        text = text.replace('\n', "\r\n");
    }
    let mark = if bytes.starts_with(MARK) { MARK } else { b"" };
    fs::write(path, [mark, text.as_bytes()].concat())
}

fn bytes(path: &Path) -> Result<Vec<u8>> {
    if built_in::is_below(path) {
        let found = built_in::get(path).ok_or_else(|| Error::other("no such built-in file"))?;
        return Ok(found.to_vec());
    }
    if !fs::metadata(path)?.is_file() {
        return Err(Error::other("not a regular file"));
    }
    let mut bytes = Vec::new();
    // what its length says may be untrue, and may grow
    File::open(path)?.take(MAX_BYTES as u64 + 1).read_to_end(&mut bytes)?;
    if bytes.len() > MAX_BYTES {
        return Err(Error::other(format!("larger than {MAX_MIB} MiB")));
    }
    Ok(bytes)
}

/// The text of the bytes of a file.
pub fn decode(bytes: &[u8]) -> std::result::Result<String, NotText> {
    let text = match bytes {
        [0xff, 0xfe, rest @ ..] => Cow::Owned(utf16(rest, u16::from_le_bytes)?),
        [0xfe, 0xff, rest @ ..] => Cow::Owned(utf16(rest, u16::from_be_bytes)?),
        _ => {
            let rest = bytes.strip_prefix(MARK).unwrap_or(bytes);
            // the end of a file, to some old editors
            let rest = rest.strip_suffix(b"\x1a").unwrap_or(rest);
            let line = |at: usize| rest[..at].split(|byte| *byte == b'\n').count();
            if let Some(at) = rest.iter().position(|byte| *byte == 0) {
                return Err(NotText::Zero { line: line(at) });
            }
            Cow::Borrowed(
                std::str::from_utf8(rest).map_err(|error| NotText::Encoding { line: line(error.valid_up_to()) })?,
            )
        }
    };
    // only a text that has no other line end has this one
    let end = if text.contains('\n') { "\r\n" } else { "\r" };
    Ok(text.replace(end, "\n"))
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> std::result::Result<String, NotText> {
    let (pairs, []) = bytes.as_chunks::<2>() else { return Err(NotText::Utf16) };
    let text = char::decode_utf16(pairs.iter().map(|pair| unit(*pair))).collect::<std::result::Result<String, _>>();
    text.ok().filter(|text| !text.contains('\0')).ok_or(NotText::Utf16)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_short_regular_text_is_read() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("x");
        for (content, says) in [
            (vec![b'x'; MAX_BYTES], None),
            (vec![b'x'; MAX_BYTES + 1], Some("larger than 4 MiB")),
            (b"ok\n\xe4".to_vec(), Some("line 2 is not UTF-8")),
        ] {
            fs::write(&file, content).expect("written");
            let error = read(&file).err().map(|error| error.to_string());
            assert_eq!(error.is_some(), says.is_some(), "{error:?}");
            assert!(error.unwrap_or_default().starts_with(says.unwrap_or_default()));
        }
        for path in ["/dev/zero", "/"] {
            assert_eq!(read(Path::new(path)).expect_err("refused").to_string(), "not a regular file");
        }
    }

    fn in_utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(unit).collect()
    }

    #[test]
    fn a_text_is_the_same_however_it_is_saved() {
        const TEXT: &str = "a: \"ü 😀\"\nb: 1\n";
        let windows = TEXT.replace('\n', "\r\n");
        for saved in [
            TEXT.as_bytes().to_vec(),
            windows.clone().into_bytes(),
            TEXT.replace('\n', "\r").into_bytes(),
            [MARK, windows.as_bytes()].concat(),
            [windows.as_bytes(), b"\x1a"].concat(),
            in_utf16(&windows, u16::to_le_bytes),
            in_utf16(TEXT, u16::to_be_bytes),
        ] {
            assert_eq!(decode(&saved).as_deref(), Ok(TEXT), "{saved:?}");
        }
        assert_eq!(decode(b"a\rb\n").as_deref(), Ok("a\rb\n"), "a carriage return inside a line is the text's own");
    }

    #[test]
    fn what_is_no_text_is_refused_by_its_line() {
        assert_eq!(decode(b"\xef\xbb\xbfa\r\nb\r\n\xe9t\xe9"), Err(NotText::Encoding { line: 3 }));
        assert_eq!(decode(b"a\nb\0"), Err(NotText::Zero { line: 2 }));
        let text = in_utf16("a: 1\n", u16::to_le_bytes);
        assert_eq!(decode(&text[2..]), Err(NotText::Zero { line: 1 }), "without its mark");
        assert_eq!(decode(&text[..text.len() - 1]), Err(NotText::Utf16));
        assert_eq!(decode(b"\xff\xfe\x00\xd8"), Err(NotText::Utf16));
    }

    #[test]
    fn an_edited_file_stays_saved_as_it_was() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("x");
        for (before, after) in [
            (&b"a\nb\n"[..], &b"a\nb\nc\n"[..]),
            (b"a\r\nb\r\n", b"a\r\nb\r\nc\r\n"),
            (b"\xef\xbb\xbfa\n", b"\xef\xbb\xbfa\nc\n"),
        ] {
            fs::write(&file, before).expect("written");
            edit(&file, |text| format!("{text}c\n")).expect("written");
            assert_eq!(fs::read(&file).expect("there"), after);
        }
    }
}
