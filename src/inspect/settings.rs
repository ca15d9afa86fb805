//! The question for the settings of a product.

use indexmap::IndexMap;
use serde::de::DeserializeOwned;
use serde::{Serialize, Serializer};
use serde_json::Value as Json;

/// The places of a server's settings, as the probe `settings` takes them.
#[derive(Clone, Default, Serialize)]
pub struct SettingSources {
    pub service: Option<String>,
    #[serde(serialize_with = "one_or_many")]
    pub program: &'static [&'static str],
    #[serde(serialize_with = "one_or_many")]
    pub except: &'static [&'static str],
    pub prefer: Option<&'static str>,
    pub inline: Option<&'static str>,
    #[serde(serialize_with = "one_or_many")]
    pub files: &'static [&'static str],
    #[serde(serialize_with = "one_or_many")]
    pub default_files: Vec<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub files_only: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub next_start: bool,
    /// The settings whose places are only known at run time.
    #[serde(flatten)]
    pub named: IndexMap<SettingKind, IndexMap<&'static str, Vec<String>>>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SettingKind {
    Keys,
    Switches,
    Paths,
    Lists,
}

impl SettingSources {
    /// Asks for one more setting. The strongest place comes first.
    pub fn with(mut self, kind: SettingKind, name: &'static str, places: &[impl AsRef<str>]) -> Self {
        self.named
            .entry(kind)
            .or_default()
            .insert(name, places.iter().map(|place| place.as_ref().to_owned()).collect());
        self
    }
}

fn one_or_many<S: Serializer>(values: &[impl Serialize], to: S) -> Result<S::Ok, S::Error> {
    match values {
        [] => to.serialize_none(),
        [one] => one.serialize(to),
        many => many.serialize(to),
    }
}

/// The settings of a product, declared by [`settings!`](macro@crate::settings).
pub trait DeclaredSettings: Default + DeserializeOwned {
    /// Adds its names to the keys of the probe `settings`, unless [`SettingSources::with`] names them.
    fn add_to(_probe: &mut Json) {}
}

/// Declares a struct of settings. Each field has its kind and its sources, as the probe `settings` takes them.
#[macro_export]
macro_rules! settings {
    ($(#[$about:meta])* $vis:vis struct $name:ident { $($field:ident: $type:ty = $kind:ident $sources:tt,)* }) => {
        $(#[$about])*
        #[derive(Clone, Default, serde::Deserialize)]
        #[serde(default)]
        $vis struct $name { $(pub $field: $type,)* }

        impl $crate::settings::DeclaredSettings for $name {
            fn add_to(probe: &mut serde_json::Value) {
                $(probe[stringify!($kind)][stringify!($field)] = serde_json::json!($sources);)*
            }
        }
    };
}
