//! Checks the table of part kinds.

use faultline_scenario::kind::{Kind, is_basic, may_call};
use faultline_scenario::names::{NodeRole, roles};
use faultline_scenario::schema::PartSection;
use serde_json::json;
use std::collections::BTreeSet;

#[test]
fn every_row_of_the_table_is_complete_and_distinct() {
    let role = |kind| NodeRole::Node(kind, 1).role();
    for column in [Kind::name, Kind::settings, Kind::key, Kind::title, role] {
        let values = Kind::ALL.map(column);
        assert!(!values.contains(&""), "a kind has no value in {values:?}");
        assert_eq!(BTreeSet::from(values).len(), values.len(), "two kinds share a value in {values:?}");
    }
    for kind in Kind::ALL {
        assert_eq!(Kind::of(kind.name()), Some(kind));
        let part: PartSection = serde_json::from_value(json!({ kind.name(): kind.at_first() }))
            .unwrap_or_else(|error| panic!("a new {kind} does not parse: {error}"));
        assert_eq!(part.kind(), kind, "the name of {kind:?} is that of another section");
        assert!(kind.spec().icon.starts_with('M'), "{kind} has no icon");
        assert!(!(kind.spec().about)().is_empty(), "{kind} has no description");
        assert!(roles().contains(&role(kind)), "selectors cannot name the nodes of {kind}");
        let is_wired = |other: &Kind| may_call(kind, *other) || may_call(*other, kind);
        assert!(Kind::ALL.iter().any(is_wired), "no wire leads to or from {kind}");
        for to in Kind::ALL.into_iter().filter(|to| is_basic(kind, *to)) {
            assert!(may_call(kind, to), "the board draws a wire from {kind} to {to}, which has no meaning");
        }
    }
}
