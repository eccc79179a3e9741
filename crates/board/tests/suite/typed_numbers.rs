//! Checks the parsing of typed numbers in every kind of field. Unambiguous input is accepted, and ambiguous
//! input prompts a question.

use faultline_quantity::Unit;
use faultline_quantity::typed::{Field, Reading, Wrong};
use proptest::prelude::*;

fn ms() -> Field {
    Field::called("ms")
}

#[test]
fn one_number_is_read_however_its_country_writes_it() {
    for (typed, number) in [
        ("25,5", 25.5),
        ("25.5", 25.5),
        (" 25 ", 25.0),
        ("25.", 25.0),
        (",5", 0.5),
        (".5", 0.5),
        ("0,125", 0.125),
        ("0.125", 0.125),
        ("1 000", 1e3),
        ("1\u{a0}000", 1e3),
        ("1\u{202f}000\u{202f}000", 1e6),
        ("1'000", 1e3),
        ("1’000", 1e3),
        ("1_000", 1e3),
        ("1,000,000", 1e6),
        ("1.000.000", 1e6),
        ("12,34,567", 1_234_567.0),
        ("1.234,5", 1_234.5),
        ("1,234.5", 1_234.5),
        ("1 234,567", 1_234.567),
        ("1234,567", 1_234.567),
        ("1,2345", 1.2345),
        ("1e3", 1e3),
        ("1.5e8", 1.5e8),
        ("2,5E-3", 0.0025),
        ("+5", 5.0),
        ("-5", -5.0),
        ("−5,5", -5.5),
        ("~300", 300.0),
        ("12k", 12e3),
        ("12 K", 12e3),
        ("3 million", 3e6),
        ("1,5 billion", 1.5e9),
        ("٢٥٫٥", 25.5),
    ] {
        assert_eq!(ms().read(typed), Reading::Number(number), "{typed}");
    }
    assert_eq!(ms().read(" \u{a0}"), Reading::Nothing);
}

#[test]
fn a_unit_that_fits_is_turned_into_that_of_the_field() {
    for (field, typed, number) in [
        ("ms", "25,5 ms", 25.5),
        ("ms", "0.5 s", 500.0),
        ("ms", "0.07s", 70.0),
        ("ms, median", "250 µs", 0.25),
        ("ms", "1.5 min", 90_000.0),
        ("hours", "90 min", 1.5),
        ("%", "30 %", 30.0),
        ("%", "30", 30.0),
        ("0 to 1", "30 %", 0.3),
        ("of the reads", "7%", 0.07),
        ("MB", "150 TB", 1.5e8),
        ("MB", "1.5e8 MB", 1.5e8),
        ("MB at most", "512 kb", 0.512),
        ("bytes", "4 KiB", 4_096.0),
        ("Mbit/s a node", "1 Gbit/s", 1e3),
        ("MB per second", "800 Mbit/s", 100.0),
        ("USD", "$0.41", 0.41),
        ("USD", "$12k", 12e3),
        ("USD", "41 cents", 0.41),
        ("times", "2.5×", 2.5),
        ("operations", "1200 operations", 1_200.0),
    ] {
        assert_eq!(
            Field::called(field).read(typed),
            Reading::Number(number),
            "{typed} in a field of {field}"
        );
    }
    let per_second = Field::of(Unit::PerSecond, "Redirects a second in a spike");
    for (typed, number) in [
        ("12k/s", 12e3),
        ("5000 redirects/s", 5e3),
        ("3 million redirects a second", 3e6),
        ("86 400 a day", 1.0),
    ] {
        assert_eq!(per_second.read(typed), Reading::Number(number), "{typed}");
    }
    assert_eq!(Field::of(Unit::Count, "Machines with two cores").read("20 machines"), Reading::Number(20.0));
    assert_eq!(Field::of(Unit::Share, "Which share fails, from 0 to 1?").read("30 %"), Reading::Number(0.3));
    assert_eq!(Field::of(Unit::Megabytes, "All carts, in megabytes").read("1 GB"), Reading::Number(1_000.0));
}

#[test]
fn what_can_be_read_in_two_ways_is_asked_where_both_have_a_sense() {
    for (field, typed, readings) in [
        ("ms", "1,234", vec![1_234.0, 1.234]),
        ("ms", "1.234", vec![1_234.0, 1.234]),
        ("ms", "-25,500 s", vec![-25_500_000.0, -25_500.0]),
        ("", "120,000", vec![120_000.0, 120.0]),
        ("ms", "5 m", vec![300_000.0, 5e6]),
        ("MB", "5M", vec![5.0, 5e6]),
        ("Mbit/s", "8 mb/s", vec![8.0, 64.0]),
    ] {
        assert_eq!(
            Field::called(field).read(typed),
            Reading::Either(readings),
            "{typed} in a field of `{field}`"
        );
    }
    // Things are counted in whole numbers, and no percentage is above 100.
    assert_eq!(Field::called("operations").read("1,200"), Reading::Number(1_200.0));
    assert_eq!(Field::called("").whole(true).read("1.200"), Reading::Number(1_200.0));
    assert_eq!(Field::called("%").within(0.0, 100.0).read("99.999"), Reading::Number(99.999));
}

#[test]
fn what_is_no_number_or_of_something_else_says_so() {
    let unit = |unit: &str| Reading::Wrong(Wrong::Unit(unit.to_string()));
    for (field, typed, expected) in [
        ("ms", "soon", Reading::Wrong(Wrong::NoNumber)),
        ("ms", "1.2.3", Reading::Wrong(Wrong::NoNumber)),
        ("ms", "25 5", Reading::Wrong(Wrong::NoNumber)),
        ("ms", "1,23,4", Reading::Wrong(Wrong::NoNumber)),
        ("ms", "1e999", Reading::Wrong(Wrong::NoNumber)),
        ("ms", "25 kg", unit("kg")),
        ("ms", "25 MB", unit("MB")),
        ("ms", "30 %", unit("%")),
        ("ms", "10-20", unit("-20")),
        ("USD", "5 €", unit("€")),
        ("", "5 ms", unit("ms")),
        ("operations", "5 ms", unit("ms")),
    ] {
        assert_eq!(Field::called(field).read(typed), expected, "{typed} in a field of `{field}`");
    }
    let share = Field::of(Unit::Share, "Which share fails?");
    assert_eq!(share.read("30"), Reading::Wrong(Wrong::Range(30.0)));
    assert_eq!(ms().read(&"1".repeat(61)), Reading::Wrong(Wrong::NoNumber));
}

#[test]
fn what_was_read_is_said_with_all_its_digits_and_no_mark_that_can_be_misread() {
    for (field, number, expected) in [
        ("ms", 25.5, "25.5 ms"),
        ("ms, median", 1_234.0, "1234 ms"),
        ("ms", 1.234, "1.234 ms"),
        ("MB", 1.5e8, "150\u{202f}000\u{202f}000 MB"),
        ("0 to 1", 0.07, "7 %"),
        ("%", 30.0, "30 %"),
        ("", -12_345.5, "−12\u{202f}345.5"),
        ("operations", 1_200.0, "1200 operations"),
    ] {
        assert_eq!(Field::called(field).written(number), expected);
    }
    assert_eq!(ms().units(), ["ns", "µs", "ms", "s", "min", "h", "d"]);
    assert!(Field::called("operations").units().is_empty());
}

proptest! {
    #[test]
    fn no_text_makes_reading_panic(typed in any::<String>(), like in "[-0-9.,' e%kKmMs/$]{0,20}") {
        for field in ["", "ms", "0 to 1", "MB"].map(Field::called) {
            field.read(&typed);
            field.read(&like);
        }
    }

    /// A number that a field has formatted can be typed back in.
    #[test]
    fn a_number_that_was_written_is_read_as_itself_or_asked(number in -1e12f64..1e12) {
        for field in ["", "ms", "MB"].map(Field::called) {
            for text in [number.to_string(), field.written(number)] {
                match field.read(&text) {
                    Reading::Number(read) => prop_assert_eq!(read, number),
                    Reading::Either(readings) => prop_assert!(readings.contains(&number)),
                    other => prop_assert!(false, "{} is {:?}", text, other),
                }
            }
        }
    }
}

#[test]
fn a_unit_in_another_language_never_turns_the_readers_decimals_into_thousands() {
    let read = |mark, typed| Field::called("Sekunden").for_reader(mark).read(typed);
    assert_eq!(read(',', "1,500"), Reading::Either(vec![1_500.0, 1.5]));
    assert_eq!(read('.', "1.500"), Reading::Either(vec![1_500.0, 1.5]));
    assert_eq!(read(',', "1.500"), Reading::Number(1_500.0));
    assert_eq!(read(',', "25,5 Sekunden"), Reading::Number(25.5));
    assert_eq!(read(',', "1,5 Mio."), Reading::Number(1.5e6));
    assert_eq!(read('.', "２５．５"), Reading::Number(25.5));
}

#[test]
fn a_share_of_requests_may_have_spaces_between_its_thousands() {
    let mut scenario = serde_json::json!({});
    faultline_board::requests::write_requests(&mut scenario, "1 000 watch: read video");
    assert_eq!(scenario["workload"]["requests"]["watch"]["share"], 1_000.0, "{scenario}");
}
