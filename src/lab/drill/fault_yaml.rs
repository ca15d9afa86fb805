//! Prints a fault as a drill file has it.

use serde_json::json;

use crate::Fault;
use refloat_text::Dur;

impl Fault {
    /// Its key and value in the `faults` of a drill, as one line of YAML: `power_off: "web-1"`.
    pub fn yaml(&self) -> String {
        // JSON strings are YAML
        let on = |host: &str, more: &str| format!("{{ hosts: {}{more} }}", json!(host));
        let field = |key: &str, text: &str| format!(", {key}: {}", json!(text));
        let value = match self {
            Self::Kill { host, process, keep_down } => {
                on(host, &(field("process", process) + if *keep_down { ", keep_down: true" } else { "" }))
            }
            Self::Stop { host, service }
            | Self::Start { host, service }
            | Self::Restart { host, service }
            | Self::Agent { host, service } => on(host, &field("service", service)),
            Self::PowerOff { host }
            | Self::PowerOn { host }
            | Self::Reboot { host }
            | Self::Hide { host }
            | Self::CutLink { host }
            | Self::MendLink { host } => json!(host).to_string(),
            Self::NewAddress { host, address: Some(address) } => on(host, &format!(", address: {address}")),
            Self::NewAddress { host, address: None } | Self::KeepData { host } | Self::StaleData { host } => {
                on(host, "")
            }
            Self::Partition { a, b } => format!("[ {}, {} ]", json!(a), json!(b)),
            Self::Drop { from, to, port } => {
                let port = port.map(|port| format!(", port: {port}")).unwrap_or_default();
                format!("{{ from: {}, to: {}{port} }}", json!(from), json!(to))
            }
            Self::Stall { host, process, .. } => on(host, &field("process", process)),
            Self::SlowStart { host, process, time } => {
                on(host, &format!("{}, by: {}", field("process", process), Dur(*time)))
            }
            Self::Heal => "partitions".to_owned(),
            Self::Slow { host, millis, loss } => on(host, &format!(", delay: {millis}ms, loss: \"{loss}%\"")),
            Self::FillDisk { host, path }
            | Self::FreeDisk { host, path }
            | Self::Mishap { host, path, .. }
            | Self::WipeData { host, path }
            | Self::DamageData { host, path } => on(host, &field("path", path)),
            Self::Wait { time } => Dur(*time).to_string(),
            Self::WaitUntil { host, command, timeout } => {
                on(host, &format!("{}, timeout: {}", field("until", command), Dur(*timeout)))
            }
            Self::Run { host, command, timeout } => {
                on(host, &format!("{}, timeout: {}", field("command", command), Dur(*timeout)))
            }
        };
        format!("{}: {value}", self.name().replace('-', "_"))
    }
}
