//! The `port` probe: whether a TCP port answers, on the host (`8300`) or at an address (`10.0.0.1:8300`). With `from`,
//! a bare number means that port at the host's address.

use crate::words::visible;
use refloat_base::address::with_port;
use refloat_base::span::Span;
use refloat_template::{Expr, Plain, Text, Value};
use refloat_text::Sp;
use refloat_transport::PortStatus;

use super::answer::{Asking, NoAnswerReason, ProbeError, ProbeResult};

pub(super) async fn ask(
    address: &Text<Plain>,
    Asking { probe, look, scope, .. }: Asking<'_>,
) -> Result<ProbeResult, ProbeError> {
    let text = address.render(scope).and_then(visible).and_then(super::valid::port)?;
    let address = match (text.bytes().all(|b| b.is_ascii_digit()), &probe.from) {
        (false, _) => text,
        (true, None) => format!("127.0.0.1:{text}"),
        (true, Some(_)) => {
            let address = Expr::new(Sp::new("host.address".to_owned(), Span::NOWHERE)).eval(scope)?;
            match address {
                Value::Str(address) => with_port(&address, text),
                other => return Err(ProbeError::Unasked(format!("the host's address is {}", other.kind()))),
            }
        }
    };
    let (open, error) = match look.port(&address, probe.timeout).await? {
        PortStatus::Open => (true, None),
        PortStatus::Refused => (false, Some("refused".to_owned())),
        PortStatus::Silent => (false, Some("no answer".to_owned())),
        PortStatus::Unasked(why) => (false, Some(why)),
    };
    // a refusal is an answer, since only a live host sends one
    let refused = error.as_deref() == Some("refused");
    Ok(ProbeResult {
        success: open,
        seen: format!("{address}: {}", error.as_deref().unwrap_or("open")),
        result: Value::map([("open", Value::Bool(open)), ("error", error.map_or(Value::Null, Value::str))]),
        lack: (!open && !refused).then_some(NoAnswerReason::Unasked),
        is_private: false,
    })
}
