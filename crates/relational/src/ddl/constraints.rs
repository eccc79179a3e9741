//! Adds and drops keys, indexes, checks and foreign keys.

use super::{Draft, Editor};
use crate::error::{Result, fail, refuse, unsupported};
use crate::expr::Expr;
use crate::schema::{Check, Column, ForeignKey, Index, IndexPart, Serves, Table};
use crate::types::Type;
use faultline_rows::key::IndexId;
use faultline_rows::value::Value;
use sqlparser::ast::{self, ColumnOption, ReferentialAction, TableConstraint};
use std::collections::BTreeSet;

/// Refuses a constraint that is checked later than at the end of its statement, or not at all.
fn refuse_deferred(characteristics: Option<&ast::ConstraintCharacteristics>) -> Result<()> {
    let is_deferred = |own: &ast::ConstraintCharacteristics| {
        own.initially == Some(ast::DeferrableInitial::Deferred) || own.enforced == Some(false)
    };
    refuse(&[(characteristics.is_some_and(is_deferred), "a deferred constraint")])
}

fn serves(kind: Option<&ast::IndexType>, is_mysql: bool) -> Serves {
    match kind {
        None | Some(ast::IndexType::BTree) => Serves::Order,
        // InnoDB builds a B-tree whatever it is asked for.
        Some(ast::IndexType::Hash) => {
            if is_mysql {
                Serves::Order
            } else {
                Serves::Equality
            }
        }
        Some(_) => Serves::Nothing,
    }
}

impl Editor {
    pub(super) fn part(&self, value: Expr) -> IndexPart {
        IndexPart { order: self.dialect.order(&value.ty, false), value }
    }

    /// Makes a hidden column the primary key of a table that has none.
    pub(super) fn add_hidden_key(&mut self, draft: &mut Draft) {
        let table = &mut draft.table;
        table.columns.push(Column::plain(String::new(), Type::Uuid));
        draft.values.push(Expr::null());
        let parts = vec![self.part(table.own(table.columns.len() - 1))];
        let index = Index {
            id: table.id,
            name: String::new(),
            parts,
            is_unique: true,
            has_one_null: false,
            is_implicit: false,
            conditions: Vec::new(),
            serves: Serves::Order,
            entries: None,
        };
        table.indexes.splice(..table.indexes.len().min(1), [index]);
    }

    pub(super) fn columns_named(&self, table: &Table, names: &[ast::Ident]) -> Result<Vec<usize>> {
        let column = |name: &ast::Ident| match table.find_column(&self.dialect.name(name), self.dialect) {
            Some(column) => Ok(column),
            None => {
                let known = crate::schema::choices("columns", table.columns.iter().map(|own| &own.name));
                fail!(
                    NO_KEY_COLUMN,
                    "the key names {name}, which is no column of table {}{known}",
                    table.name
                )
            }
        };
        names.iter().map(column).collect()
    }

    fn parts(&self, table: &Table, columns: &[ast::IndexColumn]) -> Result<Vec<IndexPart>> {
        let part = |ast::IndexColumn { column, .. }: &ast::IndexColumn| {
            let value = match &column.expr {
                ast::Expr::Identifier(name) => {
                    table.own(self.columns_named(table, std::slice::from_ref(name))?[0])
                }
                // MySQL's `name(10)` indexes the first ten characters.
                ast::Expr::Function(call)
                    if let (Some(column), true) = (
                        table.find_column(&self.dialect.last_name(&call.name), self.dialect),
                        self.dialect.is_mysql(),
                    ) && let Ok(length) = call.args.to_string().trim_matches(['(', ')']).parse() =>
                {
                    self.binder().call(
                        "left",
                        vec![table.own(column), Expr::constant(Value::Int(length), Type::INT)],
                    )?
                }
                expr => self.binder().own_expr(Some(table), expr)?,
            };
            refuse(&[(value.is_volatile(), "an index of a value that changes by itself")])?;
            let mut order =
                self.dialect.order(&value.ty, column.options.sort == Some(ast::OrderBySort::Desc));
            order.has_nulls_first = column.options.nulls_first.unwrap_or(order.has_nulls_first);
            Ok(IndexPart { value, order })
        };
        if columns.is_empty() {
            fail!(SYNTAX, "a key needs a column");
        }
        columns.iter().map(part).collect()
    }

    /// Returns the name that the server makes up for a constraint. `suffixes` are MySQL's and PostgreSQL's.
    fn made_up_name(&self, table: &Table, columns: &[usize], suffixes: [&str; 2]) -> String {
        let names = Vec::from_iter(columns.iter().map(|column| table.columns[*column].name.as_str()));
        let candidate = |number: usize| match (self.dialect.is_mysql(), suffixes[0], number) {
            (true, "", 1) => names.first().unwrap_or(&"functional_index").to_string(),
            (true, "", _) => format!("{}_{number}", names.first().unwrap_or(&"functional_index")),
            (true, suffix, _) => format!("{}_{suffix}_{number}", table.name),
            (false, ..) => {
                [&[table.name.as_str()], &names[..], &suffixes[1..]].concat().join("_")
                    + &if number > 1 { (number - 1).to_string() } else { String::new() }
            }
        };
        let is_taken = |name: &String| {
            table.indexes.iter().map(|own| &own.name).chain(constraint_names(table)).any(|own| own == name)
        };
        (1..).map(candidate).find(|name| !is_taken(name)).expect("a table has finitely many names")
    }

    fn has_index(&self, table: &Table, name: &str) -> bool {
        // In PostgreSQL, all tables share the names of indexes.
        let others = self
            .schema
            .tables
            .iter()
            .filter(|own| own.id != table.id && !self.dialect.is_mysql())
            .flat_map(|own| &own.indexes);
        table.indexes.iter().chain(others).any(|index| self.dialect.is_same_name(&index.name, name))
    }

    /// Adds a secondary index, and returns it for further settings.
    fn add_index<'d>(
        &mut self,
        draft: &'d mut Draft,
        name: Option<String>,
        parts: Vec<IndexPart>,
        is_unique: bool,
    ) -> Result<&'d mut Index> {
        let table = &mut draft.table;
        if let Some(name) = name.as_ref().filter(|name| self.has_index(table, name)) {
            fail!(INDEX_EXISTS, "an index named {name} already exists");
        }
        let columns = Vec::from_iter(parts.iter().filter_map(IndexPart::column));
        let name = name.unwrap_or_else(|| {
            self.made_up_name(table, &columns, ["", if is_unique { "key" } else { "idx" }])
        });
        let id = IndexId(self.schema.new_id());
        Ok(table.indexes.push_mut(Index {
            id,
            name,
            parts,
            is_unique,
            has_one_null: false,
            is_implicit: false,
            conditions: Vec::new(),
            serves: Serves::Order,
            entries: None,
        }))
    }

    pub(super) fn create_index(&mut self, draft: &mut Draft, create: &ast::CreateIndex) -> Result<()> {
        let before = draft.table.indexes.len();
        self.add_created_index(draft, create)?;
        let serves = |own: &&Index| own.serves == Serves::Order && own.conditions.is_empty();
        let columns =
            draft.table.indexes.get(before).filter(serves).and_then(Index::columns).unwrap_or_default();
        draft
            .table
            .indexes
            .retain(|own| !own.is_implicit || own.columns().is_none_or(|own| !columns.starts_with(&own)));
        Ok(())
    }

    fn add_created_index(&mut self, draft: &mut Draft, create: &ast::CreateIndex) -> Result<()> {
        let name = create.name.as_ref().map(|name| self.dialect.last_name(name));
        if create.if_not_exists && name.as_ref().is_some_and(|name| self.has_index(&draft.table, name)) {
            return Ok(());
        }
        self.columns_named(&draft.table, &create.include)?;
        let condition = create.predicate.as_ref().map(|own| {
            self.binder().own_expr(Some(&draft.table), own).and_then(|own| self.binder().as_condition(own))
        });
        let (parts, conditions) = (
            self.parts(&draft.table, &create.columns)?,
            condition.transpose()?.map(Expr::conjuncts).unwrap_or_default(),
        );
        refuse(&[(self.dialect.is_mysql() && !conditions.is_empty(), "a partial index in MySQL")])?;
        let serves = serves(create.using.as_ref(), self.dialect.is_mysql());
        let index = self.add_index(draft, name, parts, create.unique)?;
        (index.conditions, index.serves, index.has_one_null) =
            (conditions, serves, create.nulls_distinct == Some(false));
        Ok(())
    }

    fn add_primary_key(
        &mut self,
        draft: &mut Draft,
        name: Option<String>,
        parts: Vec<IndexPart>,
    ) -> Result<()> {
        let table = &mut draft.table;
        if !table.has_hidden_key() {
            fail!(DEFINITION, "table {} already has a primary key", table.name);
        }
        for part in &parts {
            let Some(column) = part.column() else {
                return unsupported("an expression or a prefix in a primary key");
            };
            table.columns[column].is_required = true;
        }
        table.indexes[0].name = if self.dialect.is_mysql() {
            "PRIMARY".to_string()
        } else {
            name.unwrap_or_else(|| format!("{}_pkey", table.name))
        };
        table.indexes[0].parts = parts;
        self.reorder(draft, &Vec::from_iter(0..draft.table.visible().len()));
        Ok(())
    }

    fn constraint_name(
        &self,
        table: &Table,
        name: Option<&ast::Ident>,
        columns: &[usize],
        suffixes: [&str; 2],
    ) -> Result<String> {
        match name.map(|name| self.dialect.name(name)) {
            Some(name) if constraint_names(table).any(|own| *own == name) => {
                fail!(OBJECT_EXISTS, "table {} already has a constraint {name}", table.name)
            }
            name => Ok(name.unwrap_or_else(|| self.made_up_name(table, columns, suffixes))),
        }
    }

    fn add_check(
        &mut self,
        table: &mut Table,
        name: Option<&ast::Ident>,
        check: &ast::CheckConstraint,
    ) -> Result<()> {
        refuse(&[(check.enforced == Some(false), "NOT ENFORCED")])?;
        let condition = self.binder().as_condition(self.binder().own_expr(Some(table), &check.expr)?)?;
        let columns = Vec::from_iter(
            (0..table.columns.len()).filter(|column| super::columns::reads(&condition, *column)),
        );
        let name = self.constraint_name(
            table,
            name,
            if columns.len() == 1 { &columns } else { &[] },
            ["chk", "check"],
        )?;
        table.checks.push(Check { name, condition });
        Ok(())
    }

    fn add_foreign_key(
        &mut self,
        draft: &mut Draft,
        name: Option<&ast::Ident>,
        columns: Vec<usize>,
        key: &ast::ForeignKeyConstraint,
    ) -> Result<()> {
        refuse_deferred(key.characteristics.as_ref())?;
        refuse(&[(
            key.match_kind.is_some_and(|kind| kind != ast::ConstraintReferenceMatchKind::Simple),
            "MATCH FULL or PARTIAL",
        )])?;
        let (table, parent_name) = (&draft.table, self.dialect.table_name(&key.foreign_table));
        let parent = if parent_name == table.name {
            Some(table)
        } else {
            self.schema.find_table(&parent_name).map(|own| &**own)
        };
        let Some(parent) = parent else {
            fail!(NO_PARENT_TABLE, "the foreign key refers to {parent_name}, which does not exist")
        };
        let parent_columns = if key.referred_columns.is_empty() {
            parent.primary_key()
        } else {
            self.columns_named(parent, &key.referred_columns)?
        };
        if parent_columns.len() != columns.len()
            || !parent.indexes.iter().any(|index| backs(index, &parent_columns) && !index.name.is_empty())
        {
            fail!(
                INVALID_KEY,
                "a foreign key must refer to all columns of a primary or unique key of {parent_name}"
            );
        }
        for (own, other) in columns
            .iter()
            .zip(&parent_columns)
            .map(|(own, other)| (&table.columns[*own], &parent.columns[*other]))
        {
            let is_alike = std::mem::discriminant(&own.ty) == std::mem::discriminant(&other.ty)
                && own.ty.collation() == other.ty.collation();
            if !is_alike || self.dialect.is_mysql() && own.ty.is_int() && own.ty != other.ty {
                fail!(
                    TYPE_MISMATCH,
                    "column {} is a {}, and cannot refer to {}, which is a {}",
                    own.name,
                    own.ty,
                    other.name,
                    other.ty
                );
            }
        }
        let [on_delete, on_update] =
            [key.on_delete, key.on_update].map(|action| action.unwrap_or(ReferentialAction::NoAction));
        let (own_name, parent) = (self.constraint_name(table, name, &columns, ["ibfk", "fkey"])?, parent.id);
        // InnoDB needs an index to find the children. PostgreSQL scans the table.
        if self.dialect.is_mysql()
            && !table.indexes.iter().any(|index| index.columns().is_some_and(|own| own.starts_with(&columns)))
        {
            let parts = columns.iter().map(|column| self.part(table.own(*column))).collect();
            self.add_index(draft, name.map(|name| name.value.clone()), parts, false)?.is_implicit = true;
        }
        draft.table.foreign_keys.push(ForeignKey {
            name: own_name,
            columns,
            parent,
            parent_columns,
            on_delete,
            on_update,
        });
        Ok(())
    }

    pub(super) fn add_column_constraint(
        &mut self,
        draft: &mut Draft,
        column: &ast::Ident,
        name: Option<&ast::Ident>,
        option: &ColumnOption,
    ) -> Result<()> {
        let column = draft.table.column(&self.dialect.name(column), self.dialect)?;
        let (parts, own_name) =
            (vec![self.part(draft.table.own(column))], name.map(|name| self.dialect.name(name)));
        match option {
            ColumnOption::PrimaryKey(key) => refuse_deferred(key.characteristics.as_ref())
                .and_then(|()| self.add_primary_key(draft, own_name, parts)),
            ColumnOption::Unique(key) => {
                refuse_deferred(key.characteristics.as_ref())?;
                self.add_index(draft, own_name, parts, true)?.has_one_null =
                    key.nulls_distinct == ast::NullsDistinctOption::NotDistinct;
                Ok(())
            }
            ColumnOption::Check(check) => self.add_check(&mut draft.table, name, check),
            // MySQL reads a `REFERENCES` after a column, and does nothing with it.
            ColumnOption::ForeignKey(key) if !self.dialect.is_mysql() => {
                self.add_foreign_key(draft, name, vec![column], key)
            }
            _ => Ok(()),
        }
    }

    pub(super) fn add_constraint(&mut self, draft: &mut Draft, constraint: &TableConstraint) -> Result<()> {
        let dialect = self.dialect;
        let named = |name: Option<&ast::Ident>| name.map(|name| dialect.name(name));
        match constraint {
            TableConstraint::PrimaryKey(key) => {
                refuse_deferred(key.characteristics.as_ref())?;
                self.add_primary_key(
                    draft,
                    named(key.name.as_ref()),
                    self.parts(&draft.table, &key.columns)?,
                )?;
            }
            TableConstraint::Unique(key) => {
                refuse_deferred(key.characteristics.as_ref())?;
                let index = self.add_index(
                    draft,
                    named(key.index_name.as_ref().or(key.name.as_ref())),
                    self.parts(&draft.table, &key.columns)?,
                    true,
                )?;
                index.has_one_null = key.nulls_distinct == ast::NullsDistinctOption::NotDistinct;
            }
            TableConstraint::Index(index) => drop(self.add_index(
                draft,
                named(index.name.as_ref()),
                self.parts(&draft.table, &index.columns)?,
                false,
            )?),
            TableConstraint::FulltextOrSpatial(index) => {
                self.add_index(
                    draft,
                    named(index.opt_index_name.as_ref()),
                    self.parts(&draft.table, &index.columns)?,
                    false,
                )?
                .serves = Serves::Nothing;
            }
            TableConstraint::Check(check) => self.add_check(&mut draft.table, check.name.as_ref(), check)?,
            TableConstraint::ForeignKey(key) => self.add_foreign_key(
                draft,
                key.name.as_ref(),
                self.columns_named(&draft.table, &key.columns)?,
                key,
            )?,
            _ => return unsupported(format!("the constraint {constraint}")),
        }
        Ok(())
    }

    pub(super) fn drop_constraint(&mut self, draft: &mut Draft, name: &str, if_exists: bool) -> Result<()> {
        let (table, dialect) = (&mut draft.table, self.dialect);
        if constraint_names(table).any(|own| dialect.is_same_name(own, name)) {
            table.checks.retain(|check| !dialect.is_same_name(&check.name, name));
            table.foreign_keys.retain(|key| !dialect.is_same_name(&key.name, name));
        } else if !if_exists || table.indexes.iter().any(|index| dialect.is_same_name(&index.name, name)) {
            self.drop_index(draft, name)?;
        }
        Ok(())
    }

    pub(super) fn drop_index(&mut self, draft: &mut Draft, name: &str) -> Result<()> {
        let table = &mut draft.table;
        let Some(place) = table
            .indexes
            .iter()
            .position(|index| !name.is_empty() && self.dialect.is_same_name(&index.name, name))
        else {
            fail!(NO_OBJECT, "table {} has no index or constraint {name}", table.name)
        };
        let is_only = |serves: &dyn Fn(&Index) -> bool| {
            table.indexes.iter().enumerate().all(|(own, index)| serves(index) == (own == place))
        };
        let finds_parents = self
            .schema
            .references_to(table.id)
            .any(|(_, key)| is_only(&|index| backs(index, &key.parent_columns)));
        let finds_children = table
            .foreign_keys
            .iter()
            .any(|key| is_only(&|index| index.columns().is_some_and(|own| own.starts_with(&key.columns))));
        if finds_parents || finds_children && self.dialect.is_mysql() {
            fail!(DEPENDED_ON, "a foreign key needs the index {name}; drop that key first");
        }
        if place == 0 {
            self.add_hidden_key(draft)
        } else {
            drop(table.indexes.remove(place))
        }
        Ok(())
    }
}

/// Returns whether an index makes some columns unique, so that a foreign key can refer to them.
fn backs(index: &Index, columns: &[usize]) -> bool {
    index.is_unique
        && index.conditions.is_empty()
        && index.columns().is_some_and(|own| BTreeSet::from_iter(&own) == BTreeSet::from_iter(columns))
}

fn constraint_names(table: &Table) -> impl Iterator<Item = &String> {
    table.checks.iter().map(|check| &check.name).chain(table.foreign_keys.iter().map(|key| &key.name))
}
