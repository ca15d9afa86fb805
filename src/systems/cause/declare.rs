//! Declares causes, with their evidence and sentences.

/// Declares a list of causes. Each has its text for the manual, and `#[cause(CONSTANT = "code", Topic)]`. The topics are in
/// `tests/manual/generate.py`.
macro_rules! causes {
    ($list:ident: $($(#[doc = $manual:literal])+ #[cause($constant:ident = $code:literal, $topic:ident)])*) => {
        impl Cause {
            $($(#[doc = $manual])+ pub const $constant: Self = Self($code);)*
        }

        pub const $list: &[Cause] = &[$(Cause::$constant),*];
    };
}

/// Declares an enum of evidence. Each variant has a sentence, which can name the hosts of the finding.
///
/// A variant either declares a new cause, as in [`causes!`], or is further evidence `as` one that exists. `DECLARED` lists
/// the new ones.
macro_rules! evidence {
    (
        $(#[$about:meta])*
        pub enum $name:ident($hosts:ident) {
            $(
                $($(#[doc = $manual:literal])+ #[cause($constant:ident = $code:literal, $topic:ident)])?
                $variant:ident $({ $($field:ident: $type:ty),* })? $(as $cause:expr)? => $text:literal $(, $value:expr)*;
            )*
        }
    ) => {
        $(#[$about])*
        #[derive(Debug)]
        pub enum $name {
            $($variant $({ $($field: $type),* })?,)*
        }

        impl Cause {
            $($($(#[doc = $manual])+ pub const $constant: Self = Self($code);)?)*
        }

        impl $name {
            pub const DECLARED: &[Cause] = &[$($(Cause::$constant,)?)*];
        }

        impl $crate::findings::Evidence for $name {
            fn cause(&self) -> Cause {
                match self {
                    $(Self::$variant $({ $($field),* })? => {
                        $($(let _ = $field;)*)?
                        $(Cause::$constant)? $($cause)?
                    })*
                }
            }

            fn sentence(&self, $hosts: &refloat_quorum::HostSet) -> String {
                let _ = $hosts; // not each sentence names them
                match self {
                    $(Self::$variant $({ $($field),* })? => {
                        $($(let _ = $field;)*)?
                        format!($text $(, $value)*)
                    })*
                }
            }
        }
    };
}
