//! A finished interview as Markdown, with the candidate's own words.

use super::alternatives::alternatives;
use super::attempt::Attempt;
use super::brief::Brief;
use super::defence::own_assessment;
use super::grade::{Grade, Point};
use super::question::Question;
use super::topic_matcher::TopicMatcher;
use super::verdict::{Assessment, Skill};
use faultline_report::markdown::escape;
use faultline_texts::text;

/// Renders a finished interview as Markdown, with the rating of its data model. `site` is the page's URL before the `#`.
pub fn markdown(
    question: &Question,
    attempt: &Attempt,
    verdict: &Assessment,
    model: Option<&Skill>,
    site: &str,
) -> String {
    let point = |Point { grade, title, said: feedback, address, walkthrough, .. }: &Point| {
        let links = [(text!("room.open-run"), address), (text!("room.open-step"), walkthrough)];
        let link = String::from_iter(
            links.iter().filter_map(|(words, to)| Some(format!(" [{words}]({site}{})", to.as_ref()?))),
        );
        format!("- **{}** ({}) {}{link}", escape(title), grade.word(), escape(feedback))
    };
    let mut parts = vec![format!("# {}", escape(&question.title))];
    // The page opens the first link in a file, so the interview's link comes first.
    parts.extend(
        attempt.address().map(|address| format!("[{}]({site}{address})", text!("room.open-interview"))),
    );
    parts.extend([format!("## {}", text!("room.decisive")), escape(&verdict.decisive)]);
    for skill in verdict.skills_with(model).into_iter().chain([&own_assessment(question, attempt)]) {
        parts.extend([
            format!("## {}: {}", skill.title, skill.grade.map_or("–", Grade::strength)),
            escape(&skill.said),
        ]);
        parts.extend(skill.points.iter().map(point));
    }
    if let Some(twist) = attempt.twist(question) {
        parts.extend([
            format!("## {}", text!("room.twist")),
            escape(&Brief::new(question, Some(twist)).say(&twist.says)),
        ]);
        parts.push(format!("{}: {}", text!("room.strong"), escape(&twist.strong)));
    }
    parts.push(format!("## {}", text!("room.reasons")));
    if let Some(answer) = attempt.data_model() {
        let code = Vec::from_iter(answer.as_sql().lines().map(|line| format!("    {line}")));
        parts.extend([format!("### {}", text!("model.title")), code.join("\n")]);
    }
    for decision in attempt.decisions(question) {
        let own = attempt.reason(&decision.name).unwrap_or(text!("room.no-reason"));
        parts.extend([format!("### {}", escape(&decision.ask)), quoted(own)]);
        parts.push(format!("{}: {}", text!("room.strong"), escape(&decision.strong)));
        for (number, words) in (0..).zip(&decision.points) {
            parts.push(checkbox(attempt.has_ticked(&decision.name, number), words));
        }
    }
    for (dive, own) in question.deep_dives.iter().filter_map(|dive| Some((dive, attempt.answers_to(dive)?))) {
        parts.push(format!("### {}", escape(&text!("dive.title", title = dive.title))));
        parts.push(escape(&dive.ask));
        let words = [Some(&own.answer), own.follow_up.as_ref()].into_iter().flatten();
        parts.extend(words.filter(|words| !words.is_empty()).map(|words| quoted(words)));
        for (title, points) in dive.levels() {
            parts.push(format!("**{title}**"));
            parts.extend(points.iter().map(|(number, words)| checkbox(own.marks.contains(number), words)));
        }
    }
    for alternative in alternatives(&Brief::new(question, None), &attempt.first_drawing()) {
        if let Some(own) = attempt.reason(&alternative.key) {
            parts.extend([format!("### {}", escape(&alternative.ask)), quoted(own)]);
        }
    }
    parts.push(format!("## {}", text!("room.talk")));
    let (hearing, brief) = (TopicMatcher::new(question), Brief::new(question, None));
    parts.extend(
        attempt
            .exchanges
            .iter()
            .map(|one| format!("- **{}** {}", escape(&one.typed), escape(&one.answer(&hearing, &brief)))),
    );
    parts.push(format!("## {}", text!("room.practise")));
    parts.extend(
        verdict.practise.iter().map(|(what, address)| format!("- [{}]({site}{address})", escape(what))),
    );
    parts.join("\n\n") + "\n"
}

fn quoted(words: &str) -> String {
    Vec::from_iter(words.lines().map(|line| format!("> {}", escape(line)))).join("\n")
}

fn checkbox(is_ticked: bool, words: &str) -> String {
    format!("- [{}] {}", if is_ticked { "x" } else { " " }, escape(words))
}
