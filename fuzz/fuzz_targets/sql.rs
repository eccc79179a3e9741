#![no_main]

use faultline_query::{cures::cures, open, with_request};
use faultline_rows::splitter::Syntax;
use faultline_tables::database::{Detail, Source, StoreSource, even_shards};
use faultline_tables::schema::Store;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    let (tables, statements) = text.split_once("\n----\n").unwrap_or((text, text));
    let sql = |store, syntax| StoreSource::alone(store, syntax, tables, even_shards(3));
    let stores =
        [sql(Store::HashShards, Syntax::MySql), sql(Store::RangeShards, Syntax::PostgreSql), StoreSource::ring(tables)];
    for store in stores {
        let source = Source { stores: vec![store], requests: Vec::new(), detail: Detail::Least };
        let (Ok(database), texts) = (open(&source), [statements.to_string()]) else { continue };
        let trial = with_request(&source, &texts).ok().and_then(|own| own.trial(0).ok());
        cures(&*database, &texts, trial.as_ref());
    }
});
