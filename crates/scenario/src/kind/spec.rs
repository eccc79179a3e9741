//! The entry type of the table of part kinds.

use super::Kind;
use crate::meaning::Meaning;
use faultline_texts_core::text;
use serde_json::{Value, json};

/// The facts about a kind of part that do not depend on a part's settings. [`Kind::spec`] returns them.
///
/// Texts are functions, because the language is chosen at run time.
pub struct Spec {
    /// The kind's name in scenario files: the variant of `PartSection` in snake case.
    pub(crate) name: &'static str,
    /// The name under which `switches.json` lists the kind's settings; `None` if it equals `name`.
    pub(crate) settings: Option<&'static str>,
    /// The key given to the first part of this kind on a board.
    pub(crate) key: &'static str,
    /// The role of the kind's nodes, as selectors and bills name it; the main role if there are several.
    pub(crate) role: &'static str,
    /// Parts are built in ascending order of rank. The order decides node ids, so a change alters trace hashes.
    pub(crate) rank: u8,
    pub(crate) title: fn() -> &'static str,
    /// Returns a sentence or two on the purpose of this kind of part.
    pub about: fn() -> &'static str,
    /// The kind's icon: the `d` attribute of an SVG path, 30 wide and 24 high.
    pub icon: &'static str,
    pub shape: Shape,
    pub(crate) class: Class,
    /// Whether the part's nodes divide the keys among themselves, so that callers route by key. Stores route
    /// by their own protocols.
    pub is_sharded: bool,
    pub(crate) count: Option<Count>,
    /// Returns the initial settings of a part that is added to the board.
    pub(crate) at_first: fn() -> Value,
    /// The paths of the settings that the page shows first.
    pub main_settings: &'static [&'static str],
    /// The kinds that may be wired to this kind, each with the wire's possible meanings. The first meaning is
    /// the default.
    pub(crate) wires_from: &'static [(&'static [Kind], &'static [Meaning])],
    /// The hint in the error for a file that wires this kind to a part that it cannot call.
    pub(crate) wire_hint: fn() -> &'static str,
    /// Returns the board's message for an impossible wire from a part of this kind, given the part's name.
    pub wire_refusal: fn(&str) -> String,
    /// Lower-case names of products that this kind models and that have no entry in `static/systems/`.
    pub products: &'static [&'static str],
}

impl Spec {
    /// Default values for the description of a kind of part. Every kind overrides the fields from `name` to
    /// `icon`, except `settings`.
    pub(super) const DEFAULT: Spec = Spec {
        name: "",
        settings: None,
        key: "",
        role: "",
        rank: 0,
        title: || "",
        about: || "",
        icon: "",
        shape: Shape::Process,
        class: Class::Other,
        is_sharded: false,
        count: None,
        at_first: || json!({}),
        main_settings: &[],
        wires_from: &[],
        wire_hint: || text!("refusal.hint.other"),
        wire_refusal: |part| text!("board.no-wire-from-store", part),
        products: &[],
    };
}

/// The role that a kind of part plays in the flow of data.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Class {
    /// The part sends each request to one of the parts that it is wired to.
    Router,
    /// The part stores rows, however it is wired.
    Store,
    /// The part buffers events until workers consume them.
    Channel,
    /// A sink that keeps a copy of the rows, and is never their source of truth.
    Index,
    /// A sink in which each write causes a side effect, such as a payment.
    Effects,
    /// The kind fits no other class, or its role depends on its wires.
    Other,
}

/// The outline of a part in exported diagrams.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Shape {
    People,
    Store,
    Channel,
    Process,
}

/// The setting that a part's + and − buttons change, with its limits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Count {
    /// The name of the field in the part's section that holds the count.
    pub field: &'static str,
    pub least: u64,
    pub most: u64,
    /// The part's default size, such as its number of nodes, if the scenario does not set it.
    pub usual: u64,
    /// The name and default of the replication-factor field, which is also a lower bound: there cannot be
    /// fewer nodes than replicas.
    pub copies: Option<(&'static str, u64)>,
}
