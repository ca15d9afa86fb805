//! Resolves controller paths typed by the user against the working directory.

use std::path::{Component, Path, PathBuf};

use refloat_runbook::{Runbook, Step, ValueType};

/// Makes the relative values absolute of those params of type `path` with which a path on the controller begins. Others stay
/// relative and are refused, since the working folder means nothing on a host.
pub(super) fn absolute(
    book: &Runbook,
    mut params: Vec<(String, String)>,
    env: &dyn Fn(&str) -> Option<String>,
) -> Vec<(String, String)> {
    for (name, value) in &mut params {
        if !value.starts_with('/')
            && is_on_controller(book, name)
            && let Some(path) = locate(value, env).as_deref().and_then(Path::to_str)
        {
            path.clone_into(value);
        }
    }
    params
}

fn is_on_controller(book: &Runbook, name: &str) -> bool {
    let is_path = book.params.get(name).is_some_and(|param| param.limits.kind.value == ValueType::Path);
    let mut paths = book.own_steps().into_iter().flat_map(Step::transferred);
    is_path
        && paths.any(|(path, on_controller)| {
            let Some(first) = path.insertions().into_iter().next().filter(|first| first.start == 0) else {
                return false;
            };
            let mut read = path.references().iter().filter(|read| first.contains(&read.range.start));
            on_controller && read.any(|read| read.path == ["params", name])
        })
}

/// Not every shell expands a `~` behind `=`. A value may not have `..`, so the folder is resolved.
fn locate(typed: &str, env: &dyn Fn(&str) -> Option<String>) -> Option<PathBuf> {
    let path = match typed.strip_prefix("~/") {
        Some(below) => Path::new(&env("HOME")?).join(below),
        None => std::path::absolute(typed).ok()?,
    };
    let parts: Vec<Component<'_>> = path.components().collect();
    let (folder, rest) =
        parts.split_at(parts.iter().rposition(|part| *part == Component::ParentDir).map_or(0, |up| up + 1));
    let folder =
        if folder.is_empty() { PathBuf::new() } else { folder.iter().collect::<PathBuf>().canonicalize().ok()? };
    Some(rest.iter().fold(folder, |path, part| path.join(part)))
}
