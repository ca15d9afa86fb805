//! Applies a change to the bytes of a file, preserving its encoding, and computes the diff.

use std::fmt::Write as _;

use super::lines::{self, EditableLines};
use super::model::{EditChange, EditRefusal, FileDialect, SettingAssignment};
use super::{document, setting, syntax, toml};

const UTF8: &[u8] = b"\xef\xbb\xbf";
const UTF16_LE: &[u8] = b"\xff\xfe";
const UTF16_BE: &[u8] = b"\xfe\xff";

#[derive(Debug)]
pub struct EditedFile {
    pub bytes: Vec<u8>,
    /// The first changed line's number, then the removed and added lines; empty if nothing changes. It has no context
    /// lines, since they may hold passwords.
    pub diff: String,
    /// The setting, with the format that the file turned out to have.
    pub assigned: Option<SettingAssignment>,
}

pub fn edit(file: &[u8], change: &EditChange) -> Result<EditedFile, EditRefusal> {
    let mark = [UTF8, UTF16_LE, UTF16_BE].into_iter().find(|mark| file.starts_with(mark)).unwrap_or_default();
    let before = decode(mark, &file[mark.len()..]).filter(|text| !text.contains(&0)).ok_or(EditRefusal::Binary)?;
    let only_returns = before.contains(&b'\r') && !before.contains(&b'\n');
    let before = if only_returns { swapped(&before, b'\r', b'\n') } else { before };
    let end = match before.iter().position(|byte| *byte == b'\n') {
        Some(at) if before[..at].ends_with(b"\r") => "\r\n",
        _ => "\n",
    };
    let mut assigned = None;
    let after = match change {
        EditChange::Line { dialect, grammar, section, line, find } => {
            let dialect = dialect.or_of_text(&before);
            // without a section, every line counts
            let all = EditableLines::new(
                &before,
                end,
                section.as_ref().map_or(FileDialect::Unknown, |_| dialect),
                section.as_deref(),
            )?;
            let after = lines::line(&all, line.as_deref(), find)?;
            if let Some(line) = line.as_ref().filter(|line| after == all.append(line.as_bytes())) {
                if dialect == FileDialect::Ssh && section.is_none() {
                    lines::stays_outside(&EditableLines::new(&before, end, dialect, None)?, line)?;
                }
                if syntax::is_xml(&before) && !line.trim().is_empty() && !line.trim().starts_with("<!--") {
                    return Err(EditRefusal::AfterXml);
                }
            }
            match grammar {
                Some(grammar) if grammar.accepts(&before) && !grammar.accepts(&after) => {
                    Err(EditRefusal::Breaks(grammar.name()))
                }
                _ => Ok(after),
            }
        }
        EditChange::Setting(wanted) => {
            let wanted = SettingAssignment { dialect: wanted.dialect.or_of_text(&before), ..wanted.clone() };
            setting::assign(&before, end, assigned.insert(wanted))
        }
        EditChange::Entry { syntax, key, value } => document::entry(&before, end, *syntax, key, value.as_ref()),
        EditChange::Toml { section, key, value } => toml::entry(&before, end, section.as_deref(), key, value.as_ref()),
    }?;
    // a plain file may have a document of JSON in each line
    let is_exempt = matches!(change, EditChange::Entry { .. } | EditChange::Line { dialect: FileDialect::Plain, .. });
    if !is_exempt && syntax::is_json(&before) && !syntax::is_json(&after) {
        return Err(EditRefusal::BreaksJson);
    }
    let diff = if before == after { String::new() } else { diff(&before, &after, change) };
    let after = if only_returns { swapped(&after, b'\n', b'\r') } else { after };
    Ok(EditedFile { bytes: [mark, &encode(mark, after)].concat(), diff, assigned })
}

fn swapped(text: &[u8], from: u8, to: u8) -> Vec<u8> {
    text.iter().map(|byte| if *byte == from { to } else { *byte }).collect()
}

/// Converts UTF-16 to UTF-8. Other encodings are ASCII-compatible, and pass through.
fn decode(mark: &[u8], bytes: &[u8]) -> Option<Vec<u8>> {
    let unit = match mark {
        UTF16_LE => u16::from_le_bytes,
        UTF16_BE => u16::from_be_bytes,
        _ => return Some(bytes.to_vec()),
    };
    let (pairs, []) = bytes.as_chunks::<2>() else { return None };
    String::from_utf16(&pairs.iter().map(|pair| unit(*pair)).collect::<Vec<_>>()).ok().map(String::into_bytes)
}

fn encode(mark: &[u8], text: Vec<u8>) -> Vec<u8> {
    let pair = match mark {
        UTF16_LE => u16::to_le_bytes,
        UTF16_BE => u16::to_be_bytes,
        _ => return text,
    };
    String::from_utf8_lossy(&text).encode_utf16().flat_map(pair).collect()
}

/// An edit changes one contiguous range of lines. In a document those lines may hold other entries, so only the entry
/// is shown.
fn diff(before: &[u8], after: &[u8], change: &EditChange) -> String {
    let texts = [before, after].map(String::from_utf8_lossy);
    let [old, new] = texts.each_ref().map(|text| text.lines().collect::<Vec<_>>());
    let head = old.iter().zip(&new).take_while(|(old, new)| old == new).count();
    let tail = old[head..].iter().rev().zip(new[head..].iter().rev()).take_while(|(old, new)| old == new).count();
    let mut diff = format!("@@ line {}\n", head + 1);
    for (sign, file, lines) in [('-', before, &old), ('+', after, &new)] {
        let mut show = |line: &str| {
            let _ = writeln!(diff, "{sign}{line}");
        };
        if let EditChange::Entry { syntax, key, .. } = change {
            if let Some(value) = document::value(file, *syntax, key) {
                show(&format!("{}: {value}", key.parts.join(".")));
            }
        } else {
            lines[head..lines.len() - tail].iter().copied().for_each(show);
        }
    }
    diff
}
