//! Statements that are slightly wrong get an answer or an error, and never a panic.

use super::answers::{SCRIPTS, steps};
use super::world::{Failure, Ring};
use faultline_engine::{Purpose, Stream};

const ODD_WORDS: &str = "( ) [ ] { } , . : ; ' \" $$ - * >> é 0x 0 -1 1e999 NaN null '' () [] {} 4294967295 \
    9223372036854775807 -9223372036854775808 '9999-12-31' '2024-01-01é' token( count( IN AND IF";

#[test]
fn mutated_statements_never_panic() {
    let words_of = |text: &'static str| Vec::from_iter(text.split_inclusive([' ', '(', ')', ',']));
    let (mut accepted, mut refused) = (0, 0);
    for (seed, (_, script)) in (1..).zip(SCRIPTS) {
        let (mut ring, mut random) = (Ring::new(seed, |_| {}), Stream::new(seed, Purpose::Token, 0));
        let pools = [words_of(ODD_WORDS), steps(script).flat_map(|(text, _)| words_of(text)).collect()];
        let mut below = |count: usize| random.below(count as u32) as usize;
        for (text, _) in steps(script) {
            let _ = ring.try_at(0, text);
            for _ in 0..40 {
                let mut words = words_of(text);
                for _ in 0..=below(2) {
                    let (place, pool) = (below(words.len()), &pools[below(2)]);
                    match below(4) {
                        0 => words[place] = "",
                        1 => words.insert(place, pool[below(pool.len())]),
                        _ => words[place] = pool[below(pool.len())],
                    }
                }
                match ring.try_at(0, &words.concat()) {
                    Ok(_) => accepted += 1,
                    Err(Failure::Refused(_)) => refused += 1,
                    Err(failure) => panic!("{}: {failure:?}", words.concat()),
                }
            }
        }
    }
    assert!(accepted > 100 && refused > 100, "{accepted} accepted, {refused} refused");
}
