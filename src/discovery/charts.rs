//! The built-in inventories of Helm charts in another place, without a file: `consul/pods,namespace=NAME,context=NAME`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::error::{Result, SourceError};
use super::kubernetes::PodQuery;
use super::{TIMEOUT, source};
use refloat_text::{self as text, built_in};

const CHARTS: [&str; 3] = ["consul/pods", "vault/pods", "vault/openbao-pods"];

/// The chart and the settings in an argument of `-i`.
pub(super) fn split(argument: &Path) -> Option<(&str, &str)> {
    argument.to_str()?.split_once(',').filter(|(chart, _)| CHARTS.contains(chart))
}

pub(super) fn pods(chart: &str, settings: &str) -> Result<PodQuery> {
    let file = Path::new(built_in::ROOT).join("runbooks").join(chart);
    let mut pods: PodQuery = source::settings(&text::read(&file).unwrap_or_default())?;
    for setting in settings.split_terminator(',') {
        match setting.split_once('=').filter(|(_, value)| !value.is_empty()) {
            Some(("namespace", value)) => pods.namespace = Some(value.to_owned()),
            Some(("context", value)) => pods.context = Some(value.to_owned()),
            Some(("release", value)) => pods.choose_release(value),
            _ => return Err(SourceError::ChartSetting(setting.to_owned())),
        }
    }
    Ok(pods)
}

/// The arguments of `-i` for the charts that have servers in a namespace. Without one, only one namespace may have any.
pub fn find(area: Option<&str>, namespace: Option<&str>, context: Option<&str>) -> std::io::Result<Vec<PathBuf>> {
    let context = context.map(|name| format!("context={name}")).unwrap_or_default();
    let search = |namespace: Option<&str>| {
        let mut found = Vec::new();
        for chart in CHARTS.into_iter().filter(|chart| area.is_none_or(|area| chart.split('/').next() == Some(area))) {
            found.extend(pods(chart, &context)?.namespaces(namespace, TIMEOUT)?.into_iter().map(|name| (chart, name)));
        }
        Result::Ok(found)
    };
    let names =
        |found: &[(&str, String)]| Vec::from_iter(found.iter().map(|entry| entry.1.clone()).collect::<BTreeSet<_>>());
    let found = search(namespace).map_err(std::io::Error::other)?;
    if names(&found).len() == 1 {
        let argument = |(chart, name)| format!("{chart},namespace={name},{context}").trim_end_matches(',').into();
        return Ok(found.into_iter().map(argument).collect());
    }
    // only some users may look into other namespaces
    let others = names(&if namespace.is_some() { search(None).unwrap_or_default() } else { found });
    let error = if others.is_empty() { SourceError::NoCharts } else { SourceError::ChartsIn(others.join(", ")) };
    Err(std::io::Error::other(error))
}
