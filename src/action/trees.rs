//! Guards against recursive actions on system folders and mount points.

use crate::words::invalid;
use refloat_base::diag::Diagnostics;
use refloat_template::{EvalError, Plain, Text};

use super::ActionContext;

/// System folders, which cannot be the root of a recursive action.
const PROTECTED: &str = "/ /bin /boot /dev /dev/shm /etc /home /lib /lib32 /lib64 /media /mnt /opt /proc /root /run /sbin /srv \
    /sys /tmp /usr /usr/bin /usr/lib /usr/lib64 /usr/libexec /usr/local /usr/sbin /usr/share /var /var/cache /var/lib \
    /var/lock /var/log /var/run /var/spool /var/tmp";

const WHY: &str = "is a folder of the system; name a folder in it";

/// `bounded PATH` exits if the path resolves to a system folder, or contains a mount. It sets `real` to the resolved
/// path, and `mounted` if that is itself a mount point.
const BOUNDED: &str = r#"
bounded() {
  real=$(cd -P -- "$(dirname -- "$1")" && pwd) mounted=
  real=${real%/}/${1##*/}
  case " $protected " in *" $real "*) echo "$real $protected_why" >&2; exit 17;; esac
  spelled=$(printf '%s\n' "$real" | sed 's/\\/\\134/g; s/ /\\040/g')
  while read -r _ _ _ _ m _; do
    case $m in
    "$spelled") mounted=1;;
    "$spelled"/*) echo "$m is mounted inside $1; unmount it first" >&2; exit 18;;
    esac
  done </proc/self/mountinfo
}
"#;

pub(super) fn functions() -> String {
    format!("protected='{PROTECTED}' protected_why='{WHY}'{BOUNDED}")
}

/// Normalizes and validates the root of a tree. Rejects empty values, which would select the parent folder.
fn top(path: &str, written: &str) -> Result<String, EvalError> {
    let parts = |path: &str| path.split('/').filter(|part| matches!(*part, "" | ".")).count();
    let names: Vec<&str> = path.split('/').filter(|part| !matches!(*part, "" | ".")).collect();
    let short = format!("/{}", names.join("/"));
    // a leading value supplies the first slash
    let is_hollow = parts(path) > parts(written) + usize::from(written.starts_with("{{"));
    if PROTECTED.split_whitespace().any(|folder| folder == short) {
        Err(invalid(format!("`{short}` {WHY}")))
    } else if names.contains(&"..") || path.contains(char::is_control) {
        Err(invalid(format!("the path of a tree cannot have `..` or control characters: {path:?}")))
    } else if is_hollow {
        Err(invalid(format!("a value is empty or has a stray `/`, so `{written}` has become `{path}`")))
    } else {
        Ok(short)
    }
}

/// Renders and validates the root of a tree.
pub(super) fn path(text: &Text<Plain>, cx: &ActionContext<'_>) -> Result<String, EvalError> {
    let path = cx.path(text)?;
    let written = text.source().as_str();
    let is_empty = |value: &&str| cx.render(&Text::<Plain>::from(*value)).is_ok_and(|text| text.is_empty());
    match text.insertions().into_iter().filter_map(|range| written.get(range)).find(is_empty) {
        Some(value) => Err(invalid(format!("`{value}` is empty, so `{written}` has become `{path}`"))),
        None => top(&path, written),
    }
}

/// Reports a literal path that cannot be the root of a tree.
pub(super) fn check(text: &Text<Plain>, diags: &Diagnostics) {
    let source = text.source();
    if let (true, Err(why)) = (text.is_literal() && source.starts_with('/'), top(source, source)) {
        diags.error("wrong-value", source.span, why.to_string());
    }
}

#[cfg(test)]
mod tests {
    use super::top;

    #[test]
    fn folders_of_the_system_and_empty_values_are_refused() {
        for (path, written) in [
            ("/", "/"),
            ("//etc/./", "//etc/./"),
            ("/var/lib", "{{params.dir}}"),
            ("/srv/web/..", "/srv/web/.."),
            ("/srv/web/", "/srv/web/{{params.release}}"),
            ("/srv/web/.", "/srv/web/{{params.release}}"),
            ("/srv//data", "/srv/{{params.name}}/data"),
            ("/srv/web/", "{{vars.root}}/{{params.release}}"),
            ("/srv/web/", "{{item}}"),
            ("/srv/web/.", "{{item}}"),
            ("/srv//data", "{{item}}"),
        ] {
            assert!(top(path, written).is_err(), "{path} of {written}");
        }
        for (path, written) in [
            ("/srv/web/", "/srv/web/"),
            ("/srv/web", "{{params.dir}}"),
            ("/srv/web", "{{vars.root}}/web"),
            ("/srv/web/", "/srv/{{params.name}}/"),
        ] {
            assert_eq!(top(path, written).expect("a tree"), "/srv/web");
        }
    }
}
