//! Shows students' answers, by submission and by free-text question.

use super::state::{Message, Teach};
use super::tables::notes;
use super::wording::{Quoted, Wording};
use crate::dialog::Dialog;
use crate::icon::icon;
use faultline_learn::grades::book::Book;
use faultline_learn::text::words;

use faultline_learn::grades::sheet::Sheet;
use faultline_learn::grading::{Given, Part, PartKind};
use faultline_texts::{language, localised, text};
use yew::prelude::*;

impl Teach {
    pub fn looked_at(&self) -> Html {
        let Some((place, sheet)) =
            self.looked_at.and_then(|place| Some((place, self.book.as_ref()?.sheets.get(place)?)))
        else {
            return Html::default();
        };
        let wording = &self.materials.wording;
        // Points for a lesson that counts within a plan are entered on the plan's sheet.
        let mark_field = |part: &Part| {
            if sheet.is_within_plan() { Html::default() } else { self.mark_field(place, sheet, part) }
        };
        let group = |parts: &[Part]| {
            let heading = match lesson_of(&parts[0]) {
                Some(lab) if lab.starts_with("lab:") => Some(text!("plan.lab")),
                Some(lesson) => Some(self.materials.heading(lesson)),
                None => (parts[0].kind == PartKind::Exercise).then_some(text!("exercises.title")),
            };
            html! {
                <>
                    if let Some(heading) = heading { <h3>{ heading.to_string() }</h3> }
                    <ul class="handed-in">{ for parts.iter().map(|one| part(&shown_of(sheet, one), sheet.score_of(one).points, wording, mark_field(one))) }</ul>
                </>
            }
        };
        let lesson = sheet.graded_by_text();
        html! {
            <Dialog title={text!("hand-in.title", student = sheet.student)} on_close={self.send.reform(|()| Message::Look(None))}>
                <p class="hint">{ text!("teach.graded-by", file = sheet.file, lesson) }</p>
                if language() != "en" { <p class="in-english">{ text!("teach.answers-in-english") }</p> }
                { notes(sheet) }
                if withholds_answers(sheet) { <p class="hint">{ text!("teach.answers-withheld") }</p> }
                { for sheet.parts.chunk_by(|one, next| lesson_of(one) == lesson_of(next)).map(group) }
            </Dialog>
        }
    }
}

/// A student could otherwise read their own solutions here, by grading an empty submission.
fn withholds_answers(sheet: &Sheet) -> bool {
    sheet.lacks_homework_file() && !crate::plan::own::is_own(&sheet.lesson)
}

/// Returns a part as it may be shown. The link of an exercise leads to its solution too.
fn shown_of(sheet: &Sheet, part: &Part) -> Part {
    let link = part.link.clone().filter(|_| part.kind != PartKind::Exercise);
    if withholds_answers(sheet) { Part { expected: None, link, ..part.clone() } } else { part.clone() }
}

/// Returns the name of the lesson that a part of a plan's sheet belongs to.
fn lesson_of(part: &Part) -> Option<&str> {
    part.id.split_once('/').map(|(lesson, _)| lesson)
}

/// Renders one graded answer of a submission. `mark_field`, the input for the teacher's points, is shown for
/// a free-text answer.
fn part(part: &Part, points: f64, wording: &Wording, mark_field: Html) -> Html {
    let most = part.weight;
    let verdict = match part.is_right {
        Some(is_right) => html! {
            <p class={classes!("verdict", is_right.then_some("right"))}>
                { icon(if is_right { "ok" } else { "close" }) }
                { text!("teach.earned", points, most) }
            </p>
        },
        None if part.answer.is_some() => mark_field,
        None => {
            html! { <p class="verdict">{ icon("close") }{ text!("teach.earned", points = 0.0, most) }</p> }
        }
    };
    let is_only_tried = part.kind == PartKind::Task && part.answer.is_some() && part.is_right == Some(false);
    html! {
        <li>
            { question_of(part, wording) }
            { answer(part, wording) }
            { expected(part, wording) }
            if is_only_tried { <p>{ text!("teach.tried") }</p> }
            { verdict }
            if let Some(link) = &part.link { <a class="button" href={link.clone()}>{ icon("play") }{ if part.kind == PartKind::Exercise { text!("teach.open-exercise") } else { text!("hand-in.open-run") } }</a> }
        </li>
    }
}

/// Returns a text that `part` quotes, in the reader's language if possible.
fn quoted(part: &Part, text: &str, wording: &Wording) -> Quoted {
    match part.kind {
        // Exercises are generated in the reader's language.
        PartKind::Exercise => Quoted::plain(text, language()),
        _ => wording.of(&part.asked, text),
    }
}

fn shown(part: &Part, given: &Given, wording: &Wording) -> Quoted {
    match given {
        Given::Text(text) => quoted(part, text, wording),
        Given::Number(_) => {
            let (number, unit) = (localised(given.with_unit("")), quoted(part, &part.unit, wording));
            Quoted::plain(format!("{number} {}", words(&unit.line)).trim_end(), &unit.language)
        }
    }
}

fn question_of(part: &Part, wording: &Wording) -> Html {
    let question = quoted(part, &part.asked, wording);
    html! { <b lang={question.language.clone()}>{ question.view() }</b> }
}

fn answer(part: &Part, wording: &Wording) -> Html {
    match &part.answer {
        Some(Given::Text(own)) if part.kind == PartKind::Question => {
            html! { <blockquote dir="auto">{ own.clone() }</blockquote> }
        }
        Some(given) => {
            let answer = shown(part, given, wording);
            html! { <blockquote dir="auto" lang={answer.language.clone()}>{ answer.view() }</blockquote> }
        }
        None => html! { <p>{ text!("hand-in.not-predicted") }</p> },
    }
}

fn expected(part: &Part, wording: &Wording) -> Option<Html> {
    let expected = shown(part, part.expected.as_ref().filter(|_| part.expected != part.answer)?, wording);
    let answer = words(&expected.line);
    let sentence = match part.kind {
        PartKind::Question => text!("teach.model", answer),
        PartKind::Exercise => text!("teach.right-answer", answer),
        _ => text!("teach.truth", answer),
    };
    let (before, after) = sentence.rsplit_once(&answer).unwrap_or_default();
    Some(html! {
        <p class="hint">{ before.to_string() }<span lang={expected.language.clone()}>{ expected.view() }</span>{ after.to_string() }</p>
    })
}

/// Renders each free-text question with all students' answers, for marking in one pass.
pub fn written(page: &Teach, book: &Book) -> Html {
    let mut questions: Vec<Vec<(usize, &Sheet, &Part)>> = Vec::new();
    for (place, sheet) in book.sheets.iter().enumerate().filter(|(_, sheet)| !sheet.is_within_plan()) {
        for part in sheet.written_answers() {
            let is_same = |(_, other, asked): (usize, &Sheet, &Part)| {
                other.lesson == sheet.lesson && asked.asked == part.asked
            };
            match questions.iter_mut().find(|answers| is_same(answers[0])) {
                Some(answers) => answers.push((place, sheet, part)),
                None => questions.push(vec![(place, sheet, part)]),
            }
        }
    }
    let wording = &page.materials.wording;
    let question = |answers: &Vec<(usize, &Sheet, &Part)>| {
        let (_, sheet, asked) = answers[0];
        html! {
            <details>
                <summary>{ question_of(asked, wording) }{ " " }{ text!("teach.answers", lesson = sheet.lesson, answers = answers.len()) }</summary>
                { expected(&shown_of(sheet, asked), wording) }
                <p class="hint">{ text!("teach.yours-to-judge", most = asked.weight) }</p>
                <ul class="handed-in">{ for answers.iter().map(|(place, sheet, part)| html! {
                    <li><p><b><bdi>{ sheet.student.clone() }</bdi></b>{ " " }{ sheet.student_id.clone() }</p>{ answer(part, wording) }{ page.mark_field(*place, sheet, part) }</li>
                }) }</ul>
            </details>
        }
    };
    html! {
        if !questions.is_empty() {
            <section><h2>{ text!("teach.written") }</h2>{ for questions.iter().map(question) }</section>
        }
    }
}
