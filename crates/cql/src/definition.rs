//! Schema changes. Each is evaluated in a round of Paxos, on the schema that the round has read.

use crate::catalog::{Catalog, Column, Index, Role, Table};
use crate::syntax::{
    Alteration, Change, ColumnDefinition, Definition, IndexTarget, Name, TableDefinition, TableOption,
};
use crate::tables::Capture;
use crate::types::Type;
use crate::{Result, refuse};
use faultline_cells::fragment::{Fragment, TableId};
use faultline_cells::row::ColumnId;
use faultline_cells::selection::Selection;
use faultline_cells::statement::{Clock, Effect, Evaluator, Plan, Protocol};
use std::rc::Rc;

const COLUMNS_MAX: usize = 1_000;
/// Maximum number of types within one type. User-defined types can double it with each level.
const TYPE_SIZE_MAX: usize = 256;

pub(crate) fn plan(definition: &Rc<Definition>) -> Plan {
    Plan { protocol: Protocol::Paxos, reads: vec![Selection::Schema], evaluator: Rc::clone(definition) as _ }
}

impl Evaluator for Definition {
    fn evaluate(&self, data: &Fragment, _: Clock) -> Result<Effect> {
        let mut catalog = Catalog::clone(&Catalog::of(data.schema()));
        match catalog.conflict(&self.change) {
            Some(_) if self.is_optional => return Ok(Effect::default()),
            Some(conflict) => refuse!("{conflict}"),
            None => catalog.apply(&self.change, self.is_optional)?,
        }
        catalog.version += 1;
        Ok(Effect { update: Fragment::of_schema(Rc::new(catalog)), ..Effect::default() })
    }
}

impl Catalog {
    /// Returns the error that `IF EXISTS` or `IF NOT EXISTS` would suppress.
    fn conflict(&self, change: &Change) -> Option<String> {
        let (object, exists) = match change {
            Change::CreateKeyspace(name) | Change::DropKeyspace(name) => {
                (format!("keyspace {name}"), self.keyspaces.contains(name))
            }
            Change::CreateTable(TableDefinition { name, .. })
            | Change::AlterTable(name, _)
            | Change::DropTable(name)
            | Change::Truncate(name) => (format!("table {name}"), self.tables.contains_key(name)),
            Change::CreateType(name, _) | Change::DropType(name) => {
                (format!("type {name}"), self.types.contains_key(name))
            }
            Change::DropIndex(name) => {
                (format!("index {name}"), self.table_of_index(&name.keyspace, &name.name).is_some())
            }
            Change::CreateIndex { name, table, .. } => {
                let name = name.as_ref()?;
                (format!("index {name}"), self.table_of_index(&table.keyspace, name).is_some())
            }
        };
        let creates = matches!(
            change,
            Change::CreateKeyspace(_)
                | Change::CreateTable(_)
                | Change::CreateType(..)
                | Change::CreateIndex { .. }
        );
        (creates == exists)
            .then(|| format!("The {object} {}", if exists { "already exists" } else { "does not exist" }))
    }

    fn table_of_index(&self, keyspace: &str, index: &str) -> Option<&Rc<Table>> {
        let mut tables = self.tables.values().filter(|table| table.name.keyspace == keyspace);
        tables.find(|table| table.indexes.iter().any(|own| own.name == index))
    }

    fn apply(&mut self, change: &Change, is_optional: bool) -> Result<()> {
        let mut changed = None;
        match change {
            Change::CreateKeyspace(name) => drop(self.keyspaces.insert(name.clone())),
            Change::DropKeyspace(keyspace) => {
                self.keyspaces.remove(keyspace);
                self.tables.retain(|name, _| name.keyspace != *keyspace);
                self.types.retain(|name, _| name.keyspace != *keyspace);
            }
            Change::CreateTable(definition) => changed = Some(self.new_table(definition)?),
            Change::AlterTable(name, alteration) => changed = Some(self.altered(name, alteration)?),
            Change::DropTable(name) => drop(self.tables.remove(name)),
            Change::Truncate(name) => {
                changed = Some(Table { id: self.new_id(), ..Table::clone(self.table(name)?) })
            }
            Change::CreateIndex { name, table, column, target, is_sai } => {
                let mut table = Table::clone(self.table(table)?);
                let name = name.clone().unwrap_or_else(|| self.free_index_name(&table.name, column));
                let index = table.new_index(name, column, *target, *is_sai)?;
                let covers = |own: &Index| (own.column, own.target, own.is_sai);
                match table.indexes.iter().find(|own| covers(own) == covers(&index)) {
                    Some(_) if is_optional => {}
                    Some(same) => refuse!("The index {} already covers {column}", same.name),
                    None => table.indexes.push(index),
                }
                changed = Some(table);
            }
            Change::DropIndex(index) => {
                changed = self.table_of_index(&index.keyspace, &index.name).map(|table| Table::clone(table));
                changed.iter_mut().for_each(|table| table.indexes.retain(|own| own.name != index.name));
            }
            Change::CreateType(name, fields) => self.create_type(name, fields)?,
            Change::DropType(name) => {
                let columns =
                    self.tables.values().flat_map(|table| &table.columns).map(|column| &column.kind);
                if columns.chain(self.types.values().flat_map(Type::parts)).any(|kind| uses(kind, name)) {
                    refuse!("The type {name} is still in use. Drop the tables and types that use it first");
                }
                self.types.remove(name);
            }
        }
        self.tables.extend(changed.map(|table| (table.name.clone(), Rc::new(table))));
        Ok(())
    }

    fn new_id(&mut self) -> TableId {
        self.table_ids += 1;
        TableId(self.table_ids - 1)
    }

    fn free_index_name(&self, table: &Name, column: &str) -> String {
        let mut name = format!("{}_{column}_idx", table.name);
        let mut number = 0;
        while self.table_of_index(&table.keyspace, &name).is_some() {
            number += 1;
            name = format!("{}_{column}_idx_{number}", table.name);
        }
        name
    }

    fn create_type(&mut self, name: &Name, fields: &[(String, Type)]) -> Result<()> {
        self.check_keyspace(&name.keyspace)?;
        let mut resolved: Vec<(String, Type)> = Vec::new();
        for (field, kind) in fields {
            let kind = self.checked_type(kind, &name.keyspace)?;
            if resolved.len() == TYPE_SIZE_MAX || resolved.iter().any(|(own, _)| own == field) {
                refuse!("A type can have at most {TYPE_SIZE_MAX} fields, and each only once: {field}");
            }
            if matches!(kind, Type::Counter | Type::User(..)) {
                refuse!("The field {field} cannot be a counter, or a user-defined type that is not frozen");
            }
            resolved.push((field.clone(), kind));
        }
        self.types.insert(name.clone(), Type::User(name.clone(), resolved.into()));
        Ok(())
    }

    fn checked_type(&self, kind: &Type, keyspace: &str) -> Result<Type> {
        let kind = self.resolved(kind, keyspace, false)?;
        if size(&kind) > TYPE_SIZE_MAX {
            refuse!("A type can be made of at most {TYPE_SIZE_MAX} types");
        }
        Ok(kind)
    }

    /// Looks up the user-defined types within a type, and checks what is nested in what.
    fn resolved(&self, kind: &Type, keyspace: &str, is_frozen: bool) -> Result<Type> {
        let part = |part: &Type, is_frozen: bool| match self.resolved(part, keyspace, is_frozen)? {
            Type::Counter => refuse!("A counter cannot be part of {kind}"),
            part if part.is_multi_cell() && !is_frozen => refuse!("Within {kind}, write frozen<{part}>"),
            part => Ok(part),
        };
        Ok(match kind {
            Type::List(element) => Type::List(part(element, is_frozen)?.into()),
            Type::Set(element) => Type::Set(part(element, is_frozen)?.into()),
            Type::Map(key, value) => Type::Map(part(key, is_frozen)?.into(), part(value, is_frozen)?.into()),
            Type::Tuple(parts) => {
                Type::Tuple(parts.iter().map(|own| part(own, true)).collect::<Result<_>>()?)
            }
            Type::Frozen(inner) => match part(inner, true)? {
                inner if inner.parts().is_empty() => {
                    refuse!("Only collections, tuples and user-defined types can be frozen")
                }
                inner => Type::Frozen(inner.into()),
            },
            Type::Named(name) => {
                match self.types.get(&Name { keyspace: keyspace.into(), name: name.name.clone() }) {
                    Some(kind) => kind.clone(),
                    None => refuse!("The type {} does not exist", name.name),
                }
            }
            native => native.clone(),
        })
    }

    fn new_table(&mut self, definition: &TableDefinition) -> Result<Table> {
        let TableDefinition { name, columns, partition_key, clustering, order, options, .. } = definition;
        self.check_keyspace(&name.keyspace)?;
        let mut table = Table {
            id: self.new_id(),
            name: name.clone(),
            columns: Vec::new(),
            next_column: ColumnId::FIRST,
            dropped: Vec::new(),
            indexes: Vec::new(),
            is_counter: columns.iter().any(|column| column.kind == Type::Counter),
            default_ttl_s: 0,
            grace_s: None,
            capture: Capture::Nothing,
            has_copies: false,
            scale: None,
        };
        let mut others: Vec<&ColumnDefinition> = columns.iter().collect();
        let keys = partition_key.iter().map(|key| (key, Role::Partition));
        for (key, role) in keys.chain(clustering.iter().map(|key| (key, Role::Clustering))) {
            let Some(position) = others.iter().position(|column| column.name == *key) else {
                refuse!("The PRIMARY KEY names {key} twice, or the table has no such column");
            };
            self.add_column(&mut table, others.remove(position), role)?;
        }
        others.into_iter().try_for_each(|column| self.add_column(&mut table, column, Role::Regular))?;
        for column in &mut table.columns {
            let place = columns.iter().position(|own| own.name == column.name).unwrap_or(0);
            column.id = ColumnId(ColumnId::FIRST.0 + place as u32);
        }
        if order.len() > clustering.len() || order.iter().zip(clustering).any(|((own, _), key)| own != key) {
            refuse!("CLUSTERING ORDER must name the clustering columns, in the order of the PRIMARY KEY");
        }
        for (column, (_, is_descending)) in table.columns[partition_key.len()..].iter_mut().zip(order) {
            column.is_descending = *is_descending;
        }
        table.set_options(options)?;
        Ok(table)
    }

    fn add_column(&self, table: &mut Table, definition: &ColumnDefinition, role: Role) -> Result<()> {
        let (name, kind) = (&definition.name, self.checked_type(&definition.kind, &table.name.keyspace)?);
        if table.find(name).is_ok() {
            refuse!("The table {} already has a column {name}", table.name);
        }
        if table.columns.len() == COLUMNS_MAX {
            refuse!("A table can have at most {COLUMNS_MAX} columns");
        }
        if role != Role::Regular && (definition.is_static || kind == Type::Counter || kind.is_multi_cell()) {
            refuse!(
                "The PRIMARY KEY column {name} cannot be static, a counter, or a collection that is not frozen"
            );
        }
        if role == Role::Regular && table.is_counter != (kind == Type::Counter) {
            refuse!(
                "A table cannot mix counters with other columns. Keep the counters in a table of their own"
            );
        }
        if definition.is_static && table.positions(Role::Clustering).is_empty() {
            refuse!("The static column {name} needs a table with a clustering column");
        }
        if matches!(kind, Type::User(..)) && kind.parts().into_iter().any(Type::is_multi_cell) {
            refuse!("The type of {name} has a collection that is not frozen. Write frozen<{kind}>");
        }
        let role = if definition.is_static { Role::Static } else { role };
        let differs = |old: &Column| old.kind != kind || old.role != role || table.is_counter;
        if let Some(old) = table.dropped.iter().find(|old| old.name == *name && differs(old)) {
            refuse!("A column {name} of type {} was dropped. Choose another name", old.kind);
        }
        table.columns.push(Column {
            id: table.next_column,
            name: name.clone(),
            kind,
            role,
            is_descending: false,
        });
        table.next_column.0 += 1;
        // Cassandra lists the other columns by name, and those with several cells last.
        table.columns.sort_by_cached_key(|own| {
            (own.role, (!own.is_key()).then(|| (own.kind.is_multi_cell(), own.name.clone())))
        });
        Ok(())
    }

    fn altered(&self, name: &Name, alteration: &Alteration) -> Result<Table> {
        let mut table = Table::clone(self.table(name)?);
        match alteration {
            Alteration::Add { columns, is_optional } => {
                for column in columns {
                    if !is_optional || table.find(&column.name).is_err() {
                        self.add_column(&mut table, column, Role::Regular)?;
                    }
                }
            }
            Alteration::Drop { columns, is_optional } => {
                for column in columns {
                    if !is_optional || table.find(column).is_ok() {
                        table.drop_column(column)?;
                    }
                }
            }
            Alteration::Rename(pairs) => {
                for (old, new) in pairs {
                    let position = table.find_unindexed(old)?;
                    if !table.columns[position].is_key() || table.find(new).is_ok() {
                        refuse!("Only a PRIMARY KEY column can be renamed, and only to a name that is free");
                    }
                    table.columns[position].name.clone_from(new);
                }
            }
            Alteration::Options(options) => table.set_options(options)?,
        }
        Ok(table)
    }
}

impl Table {
    fn set_options(&mut self, options: &[TableOption]) -> Result<()> {
        for option in options {
            match *option {
                TableOption::DefaultTtl { seconds: 1.. } if self.is_counter => {
                    refuse!("Counters cannot have a TTL")
                }
                TableOption::DefaultTtl { seconds } => self.default_ttl_s = seconds,
                TableOption::Grace { seconds } => self.grace_s = Some(seconds),
            }
        }
        Ok(())
    }

    fn find_unindexed(&self, name: &str) -> Result<usize> {
        let position = self.find(name)?;
        if let Some(index) = self.indexes.iter().find(|index| index.column == self.columns[position].id) {
            refuse!("The index {} depends on {name}. Drop the index first", index.name);
        }
        Ok(position)
    }

    fn drop_column(&mut self, name: &str) -> Result<()> {
        let position = self.find_unindexed(name)?;
        if self.columns[position].is_key() {
            refuse!("The PRIMARY KEY column {name} cannot be dropped");
        }
        self.dropped.push(self.columns.remove(position));
        Ok(())
    }

    fn new_index(
        &self,
        name: String,
        column: &str,
        target: Option<IndexTarget>,
        is_sai: bool,
    ) -> Result<Index> {
        let column = &self.columns[self.find(column)?];
        if self.is_counter {
            refuse!("A table of counters cannot have an index");
        }
        if column.role == Role::Partition && self.positions(Role::Partition).len() == 1 {
            refuse!("{} is the whole partition key, and needs no index", column.name);
        }
        let is_collection = matches!(column.kind.thawed(), Type::List(_) | Type::Set(_) | Type::Map(..));
        let target = match (&column.kind, target) {
            (Type::User(..), _) => refuse!("A user-defined type can be indexed only if it is frozen"),
            (Type::Frozen(_), Some(IndexTarget::Full)) if is_collection => IndexTarget::Full,
            (Type::Frozen(_), _) if is_collection => {
                refuse!("Index a frozen collection with FULL({})", column.name)
            }
            (Type::List(_) | Type::Set(_) | Type::Map(..), None | Some(IndexTarget::Values)) => {
                IndexTarget::Values
            }
            (Type::Map(..), Some(target @ (IndexTarget::Keys | IndexTarget::Entries))) => target,
            (_, None) => IndexTarget::Full,
            (kind, Some(_)) => {
                refuse!("This kind of index does not fit {}, whose type is {kind}", column.name)
            }
        };
        Ok(Index { name, column: column.id, target, is_sai })
    }
}

fn size(kind: &Type) -> usize {
    1 + kind.parts().into_iter().map(size).sum::<usize>()
}

fn uses(kind: &Type, name: &Name) -> bool {
    matches!(kind, Type::User(own, _) if own == name) || kind.parts().into_iter().any(|part| uses(part, name))
}
