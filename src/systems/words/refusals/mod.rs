//! The reasons for which ways are refused. `refloat show` lists their doc comments.

/// Declares an enum of reasons, each with its evidence and its sentence. A method of `Reason` after the name is true for all.
macro_rules! reasons {
    (
        $(#[$about:meta])*
        pub enum $name:ident $(: $flag:ident)? {
            $(#[doc = $summary:literal] $variant:ident $({ $($field:ident: $type:ty),* })? => $text:literal $(, $value:expr)*;)*
        }
    ) => {
        $(#[$about])*
        #[derive(Clone, Debug)]
        pub enum $name {
            $($variant $({ $($field: $type),* })?,)*
        }

        impl $name {
            /// The summaries of all.
            pub const ALL: &[&str] = &[$($summary.trim_ascii()),*];
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                match self {
                    $(Self::$variant $({ $($field),* })? => write!(f, $text $(, $value)*),)*
                }
            }
        }

        impl refloat_inspect::refusal::Reason for $name {
            fn summary(&self) -> &'static str {
                match self {
                    $(Self::$variant { .. } => $summary.trim_ascii(),)*
                }
            }

            $(fn $flag(&self) -> bool {
                true
            })?
        }
    };
}

pub mod consul;
pub mod etcd;
pub mod nomad;
pub mod postgres;
pub mod raft;
pub mod vault;
