//! Divides a test that takes hours into slices, which can run at different times or on different machines.

/// Returns every `N`th case from the `K`th on if `FAULTLINE_SLICE` is `K/N`, and otherwise all of them.
pub fn slice<T>(cases: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    let text = std::env::var("FAULTLINE_SLICE").unwrap_or_else(|_| "1/1".to_string());
    let parse = |(own, count): (&str, &str)| Some((own.parse::<usize>().ok()?, count.parse().ok()?));
    let parsed = text.split_once('/').and_then(parse).filter(|(own, count)| (1..=*count).contains(own));
    let Some((own, count)) = parsed else {
        panic!("FAULTLINE_SLICE is \"{text}\"; write K/N with K from 1 to N, such as 3/12");
    };
    cases.into_iter().skip(own - 1).step_by(count)
}
