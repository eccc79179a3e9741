//! The columns of the table of kinds.

use super::Kind;
use crate::meaning::Meaning;
use faultline_texts::text;
use serde_json::{Value, json};

/// The facts about a kind of part that do not depend on a part's settings. [`Kind::spec`] returns them.
///
/// Texts are functions, because the language is chosen at run time.
#[non_exhaustive]
pub struct Spec {
    /// Its name in scenario files: the variant of `PartSection` in snake case.
    pub(crate) name: &'static str,
    /// The name of its settings in the list of switches, if that is not `name`.
    pub(crate) settings: Option<&'static str>,
    /// The key of the first such part on a board.
    pub(crate) key: &'static str,
    /// The role of its nodes, as selectors and bills name it; the main one, if it has several.
    pub(crate) role: &'static str,
    /// Parts are built in ascending order of rank. The order decides node ids, so a change alters trace hashes.
    pub(crate) rank: u8,
    pub(crate) title: fn() -> &'static str,
    /// Its purpose, in a sentence or two.
    pub about: fn() -> &'static str,
    /// The `d` of an SVG path, 30 wide and 24 high.
    pub icon: &'static str,
    pub shape: Shape,
    pub(crate) class: Class,
    /// Whether its nodes divide the keys among them, so that callers route by key. Stores route by their own protocols.
    pub is_sharded: bool,
    pub(crate) count: Option<Count>,
    /// The settings of a part that is put on a board.
    pub(crate) at_first: fn() -> Value,
    /// The paths of the settings that the page shows first.
    pub main_settings: &'static [&'static str],
    /// The kinds that a wire to it may begin at, each with the possible meanings. The first meaning is the default.
    pub(crate) wires_from: &'static [(&'static [Kind], &'static [Meaning])],
    /// The advice for a file that wires it to a part that it cannot call.
    pub(crate) wire_hint: &'static str,
    /// The same advice on the board, given the name of the part.
    pub wire_refusal: fn(&str) -> String,
    /// Products that it stands for and that have no entry in `static/systems/`, in lower case.
    pub products: &'static [&'static str],
}

impl Spec {
    /// The defaults of a row. Every row states the columns from `name` to `icon` itself, except `settings`.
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
        wire_hint: "this part is only called; draw the wire the other way",
        wire_refusal: |part| text!("board.no-wire-from-store", part),
        products: &[],
    };
}

/// The function of a kind in the flow of data.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Class {
    /// Sends each request to one of the parts that it is wired to.
    Router,
    /// Keeps rows, however it is wired.
    Store,
    /// Keeps events until workers take them.
    Channel,
    /// A sink that keeps a copy of the rows, and is never their source of truth.
    Index,
    /// A sink in which each write has an effect.
    Effects,
    /// None of these, or it depends on the wires.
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

/// What the buttons + and − of a part change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Count {
    /// The field of the part's section.
    pub field: &'static str,
    pub least: u64,
    pub most: u64,
    /// The number where the section has none.
    pub usual: u64,
    /// A field whose number is the least too: there cannot be fewer nodes than copies.
    pub copies: Option<(&'static str, u64)>,
}
