#![no_main]

use faultline_query::trial::{Shards, mean_costs};
use faultline_query::{cures::cures, plan_request, read_tables};
use faultline_rows::database::Source;
use faultline_rows::splitter::Syntax;
use faultline_scenario::database::open_source;
use faultline_tables::data::{Data, Scale};
use faultline_tables::schema::Store;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    let (tables, statements) = text.split_once("\n----\n").unwrap_or((text, text));
    for syntax in [Syntax::MySql, Syntax::PostgreSql] {
        let requests = vec![(String::new(), vec![statements.to_string()])];
        if let Ok(database) = open_source(&Source { is_detailed: false, syntax, tables: tables.to_string(), requests }) {
            drop(database.trial(0, &[0..=u32::MAX / 2, u32::MAX / 2 + 1..=u32::MAX]));
        }
    }
    for store in [Store::HashShards, Store::RangeShards, Store::Ring] {
        let Ok(declared) = read_tables(tables, store) else { continue };
        let data = Data::new(declared.schema, Scale(u64::MAX));
        cures(&data, &[statements.to_string()]);
        if let Ok(plan) = plan_request(&data, &[statements]) {
            mean_costs(&data, &plan, &|_| Shards::even(3));
        }
    }
});
