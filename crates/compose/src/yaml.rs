//! The events of a YAML parser as a tree, with aliases and merge keys resolved within limits.

use crate::ImportError;
use std::collections::BTreeMap;
use std::rc::Rc;
use yaml_rust2::parser::{Event, Parser};
use yaml_rust2::scanner::TScalarStyle;

pub const DEPTH_MAX: usize = 64;
/// The size of the tree if every alias were written out.
pub const EXPANDED_BYTES_MAX: usize = 8 << 20;
/// What a value counts besides its text.
const NODE_BYTES: usize = 16;

/// Numbers and flags are text here. An alias shares the entries of its anchor.
#[derive(Clone, Debug, Default)]
pub enum Node {
    #[default]
    Null,
    Text(Rc<str>),
    List(Rc<[Node]>),
    /// In the order of the file.
    Map(Rc<[(Rc<str>, Node)]>),
}

impl Node {
    /// Null where there is no such key.
    pub fn get(&self, key: &str) -> &Node {
        self.entries().iter().find(|(other, _)| **other == *key).map_or(&Node::Null, |(_, value)| value)
    }

    pub fn text(&self) -> Option<&str> {
        if let Node::Text(text) = self { Some(text) } else { None }
    }

    pub fn entries(&self) -> &[(Rc<str>, Node)] {
        if let Node::Map(entries) = self { entries } else { &[] }
    }

    /// The items of a list. A single value is a list of one.
    pub fn items(&self) -> &[Node] {
        match self {
            Node::Null => &[],
            Node::List(items) => items,
            single => std::slice::from_ref(single),
        }
    }

    pub fn is_null(&self) -> bool {
        matches!(self, Node::Null)
    }
}

struct Reader<'t> {
    parser: Parser<std::str::Chars<'t>>,
    /// Each anchor's value, expanded size and depth.
    anchors: BTreeMap<usize, (Node, usize, usize)>,
    bytes: usize,
    /// The deepest level below the value that is being read.
    deepest: usize,
}

/// The first document that is not empty.
pub fn parse(text: &str) -> Result<Node, ImportError> {
    let parser = Parser::new_from_str(text.trim_start_matches('\u{feff}'));
    let mut reader = Reader { parser, anchors: BTreeMap::new(), bytes: 0, deepest: 0 };
    loop {
        match reader.next()? {
            (Event::StreamEnd, _) => return Ok(Node::Null),
            (Event::DocumentStart, _) => match reader.node(0)? {
                None | Some(Node::Null) => {}
                Some(document) => return Ok(document),
            },
            _ => {}
        }
    }
}

impl Reader<'_> {
    fn next(&mut self) -> Result<(Event, usize), ImportError> {
        self.parser.next_token().map(|(event, marker)| (event, marker.line())).map_err(|error| {
            ImportError::Yaml {
                line: error.marker().line(),
                column: error.marker().col() + 1,
                problem: error.info().to_string(),
            }
        })
    }

    /// The next value; none at the end of a list or a map.
    fn node(&mut self, depth: usize) -> Result<Option<Node>, ImportError> {
        let (event, line) = self.next()?;
        if depth > DEPTH_MAX {
            return Err(ImportError::TooDeep { line });
        }
        let (bytes_before, deepest_before) = (self.bytes, std::mem::replace(&mut self.deepest, depth));
        self.bytes += NODE_BYTES;
        let (node, anchor) = match event {
            Event::Scalar(text, style, anchor, _) => {
                self.bytes += text.len();
                let is_null = style == TScalarStyle::Plain && matches!(&*text, "" | "~" | "null");
                (Some(if is_null { Node::Null } else { Node::Text(text.into()) }), anchor)
            }
            Event::SequenceStart(anchor, _) => (Some(Node::List(self.nodes(depth + 1)?.into())), anchor),
            Event::MappingStart(anchor, _) => (Some(map(&self.nodes(depth + 1)?)), anchor),
            Event::Alias(anchor) => {
                // An alias inside of its own anchor has no value.
                let (node, bytes, height) = self.anchors.get(&anchor).cloned().unwrap_or_default();
                (self.bytes, self.deepest) = (self.bytes + bytes, depth + height);
                (Some(node), 0)
            }
            _ => (None, 0),
        };
        if self.bytes > EXPANDED_BYTES_MAX {
            return Err(ImportError::Expansion { line });
        }
        if self.deepest > DEPTH_MAX {
            return Err(ImportError::TooDeep { line });
        }
        if let Some(node) = node.as_ref().filter(|_| anchor > 0) {
            self.anchors.insert(anchor, (node.clone(), self.bytes - bytes_before, self.deepest - depth));
        }
        self.deepest = self.deepest.max(deepest_before);
        Ok(node)
    }

    fn nodes(&mut self, depth: usize) -> Result<Vec<Node>, ImportError> {
        std::iter::from_fn(|| self.node(depth).transpose()).collect()
    }
}

/// Of keys and values in turn. What `<<` merges comes last, so that [`Node::get`] finds a map's own value first.
fn map(nodes: &[Node]) -> Node {
    let (mut own, mut merged) = (Vec::new(), Vec::new());
    for pair in nodes.chunks_exact(2) {
        match &pair[0] {
            Node::Text(key) if &**key == "<<" => {
                merged.extend(pair[1].items().iter().flat_map(Node::entries).cloned())
            }
            Node::Text(key) => own.push((key.clone(), pair[1].clone())),
            _ => {}
        }
    }
    let mut seen = std::collections::BTreeSet::new();
    Node::Map(own.into_iter().chain(merged).filter(|(key, _)| seen.insert(key.clone())).collect())
}
