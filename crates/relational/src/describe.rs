//! `EXPLAIN`, `SHOW TABLES` and `DESCRIBE`.

use crate::bind::{Action, Binder, Main};
use crate::error::{Result, refuse};
use crate::execute::Executor;
use crate::plan::{Combination, JoinKind, Plan, Scan};
use crate::planner::Planner;
use crate::planner::reach::{Reach, reach, routed_scans};
use crate::schema::{Placement, Table};
use faultline_rows::answer::Output;
use faultline_rows::value::Value;
use sqlparser::ast::Statement;

pub fn is_description(statement: &Statement) -> bool {
    matches!(
        statement,
        Statement::Explain { .. } | Statement::ExplainTable { .. } | Statement::ShowTables { .. }
    )
}

fn output<const N: usize>(columns: [&str; N], rows: impl IntoIterator<Item = [String; N]>) -> Output {
    let rows = rows.into_iter().map(|row| row.into_iter().map(Value::text).collect()).collect();
    Output { columns: Some(columns.map(String::from).into()), rows, ..Output::default() }
}

fn names(table: &Table, columns: impl IntoIterator<Item = Option<usize>>) -> String {
    let name = |column: Option<usize>| match column.map(|column| table.columns[column].name.as_str()) {
        Some("") => "a hidden row id",
        name => name.unwrap_or("an expression"),
    };
    Vec::from_iter(columns.into_iter().map(name)).join(", ")
}

pub fn describe(statement: &Statement, executor: &Executor) -> Result<Output> {
    let (schema, dialect) = (&executor.schema, executor.dialect);
    Ok(match statement {
        Statement::Explain { statement, analyze, .. } => {
            refuse(&[(*analyze, "EXPLAIN ANALYZE")])?;
            let (mut plan, heading) = match Binder::new(schema, dialect).statement(statement)?.main {
                Main::Query(query) => (query.plan, None),
                Main::Modify(modify) => {
                    let verb = match modify.action {
                        Action::Insert { .. } => "Insert into",
                        Action::Update(_) => "Update",
                        Action::Delete => "Delete from",
                    };
                    (modify.input, Some(format!("{verb} {}", modify.table.name)))
                }
            };
            executor.planner().optimize(&mut plan);
            let mut lines = Vec::from_iter(heading);
            explain(&plan, lines.len(), executor, &mut lines);
            output(["plan"], lines.into_iter().map(|line| [line]))
        }
        Statement::ExplainTable { table_name, .. } => {
            let table = schema.table(&dialect.table_name(table_name))?;
            let row = |(place, column): (usize, &crate::schema::Column)| {
                let indexes = table
                    .indexes
                    .iter()
                    .filter(|index| index.parts.iter().any(|part| part.column() == Some(place)));
                let indexes = Vec::from_iter(indexes.map(|index| index.name.as_str())).join(", ");
                [
                    column.name.clone(),
                    column.ty.to_string(),
                    if column.is_required { "no" } else { "yes" }.to_string(),
                    indexes,
                ]
            };
            output(["column", "type", "null", "indexes"], table.visible().iter().enumerate().map(row))
        }
        _ => {
            let placed = |table: &Table| match table.placement {
                Placement::Reference => "on every shard".to_string(),
                _ => names(table, table.shard_key().into_iter().map(Some)),
            };
            let tables =
                schema.tables.iter().map(|table| [table.name.clone(), "table".to_string(), placed(table)]);
            output(
                ["name", "kind", "shard key"],
                tables.chain(
                    schema.views.iter().map(|view| [view.name.clone(), "view".to_string(), String::new()]),
                ),
            )
        }
    })
}

fn scan_line(Scan { table, access, .. }: &Scan) -> String {
    let index = &table.indexes[access.index];
    let used = access.equal.len() + usize::from(access.lower.is_some() || access.upper.is_some());
    match (used, access.index) {
        (0, 0) => format!("Scan all of {}", table.name),
        (0, _) => format!("Scan all of {} in the order of {}", table.name, index.name),
        _ => format!(
            "Search {} by {} ({})",
            table.name,
            index.name,
            names(table, index.parts[..used].iter().map(|part| part.column()))
        ),
    }
}

fn explain(plan: &Plan, mut depth: usize, executor: &Executor, lines: &mut Vec<String>) {
    let line = match plan {
        Plan::Scan(scan) => scan_line(scan),
        Plan::Join(join) if matches!((&join.left, &join.right), (Plan::Unit, Plan::Remote(_))) => {
            "Look up by value".to_string()
        }
        Plan::Prefetch { .. } => "Batch the lookups of all rows".to_string(),
        Plan::Attempt { .. } => "Try the first rows, and all rows if too few are left".to_string(),
        Plan::Join(join) => {
            let kind = match join.kind {
                JoinKind::Inner => "Join",
                JoinKind::Left => "Left join",
                JoinKind::Full => "Full join",
            };
            format!(
                "{kind} {}",
                if join.keys.as_ref().is_some_and(|keys| !keys.is_empty()) {
                    "by hash"
                } else {
                    "by nested loop"
                }
            )
        }
        Plan::Combine(combine) if combine.combination == Combination::Recursive => {
            "Recursive union".to_string()
        }
        Plan::Combine(combine) => format!("{:?}", combine.combination),
        Plan::Remote(remote) => {
            let all = executor.planner().shards.map_or(1, <[_]>::len);
            let index = |(scan, conditions): (&Scan, Vec<_>)| match reach(scan, &conditions) {
                Reach::Lookup(place) => Some(scan.table.indexes[place].name.clone()),
                _ => None,
            };
            match routed_scans(remote).into_iter().find_map(index).filter(|_| all > 1) {
                Some(index) => {
                    format!("Read the global index {index}, and ask those of the {all} shards that it names")
                }
                None => format!("Ask up to {} of {all} shards", executor.shards_for(remote).len()),
            }
        }
        Plan::Filter { .. } => "Filter".to_string(),
        Plan::Aggregate { .. } => "Aggregate".to_string(),
        Plan::Window { .. } => "Window".to_string(),
        Plan::Lock { .. } => "Lock rows".to_string(),
        Plan::Sort { .. } => "Sort".to_string(),
        Plan::Distinct { .. } => "Distinct".to_string(),
        Plan::Limit { .. } => "Limit".to_string(),
        _ => String::new(),
    };
    if !line.is_empty() {
        lines.push(format!("{}{line}", "  ".repeat(depth)));
        depth += 1;
    }
    if let Plan::Remote(remote) = plan {
        return explain(
            &Planner { shards: None, ..executor.planner() }.plan((**remote).clone(), Vec::new()),
            depth,
            executor,
            lines,
        );
    }
    let (inputs, exprs) = plan.parts();
    inputs.into_iter().for_each(|input| explain(input, depth, executor, lines));
    for mut expr in exprs.into_iter().filter(|expr| expr.has_subquery()).cloned() {
        expr.for_each_mut(&mut |own| {
            if let crate::expr::Op::Subquery(subquery) = &own.op {
                lines.push(format!(
                    "{}Subquery, {}",
                    "  ".repeat(depth),
                    if subquery.correlated.is_empty() { "once" } else { "for each row" }
                ));
                explain(&subquery.query.plan, depth + 1, executor, lines);
            }
        });
    }
}
