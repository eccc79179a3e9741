//! Binds one `SELECT`.

use super::query::Tail;
use super::{Binder, Named, repeated};
use crate::error::{Result, fail, refuse, shortened, unsupported};
use crate::expr::{Comparison, Expr, Op, Source, Sources};
use crate::plan::{Plan, Query, SortKey};
use faultline_rows::storage::{IfLocked, Locking, Purpose, Strength};
use sqlparser::ast::{self, Expr as Ast};

/// The columns of a select list, each with its name.
pub(super) type Items = Vec<(String, Expr)>;

/// Most columns of a result.
const COLUMNS_MAX: usize = 1_600;

impl<'a> Binder<'a> {
    pub(super) fn select(&mut self, select: &'a ast::Select, tail: Tail<'a>) -> Result<Query> {
        refuse(&[
            (select.into.is_some(), "SELECT INTO"),
            (select.top.is_some(), "TOP"),
            (select.qualify.is_some(), "QUALIFY"),
            (
                select.select_modifiers.as_ref().is_some_and(|own| own.sql_calc_found_rows),
                "SQL_CALC_FOUND_ROWS",
            ),
            (
                !select.lateral_views.is_empty()
                    || !select.connect_by.is_empty()
                    || select.prewhere.is_some(),
                "this clause of SELECT",
            ),
            (
                !(select.cluster_by.is_empty()
                    && select.distribute_by.is_empty()
                    && select.sort_by.is_empty()),
                "this clause of SELECT",
            ),
        ])?;
        let (mut plan, columns) = self.from(&select.from)?;
        for clause in tail.locks {
            self.lock(&mut plan, &columns, clause)?;
        }
        self.within(columns, |binder| binder.select_from(plan, select, tail))
    }

    fn select_from(&mut self, plan: Plan, select: &'a ast::Select, tail: Tail<'a>) -> Result<Query> {
        let mut plan = plan.filtered(self.conditions(select.selection.as_ref())?);
        let (totals_source, windows_source) = (self.new_source()?, self.new_source()?);
        let scope = self.scope();
        (scope.totals, scope.windows) =
            (Some((totals_source, Vec::new())), Some((windows_source, Vec::new())));
        scope.named_windows = &select.named_window;
        let items = self.items(&select.projection)?;
        if self.dialect.is_mysql() {
            self.scope().aliases = items.clone();
        }
        let keys = self.order(tail.order, &items)?;
        let distinct = match &select.distinct {
            Some(ast::Distinct::On(values)) => {
                values.iter().map(|value| self.item_or_expr(value, &items)).collect::<Result<_>>()?
            }
            Some(ast::Distinct::Distinct) => Vec::from_iter(items.iter().map(|(_, value)| value.clone())),
            _ => Vec::new(),
        };
        self.check_distinct(select, &distinct, &keys)?;
        let (_, calls) = self.scope().windows.take().unwrap_or_default();
        let having = self.conditions(select.having.as_ref())?;
        let (_, totals) = self.scope().totals.take().unwrap_or_default();
        let groups = self.groups(&select.group_by, &items, [totals_source, windows_source])?;

        let is_grouped =
            !totals.is_empty() || !groups.is_empty() || !having.is_empty() && !self.dialect.is_mysql();
        let is_locking = !tail.locks.is_empty();
        if is_locking && !self.dialect.is_mysql() && (is_grouped || !distinct.is_empty() || !calls.is_empty())
        {
            fail!(
                UNSUPPORTED,
                "FOR UPDATE and FOR SHARE are not allowed with aggregates, DISTINCT or window functions"
            );
        }
        let has_windows = !calls.is_empty();
        let mut windows = Plan::Window { input: Box::default(), source: windows_source, calls };
        if is_grouped {
            let used =
                items.iter().map(|(_, value)| value).chain(&having).chain(keys.iter().map(|key| &key.value));
            self.check_grouped(&plan, &groups, used.chain(windows.parts().1))?;
            plan = Plan::Aggregate { input: Box::new(plan), source: totals_source, groups, totals };
        }
        plan = plan.filtered(having);
        if let (true, Plan::Window { input, .. }) = (has_windows, &mut windows) {
            **input = plan;
            plan = windows;
        }
        if !keys.is_empty() {
            plan = Plan::Sort { input: Box::new(plan), keys };
        }
        if !distinct.is_empty() {
            plan = Plan::Distinct { input: Box::new(plan), keys: distinct };
        } else if is_locking && !is_grouped && !has_windows {
            plan = plan.locked();
        }
        let items = items.into_iter().map(|(name, value)| (name, self.shown(value))).collect();
        self.project(tail.limited(plan), items)
    }

    /// Marks the scans that a `FOR UPDATE` or `FOR SHARE` is about.
    fn lock(&self, plan: &mut Plan, columns: &[Named], clause: &ast::LockClause) -> Result<()> {
        let strength = match (&clause.lock_type, self.has_weaker_lock) {
            (ast::LockType::Share, true) => Strength::KeyShare,
            (ast::LockType::Share, false) => Strength::Share,
            (ast::LockType::Update, true) => Strength::NoKeyUpdate,
            (ast::LockType::Update, false) => Strength::Update,
        };
        let if_locked = match clause.nonblock {
            None => IfLocked::Wait,
            Some(ast::NonBlock::SkipLocked) => IfLocked::Skip,
            Some(ast::NonBlock::Nowait) => IfLocked::Fail,
        };
        let of = clause.of.as_ref().map(|name| self.dialect.last_name(name));
        let named = columns
            .iter()
            .filter(|own| of.as_ref().is_none_or(|of| self.dialect.is_same_name(of, &own.qualifier)));
        let sources = Sources::from_iter(named.flat_map(|own| own.value.sources()));
        if let (Some(of), true) = (of, sources.is_empty()) {
            fail!(NO_TABLE, "{of} is no table or alias of this FROM");
        }
        let marked = plan.set_purpose(&sources, Purpose::Lock(Locking { strength, if_locked }));
        refuse(&[(
            marked < sources.len() && clause.of.is_some() || marked == 0 && !sources.is_empty(),
            "locking the rows of a view or a subquery",
        )])
    }

    pub(super) fn items(&mut self, list: &'a [ast::SelectItem]) -> Result<Items> {
        let mut items = Items::new();
        for item in list {
            match item {
                ast::SelectItem::UnnamedExpr(expr) => {
                    let value = self.expr(expr)?;
                    items.push((self.name_of(expr, &value), self.typed(value)?));
                }
                ast::SelectItem::ExprWithAlias { expr, alias } => {
                    let value = self.expr(expr)?;
                    items.push((self.dialect.name(alias), self.typed(value)?));
                }
                ast::SelectItem::Wildcard(_) => items.extend(self.expanded(None)?),
                ast::SelectItem::QualifiedWildcard(
                    ast::SelectItemQualifiedWildcardKind::ObjectName(name),
                    _,
                ) => {
                    items.extend(self.expanded(Some(&self.dialect.last_name(name)))?);
                }
                _ => return unsupported(item),
            }
            if items.len() > COLUMNS_MAX {
                fail!(LIMIT, "a result can have at most {COLUMNS_MAX} columns");
            }
        }
        Ok(items)
    }

    /// Returns the columns of `*` or `t.*`.
    fn expanded(&mut self, qualifier: Option<&str>) -> Result<Items> {
        let dialect = self.dialect;
        let is_meant = |own: &&Named| {
            qualifier.map_or(!own.is_hidden, |qualifier| dialect.is_same_name(qualifier, &own.qualifier))
        };
        let items = Items::from_iter(
            self.scope().columns.iter().filter(is_meant).map(|own| (own.name.clone(), own.value.clone())),
        );
        match qualifier {
            Some(qualifier) if items.is_empty() => {
                fail!(NO_TABLE, "{qualifier} is no table or alias of this FROM")
            }
            None if items.is_empty() => fail!(SYNTAX, "SELECT * needs a FROM"),
            _ => Ok(items),
        }
    }

    /// Returns the name of a column without an alias.
    fn name_of(&self, expr: &Ast, value: &Expr) -> String {
        const PRINTED_SIZE_MAX: usize = 30;
        match expr {
            Ast::Identifier(name) => self.dialect.name(name),
            Ast::CompoundIdentifier(parts) if let Some(name) = parts.last() => self.dialect.name(name),
            Ast::Nested(inner) => self.name_of(inner, value),
            _ if self.dialect.is_mysql() && value.size() <= PRINTED_SIZE_MAX && !value.has_subquery() => {
                shortened(expr)
            }
            Ast::Function(call) => self.dialect.last_name(&call.name),
            Ast::Cast { expr, .. } => self.name_of(expr, value),
            Ast::Case { .. } => "case".to_string(),
            Ast::Exists { .. } => "exists".to_string(),
            _ => "?column?".to_string(),
        }
    }

    /// Returns the column of the select list that a position or a plain name stands for.
    fn item(&self, expr: &Ast, items: &Items) -> Result<Option<Expr>> {
        match expr {
            Ast::Value(ast::ValueWithSpan { value: ast::Value::Number(digits, _), .. }) => {
                match digits.parse::<usize>().ok().and_then(|position| items.get(position.checked_sub(1)?)) {
                    Some((_, value)) => repeated(value).map(Some),
                    None => {
                        fail!(NO_POSITION, "there is no column {digits}; the select list has {}", items.len())
                    }
                }
            }
            Ast::Identifier(name) => {
                let name = self.dialect.name(name);
                let mut named = items
                    .iter()
                    .filter(|(own, _)| self.dialect.is_same_name(own, &name))
                    .map(|(_, value)| value);
                match named.next() {
                    Some(first) if named.any(|other| other != first) => {
                        fail!(AMBIGUOUS, "the select list has several columns named {name}")
                    }
                    first => first.map(repeated).transpose(),
                }
            }
            _ => Ok(None),
        }
    }

    fn item_or_expr(&mut self, expr: &'a Ast, items: &Items) -> Result<Expr> {
        self.item(expr, items)?.map_or_else(|| self.expr(expr), Ok)
    }

    pub(super) fn order(&mut self, keys: &'a [ast::OrderByExpr], items: &Items) -> Result<Vec<SortKey>> {
        keys.iter()
            .map(|key| {
                self.item_or_expr(&key.expr, items).and_then(|value| self.sort_key(value, &key.options))
            })
            .collect()
    }

    /// Unlike `ORDER BY`, `GROUP BY` takes a name for a column of a table before it takes it for an alias.
    fn groups(
        &mut self,
        group_by: &'a ast::GroupByExpr,
        items: &Items,
        computed: [Source; 2],
    ) -> Result<Vec<Expr>> {
        let ast::GroupByExpr::Expressions(list, modifiers) = group_by else {
            return unsupported("GROUP BY ALL");
        };
        refuse(&[(!modifiers.is_empty(), "WITH ROLLUP")])?;
        let mut groups = Vec::new();
        for expr in list {
            let column = matches!(expr, Ast::Identifier(_)).then(|| self.expr(expr).ok()).flatten();
            let value = column.map_or_else(|| self.item_or_expr(expr, items), Ok)?;
            if computed.iter().any(|source| value.sources().contains(source)) {
                fail!(UNGROUPED, "GROUP BY cannot have an aggregate or a window function");
            }
            groups.push(value);
        }
        Ok(groups)
    }

    fn check_distinct(&self, select: &ast::Select, distinct: &[Expr], keys: &[SortKey]) -> Result<()> {
        let is_listed = |key: &SortKey| {
            distinct.contains(&key.value)
                || self.dialect.is_mysql() && ungrouped(&key.value, distinct, &key.value.sources()).is_none()
        };
        match select.distinct {
            Some(ast::Distinct::Distinct) if !keys.iter().all(is_listed) => {
                fail!(NOT_SELECTED, "with DISTINCT, ORDER BY can only use what is in the select list")
            }
            Some(ast::Distinct::On(_)) if !keys.iter().take(distinct.len()).all(is_listed) => {
                fail!(NOT_SELECTED, "ORDER BY must begin with the expressions of DISTINCT ON")
            }
            _ => Ok(()),
        }
    }

    /// Checks that each expression has one value for each group.
    fn check_grouped<'e>(
        &mut self,
        input: &Plan,
        groups: &[Expr],
        mut used: impl Iterator<Item = &'e Expr>,
    ) -> Result<()> {
        let (mut known, mut open) = (groups.to_vec(), Sources::from_iter(input.outputs()));
        let (mut tables, mut equalities) = (Vec::new(), Vec::new());
        input.walk(&mut |plan| match plan {
            Plan::Scan(scan) => tables.push((scan.source, &scan.table)),
            // MySQL also knows that a column which equals a grouped one has one value.
            Plan::Filter { conditions, .. }
            | Plan::Inner { conditions, .. }
            | Plan::Outer { conditions, .. }
                if self.dialect.is_mysql() =>
            {
                equalities.extend(
                    conditions.iter().filter(|own| matches!(own.op, Op::Compare(Comparison::Equal, _))),
                );
            }
            _ => {}
        });
        for _ in 0..=tables.len() {
            for (one, other) in equalities.iter().flat_map(|own| {
                [(&own.arguments[0], &own.arguments[1]), (&own.arguments[1], &own.arguments[0])]
            }) {
                if !groups.is_empty() && !known.contains(other) && ungrouped(one, &known, &open).is_none() {
                    known.push(other.clone());
                }
            }
            for (source, table) in &tables {
                let is_required = |column: usize| {
                    table.columns[column].is_required && known.contains(&table.own(column).at(*source))
                };
                let mut keys = table
                    .indexes
                    .iter()
                    .take(if self.dialect.is_mysql() { usize::MAX } else { 1 })
                    .filter(|index| index.is_unique);
                if keys
                    .any(|index| index.columns().is_some_and(|columns| columns.into_iter().all(is_required)))
                {
                    open.remove(source);
                }
            }
        }
        let Some(column) = used.find_map(|value| ungrouped(value, &known, &open)) else { return Ok(()) };
        let name =
            self.scope().columns.iter().find(|own| own.value == column).map_or("a column", |own| &own.name);
        fail!(UNGROUPED, "{name} must be in GROUP BY, or within an aggregate such as MAX({name})")
    }
}

/// Returns a column of the `open` sources that an expression reads other than through the `known` expressions.
fn ungrouped(value: &Expr, known: &[Expr], open: &Sources) -> Option<Expr> {
    let mut found = None;
    match &value.op {
        _ if known.contains(value) => return None,
        Op::Column(source, _) if open.contains(source) => return Some(value.clone()),
        Op::Subquery(subquery) => subquery.query.plan.walk(&mut |plan| {
            let own = plan.parts().1.into_iter().filter(|own| !own.has_subquery());
            found = found.take().or_else(|| own.into_iter().find_map(|own| ungrouped(own, known, open)));
        }),
        _ => {}
    }
    found.or_else(|| value.arguments.iter().find_map(|argument| ungrouped(argument, known, open)))
}
