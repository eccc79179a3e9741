//! Tests the outcomes of writes accepted on both sides of a network partition.

use faultline_check::split::WriteOutcome;
use faultline_content::presets;
use faultline_report::cut_ledger::{healed_cuts, of};
use faultline_session::Session;

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn writes_lost_by_a_cut_are_those_of_the_report() {
    let scenario = presets::find("split-brain").expect("it is there").scenario().expect("it is valid");
    let mut session = Session::open(scenario, None, Vec::new(), None).expect("it can be run");
    assert!(healed_cuts(&session).is_empty());
    session.run_until(session.end());
    let cut = healed_cuts(&session)[0].number;
    for (number, run) in session.clusters().iter().enumerate() {
        let ledger = of(&session, cut, number).expect("the cut was healed");
        let lost = ledger.writes.iter().filter(|write| write.fate == WriteOutcome::Lost).count() as u64;
        assert!(lost > 0, "{}", run.name());
        assert_eq!(lost, run.lost_acknowledged_writes(), "{}", run.name());
        // Only where the old primary was.
        assert!(ledger.writes.iter().all(|write| write.fate != WriteOutcome::Lost || write.side == Some(0)));
        let (writes, table) = (ledger.writes.len() as u64, ledger.table());
        assert_eq!(table.iter().flat_map(|(_, counts)| counts).sum::<u64>(), writes);
    }
    assert!(of(&session, 99, 0).is_none());
}
