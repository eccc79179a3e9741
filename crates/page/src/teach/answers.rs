//! Shows students' answers, by submission and by free-text question.

use super::state::{Message, Teach};
use super::tables::notes;
use crate::dialog::Dialog;
use crate::icon::icon;
use faultline_learn::grades::book::Book;
use faultline_learn::grades::sheet::Sheet;
use faultline_learn::grading::{Part, PartKind};
use faultline_texts::text;
use yew::prelude::*;

impl Teach {
    pub fn looked_at(&self) -> Html {
        let Some((place, sheet)) =
            self.looked_at.and_then(|place| Some((place, self.book.as_ref()?.sheets.get(place)?)))
        else {
            return Html::default();
        };
        html! {
            <Dialog title={text!("hand-in.title", student = sheet.student)} on_close={self.send.reform(|()| Message::Look(None))}>
                <p class="hint">{ text!("teach.graded-by", file = sheet.file, lesson = sheet.graded_by) }</p>
                { notes(&sheet.notes) }
                <ul class="handed-in">{ for sheet.parts.iter().map(|one| part(one, self.mark_field(place, sheet, one))) }</ul>
            </Dialog>
        }
    }
}

/// Renders one graded answer of a submission. `mark_field`, the input for the teacher's points, is shown for
/// a free-text answer.
fn part(part: &Part, mark_field: Html) -> Html {
    let most = part.weight;
    let verdict = match part.is_right {
        Some(is_right) => html! {
            <p class={classes!("verdict", is_right.then_some("right"))}>
                { icon(if is_right { "ok" } else { "close" }) }
                { text!("teach.earned", points = if is_right { most } else { 0.0 }, most) }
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
            <b>{ part.asked.clone() }</b>
            { answer(part) }
            { expected(part) }
            if is_only_tried { <p>{ text!("teach.tried") }</p> }
            { verdict }
            if let Some(link) = &part.link { <a class="button" href={link.clone()}>{ icon("play") }{ if part.kind == PartKind::Exercise { text!("teach.open-exercise") } else { text!("hand-in.open-run") } }</a> }
        </li>
    }
}

fn answer(part: &Part) -> Html {
    match &part.answer {
        Some(given) => html! { <blockquote dir="auto">{ given.with_unit(&part.unit) }</blockquote> },
        None => html! { <p>{ text!("hand-in.not-predicted") }</p> },
    }
}

fn expected(part: &Part) -> Option<Html> {
    let answer = part.expected.as_ref().filter(|_| part.expected != part.answer)?.with_unit(&part.unit);
    let said = if part.kind == PartKind::Question {
        text!("teach.model", answer)
    } else {
        text!("teach.truth", answer)
    };
    Some(html! { <p class="hint">{ said }</p> })
}

/// Renders each free-text question with all students' answers, for marking in one pass.
pub fn written(page: &Teach, book: &Book) -> Html {
    let mut questions: Vec<Vec<(usize, &Sheet, &Part)>> = Vec::new();
    for (place, sheet) in book.sheets.iter().enumerate() {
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
    let question = |answers: &Vec<(usize, &Sheet, &Part)>| {
        let (_, sheet, asked) = answers[0];
        html! {
            <details>
                <summary><b>{ asked.asked.clone() }</b>{ " " }{ text!("teach.answers", lesson = sheet.lesson, answers = answers.len()) }</summary>
                { expected(asked) }
                <p class="hint">{ text!("teach.yours-to-judge", most = asked.weight) }</p>
                <ul class="handed-in">{ for answers.iter().map(|(place, sheet, part)| html! {
                    <li><p><b><bdi>{ sheet.student.clone() }</bdi></b>{ " " }{ sheet.student_id.clone() }</p>{ answer(part) }{ page.mark_field(*place, sheet, part) }</li>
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
