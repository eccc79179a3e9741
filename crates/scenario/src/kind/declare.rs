//! The macro that declares `Kind`, `PartSection` and `Content` from one list, so that the three cannot drift apart.

/// Declares `Kind`, `PartSection` and `Content` from an annotated `PartSection` enum. Each variant is written
/// as `Queue(QueueSection) => Content(Box<QueueSection>), QUEUE;`.
///
/// `Content(…)` is the payload of the variant of `Content`. With `Content(String) = name`, the payload is
/// that field of the section. The constant is the kind's `Spec`.
macro_rules! kinds {
    (
        $(#[$($attribute:tt)*])*
        pub enum PartSection {$(
            $(#[$($doc:tt)*])*
            $kind:ident($($section:tt)+) => Content($content:ty) $(= $field:ident)?, $spec:ident;
        )+}
    ) => {
        /// A kind of part, such as a service, a cache or a database.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Kind {
            $($(#[$($doc)*])* $kind,)+
        }

        $(#[$($attribute)*])*
        pub enum PartSection {
            $($(#[$($doc)*])* $kind($($section)+),)+
        }

        /// A part's kind together with its settings. Collectors and readers hold only their names here; their
        /// settings belong to the counting service.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Content {
            $($(#[$($doc)*])* $kind($content),)+
        }

        impl Kind {
            /// Every kind of part, in the order of the board's palette.
            pub const ALL: [Kind; [$(Kind::$kind),+].len()] = [$(Kind::$kind),+];

            /// Returns the kind's entry in the table of part kinds.
            pub fn spec(self) -> &'static Spec {
                match self {
                    $(Kind::$kind => &$spec,)+
                }
            }

            /// Returns the type description of the kind's settings section.
            #[cfg(not(target_arch = "wasm32"))]
            pub(crate) fn described(self) -> faultline_setting::Type {
                match self {
                    $(Kind::$kind => <$($section)+ as Settings>::described(),)+
                }
            }
        }

        impl PartSection {
            /// Returns the kind of part that this section configures.
            pub fn kind(&self) -> Kind {
                match self {
                    $(PartSection::$kind(_) => Kind::$kind,)+
                }
            }

            pub(crate) fn section(&self) -> &dyn Section {
                match self {
                    $(PartSection::$kind(section) => section.as_section(),)+
                }
            }

            pub(crate) fn content(&self) -> Content {
                match self {
                    $(PartSection::$kind(section) => Content::$kind(section$(.$field)?.clone().into()),)+
                }
            }
        }

        impl Content {
            /// Returns the part's kind.
            pub fn kind(&self) -> Kind {
                match self {
                    $(Content::$kind(_) => Kind::$kind,)+
                }
            }

            pub(crate) fn section(&self) -> &dyn Section {
                match self {
                    $(Content::$kind(section) => section.as_section(),)+
                }
            }
        }
    };
}

pub(super) use kinds;
