//! No tool drops a setting that was added to a released section. The settings are taken from the schema, so a new
//! one is covered without a change here.

use faultline_board::Drawing;
use faultline_by_hand::edit::{taken_over, with_only};
use faultline_challenge::rules::Rules;
use faultline_fixes::{Change, Fix};
use faultline_interview::question::Question;
use faultline_interview::state::{InterviewState, Phase};
use faultline_learn::figure::Figure;
use faultline_scenario::additions;
use faultline_scenario::design::{Design, draw};
use faultline_scenario::draft::{as_on_board, with_defaults};
use faultline_scenario::equivalence::run_alike;
use faultline_scenario::fault_model::FaultModel;
use faultline_scenario::json_schema::json_schema;
use faultline_scenario::parse::from_tree;
use faultline_scenario::settings::settings;
use faultline_scenario::{Scenario, parse};
use faultline_search::SearchRequest;
use faultline_search::setup::SearchSetup;
use faultline_session::Session;
use faultline_session::driver::Driver;
use faultline_session::layout::layout;
use faultline_session::link::ShareLink;
use faultline_session::protocol::{FromWorker, Resumption, ToWorker};
use faultline_sweep::plan::Plan;
use faultline_test_runs::sketches::drawn;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Designs that together have every kind of part, except those of a counting service.
const DESIGNS: [&str; 5] = [
    "people>cdn cdn>balancer balancer>app app>cache app>db",
    "people>ring",
    "people>app app>db app>queue queue>workers workers>mail",
    "people>app app>db app>log log>workers workers>search",
    "people>app app>files",
];

const TABLES: &str = "CREATE TABLE t (id INT PRIMARY KEY); -- 20 rows";

/// One added setting, with a value other than its default.
struct Case {
    /// The setting's path as sweeps and figures write it.
    path: String,
    /// The JSON pointer of the setting.
    pointer: String,
    /// The key and the kind of its part. `None` for a setting of the design or the workload.
    part: Option<(String, String)>,
    name: String,
    value: Value,
    unset: Scenario,
    set: Scenario,
}

impl Case {
    #[track_caller]
    fn assert_in(&self, tool: &str, scenario: &impl serde::Serialize) {
        assert_eq!(json!(scenario).pointer(&self.pointer), Some(&self.value), "{tool} lost {}", self.path);
    }

    fn design(&self) -> Value {
        json!(self.set)["clusters"][0]["design"].clone()
    }

    fn is_of_workload(&self) -> bool {
        self.path.starts_with("workload.")
    }
}

fn scenarios() -> Vec<Value> {
    let mut file = drawn(DESIGNS[0]);
    file["clusters"] = json!([{"sharded_sql": {"service": {}}}]);
    let mut counting = faultline_test_runs::scenario(&file);
    draw(&mut counting);
    let sketched = DESIGNS.map(|wires| faultline_test_runs::scenario(&drawn(wires)));
    sketched.iter().chain([&counting]).map(|scenario| json!(scenario)).collect()
}

/// Returns a scenario that has a section, the section's pointer, and its part's key and kind.
fn scenario_with(section: &str) -> (Value, String, Option<(String, String)>) {
    let mut all = scenarios();
    match section {
        "WorkloadSection" => return (all.remove(0), "/workload".to_string(), None),
        "DesignSection" => return (all.remove(0), "/clusters/0/design".to_string(), None),
        _ => {}
    }
    let schema = json_schema();
    let variants = schema["$defs"]["PartSection"]["oneOf"].as_array().expect("the kinds of part");
    let mut kinds = variants.iter().flat_map(|variant| variant["properties"].as_object().expect("a kind"));
    let (kind, _) = kinds.find(|(_, of)| of["$ref"] == format!("#/$defs/{section}")).expect("it is a part");
    let with_part = all.into_iter().find_map(|scenario| {
        let parts = scenario["clusters"][0]["design"]["parts"].as_object()?;
        let key = parts.keys().find(|key| parts[*key].get(kind).is_some())?.clone();
        Some((scenario, format!("/clusters/0/design/parts/{key}/{kind}"), Some((key, kind.clone()))))
    });
    with_part.unwrap_or_else(|| panic!("no design of this test has a {kind}"))
}

/// Returns values to try for a setting: those that its controls offer, and the ends of its range.
fn candidates(name: &str, schema: &Value) -> Vec<Value> {
    let switches: Vec<Value> =
        serde_json::from_str(include_str!("../../static/switches.json")).expect("JSON");
    let own =
        switches.iter().filter(|switch| switch["path"].as_str().is_some_and(|path| path.ends_with(name)));
    let offered = own.flat_map(|switch| {
        let choices = switch["choices"].as_array().into_iter().flatten().map(|choice| &choice["value"]);
        choices.chain([&switch["on"], &switch["off"]])
    });
    let texts = [json!(TABLES), json!({"get": ["SELECT id FROM t WHERE id = ?"]})];
    offered.chain([&schema["minimum"], &schema["maximum"]]).cloned().chain(texts).collect()
}

fn cases() -> Vec<Case> {
    let (mut cases, schema) = (Vec::new(), json_schema());
    for (section, added) in additions::schemas(&mut schemars::SchemaGenerator::default()) {
        for name in added["properties"].as_object().into_iter().flat_map(|properties| properties.keys()) {
            let (mut file, holder, part) = scenario_with(section);
            if name == "statements" {
                file["workload"]["requests"] = json!({"get": {"steps": ["read"]}});
                file.pointer_mut(&holder).expect("it has the part")["tables"] = TABLES.into();
            }
            let pointer = format!("{holder}/{name}");
            assert_eq!(file.pointer(&pointer), None, "{pointer} is written at its default");
            let values = candidates(name, &schema["$defs"][section]["properties"][name]);
            let accepted = values.into_iter().find_map(|value| {
                let mut file = file.clone();
                file.pointer_mut(&holder)?[name] = value;
                let set = from_tree(&file, None).ok()?;
                Some((json!(set).pointer(&pointer)?.clone(), set))
            });
            let (value, set) = accepted.unwrap_or_else(|| panic!("{pointer} keeps none of its values"));
            let path = pointer[1..].replace("/0/", "[0]/").replace('/', ".");
            let unset = from_tree(&file, None).expect("it is valid");
            cases.push(Case { path, pointer, part, name: name.clone(), value, unset, set });
        }
    }
    assert!(!cases.is_empty(), "the schema lists no added setting");
    cases
}

fn link(scenario: &Scenario) -> ShareLink {
    ShareLink { scenario: scenario.clone(), seed: 1, commands: Vec::new(), trace_hash: None, at: None }
}

#[test]
fn files_links_and_saved_runs_keep_added_settings() {
    for case in cases() {
        let text = serde_json::to_string(&case.set).expect("JSON");
        assert_eq!(parse(&text).as_ref(), Ok(&case.set), "{}", case.path);
        assert!(!text.contains("draft") && !text.contains('\u{fdd0}'), "the file shows the storage: {text}");
        assert_ne!(case.set, case.unset, "{}", case.path);
        let opened = ShareLink::decode(&link(&case.set).encode().expect("it encodes")).expect("it opens");
        case.assert_in("a link", &opened.scenario);
        let (saved, _) = ShareLink::from_json(&json!(link(&case.set)).to_string()).expect("it opens");
        case.assert_in("a saved run", &saved.scenario);
    }
}

#[test]
fn a_mistake_in_an_added_setting_is_reported_at_its_field() {
    for case in cases() {
        let error_of = |name: &str, value: Value| {
            let (mut file, (holder, _)) =
                (json!(case.unset), case.pointer.rsplit_once('/').expect("a pointer"));
            file.pointer_mut(holder).expect("the section")[name] = value;
            parse(&file.to_string()).expect_err(&case.path).to_string()
        };
        let out_of_range = case.value.is_number().then(|| json!(-1e15));
        for wrong in [json!([[]])].into_iter().chain(out_of_range) {
            let error = error_of(&case.name, wrong);
            assert!(error.contains(&case.path), "{}: {error}", case.path);
        }
        let error = error_of(&format!("{}x", case.name), case.value.clone());
        assert!(error.contains(&format!("`{}`", case.name)), "the name is not suggested: {error}");
    }
}

#[test]
fn a_name_in_a_file_cannot_set_an_added_setting() {
    for case in cases().into_iter().filter(|case| !case.is_of_workload()) {
        let (mut file, (holder, _)) = (json!(case.unset), case.pointer.rsplit_once('/').expect("a pointer"));
        let name = format!("Odd\u{fdd0}{}", json!({&case.name: case.value}));
        file.pointer_mut(holder).expect("the section")["name"] = name.into();
        let read = json!(from_tree(&file, None).expect("it is valid"));
        assert_eq!(read.pointer(&case.pointer), None, "{}", case.path);
    }
}

#[test]
fn added_settings_change_no_name_on_the_page() {
    for case in cases() {
        let session = Session::open(case.set, None, Vec::new(), None).expect("it runs");
        let shown = json!(layout(&session)).to_string();
        assert!(!shown.contains('\u{fdd0}'), "{}: {shown}", case.path);
    }
}

#[test]
fn the_board_keeps_added_settings_through_drafts_and_undo() {
    for case in cases() {
        assert!(!run_alike(&json!(case.set), &json!(case.unset)), "{} does not restart the run", case.path);
        case.assert_in("the board's defaults", &with_defaults(&json!(case.set)));

        let mut driver = Driver::new();
        let mut shared_after = |message| {
            driver.handle(message, &mut || 0.0);
            let answers = driver.handle(ToWorker::Share, &mut || 0.0);
            let Some(FromWorker::Link(link)) = answers.first() else { panic!("no link in {answers:?}") };
            ShareLink::decode(link).expect("it opens").scenario
        };
        let [unset, set] = [&case.unset, &case.set].map(|scenario| json!(scenario).to_string());
        shared_after(ToWorker::Open { scenario: unset, seed: None, commands: Vec::new(), play: false });
        shared_after(ToWorker::Resume { earlier: None, how: Resumption::IfSame });
        case.assert_in("an edit", &shared_after(ToWorker::Redraw { scenario: set }));
        assert_eq!(shared_after(ToWorker::Undo), case.unset, "undo kept {}", case.path);
        case.assert_in("redo", &shared_after(ToWorker::Redo));

        let mut unfinished = json!(case.set);
        unfinished["clusters"][0]["design"]["parts"]["unwired"] = json!({"load_balancer": {}});
        let drafted = shared_after(ToWorker::Redraw { scenario: unfinished.to_string() });
        assert!(drafted.unfinished_drawing().is_some() && case.set.unfinished_drawing().is_none());
        case.assert_in("a draft", &as_on_board(&json!(drafted)));
        case.assert_in("dropping the draft", &drafted.without_draft());
    }
}

#[test]
fn copied_and_renamed_parts_keep_added_settings() {
    for case in cases() {
        let Some((key, kind)) = &case.part else { continue };
        let mut drawing = Drawing::new(case.design());
        drawing.rename(key, "Renamed");
        // A counting service's parts cannot be copied.
        let copy = drawing.duplicate(key).ok();
        for key in copy.iter().chain([key]) {
            assert_eq!(
                drawing.design()["parts"][key][kind][&case.name],
                case.value,
                "{key} lost {}",
                case.path
            );
        }
    }
}

#[test]
fn sweeps_and_lessons_set_and_keep_added_settings() {
    for case in cases() {
        let key = case.part.as_ref().map_or(String::new(), |(key, _)| format!(".parts.{key}"));
        let listed =
            case.path.replace("[0]", "").replacen(&key, if key.is_empty() { "" } else { ".parts" }, 1);
        let is_listed = settings().iter().any(|setting| setting.path.starts_with(&listed));
        // A sweep varies numbers and choices. SQL only has to survive one.
        let is_sql = ["tables", "statements"].contains(&case.name.as_str());
        assert!(is_listed || is_sql, "sweeps do not list {listed}");

        let swept = |scenario: &Scenario, vary: String| {
            Plan::new(scenario, &[vary], None).expect("it is a sweep").scenario_of(0).expect("it is valid")
        };
        if !is_sql {
            case.assert_in("a sweep of it", &swept(&case.unset, format!("{}={}", case.path, case.value)));
        }
        case.assert_in("a sweep of the load", &swept(&case.set, "workload.rate_per_s=7".to_string()));

        let mut figure = Figure::of("drawn");
        case.assert_in("a figure", &figure.applied_to(&case.set).expect("it is valid"));
        figure.changes.insert(case.path.clone(), case.value.clone());
        case.assert_in("a figure's change", &figure.applied_to(&case.unset).expect("it is valid"));
        case.assert_in("sending by hand", &taken_over(link(&case.set)));
        case.assert_in("keeping one design", &with_only(&case.set, 0).expect("it is valid"));
    }
}

#[test]
fn the_search_and_hardening_keep_added_settings() {
    let promise = "answered:95%".parse().expect("a promise");
    let faults = FaultModel::named("one-crash").expect("a fault model");
    for case in cases() {
        let request = SearchRequest::new(case.set.clone(), 0, promise, faults.clone());
        let posted: SearchRequest = serde_json::from_value(json!(request)).expect("a worker reads it");
        case.assert_in("the search", &SearchSetup::new(&posted).expect("it fits").scenario_with(&Vec::new()));

        let request = faultline_harden::Request::new(case.set.clone(), 0, vec![promise], faults.clone());
        let design = Design::of(&case.set.clusters[0]);
        let changes =
            design.parts.iter().flat_map(|part| Fix::ALL.iter().map(|fix| Change::new(*fix, &part.key)));
        for change in changes.filter(|change| change.applied_to(&design, 1_000.0).is_some()) {
            let mut both = request.side_by_side(std::slice::from_ref(&change), std::iter::empty());
            case.assert_in("the comparison", &both);
            both.clusters.remove(0);
            // A fix may change the value, reset it to its default, or replace the part by another kind.
            let (fixed, (holder, _)) = (json!(both), case.pointer.rsplit_once('/').expect("a pointer"));
            let is_reset = change.fix == Fix::Bootstrap && case.path.ends_with(".auto_bootstrap");
            let is_kept =
                is_reset || fixed.pointer(holder).is_none() || fixed.pointer(&case.pointer).is_some();
            assert!(is_kept, "{change:?} lost {}", case.path);
            if let Some((key, kind)) =
                case.part.as_ref().filter(|(key, _)| change.makes_twin() && *key == change.part)
            {
                let twin = &fixed["clusters"][0]["design"]["parts"][format!("{key}-twin")][kind];
                assert_eq!(twin[&case.name], case.value, "the twin lost {}", case.path);
            }
        }
    }
}

#[test]
fn challenges_keep_added_settings_and_can_fix_them() {
    for case in cases() {
        let file = json!(case.set);
        let world = ["duration_ms", "workload"].map(|field| (field.to_string(), file[field].clone()));
        let world = world.into_iter().collect();
        let admit = |facts: BTreeMap<String, Value>, design: &Value| {
            Rules { name: "task", title: "Task", world: &world, facts: &facts, passes: None }.admit(design)
        };
        case.assert_in("a challenge", &admit(BTreeMap::new(), &case.design()).expect("it is admitted"));
        let Some((_, kind)) = &case.part else { continue };
        let fixing = |value: &Value| BTreeMap::from([(kind.clone(), json!({&case.name: value}))]);
        let unset = &json!(case.unset)["clusters"][0]["design"];
        case.assert_in("a fact", &admit(fixing(&case.value), unset).expect("it is admitted"));
        let error = admit(fixing(&Value::Null), &case.design()).expect_err("the player changed a fact");
        assert!(error.to_string().contains(&case.name), "{error}");
    }
}

#[test]
fn interviews_keep_added_settings() {
    let question =
        Question::parse(include_str!("../../static/interviews/former/url-shortener-1.json")).expect("valid");
    // The question sets the workload.
    for case in cases().into_iter().filter(|case| !case.is_of_workload()) {
        let mut state = InterviewState::new(&question, false, 0);
        state.phase = Phase::Draw;
        state.keep_board(json!(case.set));
        let address = state.address().expect("a link");
        let opened = InterviewState::decode(address.rsplit('/').next().expect("its end")).expect("it opens");
        case.assert_in("an interview", &as_on_board(&json!(opened.on_board(&question).expect("a board"))));
    }
}
