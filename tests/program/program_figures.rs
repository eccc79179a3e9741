//! Figures that run a program: their format, their check, and the bundled ones in every language.

use crate::checkout::root;
use crate::command_line::{Scratch, faultline, json_of, out};
use faultline_lab::play;
use faultline_learn::lesson::Lesson;
use faultline_learn::lessons::LESSONS;
use faultline_learn::program::{ProgramFigure, html};
use std::fs;

const LESSON: &str = include_str!("../released/5/lesson-with-program.md");

fn figures(text: &str) -> Vec<ProgramFigure> {
    Lesson::parse(text).expect("it can be read").programs().cloned().collect()
}

#[test]
fn the_released_lesson_runs_as_it_did() {
    let scratch = Scratch::new("program-runs");
    let runs = json_of(&["lesson", "runs", &scratch.file("ping.md", LESSON.replace('\n', "\r\n")), "--json"]);
    assert_eq!(runs[0]["steps"][2], "20 ms: pong from Server does not reach Client.");
    assert_eq!(runs[0]["shown"]["Client"]["server"], "suspected");
}

#[test]
fn the_check_names_what_is_wrong_with_a_program_figure() {
    let scratch = Scratch::new("program-check");
    for (from, to, code, said) in [
        (r#"server = "suspected" }"#, r#"server = "alive" }"#, 1, r#"ends with server = "suspected""#),
        (r#"lose = "pong""#, r#"lose = "pang""#, 1, "a fault on `pang` has no effect"),
        (r#"lose = "pong""#, r#"delay = "pong""#, 2, "by_ms = 50"),
        (r#"lose = "pong""#, r#"crash = "Sever""#, 2, "Server"),
        (r#"["Client", "Server"]"#, r#"["Client", "Client"]"#, 2, "line 8: nodes"),
        ("given.patience", "givn.patience", 2, "line 25: run 1 of the program: Client cannot start"),
        ("\n+++\nlet", "\nlet", 1, "a line +++"),
    ] {
        assert!(LESSON.contains(from), "{from}");
        let output = faultline(&["lesson", "check", &scratch.file("ping.md", LESSON.replace(from, to))]);
        assert!(output.status.code() == Some(code) && out(&output).contains(said), "{to}: {output:?}");
    }
}

#[test]
fn code_that_shows_a_figure_stays_code_and_a_programs_text_stays_text() {
    let (front, block) = LESSON.split_at(LESSON.find("```program").unwrap());
    assert_eq!(figures(&format!("{front}````text\n{}````\n", block.replacen("program", "program 7", 1))), []);
    let hostile =
        LESSON.replace("Server", "<i>").replace("pong", "<u>").replace("\"unknown\"", "'\"><script>'");
    let figure = &figures(&hostile)[0];
    let run = play(&figure.cases[0].setup);
    let page = html::whole(figure, std::slice::from_ref(&run)) + &html::cards(&figure.nodes, &run, 1);
    assert!(
        page.contains("&lt;script&gt;") && ["<script", "<u>", "<b><i>"].iter().all(|tag| !page.contains(tag)),
        "{page}"
    );
}

#[test]
fn bundled_programs_end_as_their_lessons_say_and_alike_in_every_language() {
    let runs = |name: &str, text: &str| {
        let cases = figures(text).into_iter().flat_map(|figure| figure.cases);
        Vec::from_iter(cases.map(|case| {
            let run = play(&case.setup);
            assert_eq!(case.differences(&run), [""; 0], "{name}: {}", case.label);
            assert!(!case.after.is_empty() && run.steps.len() <= 25, "{name}: {}", case.label);
            (
                run.messages,
                Vec::from_iter(run.steps.into_iter().map(|step| (step.at_ns, step.node, step.event))),
            )
        }))
    };
    let lessons = Vec::from_iter(LESSONS.iter().filter(|lesson| lesson.text.contains("```program")));
    assert!(lessons.len() >= 9, "there are {}", lessons.len());
    for lesson in lessons {
        let english = runs(lesson.name, lesson.text);
        for language in ["de", "zh"] {
            let file = format!("static/texts/{language}/{}.md", lesson.name);
            assert_eq!(runs(&file, &fs::read_to_string(root().join(&file)).expect(&file)), english, "{file}");
        }
    }
}
