//! The outputs of a survey for each recording, as snapshots. `REFLOAT_WRITE=1` writes them.

use serde_json::Value as Json;

use super::recording::Recording;

/// A line for each value. Of the servers, the last one stands for all.
fn flatten(path: &str, value: &Json, lines: &mut Vec<String>) {
    match value.as_object().filter(|map| !map.is_empty()) {
        Some(map) => {
            let skipped = if path == ".each" { map.len() - 1 } else { 0 };
            map.iter().skip(skipped).for_each(|(key, value)| flatten(&format!("{path}.{key}"), value, lines));
        }
        None => lines.push(format!("{path} = {value}")),
    }
}

#[test]
fn surveys_match_snapshots() {
    for (system, name) in Recording::all() {
        let mut lines = Vec::new();
        flatten("", &Recording::of(&system, &name).survey(), &mut lines);
        // the healthy cluster shows all keys
        lines.retain(|line| {
            name == "healthy" || ![" null", " []", " \"\"", " false", " {}"].iter().any(|blank| line.ends_with(blank))
        });
        lines.sort();
        let file = format!("{}/tests/outputs/{system}-{name}.txt", env!("CARGO_MANIFEST_DIR"));
        if std::env::var_os("REFLOAT_WRITE").is_some() {
            std::fs::write(&file, lines.join("\n") + "\n").unwrap();
        }
        let stored: Vec<String> = std::fs::read_to_string(&file).unwrap().lines().map(Into::into).collect();
        let gone: Vec<_> = stored.iter().filter(|line| !lines.contains(line)).collect();
        let new: Vec<_> = lines.iter().filter(|line| !stored.contains(line)).collect();
        assert!(
            gone.is_empty() && new.is_empty(),
            "{file} has {gone:#?}, and the survey {new:#?}; REFLOAT_WRITE=1 writes it"
        );
    }
}
