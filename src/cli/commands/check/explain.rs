//! Observes the requests of a check: counts probe commands, and shows every request for `--explain`.

use std::collections::HashSet;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use refloat_base::digest::Digest;
use refloat_report::{escape, escape_lines};
use refloat_transport::recording_link::{LinkRecorder, LinkRequest};

/// Counts the commands that the author wrote, and shows all requests on standard output if `explain` is set.
pub fn observe(commands: &Arc<AtomicU32>, explain: bool) -> LinkRecorder {
    let commands = Arc::clone(commands);
    let shown = Mutex::new(HashSet::new());
    Arc::new(move |host: &str, request: LinkRequest<'_>| {
        if matches!(request, LinkRequest::Ask(ask) if ask.call.is_empty()) {
            commands.fetch_add(1, Ordering::Relaxed);
        }
        if explain {
            show(host, request, &shown);
        }
    })
}

/// Shows a request. It holds no secrets: these go by standard input and variables. A long script is shown once.
fn show(host: &str, request: LinkRequest<'_>, shown: &Mutex<HashSet<Digest>>) {
    let (user, text) = match request {
        LinkRequest::Dial(address) => (None, format!("a connection to {address}")),
        LinkRequest::Ask(ask) => {
            let words = ask.argv.iter().flatten().map(String::as_str);
            let words = shlex::try_join(words).unwrap_or_default();
            let script = ask.script.trim();
            let is_new = shown.lock().unwrap_or_else(PoisonError::into_inner).insert(Digest::of(script));
            let script = if is_new || script.lines().count() < 4 { script } else { "the same script as above" };
            let text = [script, &words].into_iter().filter(|text| !text.is_empty()).collect::<Vec<_>>();
            (ask.user.as_ref(), text.join("\n… with "))
        }
        // the report shows the results
        LinkRequest::Answer(..)
        | LinkRequest::Port(..)
        | LinkRequest::Page(..)
        | LinkRequest::Fact(..)
        | LinkRequest::Done(..) => return,
    };
    let user = user.map(|user| format!(" as {}", escape(user))).unwrap_or_default();
    outln!("    asks {}{user}: {}", escape(host), escape_lines(&text).join("\n      "));
}
