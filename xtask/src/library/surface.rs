//! The public paths of a crate, with re-exports followed into other crates, and the types of their items.
//!
//! This covers what `cargo-semver-checks` cannot see: whether a path still exists after its item has moved to
//! another crate, the members of such an item, and the types in fields and signatures. Types are compared as
//! written, so replacing one with an equal alias is reported.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use serde_json::{Value, json};

/// The definition of an item: its crate, and its ID in that crate's JSON.
type Definition<'a> = (&'a str, u64);
/// A name or a path, with its namespace. A module, a function and a macro can have the same path.
type Name = (String, &'static str);

pub struct Surface<'a> {
    /// The rustdoc JSON of each crate of the workspace.
    crates: &'a BTreeMap<String, Value>,
    /// Every item of the workspace, by the path at which it is defined.
    definitions: BTreeMap<Name, Definition<'a>>,
    /// Every public path. An item from outside the workspace has no definition.
    exports: BTreeMap<Name, Option<Definition<'a>>>,
}

/// The signature of an item or of one of its members.
struct Member {
    signature: Value,
    /// Whether users have to name the member: in a struct literal, a match or an implementation.
    is_required: bool,
}

impl<'a> Surface<'a> {
    pub fn of(root: &str, crates: &'a BTreeMap<String, Value>) -> Result<Surface<'a>> {
        let mut surface = Surface { crates, definitions: BTreeMap::new(), exports: BTreeMap::new() };
        for (name, json) in crates {
            for (id, summary) in json["paths"].as_object().into_iter().flatten() {
                if summary["crate_id"] == 0 {
                    surface.definitions.insert(defining_path(summary), (name.as_str(), id.parse()?));
                }
            }
        }
        let module = surface.definitions.get(&(root.to_owned(), "type")).copied();
        surface.export(root, &mut vec![module.with_context(|| format!("rustdoc wrote no JSON for {root}"))?]);
        Ok(surface)
    }

    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.exports.keys().map(|(path, _)| path.as_str())
    }

    /// Returns the crates that define a public item.
    pub fn crates(&self) -> BTreeSet<&'a str> {
        self.exports.values().flatten().map(|(name, _)| *name).collect()
    }

    /// Returns one line for each lost path, changed type, and incompatible change to a moved item.
    pub fn breaks(&self, new: &Surface<'a>) -> BTreeSet<String> {
        let (mut breaks, mut pairs) = (BTreeSet::new(), BTreeMap::new());
        // Both versions call a type by the same one of its paths, so that renaming it changes no signature.
        let (mut old_names, mut new_names) = (BTreeMap::new(), BTreeMap::new());
        for (name @ (path, _), old) in &self.exports {
            match (old, new.exports.get(name)) {
                (_, None) => drop(breaks.insert(format!("path_missing: {path}"))),
                (Some(old), Some(Some(new))) => {
                    old_names.entry(*old).or_insert(path.as_str());
                    new_names.entry(*new).or_insert(path.as_str());
                    pairs.entry((*old, *new)).or_insert(path);
                }
                _ => {}
            }
        }
        for ((old_item, new_item), path) in pairs {
            let (before, after) = (self.members(old_item, &old_names), new.members(new_item, &new_names));
            let has_moved = old_item.0 != new_item.0;
            for (name, member) in &before {
                match after.get(name) {
                    Some(now) if now.signature != member.signature => {
                        breaks.insert(format!("signature_changed: {path}{name}"))
                    }
                    None if has_moved => breaks.insert(format!("member_missing: {path}{name}")),
                    _ => false,
                };
            }
            let added =
                after.iter().filter(|(name, member)| member.is_required && !before.contains_key(*name));
            breaks.extend(added.filter(|_| has_moved).map(|(name, _)| format!("member_added: {path}{name}")));
        }
        breaks
    }

    fn item(&self, (name, id): Definition) -> &'a Value {
        &self.crates[name]["index"][id.to_string()]
    }

    /// Finds the definition that an ID in the JSON of the crate `within` refers to.
    fn resolve(&self, within: &'a str, id: &Value) -> Option<Definition<'a>> {
        let local = (within, id.as_u64()?);
        if self.item(local)["crate_id"] == 0 {
            return Some(local);
        }
        self.definitions.get(&defining_path(&self.crates[within]["paths"][id.to_string()])).copied()
    }

    /// Records the paths below the last of `modules`. The others enclose it.
    fn export(&mut self, path: &str, modules: &mut Vec<Definition<'a>>) {
        for ((name, namespace), definition) in self.names_in(modules[modules.len() - 1], &mut Vec::new()) {
            let path = format!("{path}::{name}");
            if let Some(module) = definition.filter(|item| kind(self.item(*item)).0 == "module")
                && !modules.contains(&module)
            {
                modules.push(module);
                self.export(&path, modules);
                modules.pop();
            }
            self.exports.insert((path, namespace), definition);
        }
    }

    /// Returns the public names of a module, or the variants of an enum. `globbed` ends cycles of glob imports.
    fn names_in(
        &self,
        parent: Definition<'a>,
        globbed: &mut Vec<Definition<'a>>,
    ) -> BTreeMap<Name, Option<Definition<'a>>> {
        let mut names = BTreeMap::new();
        globbed.push(parent);
        let (_, inner) = kind(self.item(parent));
        for id in ids(&inner["items"]).chain(ids(&inner["variants"])) {
            let item = self.item((parent.0, id));
            match kind(item) {
                (kind, _) if item["visibility"] != "public" && kind != "variant" => {}
                ("use", import) if import["is_glob"] == true => {
                    let source = self.resolve(parent.0, &import["id"]).filter(|item| !globbed.contains(item));
                    for (name, definition) in
                        source.map(|item| self.names_in(item, globbed)).unwrap_or_default()
                    {
                        names.entry(name).or_insert(definition);
                    }
                }
                ("use", import) => {
                    let definition = self.resolve(parent.0, &import["id"]);
                    let foreign = text(&self.crates[parent.0]["paths"][import["id"].to_string()]["kind"]);
                    let kind = definition.map_or(foreign, |item| kind(self.item(item)).0);
                    names.insert((text(&import["name"]).to_owned(), namespace(kind)), definition);
                }
                (kind, _) => {
                    names.insert((text(&item["name"]).to_owned(), namespace(kind)), Some((parent.0, id)));
                }
            }
        }
        names
    }

    /// Returns the signatures of an item and of its public members, keyed by what follows the item's path.
    fn members(&self, owner: Definition<'a>, names: &BTreeMap<Definition, &str>) -> BTreeMap<String, Member> {
        let mut members = BTreeMap::new();
        let mut pending = vec![(String::new(), self.item(owner), false)];
        while let Some((key, item, is_required)) = pending.pop() {
            let (kind, inner) = kind(item);
            let of = |list: &'a Value| ids(list).map(|id| self.item((owner.0, id)));
            let key_of = |member: &Value| format!("{key}::{}", text(&member["name"]));
            let shape = &inner["kind"];
            let fields =
                || [&shape["plain"]["fields"], &shape["struct"]["fields"], &shape["tuple"]].into_iter();
            let is_public = |field: &&Value| kind == "variant" || field["visibility"] == "public";
            let is_exhaustive = !list(&item["attrs"]).contains(&json!("non_exhaustive"))
                && fields().flat_map(of).all(|field| is_public(&field));
            let parts = fields().flat_map(of).filter(is_public).chain(of(&inner["variants"]));
            pending.extend(parts.map(|part| (key_of(part), part, is_exhaustive)));
            for member in of(&inner["items"]).filter(|_| kind == "trait") {
                let has_default = member["inner"]["function"]["has_body"] == true;
                pending.push((key_of(member), member, !has_default));
            }
            for block in of(&inner["impls"]).map(|block| &block["inner"]["impl"]) {
                if block["trait"].is_null() {
                    let public = of(&block["items"]).filter(|member| member["visibility"] == "public");
                    pending.extend(public.map(|member| (format!("{}()", key_of(member)), member, false)));
                } else if block["blanket_impl"].is_null() && block["is_negative"] == false {
                    let name = text(&block["trait"]["path"]).rsplit("::").next().unwrap_or_default();
                    members
                        .insert(format!(" as {name}"), Member { signature: Value::Null, is_required: false });
                }
            }
            let signature = match kind {
                "function" => {
                    let inputs: Vec<&Value> =
                        list(&inner["sig"]["inputs"]).iter().map(|input| &input[1]).collect();
                    json!([inputs, inner["sig"]["output"], inner["generics"]])
                }
                "struct_field" => inner.clone(),
                _ => json!([kind, inner["type"], inner["generics"], inner["bounds"]]),
            };
            let signature = self.normalised(&signature, owner, names);
            // A private field or `#[non_exhaustive]` breaks the literals and matches of a moved type too.
            if matches!(kind, "struct" | "enum" | "variant") && is_exhaustive {
                members.insert(
                    format!("{key} (exhaustive)"),
                    Member { signature: Value::Null, is_required: false },
                );
            }
            members.insert(key, Member { signature, is_required });
        }
        members
    }

    /// Replaces the IDs and spellings of the types in a signature with `names`, and `Self` with its type.
    fn normalised(&self, value: &Value, owner: Definition<'a>, names: &BTreeMap<Definition, &str>) -> Value {
        let normalised = |value| self.normalised(value, owner, names);
        match value {
            _ if value["generic"] == "Self" => json!({"resolved_path": [names[&owner], null]}),
            Value::Object(fields) if fields.contains_key("id") => {
                let public = self.resolve(owner.0, &value["id"]).and_then(|item| names.get(&item).copied());
                let defined = list(&self.crates[owner.0]["paths"][value["id"].to_string()]["path"]).last();
                json!([public.or(defined.map(text)), normalised(&value["args"])])
            }
            Value::Object(fields) => fields.iter().map(|(key, field)| (key, normalised(field))).collect(),
            Value::Array(items) => items.iter().map(normalised).collect(),
            other => other.clone(),
        }
    }
}

/// Returns an item's kind, such as `struct`, and the details of that kind.
fn kind(item: &Value) -> (&str, &Value) {
    let only = item["inner"].as_object().and_then(|inner| inner.iter().next());
    only.map_or(("", &Value::Null), |(kind, inner)| (kind, inner))
}

fn namespace(kind: &str) -> &'static str {
    match kind {
        "function" | "constant" | "static" => "value",
        "macro" | "proc_macro" | "proc_derive" | "proc_attribute" => "macro",
        _ => "type",
    }
}

fn defining_path(summary: &Value) -> Name {
    let segments: Vec<&str> = list(&summary["path"]).iter().map(text).collect();
    (segments.join("::"), namespace(text(&summary["kind"])))
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn ids(value: &Value) -> impl Iterator<Item = u64> {
    list(value).iter().filter_map(Value::as_u64)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
