//! Declares causes, with their evidence and sentences.

/// Declares an enum of evidence. Each variant has its cause and its sentence, which can name the hosts of the finding.
macro_rules! evidence {
    (
        $(#[$about:meta])*
        pub enum $name:ident($hosts:ident) {
            $($variant:ident $({ $($field:ident: $type:ty),* })? as $cause:expr => $text:literal $(, $value:expr)*;)*
        }
    ) => {
        $(#[$about])*
        #[derive(Debug)]
        pub enum $name {
            $($variant $({ $($field: $type),* })?,)*
        }

        impl $crate::findings::Evidence for $name {
            fn cause(&self) -> Cause {
                match self {
                    $(Self::$variant $({ $($field),* })? => {
                        $($(let _ = $field;)*)?
                        $cause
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
