//! Creates views, types and sequences, and drops anything by its name.

use super::Editor;
use crate::cast::Coercion;
use crate::error::{Result, fail, refuse, unsupported};
use crate::expr::{Expr, Op};
use crate::schema::{Sequence, Table, View};
use crate::types::{Enumeration, Type};
use faultline_rows::key::IndexId;
use sqlparser::ast::{self, AlterTypeAddValuePosition as Position, ObjectType};
use std::rc::Rc;

impl Editor {
    pub(super) fn create_view(&mut self, create: &ast::CreateView) -> Result<()> {
        refuse(&[(create.materialized, "a materialized view"), (create.temporary, "a temporary view")])?;
        let name = self.dialect.table_name(&create.name);
        let mut binder = self.binder();
        let mut columns =
            Vec::from_iter(binder.query(&create.query)?.columns.into_iter().map(|(name, _)| name));
        let reads = binder.reads;
        if create.columns.len() > columns.len() {
            fail!(
                COLUMN_COUNT,
                "the view names {} columns, and its query has {}",
                create.columns.len(),
                columns.len()
            );
        } else if reads.iter().any(|(own, table)| *own == name && table.is_none()) {
            fail!(DEFINITION, "view {name} cannot read itself");
        }
        columns
            .iter_mut()
            .zip(&create.columns)
            .for_each(|(own, named)| *own = self.dialect.name(&named.name));
        if let Some(twice) =
            columns.iter().enumerate().find_map(|(place, own)| columns[..place].contains(own).then_some(own))
        {
            fail!(COLUMN_EXISTS, "the view has two columns named {twice}; give one an alias");
        }
        self.schema.views.retain(|view| !create.or_replace || view.name != name);
        self.check_unused(&name)?;
        self.schema.views.push(Rc::new(View {
            name,
            columns,
            query: Rc::new((*create.query).clone()),
            reads,
        }));
        Ok(())
    }

    pub(super) fn create_type(
        &mut self,
        name: &ast::ObjectName,
        representation: Option<&ast::UserDefinedTypeRepresentation>,
    ) -> Result<()> {
        let (Some(ast::UserDefinedTypeRepresentation::Enum { labels }), false) =
            (representation, self.dialect.is_mysql())
        else {
            return unsupported("a type other than one of PostgreSQL's enumerations");
        };
        let name = self.dialect.last_name(name);
        if self.schema.enumerations.iter().any(|own| own.name == name) {
            fail!(OBJECT_EXISTS, "type {name} already exists");
        }
        refuse(&[(labels.len() > u16::MAX.into(), "an enumeration of more than 65,535 labels")])?;
        self.schema.enumerations.push(Rc::new(Enumeration {
            name,
            labels: labels.iter().map(|label| label.value.as_str().into()).collect(),
        }));
        Ok(())
    }

    pub(super) fn alter_type(&mut self, alter: &ast::AlterType) -> Result<()> {
        let ast::AlterTypeOperation::AddValue(added) = &alter.operation else {
            return unsupported("renaming a type or its labels");
        };
        let name = self.dialect.last_name(&alter.name);
        let Some(own) = self.schema.enumerations.iter_mut().find(|own| own.name == name) else {
            fail!(NO_OBJECT, "type {name} does not exist")
        };
        let place_of = |label: &ast::Ident| own.labels.iter().position(|own| **own == label.value);
        let place = match (&added.position, place_of(&added.value)) {
            (_, Some(_)) if added.if_not_exists => return Ok(()),
            (_, Some(_)) => fail!(OBJECT_EXISTS, "type {name} already has the label {}", added.value),
            (None, None) => Some(own.labels.len()),
            (Some(Position::Before(label)), None) => place_of(label),
            (Some(Position::After(label)), None) => place_of(label).map(|place| place + 1),
        };
        let Some(place) = place else { fail!(INVALID_ARGUMENT, "type {name} has no such label") };
        let old = Type::Enum(Rc::clone(own));
        Rc::make_mut(own).labels.insert(place, added.value.value.as_str().into());
        let (new, dialect) = (Type::Enum(Rc::clone(own)), self.dialect);
        for table in self
            .schema
            .tables
            .clone()
            .iter()
            .filter(|table| table.columns.iter().any(|column| column.ty == old))
        {
            self.edit_table(table, |editor, draft| {
                for column in (0..table.columns.len()).filter(|column| table.columns[*column].ty == old) {
                    editor.retype(draft, column, new.clone(), table.own(column))?;
                }
                // The members after the new one have other positions now, also those in checks.
                draft.table.exprs_mut().for_each(|expr| {
                    expr.for_each_mut(&mut |own| {
                        if let (Op::Constant(label), true) = (&own.op, own.ty == old) {
                            *own = Expr::constant(
                                crate::cast::cast(label, &new, Coercion::Implicit, dialect)
                                    .unwrap_or_default(),
                                new.clone(),
                            );
                        }
                    });
                });
                Ok(())
            })?;
        }
        Ok(())
    }

    pub(super) fn new_sequence(
        &mut self,
        name: String,
        owner: Option<IndexId>,
        options: &[ast::SequenceOptions],
    ) -> Result<u32> {
        let id = self.schema.new_id();
        let mut sequence = Sequence { id, name, counter: id, start: 1, step: 1, owner };
        for option in options {
            let number = |value: &ast::Expr| {
                Result::Ok(self.binder().count(value)?.unwrap_or(1).min(i64::MAX as u64) as i64)
            };
            match option {
                ast::SequenceOptions::StartWith(value, _) => sequence.start = number(value)?,
                ast::SequenceOptions::IncrementBy(value, _) => sequence.step = number(value)?,
                ast::SequenceOptions::MinValue(Some(_)) | ast::SequenceOptions::MaxValue(Some(_)) => {
                    return unsupported("a bound of a sequence");
                }
                _ => refuse(&[(option.to_string().trim() == "CYCLE", "CYCLE")])?,
            }
        }
        if sequence.step == 0 {
            fail!(INVALID_ARGUMENT, "the increment of a sequence cannot be zero");
        }
        self.schema.sequences.push(sequence);
        Ok(id)
    }

    pub(super) fn create_sequence(
        &mut self,
        name: &str,
        if_not_exists: bool,
        options: &[ast::SequenceOptions],
    ) -> Result<()> {
        match self.schema.sequences.iter().any(|own| own.name == name) {
            _ if self.dialect.is_mysql() => fail!(SYNTAX, "MySQL has no sequences; use AUTO_INCREMENT"),
            true if if_not_exists => Ok(()),
            true => fail!(TABLE_EXISTS, "sequence {name} already exists"),
            false => self.new_sequence(name.to_string(), None, options).map(drop),
        }
    }

    fn table_of_index(&self, name: &str) -> Option<Rc<Table>> {
        self.schema.tables.iter().find(|table| table.indexes.iter().any(|index| index.name == name)).cloned()
    }

    pub(super) fn rename_index(&mut self, old: &ast::ObjectName, new: &ast::ObjectName) -> Result<()> {
        let [old, new] = [old, new].map(|name| self.dialect.table_name(name));
        let Some(table) = self.table_of_index(&old) else { fail!(NO_TABLE, "index {old} does not exist") };
        if self.table_of_index(&new).is_some() {
            fail!(INDEX_EXISTS, "an index named {new} already exists");
        }
        self.edit_table(&table, |_, draft| {
            draft
                .table
                .indexes
                .iter_mut()
                .filter(|index| index.name == old)
                .for_each(|index| index.name.clone_from(&new));
            Ok(())
        })
    }

    pub(super) fn drop_all(
        &mut self,
        kind: ObjectType,
        names: &[ast::ObjectName],
        on: Option<&ast::ObjectName>,
        if_exists: bool,
        cascades: bool,
    ) -> Result<()> {
        let mut tables = Vec::new();
        for name in Vec::from_iter(names.iter().map(|name| self.dialect.table_name(name))) {
            let schema = &mut self.schema;
            let was_there = match (kind, on) {
                (ObjectType::Table, _) if if_exists && schema.find_table(&name).is_none() => false,
                (ObjectType::Table, _) => {
                    schema.table(&name).map(|table| tables.push(table.id)).map(|()| true)?
                }
                (ObjectType::View, _) => schema.views.extract_if(.., |view| view.name == name).count() > 0,
                (ObjectType::Sequence, _) => {
                    schema.sequences.extract_if(.., |own| own.name == name).count() > 0
                }
                (ObjectType::Type, _) => {
                    if let Some(table) = schema.tables.iter().find(|table| {
                        table.columns.iter().any(|own| matches!(&own.ty, Type::Enum(own) if own.name == name))
                    }) {
                        fail!(
                            DEPENDED_ON,
                            "table {} has a column of type {name}; drop that column first",
                            table.name
                        );
                    }
                    schema.enumerations.extract_if(.., |own| own.name == name).count() > 0
                }
                (ObjectType::Index, Some(table)) => {
                    self.edit(table, |editor, draft| editor.drop_index(draft, &name)).map(|()| true)?
                }
                (ObjectType::Index, None) => match self.table_of_index(&name) {
                    Some(table) if table.indexes[0].name == name => {
                        fail!(DEPENDED_ON, "{name} is a primary key; use ALTER TABLE … DROP CONSTRAINT")
                    }
                    Some(table) => self
                        .edit_table(&table, |editor, draft| editor.drop_index(draft, &name))
                        .map(|()| true)?,
                    None => false,
                },
                _ => return unsupported(format!("DROP {kind}")),
            };
            match kind {
                _ if was_there || if_exists => {}
                ObjectType::View | ObjectType::Sequence => {
                    fail!(NO_TABLE, "{} {name} does not exist", kind.to_string().to_lowercase())
                }
                _ => fail!(NO_OBJECT, "{} {name} does not exist", kind.to_string().to_lowercase()),
            }
        }
        self.drop_tables(&tables, cascades)
    }
}
