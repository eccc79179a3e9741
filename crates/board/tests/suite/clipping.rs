//! Parts are copied with their settings and the wires between them.

use faultline_board::{Drawing, PARTS_MAX};
use serde_json::json;

fn shop() -> Drawing {
    Drawing::new(json!({
        "parts": {"users": {"users": {}}, "app": {"service": {"nodes": 3}}, "db": {"database": {"name": "Posts"}}},
        "wires": [["users", "app"], {"from": "app", "to": "db", "data": ["posts"]}],
    }))
}

#[test]
fn a_pasted_copy_has_the_settings_the_inner_wires_and_a_name_of_its_own() {
    let mut drawing = shop();
    let clipping = drawing.copy(&["app".to_string(), "db".to_string()]);
    assert_eq!(drawing.paste(&clipping).unwrap(), ["app-2", "db-2"]);
    assert_eq!(drawing.wires(), [("users", "app"), ("app", "db"), ("app-2", "db-2")]);
    assert_eq!(drawing.data_of(("app-2", "db-2")), ["posts"]);
    assert_eq!(drawing.count("app-2").unwrap().0, 3);
    assert_eq!(drawing.name("db-2"), "Posts 2");
}

#[test]
fn a_paste_without_room_for_all_changes_nothing() {
    let mut drawing = shop();
    let clipping = drawing.copy(&["app".to_string(), "db".to_string()]);
    while drawing.parts().len() + 2 <= PARTS_MAX {
        drawing.paste(&clipping).unwrap();
    }
    let before = drawing.clone();
    assert!(drawing.paste(&clipping).is_err());
    assert_eq!(drawing, before);
}

#[test]
fn a_copy_is_never_called_by_the_key_of_its_original() {
    let mut drawing = Drawing::new(json!({"parts": {"db": {"database": {"name": "db"}}}}));
    let pasted = drawing.paste(&drawing.copy(&["db".to_string()])).unwrap().remove(0);
    let duplicated = drawing.duplicate("db").unwrap();
    assert_eq!([drawing.name(&pasted), drawing.name(&duplicated)], ["Database 2", "Database 3"]);
}

#[test]
fn a_pasted_group_stands_clear_of_its_originals() {
    for (heights, pasted) in [([60.0, 180.0], [290.0, 410.0]), ([340.0, 460.0], [110.0, 230.0])] {
        let mut drawing = shop();
        drawing.move_to("app", (300.0, heights[0]));
        drawing.move_to("db", (500.0, heights[1]));
        drawing.paste(&drawing.copy(&["app".to_string(), "db".to_string()])).unwrap();
        assert_eq!(
            [drawing.place("app-2"), drawing.place("db-2")],
            [Some((300.0, pasted[0])), Some((500.0, pasted[1]))]
        );
    }
}

#[test]
fn a_pasted_part_stands_in_the_region_of_its_original() {
    let mut drawing = shop();
    drawing.set_regions("app", "US");
    drawing.set_regions("db", "Europe");
    let clipping = drawing.copy(&["app".to_string(), "db".to_string()]);
    drawing.paste(&clipping).unwrap();
    assert_eq!([drawing.regions_of("app-2"), drawing.regions_of("db-2")], ["US", "Europe"]);
}
