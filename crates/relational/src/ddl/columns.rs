//! Adds, changes, moves and drops columns.

use super::{Draft, Editor};
use crate::bind::{collation_named, serial_type};
use crate::cast::Coercion;
use crate::error::{Result, fail, refuse, unsupported};
use crate::expr::{Expr, Op};
use crate::schema::{Column, Generation, Placement};
use crate::types::Type;
use faultline_rows::value::{Collation, Value};
use sqlparser::ast::{self, AlterColumnOperation, ColumnOption};
use std::rc::Rc;

impl Column {
    pub fn plain(name: String, ty: Type) -> Column {
        Column { name, ty, is_required: false, default: None, generation: Generation::None, on_update: None }
    }
}

pub(super) fn reads(expr: &Expr, column: usize) -> bool {
    expr.any(&|own| matches!(own.op, Op::Column(_, place) if place == column))
}

impl Editor {
    /// Adds columns, then keys and checks, and last foreign keys, since each can need what comes before.
    pub(super) fn add_columns(
        &mut self,
        draft: &mut Draft,
        columns: &[ast::ColumnDef],
        constraints: &[ast::TableConstraint],
        collation: Option<Collation>,
    ) -> Result<()> {
        let first = draft.table.visible().len();
        for column in columns {
            let mut ty = serial_type(&column.data_type)
                .map_or_else(|| self.binder().type_of(&column.data_type), Ok)?;
            if let (Type::Text { collation: own, .. }, Some(collation)) = (&mut ty, collation) {
                *own = collation;
            }
            set_collation(&mut ty, column.options.iter().map(|own| &own.option))?;
            self.append_column(draft, Column::plain(self.dialect.name(&column.name), ty))?;
        }
        for (place, column) in (first..).zip(columns) {
            if serial_type(&column.data_type).is_some() {
                refuse(&[(self.dialect.is_mysql(), "SERIAL in MySQL")])?;
                self.add_identity(draft, place, &[])?;
            }
            column.options.iter().try_for_each(|own| self.set_option(draft, place, &own.option))?;
            draft.values[place] = self.first_value(&draft.table.columns[place])?;
        }
        for is_foreign in [false, true] {
            for column in columns {
                for own in column
                    .options
                    .iter()
                    .filter(|own| matches!(own.option, ColumnOption::ForeignKey(_)) == is_foreign)
                {
                    self.add_column_constraint(draft, &column.name, own.name.as_ref(), &own.option)?;
                }
            }
            let mut own = constraints
                .iter()
                .filter(|own| matches!(own, ast::TableConstraint::ForeignKey(_)) == is_foreign);
            own.try_for_each(|constraint| self.add_constraint(draft, constraint))?;
        }
        Ok(())
    }

    /// Returns the value that a new column has in existing rows. MySQL makes one up for a `NOT NULL` column.
    fn first_value(&self, column: &Column) -> Result<Expr> {
        let zero = match (&column.default, &column.ty) {
            (Some(default), _) => return Ok(default.clone()),
            _ if !column.is_required || !self.dialect.is_mysql() => Value::Null,
            (None, Type::Enum(_)) => Value::Int(1),
            (None, Type::Text { .. } | Type::Bytes) => Value::text(""),
            (None, ty) if ty.is_number() => Value::Int(0),
            _ => Value::Null,
        };
        self.binder().coerce(Expr::constant(zero, Type::Unknown), &column.ty, Coercion::Assignment)
    }

    pub(super) fn append_column(&mut self, draft: &mut Draft, column: Column) -> Result<()> {
        if column.name.is_empty() || draft.table.find_column(&column.name, self.dialect).is_some() {
            fail!(COLUMN_EXISTS, "table {} already has a column {}", draft.table.name, column.name);
        }
        let (visible, all) = (draft.table.visible().len(), draft.table.columns.len());
        draft.table.columns.push(column);
        draft.values.push(Expr::null());
        // A hidden key stays last.
        self.reorder(draft, &Vec::from_iter((0..visible).chain([all]).chain(visible..all)));
        Ok(())
    }

    /// Keeps the listed columns in that order, and renumbers whatever names them.
    pub(super) fn reorder(&mut self, draft: &mut Draft, kept: &[usize]) {
        let renumber = |column: &mut usize| {
            *column = kept.iter().position(|own| own == column).expect("nothing names a dropped column")
        };
        let Draft { table, values } = draft;
        table.exprs_mut().for_each(|expr| {
            expr.for_each_mut(&mut |own| {
                if let Op::Column(_, column) = &mut own.op {
                    renumber(column);
                }
            });
        });
        if let Placement::ShardKey(columns) = &mut table.placement {
            columns.iter_mut().for_each(renumber);
        }
        table.foreign_keys.iter_mut().flat_map(|key| &mut key.columns).for_each(renumber);
        let id = table.id;
        let children = self
            .schema
            .tables
            .iter_mut()
            .filter(|own| own.id != id && own.foreign_keys.iter().any(|key| key.parent == id));
        let keys =
            children.flat_map(|child| &mut Rc::make_mut(child).foreign_keys).chain(&mut table.foreign_keys);
        keys.filter(|key| key.parent == id).flat_map(|key| &mut key.parent_columns).for_each(renumber);
        table.columns = kept.iter().map(|column| table.columns[*column].clone()).collect();
        *values = kept.iter().map(|column| values[*column].clone()).collect();
    }

    fn stored_in(&self, draft: &Draft, column: usize, expr: &ast::Expr, reads_row: bool) -> Result<Expr> {
        let value = self.binder().own_expr(reads_row.then_some(&draft.table), expr)?;
        self.binder().coerce(value, &draft.table.columns[column].ty, Coercion::Assignment)
    }

    fn set_option(&mut self, draft: &mut Draft, place: usize, option: &ColumnOption) -> Result<()> {
        let mut column = draft.table.columns[place].clone();
        match option {
            ColumnOption::Null | ColumnOption::NotNull => {
                column.is_required = *option == ColumnOption::NotNull
            }
            ColumnOption::Default(value) => match self.stored_in(draft, place, value, false) {
                // A dump's own functions are skipped.
                Err(crate::error::Error::Sql(error))
                    if self.schema.is_lenient
                        && error.0 == crate::error::Code::NO_FUNCTION
                        && value.to_string().contains('.') => {}
                default => column.default = Some(default?),
            },
            ColumnOption::OnUpdate(value) => {
                column.on_update = Some(self.stored_in(draft, place, value, false)?)
            }
            ColumnOption::Generated { generation_expr: Some(value), .. } => {
                column.generation = Generation::Computed(self.stored_in(draft, place, value, true)?)
            }
            ColumnOption::Generated { generated_as, sequence_options, .. } => {
                return self.set_identity(draft, place, Some(generated_as), sequence_options);
            }
            ColumnOption::DialectSpecific(words)
                if self.dialect.is_mysql()
                    && option.to_string().eq_ignore_ascii_case("auto_increment")
                    && words.len() == 1 =>
            {
                let owned = self
                    .schema
                    .sequences
                    .iter()
                    .find(|own| own.owner == Some(draft.table.id))
                    .map(|own| own.id);
                let id =
                    owned.map_or_else(|| self.new_sequence(String::new(), Some(draft.table.id), &[]), Ok)?;
                (column.generation, column.is_required) = (Generation::AutoIncrement(id), true);
            }
            ColumnOption::PrimaryKey(_)
            | ColumnOption::Unique(_)
            | ColumnOption::ForeignKey(_)
            | ColumnOption::Check(_) => {}
            ColumnOption::Comment(_) | ColumnOption::CharacterSet(_) | ColumnOption::Collation(_) => {}
            _ => return unsupported(format!("the column option {option}")),
        }
        draft.table.columns[place] = column;
        Ok(())
    }

    fn add_identity(
        &mut self,
        draft: &mut Draft,
        place: usize,
        options: &[ast::SequenceOptions],
    ) -> Result<()> {
        let column = &mut draft.table.columns[place];
        let id = self.new_sequence(
            format!("{}_{}_seq", draft.table.name, column.name),
            Some(draft.table.id),
            options,
        )?;
        let next = Expr::new(Op::Sequence(id), Vec::new(), Type::BIGINT);
        (column.default, column.is_required) =
            (Some(self.binder().coerce(next, &column.ty, Coercion::Assignment)?), true);
        Ok(())
    }

    fn set_identity(
        &mut self,
        draft: &mut Draft,
        place: usize,
        kind: Option<&ast::GeneratedAs>,
        options: &Option<Vec<ast::SequenceOptions>>,
    ) -> Result<()> {
        if kind == Some(&ast::GeneratedAs::Always) {
            draft.table.columns[place].generation = Generation::Identity;
        }
        self.add_identity(draft, place, options.as_deref().unwrap_or_default())
    }

    pub(super) fn move_column(
        &mut self,
        draft: &mut Draft,
        column: usize,
        position: Option<&ast::MySQLColumnPosition>,
    ) -> Result<()> {
        let mut order = Vec::from_iter((0..draft.table.columns.len()).filter(|own| *own != column));
        let place = match position {
            None => return Ok(()),
            Some(ast::MySQLColumnPosition::First) => 0,
            Some(ast::MySQLColumnPosition::After(name)) => {
                let before = draft.table.column(&name.value, self.dialect)?;
                order.iter().position(|own| *own == before).map_or(column, |place| place + 1)
            }
        };
        order.insert(place, column);
        self.reorder(draft, &order);
        Ok(())
    }

    pub(super) fn rename_column(
        &mut self,
        draft: &mut Draft,
        column: usize,
        name: &ast::Ident,
    ) -> Result<()> {
        let name = self.dialect.name(name);
        if name.is_empty()
            || draft.table.find_column(&name, self.dialect).is_some_and(|other| other != column)
        {
            fail!(COLUMN_EXISTS, "table {} already has a column {name}", draft.table.name);
        }
        draft.table.columns[column].name = name;
        Ok(())
    }

    pub(super) fn drop_column(&mut self, draft: &mut Draft, column: usize, cascades: bool) -> Result<()> {
        let (table, is_mysql) = (&mut draft.table, self.dialect.is_mysql());
        let name = table.columns[column].name.clone();
        if cascades || !is_mysql {
            table.foreign_keys.retain(|key| !key.columns.contains(&column));
        }
        let others =
            self.schema.references_to(table.id).filter(|(child, _)| child.id != table.id).map(|(_, key)| key);
        let is_referenced = others
            .chain(table.foreign_keys.iter().filter(|key| key.parent == table.id))
            .any(|key| key.parent_columns.contains(&column));
        if is_referenced || table.foreign_keys.iter().any(|key| key.columns.contains(&column)) {
            fail!(DEPENDED_ON, "a foreign key needs column {name}; drop that key first");
        } else if matches!(&table.placement, Placement::ShardKey(key) if key.contains(&column)) {
            fail!(DEPENDED_ON, "column {name} is part of the shard key");
        } else if table
            .columns
            .iter()
            .any(|own| matches!(&own.generation, Generation::Computed(value) if reads(value, column)))
        {
            fail!(DEPENDED_ON, "a generated column needs column {name}; drop that column first");
        }
        table.checks.retain(|check| !reads(&check.condition, column));
        // MySQL takes the column out of an index, and PostgreSQL drops the index.
        for index in &mut table.indexes {
            let needs_it = index
                .conditions
                .iter()
                .chain(index.parts.iter().map(|part| &part.value))
                .any(|own| reads(own, column));
            index.parts.retain(|part| !needs_it || is_mysql && !reads(&part.value, column));
        }
        let primary = table.indexes[0].id;
        table.indexes.retain(|index| index.id == primary || !index.parts.is_empty());
        if table.indexes[0].parts.is_empty() {
            self.add_hidden_key(draft);
        }
        self.reorder(draft, &Vec::from_iter((0..draft.table.columns.len()).filter(|own| *own != column)));
        Ok(())
    }

    /// Gives a column another type. `value` is the new value as an expression of the row as it is now.
    pub(super) fn retype(
        &mut self,
        draft: &mut Draft,
        column: usize,
        ty: Type,
        mut value: Expr,
    ) -> Result<()> {
        let (table, old) = (&mut draft.table, draft.values.clone());
        value.for_each_mut(&mut |own| {
            if let Op::Column(_, place) = own.op {
                *own = old[place].clone();
            }
        });
        draft.values[column] = self.binder().coerce(value, &ty, Coercion::Assignment)?;
        let own = &mut table.columns[column];
        let is_alike = std::mem::discriminant(&own.ty) == std::mem::discriminant(&ty)
            || own.ty.is_exact() && ty.is_exact();
        own.default = own
            .default
            .take()
            .map(|default| self.binder().coerce(default, &ty, Coercion::Assignment))
            .transpose()?;
        own.ty = ty.clone();
        let is_key = self.schema.references_to(table.id).any(|(_, key)| key.parent_columns.contains(&column))
            || table.foreign_keys.iter().any(|key| key.columns.contains(&column));
        let is_computed_with = table.exprs_mut().any(|own| !own.arguments.is_empty() && reads(own, column));
        refuse(&[(
            !is_alike && (is_key || is_computed_with),
            "giving another kind of type to a column that a check, an expression or a foreign key uses",
        )])?;
        table.exprs_mut().for_each(|expr| {
            expr.for_each_mut(&mut |own| {
                if matches!(own.op, Op::Column(_, place) if place == column) {
                    own.ty = ty.clone();
                }
            });
        });
        let parts = table.indexes.iter_mut().flat_map(|index| &mut index.parts);
        parts
            .filter(|part| part.column() == Some(column))
            .for_each(|part| part.order.collation = ty.collation());
        Ok(())
    }

    /// MySQL's `MODIFY`, which replaces the whole definition.
    pub(super) fn redefine_column(
        &mut self,
        draft: &mut Draft,
        place: usize,
        named: &ast::DataType,
        options: &[ColumnOption],
    ) -> Result<()> {
        let (mut ty, old) = (self.binder().type_of(named)?, draft.table.columns[place].clone());
        set_collation(&mut ty, options.iter())?;
        let is_required = draft.table.primary_key().contains(&place);
        draft.table.columns[place] = Column { is_required, ..Column::plain(old.name.clone(), old.ty) };
        self.retype(draft, place, ty, draft.table.own(place))?;
        options.iter().try_for_each(|option| self.set_option(draft, place, option))?;
        options.iter().try_for_each(|option| {
            self.add_column_constraint(draft, &ast::Ident::new(&old.name), None, option)
        })
    }

    pub(super) fn alter_column(
        &mut self,
        draft: &mut Draft,
        place: usize,
        operation: &AlterColumnOperation,
    ) -> Result<()> {
        match operation {
            AlterColumnOperation::SetNotNull => draft.table.columns[place].is_required = true,
            AlterColumnOperation::DropNotNull if draft.table.primary_key().contains(&place) => {
                fail!(DEFINITION, "a column of the primary key cannot be NULL")
            }
            AlterColumnOperation::DropNotNull => draft.table.columns[place].is_required = false,
            AlterColumnOperation::SetDefault { value } => {
                draft.table.columns[place].default = Some(self.stored_in(draft, place, value, false)?)
            }
            AlterColumnOperation::DropDefault => draft.table.columns[place].default = None,
            AlterColumnOperation::SetDataType { data_type, using, .. } => {
                let value = using.as_ref().map_or(Ok(draft.table.own(place)), |own| {
                    self.binder().own_expr(Some(&draft.table), own)
                })?;
                self.retype(draft, place, self.binder().type_of(data_type)?, value)?;
            }
            AlterColumnOperation::AddGenerated { generated_as, sequence_options } => {
                self.set_identity(draft, place, generated_as.as_ref(), sequence_options)?
            }
            _ => return unsupported(format!("ALTER COLUMN … {operation}")),
        }
        Ok(())
    }
}

fn set_collation<'o>(ty: &mut Type, options: impl Iterator<Item = &'o ColumnOption>) -> Result<()> {
    for option in options {
        if let (ColumnOption::Collation(name), Type::Text { collation, .. }) = (option, &mut *ty) {
            *collation = collation_named(name.to_string().rsplit('.').next().unwrap_or_default())?;
        }
    }
    Ok(())
}
