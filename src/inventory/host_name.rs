//! Names for hosts that other tools know by a name that selectors cannot spell.

/// The name itself if it is valid. Otherwise `-` replaces each other character, and `host-` precedes a name that is reserved or
/// starts with neither a letter nor a digit.
pub fn host_name(foreign: &str) -> String {
    let name = foreign.replace(|c: char| !c.is_ascii_alphanumeric() && !"-_.".contains(c), "-");
    if super::model::is_name(&name) && !matches!(name.as_str(), "all" | "controller") {
        name
    } else {
        format!("host-{}", name.trim_start_matches('-'))
    }
}
