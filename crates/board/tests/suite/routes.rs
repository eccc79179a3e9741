//! Wires pass behind no box, wherever boxes stand.

use faultline_board::layout::{BoxRequest, arrange};
use faultline_board::routes::{label_place, passes_behind, routes};
use proptest::prelude::*;

const FRAME: (f32, f32) = (992.0, 520.0);

proptest! {
    #[test]
    fn no_wire_passes_behind_a_box_and_each_joins_its_own(
        boxes in prop::collection::vec((130.0_f32..220.0, 70.0_f32..160.0, prop::option::of((0.0_f32..992.0, 0.0_f32..520.0))), 2..14),
        ends in prop::collection::vec((0_u8..14, 0_u8..14), 1..20),
        is_turned: bool,
    ) {
        let count = boxes.len() as u8;
        let wires: Vec<(u8, u8)> = ends.iter().map(|(from, to)| (from % count, to % count)).filter(|(from, to)| from < to).collect();
        let wanted: Vec<BoxRequest> = boxes.iter().map(|(width, height, at)| BoxRequest { size: (*width, *height), at: *at }).collect();
        let placed = arrange(&wanted, &wires, FRAME);
        for (route, (from, to)) in routes(&placed, &wires, FRAME, is_turned).iter().zip(&wires) {
            for (number, place) in placed.iter().enumerate() {
                prop_assert!(!passes_behind(route, place, -0.5), "the wire from {from} to {to} passes behind box {number}");
            }
            let (first, last) = (route[0], route[route.len() - 1]);
            prop_assert!(passes_behind(&[first, first], &placed[usize::from(*from)], 0.5), "it begins at its caller");
            prop_assert!(passes_behind(&[last, last], &placed[usize::from(*to)], 0.5), "it ends at the part that is called");
        }
    }
}

#[test]
fn a_wire_goes_round_a_box_in_its_row_and_its_label_lies_on_none() {
    let in_row = [150.0, 500.0, 850.0].map(|x| BoxRequest { size: (150.0, 72.0), at: Some((x, 260.0)) });
    let placed = arrange(&in_row, &[(0, 2)], FRAME);
    assert!(passes_behind(&[placed[0].at, placed[2].at], &placed[1], 0.0), "the straight way is taken");
    let route = &routes(&placed, &[(0, 2)], FRAME, false)[0];
    assert!(!passes_behind(route, &placed[1], 10.0), "it keeps its distance");
    let label = label_place(route, (60.0, 14.0), &placed, FRAME);
    assert!(!placed.iter().any(|place| passes_behind(&[label.at, label.at], place, 7.0)));
}
