//! The tables of one store as a form.

use super::{Act, Tables};
use crate::icon::icon;
use crate::name_field::{NameField, name_field};
use faultline_board::tables::form::TableEdit;
use faultline_query::print::size;
use faultline_tables::schema::{Column, Index, Schema, Store, Table};
use faultline_texts::text;
use yew::prelude::*;

/// The controls of one table.
struct TableForm<'t> {
    table: &'t Table,
    /// Tells this table's fields from those of all others.
    id: String,
    edit: Callback<TableEdit>,
}

impl Tables {
    pub(super) fn form(&self, schema: &Schema, part: usize) -> Html {
        let own = schema.declared().filter(|(_, table)| table.part == part);
        let form = |(index, table): (usize, &Table)| {
            let id = format!("table-{}-{index}", self.store.cluster);
            TableForm { table, id, edit: self.act.reform(move |edit| Act::EditTable(index, edit)) }.view()
        };
        html! {
            <div class="tables-form">
                <>{ for own.map(form) }</>
                <div><button onclick={self.act.reform(|_| Act::AddTable)}>{ text!("tables.form.add-table") }</button></div>
                <p class="hint">{ text!("tables.form.rewrites") }</p>
            </div>
        }
    }
}

impl TableForm<'_> {
    fn view(&self) -> Html {
        let (table, is_ring) = (self.table, self.table.store == Store::Ring);
        let headings = [
            text!("tables.form.column"),
            text!("tables.form.type"),
            text!("tables.form.values"),
            text!("tables.form.skewed"),
            text!("tables.form.primary-key"),
            self.shard_key(),
        ];
        html! {
            <section key={self.id.clone()} aria-label={table.name.clone()}>
                <div class="tables-line">
                    { self.field("name".to_string(), text!("tables.form.name").to_string(), table.name.clone(), TableEdit::Rename) }
                    if table.copy_of.is_none() {
                        <label>{ self.field("rows".to_string(), text!("tables.form.rows").to_string(), size(table.rows), TableEdit::SetRows) }{ text!("tables.form.rows") }</label>
                    }
                    { self.remove(&table.name, TableEdit::Remove) }
                </div>
                <table>
                    <thead><tr>{ for headings.map(|heading| html! { <th scope="col">{ heading }</th> }) }<td /></tr></thead>
                    <tbody>{ for table.columns.iter().enumerate().map(|(index, column)| self.column(index, column)) }</tbody>
                </table>
                <>{ for table.indexes.iter().enumerate().map(|(place, index)| self.index(place, index, is_ring)) }</>
                <div class="tables-line">
                    <button onclick={self.edit.reform(|_| TableEdit::AddColumn)}>{ text!("tables.form.add-column") }</button>
                    <button onclick={self.edit.reform(|_| TableEdit::AddIndex)}>{ text!("tables.form.add-index") }</button>
                </div>
            </section>
        }
    }

    fn shard_key(&self) -> &'static str {
        if self.table.store == Store::Ring {
            text!("tables.form.partition-key")
        } else {
            text!("tables.form.shard-key")
        }
    }

    fn column(&self, index: usize, column: &Column) -> Html {
        let label = |what: &str| format!("{what}: {}", column.name);
        let values = if column.is_sized { size(column.values) } else { String::new() };
        html! {
            <tr>
                <td>{ self.field(format!("column-{index}"), label(text!("tables.form.column")), column.name.clone(), move |name| TableEdit::RenameColumn(index, name)) }</td>
                <td>{ self.field(format!("type-{index}"), label(text!("tables.form.type")), column.type_name.clone(), move |name| TableEdit::SetType(index, name)) }</td>
                <td>{ self.field(format!("values-{index}"), label(text!("tables.form.values")), values, move |typed| TableEdit::SetValues(index, typed)) }</td>
                <td>{ self.check(label(text!("tables.form.skewed")), column.is_skewed, TableEdit::ToggleSkew(index)) }</td>
                <td>{ self.check(label(text!("tables.form.primary-key")), self.table.primary_key.contains(&index), TableEdit::TogglePrimaryKey(index)) }</td>
                <td>{ self.check(label(self.shard_key()), self.table.shard_key.contains(&index), TableEdit::ToggleShardKey(index)) }</td>
                <td>{ self.remove(&column.name, TableEdit::RemoveColumn(index)) }</td>
            </tr>
        }
    }

    fn index(&self, place: usize, index: &Index, is_ring: bool) -> Html {
        let columns =
            Vec::from_iter(index.columns.iter().map(|column| self.table.columns[*column].name.as_str()))
                .join(", ");
        let option = |words: &'static str, is_on: bool, edit: TableEdit| html! { <label>{ self.check(format!("{words}: {}", index.name), is_on, edit) }{ words }</label> };
        html! {
            <div class="tables-line">
                <label class="tables-index">{ text!("tables.form.index-on") }{ self.field(format!("index-{place}"), index.name.clone(), columns, move |typed| TableEdit::SetIndexColumns(place, typed)) }</label>
                if !is_ring {
                    { option(text!("tables.form.unique"), index.is_unique, TableEdit::ToggleUnique(place)) }
                    { option(text!("tables.form.global"), index.is_global, TableEdit::ToggleGlobal(place)) }
                }
                { self.remove(&index.name, TableEdit::RemoveIndex(place)) }
            </div>
        }
    }

    fn field(
        &self,
        id: String,
        label: String,
        text: String,
        edit: impl Fn(String) -> TableEdit + 'static,
    ) -> Html {
        name_field(
            format!("{}-{id}", self.id),
            NameField { class: "", label, hint: "", text, done: self.edit.reform(edit) },
        )
    }

    fn check(&self, label: String, checked: bool, edit: TableEdit) -> Html {
        html! { <input type="checkbox" aria-label={label} {checked} onchange={self.edit.reform(move |_| edit.clone())} /> }
    }

    fn remove(&self, name: &str, edit: TableEdit) -> Html {
        html! { <button class="plain" aria-label={text!("tables.remove", name)} onclick={self.edit.reform(move |_| edit.clone())}>{ icon("close") }</button> }
    }
}
