//! The YAML tree that the importer works on.

use std::rc::Rc;

/// The bytes that each YAML value counts toward the size limit, in addition to its text.
pub const NODE_BYTES: usize = 16;

/// A YAML value. Numbers and booleans are kept as text. Clones share their entries, as an alias shares those
/// of its anchor.
#[derive(Clone, Debug, Default)]
pub enum Node {
    #[default]
    Null,
    Text(Rc<str>),
    List(Rc<[Node]>),
    /// A mapping with unique keys, in file order.
    Map(Rc<[(Rc<str>, Node)]>),
    /// A value tagged `!reset`. Merging removes it.
    Reset,
    /// A value tagged `!override`. Merging unwraps it.
    Override(Rc<Node>),
}

impl Node {
    /// Returns the value of a key in a YAML map; `Node::Null` if the key is missing.
    pub fn get(&self, key: &str) -> &Node {
        self.entries().iter().find(|(other, _)| **other == *key).map_or(&Node::Null, |(_, value)| value)
    }

    pub fn text(&self) -> Option<&str> {
        if let Node::Text(text) = self.untagged() { Some(text) } else { None }
    }

    pub fn entries(&self) -> &[(Rc<str>, Node)] {
        if let Node::Map(entries) = self.untagged() { entries } else { &[] }
    }

    /// Returns the items of a YAML list. A single value counts as a list of one.
    pub fn items(&self) -> &[Node] {
        match self.untagged() {
            Node::Null => &[],
            Node::List(items) => items,
            single => std::slice::from_ref(single),
        }
    }

    pub fn is_null(&self) -> bool {
        matches!(self, Node::Null)
    }

    pub fn untagged(&self) -> &Node {
        if let Node::Override(value) = self { value } else { self }
    }

    /// Returns the value's size in bytes with every alias expanded.
    pub fn bytes(&self) -> usize {
        NODE_BYTES
            + match self {
                Node::Null | Node::Reset => 0,
                Node::Text(text) => text.len(),
                Node::List(items) => items.iter().map(Node::bytes).sum(),
                Node::Map(entries) => entries.iter().map(|(key, value)| key.len() + value.bytes()).sum(),
                Node::Override(value) => value.bytes(),
            }
    }
}

/// Builds a map. A repeated key keeps its first position and its last value.
impl FromIterator<(Rc<str>, Node)> for Node {
    fn from_iter<I: IntoIterator<Item = (Rc<str>, Node)>>(pairs: I) -> Node {
        let (mut entries, mut places) = (Vec::new(), std::collections::BTreeMap::new());
        for (key, value) in pairs {
            let place = *places.entry(key.clone()).or_insert(entries.len());
            match entries.get_mut(place) {
                Some(entry) => *entry = (key, value),
                None => entries.push((key, value)),
            }
        }
        Node::Map(entries.into())
    }
}
