//! Declares the reasons for which recoveries are refused. `refloat show` lists their doc comments.

macro_rules! listed {
    ($hazard:ident, $summary:literal) => {
        $crate::refusal::ListedReason {
            hazard: $crate::refusal::Hazard::$hazard,
            summary: $summary.trim_ascii(),
            param: None,
        }
    };
}

/// Declares an enum of reasons, each with its evidence, its `Hazard` and its sentence. A method of `RefusalReason` after the name is true for all.
macro_rules! reasons {
    (
        $(#[$about:meta])*
        pub enum $name:ident $(: $flag:ident)? {
            $(#[doc = $summary:literal] $variant:ident $({ $($field:ident: $type:ty),* })?
                as $hazard:ident => $text:literal $(, $value:expr)*;)*
        }
    ) => {
        $(#[$about])*
        #[derive(Clone, Debug)]
        pub enum $name {
            $($variant $({ $($field: $type),* })?,)*
        }

        impl $name {
            pub const ALL: &[$crate::refusal::ListedReason] = &[$(listed!($hazard, $summary)),*];
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                match self {
                    $(Self::$variant $({ $($field),* })? => write!(f, $text $(, $value)*),)*
                }
            }
        }

        impl refloat_inspect::refusal::RefusalReason for $name {
            fn listed(&self) -> $crate::refusal::ListedReason {
                match self {
                    $(Self::$variant { .. } => listed!($hazard, $summary),)*
                }
            }

            $(fn $flag(&self) -> bool {
                true
            })?
        }
    };
}
